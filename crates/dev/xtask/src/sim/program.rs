//! Builds the simulator's executable, optionally with profile-guided optimization (PGO).

use std::path::{Path, PathBuf};
use std::process::Command;

use crate::checkout::Checkout;
use crate::process::{self, Failure};
use crate::{pgo, tools};

const NAME: &str = "sim";
/// The arguments of the short run that collects the PGO profile.
const TRAINING: [&str; 2] = ["--seeds", "0..200"];

/// Builds with the release profile and returns the executable's path.
pub(super) fn release(checkout: &Checkout) -> Result<PathBuf, Failure> {
    let target = checkout.path("target");
    process::run(&mut build(checkout, &target))?;
    Ok(executable_path(&target))
}

/// Builds with PGO for the host CPU and returns the executable's path. The profile is reused
/// while the code is unchanged.
pub(super) fn trained(checkout: &Checkout) -> Result<PathBuf, Failure> {
    let host = tools::host(checkout)?;
    let compile = |pass: pgo::Pass| {
        let checkout = checkout.with_rustflags(&["-Ctarget-cpu=native".into(), pass.flag]);
        // An explicit target keeps the flags away from build scripts and proc macros.
        process::run(build(&checkout, &pass.target).args(["--target", &host]))?;
        Ok(executable_path(&pass.target.join(&host)))
    };
    pgo::build(checkout, NAME, compile, |program, profiles| {
        let mut run = checkout.command(program);
        match process::run(run.args(TRAINING).env(pgo::PROFILE_VARIABLE, profiles)) {
            // A run that reports a violation still writes a usable profile.
            Err(Failure::Exited { .. }) => Ok(()),
            outcome => outcome,
        }
    })
}

fn build(checkout: &Checkout, target: &Path) -> Command {
    let mut cargo = checkout.cargo();
    cargo
        .args(["build", "--release", "--package", "ringlab-campaign"])
        .args(["--bin", NAME, "--target-dir"])
        .arg(target);
    cargo
}

fn executable_path(target: &Path) -> PathBuf {
    let name = format!("{NAME}{}", std::env::consts::EXE_SUFFIX);
    target.join("release").join(name)
}
