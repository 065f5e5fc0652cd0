//! Builds the simulator's executables, optionally with profile-guided optimization (PGO).

use std::path::{Path, PathBuf};

use crate::checkout::Checkout;
use crate::process::{self, Failure};
use crate::{pgo, tools};

/// An executable of `ringlab-sim`.
pub(crate) struct Program {
    /// Cargo's target selector: `--bin` or `--example`.
    pub(crate) kind: &'static str,
    /// The output directory, relative to the target directory.
    pub(crate) folder: &'static str,
    pub(crate) name: &'static str,
    /// Arguments for the short run that collects the PGO profile.
    pub(crate) training: &'static [&'static str],
}

impl Program {
    /// Builds with the release profile and returns the executable's path.
    pub(crate) fn release(&self, checkout: &Checkout) -> Result<PathBuf, Failure> {
        let target = checkout.path("target");
        process::run(&mut self.build(checkout, &target))?;
        Ok(self.executable_path(&target))
    }

    /// Builds with PGO for the host CPU and returns the executable's path. The profile is reused
    /// while the code is unchanged.
    pub(crate) fn trained(&self, checkout: &Checkout) -> Result<PathBuf, Failure> {
        let host = tools::host(checkout)?;
        let compile = |pass: pgo::Pass| {
            let checkout = checkout.with_rustflags(&["-Ctarget-cpu=native".into(), pass.flag]);
            // An explicit target keeps the flags away from build scripts and proc macros.
            process::run(
                self.build(&checkout, &pass.target)
                    .args(["--target", &host]),
            )?;
            Ok(self.executable_path(&pass.target.join(&host)))
        };
        pgo::build(checkout, self.name, compile, |program, profiles| {
            let mut run = checkout.command(program);
            match process::run(run.args(self.training).env(pgo::PROFILE_VARIABLE, profiles)) {
                // A run that reports a violation still writes a usable profile.
                Err(Failure::Exited { .. }) => Ok(()),
                outcome => outcome,
            }
        })
    }

    fn build(&self, checkout: &Checkout, target: &Path) -> std::process::Command {
        let mut cargo = checkout.cargo();
        cargo
            .args(["build", "--release", "--package", "ringlab-sim"])
            .args([self.kind, self.name, "--target-dir"])
            .arg(target);
        cargo
    }

    fn executable_path(&self, target: &Path) -> PathBuf {
        let name = format!("{}{}", self.name, std::env::consts::EXE_SUFFIX);
        target.join(self.folder).join(name)
    }
}
