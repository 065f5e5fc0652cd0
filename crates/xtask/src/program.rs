//! Builds the simulator's executables, optionally with profile-guided optimization (PGO).

use std::fs;
use std::path::{Path, PathBuf};

use crate::checkout::Checkout;
use crate::process::{self, Failure};
use crate::tools;

const TRAINED: &str = "target/trained";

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
        let merge = tools::profdata(checkout)?;
        let instrumented = self.build_native(checkout, "recorder", "profile-generate")?;
        let profile = checkout.path(&format!("{TRAINED}/{}.profdata", self.name));
        if !is_newer(&profile, &instrumented) {
            let runs = format!("{TRAINED}/{}.runs", self.name);
            // Profiles from earlier builds do not match this one.
            fs::remove_dir_all(checkout.path(&runs)).ok();
            let mut run = checkout.command(&instrumented);
            run.args(self.training)
                .env("LLVM_PROFILE_FILE", format!("{runs}/%m.profraw"));
            match process::run(&mut run) {
                // A run that reports a violation still writes a usable profile.
                Ok(()) | Err(Failure::Exited { .. }) => {}
                Err(failure) => return Err(failure),
            }
            let mut merge = checkout.command(merge);
            process::run(merge.args(["merge", "--output"]).arg(&profile).arg(runs))?;
        }
        self.build_native(
            checkout,
            "program",
            &format!("profile-use={}", profile.display()),
        )
    }

    /// Builds for the host CPU with an extra codegen option, in a separate target directory.
    fn build_native(
        &self,
        checkout: &Checkout,
        folder: &str,
        option: &str,
    ) -> Result<PathBuf, Failure> {
        let host = tools::host(checkout)?;
        let target = checkout.path(TRAINED).join(folder);
        process::run(
            self.build(checkout, &target)
                // An explicit target keeps the flags away from build scripts and proc macros.
                .args(["--target", &host])
                .env(
                    "CARGO_ENCODED_RUSTFLAGS",
                    format!("-Ctarget-cpu=native\x1f-C{option}"),
                ),
        )?;
        Ok(self.executable_path(&target.join(host)))
    }

    fn build(&self, checkout: &Checkout, target: &Path) -> std::process::Command {
        let mut cargo = checkout.cargo();
        cargo
            .args(["build", "--quiet", "--release", "--package", "ringlab-sim"])
            .args([self.kind, self.name, "--target-dir"])
            .arg(target);
        cargo
    }

    fn executable_path(&self, target: &Path) -> PathBuf {
        let name = format!("{}{}", self.name, std::env::consts::EXE_SUFFIX);
        target.join(self.folder).join(name)
    }
}

/// Returns `true` if both files exist and `file` was modified after `other`.
fn is_newer(file: &Path, other: &Path) -> bool {
    let modified = |path: &Path| {
        fs::metadata(path)
            .and_then(|metadata| metadata.modified())
            .ok()
    };
    modified(file).is_some_and(|at| modified(other).is_some_and(|other| at > other))
}
