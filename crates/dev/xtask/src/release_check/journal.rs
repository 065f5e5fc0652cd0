//! The file in which the release check records each step's start and result.
//!
//! A line has these fields, separated by tabs: step, hash of its inputs, status, tier, and for a
//! result also seconds, CPU seconds and the number of tests that passed.

use std::fs::{self, File, TryLockError};
use std::io::Write;
use std::path::PathBuf;

use super::inputs::Hashes;
use crate::checkout::Checkout;
use crate::files;
use crate::process::Failure;
use crate::runner::Outcome;
use crate::steps::Step;

const PATH: &str = "target/release-check.tsv";

#[derive(Clone, Copy)]
pub(super) enum Status {
    Started,
    Passed,
    Failed,
    /// No test failed, but a file was edited meanwhile, so it is unknown which version was tested.
    SourcesChanged,
}

impl Status {
    fn name(self) -> &'static str {
        match self {
            Status::Started => "started",
            Status::Passed => "passed",
            Status::Failed => "failed",
            Status::SourcesChanged => "sources-changed",
        }
    }
}

pub(super) struct Journal {
    path: PathBuf,
    file: File,
    /// Keeps a second check from replacing the files that this one is testing.
    lock: File,
}

impl Journal {
    pub(super) fn open(checkout: &Checkout) -> Result<Journal, Failure> {
        let path = checkout.path(PATH);
        let open = |path: &PathBuf| {
            fs::create_dir_all(checkout.path("target"))
                .and_then(|()| File::options().create(true).append(true).open(path))
                .map_err(files::failed(path))
        };
        let lock_path = path.with_extension("lock");
        let lock = open(&lock_path)?;
        lock.try_lock().map_err(|error| match error {
            TryLockError::WouldBlock => Failure::Usage(
                "another release check is running in this checkout; wait for it or stop it".into(),
            ),
            TryLockError::Error(error) => files::failed(&lock_path)(error),
        })?;
        Ok(Journal {
            file: open(&path)?,
            path,
            lock,
        })
    }

    /// Returns `true` if the latest entry for this step and these inputs is a pass.
    pub(super) fn has_passed(&self, step: &Step, inputs: Hashes) -> Result<bool, Failure> {
        let key = format!("{}\t{inputs}\t", step.name);
        let text = files::read(&self.path)?;
        let latest = text.lines().rev().find_map(|line| line.strip_prefix(&key));
        Ok(latest.is_some_and(|rest| rest.starts_with(Status::Passed.name())))
    }

    pub(super) fn append(
        &self,
        step: &Step,
        inputs: Hashes,
        status: Status,
        outcome: Option<&Outcome>,
    ) -> Result<(), Failure> {
        let figures = outcome.map_or(String::new(), |outcome| {
            let [took, cpu] = [outcome.took, outcome.cpu].map(|time| time.as_secs());
            format!("\t{took}\t{cpu}\t{}", outcome.tally.passed)
        });
        let line = format!(
            "{}\t{inputs}\t{}\t{}{figures}\n",
            step.name,
            status.name(),
            step.tier.name()
        );
        // A single write keeps the lines of the two lanes apart.
        (&self.file)
            .write_all(line.as_bytes())
            .map_err(files::failed(&self.path))
    }
}

impl Drop for Journal {
    fn drop(&mut self) {
        // Closing is not enough while a process that another thread is starting shares the file.
        self.lock.unlock().ok();
    }
}
