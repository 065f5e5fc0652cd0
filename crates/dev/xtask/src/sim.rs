//! Distributes simulator seeds over all cores.
//!
//! Each worker runs a release build of the simulator on one batch at a time, until the seeds or the
//! time run out or, optionally, a seed fails.

mod options;
mod program;

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::io::{self, Write as _};
use std::ops::{AddAssign, Range};
use std::path::Path;
use std::process::{Command, Stdio};
use std::sync::Mutex;
use std::thread;
use std::time::{Duration, Instant};

use crate::checkout::Checkout;
use crate::process::Failure;

use options::{Build, Mode, Trials, Until};

/// Seeds per batch.
const SEEDS_PER_PROCESS: u64 = 200;
/// Prefix of the simulator's summary line.
const SUMMARY_PREFIX: &str = "ran ";
/// Prefix of a line that gives the number of runs that used an exception, and its description.
const USES_PREFIX: &str = "used ";

/// Runs the simulator. Returns `true` if no invariant was violated.
pub(crate) fn run(checkout: &Checkout, args: &[OsString]) -> Result<bool, Failure> {
    match options::parse(args)? {
        Mode::Single(args) => {
            let program = program::release(checkout)?;
            // Keep the caller's working directory, because the arguments may hold relative paths.
            let status = Command::new(&program).args(args).status();
            let status = status.map_err(|error| not_started(&program, error))?;
            Ok(status.success())
        }
        Mode::Seeds(seeds, until, build, trials) => {
            let program = match build {
                Build::Release => program::release(checkout),
                Build::Trained => program::trained(checkout),
            };
            sweep(&program?, trials, seeds, until)
        }
    }
}

fn sweep(program: &Path, trials: Trials, seeds: Range<u64>, until: Until) -> Result<bool, Failure> {
    let start = Instant::now();
    let queue = Mutex::new(SeedQueue {
        seeds,
        deadline: until
            .minutes
            .map(|minutes| start + Duration::from_secs(60 * minutes)),
        stop_on_failure: until.failure,
        totals: Totals::default(),
    });
    let uses = Mutex::new(BTreeMap::new());
    let processes = thread::available_parallelism().map_or(1, usize::from);
    let failures: Vec<Failure> = thread::scope(|scope| {
        let workers: Vec<_> = (0..processes)
            .map(|_| scope.spawn(|| work(program, trials, &queue, &uses)))
            .collect();
        let results = workers
            .into_iter()
            .map(|worker| worker.join().expect("no worker panicked"));
        results.filter_map(Result::err).collect()
    });
    if let Some(failure) = failures.into_iter().next() {
        return Err(failure);
    }
    let totals = queue.into_inner().expect("no worker panicked").totals;
    for (exception, runs) in uses.into_inner().expect("no worker panicked") {
        println!("{runs:>8} {exception}");
    }
    let seconds = start.elapsed().as_secs_f64();
    println!(
        "{} seeds in {seconds:.1} s, {:.1} a second; {} events, {} simulated seconds, {} writes dropped by later ones; {} failed",
        totals.ran,
        totals.ran as f64 / seconds,
        totals.events,
        totals.simulated_ms / 1_000,
        totals.dropped,
        totals.broken,
    );
    Ok(totals.broken == 0)
}

/// Runs batches until the queue is exhausted.
fn work(
    program: &Path,
    trials: Trials,
    queue: &Mutex<SeedQueue>,
    uses: &Mutex<BTreeMap<String, u64>>,
) -> Result<(), Failure> {
    loop {
        let Some((seeds, stop_on_failure)) = queue.lock().expect("no worker panicked").take()
        else {
            return Ok(());
        };
        let mut command = Command::new(program);
        command.args(["--seeds", &format!("{}..{}", seeds.start, seeds.end)]);
        command.args(match trials {
            Trials::Standard => None,
            Trials::Api => Some("--api"),
            Trials::TwoNodes => Some("--two-nodes"),
        });
        if stop_on_failure {
            command.arg("--until-failure");
        }
        let output = command
            .stdin(Stdio::null())
            .stderr(Stdio::inherit())
            .output();
        let output = output.map_err(|error| not_started(program, error))?;
        let text = String::from_utf8_lossy(&output.stdout);
        let (report, last) = text
            .trim_end()
            .rsplit_once('\n')
            .unwrap_or(("", text.trim_end()));
        let Some(totals) = Totals::parse(last) else {
            // The process died before printing its summary, which also counts as a failure.
            println!("{text}\nseeds {seeds:?} ended with {}", output.status);
            queue.lock().expect("no worker panicked").count(Totals {
                broken: 1,
                ..Totals::default()
            });
            continue;
        };
        let report = take_uses(report, &mut uses.lock().expect("no worker panicked"));
        if !report.is_empty() {
            println!("{report}");
            io::stdout().flush().ok();
        }
        queue.lock().expect("no worker panicked").count(totals);
    }
}

/// Adds the counts of exceptions in `report` to `uses`, and returns its other lines.
fn take_uses(report: &str, uses: &mut BTreeMap<String, u64>) -> String {
    let mut others = Vec::new();
    for line in report.lines() {
        let fields = line
            .strip_prefix(USES_PREFIX)
            .and_then(|rest| rest.split_once(' '));
        match fields.and_then(|(runs, exception)| Some((runs.parse::<u64>().ok()?, exception))) {
            Some((runs, exception)) => *uses.entry(exception.to_owned()).or_default() += runs,
            None => others.push(line),
        }
    }
    others.join("\n")
}

/// The remaining seeds and the totals so far, shared by the workers.
struct SeedQueue {
    seeds: Range<u64>,
    deadline: Option<Instant>,
    stop_on_failure: bool,
    totals: Totals,
}

impl SeedQueue {
    fn take(&mut self) -> Option<(Range<u64>, bool)> {
        let expired = self
            .deadline
            .is_some_and(|deadline| Instant::now() >= deadline);
        if expired || self.seeds.is_empty() || (self.stop_on_failure && self.totals.broken > 0) {
            return None;
        }
        let end = self.seeds.start.saturating_add(SEEDS_PER_PROCESS);
        let end = end.min(self.seeds.end);
        let batch = self.seeds.start..end;
        self.seeds.start = end;
        Some((batch, self.stop_on_failure))
    }

    fn count(&mut self, totals: Totals) {
        self.totals += totals;
    }
}

/// Totals reported by the simulator.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
struct Totals {
    ran: u64,
    broken: u64,
    /// Acknowledged writes discarded by last-writer-wins.
    dropped: u64,
    events: u64,
    simulated_ms: u64,
}

impl Totals {
    /// Parses `ran 200 broken 0 dropped 3 events 900 simulated-ms 12`.
    fn parse(line: &str) -> Option<Self> {
        let mut tokens = line.strip_prefix(SUMMARY_PREFIX)?.split(' ');
        let ran = tokens.next()?.parse().ok()?;
        let mut field =
            |name: &str| (tokens.next()? == name).then(|| tokens.next()?.parse().ok())?;
        Some(Self {
            ran,
            broken: field("broken")?,
            dropped: field("dropped")?,
            events: field("events")?,
            simulated_ms: field("simulated-ms")?,
        })
    }
}

impl AddAssign for Totals {
    fn add_assign(&mut self, other: Self) {
        self.ran += other.ran;
        self.broken += other.broken;
        self.dropped += other.dropped;
        self.events += other.events;
        self.simulated_ms += other.simulated_ms;
    }
}

fn not_started(program: &Path, error: io::Error) -> Failure {
    Failure::NotStarted {
        command: program.display().to_string(),
        error,
    }
}

#[cfg(test)]
mod tests;
