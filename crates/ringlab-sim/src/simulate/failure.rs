//! Reports a failed run: its cause, its seed, and how to replay it and look at it.

use std::error::Error;
use std::fmt;
use std::path::{Path, PathBuf};

use super::{Options, host};
use crate::lab::protocol::FILE_EXTENSION;
use crate::lab::test_run::{Recording, TestError, TestRun};

/// The longest link to print if the run can be saved instead.
const PRINTED_LINK_MAX: usize = 8_000;
const OUTSIDE_ADVICE: &str = "Wait with the simulation's `sleep`, start tasks with its `spawn`, and do \
                              file and network I/O before `simulate`";
const DIFFERS: &str = "A second run of this seed behaved differently, so the test depends on more than the \
                       seed. Look for the system's clock, random numbers, the order of a HashMap, and \
                       state that is shared between runs.";
const DASHBOARD_ADVICE: &str = "To see the failed run, start the dashboard (ringlab dashboard, or \
                                cargo xtask serve in a clone)";

/// The first seed at which a test failed. Its message has the cause, the seed and the link.
#[derive(Clone, PartialEq, Eq)]
pub struct Failure {
    kind: FailureKind,
    seed: u32,
    link: Option<String>,
    file: Option<PathBuf>,
    message: String,
}

/// The way in which a run failed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum FailureKind {
    /// The test returned an error or panicked, or so did one of its tasks.
    TestFailed,
    /// It waited for something that the simulation does not control, or was deadlocked.
    OutsideSimulation,
    /// It did not end within the [time limit](Options::time_limit), 100,000 sleeps, 10,000 requests and
    /// faults, or 32 MiB of keys and values sent. Or it kept yielding without waiting for anything.
    LimitExceeded,
}

/// What ended a run.
pub(super) enum Cause {
    Error(Box<dyn Error>),
    /// The error of a task, which the test has not received.
    Task(Box<dyn Error>),
    Panic(String),
    Halted(TestError),
    WokenFromOutside,
    Spinning,
}

#[derive(PartialEq, Eq)]
pub(super) struct FailedRun {
    pub(super) kind: FailureKind,
    reason: String,
    recording: Recording,
    /// Whether a panic has aborted it. That runs no destructors, so the test's locks may still be held.
    was_aborted: bool,
}

/// What is known about running the seed again.
#[derive(Clone, Copy)]
pub(super) enum Replay {
    /// The user is doing so already.
    Chosen,
    BySeed,
    Differs,
}

impl FailedRun {
    /// Records a run that has failed after `operation`. `earlier` is the failure of a task before that.
    pub(super) fn new(
        cause: &Cause,
        earlier: Option<Cause>,
        run: &TestRun,
        operation: Option<u32>,
    ) -> Self {
        let (kind, mut reason) = cause.describe();
        if let Some(earlier) = earlier {
            reason = format!("{reason}\nBefore that, {}", earlier.describe().1);
        }
        Self {
            kind,
            recording: run.record(operation, &reason),
            reason,
            was_aborted: cfg!(panic = "abort") && matches!(cause, Cause::Panic(_)),
        }
    }
}

impl Cause {
    fn describe(&self) -> (FailureKind, String) {
        use FailureKind::{LimitExceeded, OutsideSimulation, TestFailed};
        match self {
            Self::Error(error) => (TestFailed, with_sources(&**error)),
            Self::Task(error) => (
                TestFailed,
                format!("a task failed: {}", with_sources(&**error)),
            ),
            Self::Panic(message) | Self::Halted(TestError::Invalid(message)) => {
                (TestFailed, message.clone())
            }
            Self::Halted(stuck @ TestError::Stuck) => {
                (OutsideSimulation, format!("{stuck}. {OUTSIDE_ADVICE}."))
            }
            Self::Halted(stuck @ TestError::StuckAfterCrash(_)) => {
                (OutsideSimulation, format!("{stuck}."))
            }
            Self::WokenFromOutside => {
                let reason = "Another thread woke the test, which a seed cannot replay";
                (OutsideSimulation, format!("{reason}. {OUTSIDE_ADVICE}."))
            }
            Self::Halted(limit @ TestError::TimeLimit(_)) => {
                (LimitExceeded, format!("{limit}, or raise `time_limit`."))
            }
            Self::Halted(limit) => (LimitExceeded, format!("{limit}.")),
            Self::Spinning => {
                let reason = "The test keeps yielding without waiting for a request or a sleep, so \
                              virtual time cannot pass. Put a sleep into the loop that polls.";
                (LimitExceeded, reason.to_owned())
            }
        }
    }
}

fn with_sources(error: &dyn Error) -> String {
    let chain = std::iter::successors(Some(error), |&error| error.source());
    Vec::from_iter(chain.map(ToString::to_string)).join(": ")
}

impl Failure {
    /// Saves the run to a file if its link is too long to print.
    pub(super) fn new(seed: u32, run: FailedRun, replay: Replay, options: &Options) -> Self {
        let dashboard = &options.dashboard;
        let fragment = run.recording.fragment.as_ref();
        let link = fragment.map(|fragment| format!("{dashboard}#{fragment}"));
        let is_short = link
            .as_ref()
            .is_some_and(|link| link.len() <= PRINTED_LINK_MAX);
        let file = (!is_short).then(|| save(&run.recording, seed, options));
        let replay = match replay {
            Replay::Chosen => String::new(),
            Replay::BySeed => {
                format!(
                    "To replay it, set RINGLAB_SEED={seed} or add .seed({seed}) to the options.\n"
                )
            }
            Replay::Differs if run.was_aborted => format!(
                "{DIFFERS} On this target a panic runs no destructors, so the first run may also have left \
                 a shared lock held.\n"
            ),
            Replay::Differs => format!("{DIFFERS}\n"),
        };
        let view = match (&file, &link) {
            (Some(Ok(path)), _) => {
                let path = path.display();
                format!("{DASHBOARD_ADVICE}, open {dashboard} and drop this file on it:\n{path}")
            }
            (Some(Err(problem)), None) => {
                format!("The run is too long for a dashboard link, and {problem}.")
            }
            (_, link) => format!(
                "{DASHBOARD_ADVICE} and open:\n{}",
                link.as_deref().unwrap_or_default()
            ),
        };
        Self {
            kind: run.kind,
            seed,
            link,
            file: file.and_then(Result::ok),
            message: format!("Seed {seed} failed: {}\n\n{replay}{view}", run.reason),
        }
    }

    /// Returns the way in which the run failed.
    #[must_use]
    pub const fn kind(&self) -> FailureKind {
        self.kind
    }

    /// Returns the seed, which repeats the run in the same release of Ringlab.
    #[must_use]
    pub const fn seed(&self) -> u32 {
        self.seed
    }

    /// Returns the link that opens the run in the dashboard, unless the run is too long for one. It contains
    /// the test's keys and values.
    #[must_use]
    pub fn link(&self) -> Option<&str> {
        self.link.as_deref()
    }

    /// Returns the path of the saved run, if its link would exceed 8,000 characters and it could be saved.
    #[must_use]
    pub fn file(&self) -> Option<&Path> {
        self.file.as_deref()
    }
}

fn save(recording: &Recording, seed: u32, options: &Options) -> Result<PathBuf, String> {
    let text = recording
        .file
        .as_ref()
        .ok_or("for a file; make the test smaller")?;
    let name = format!("seed-{seed}-{}.{FILE_EXTENSION}", recording.digest);
    host::save(options.directory.as_deref(), &name, text)
}

impl fmt::Display for Failure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.message)
    }
}

/// Shows the message as it is, because a test that returns or unwraps a failure prints this.
impl fmt::Debug for Failure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

impl Error for Failure {}
