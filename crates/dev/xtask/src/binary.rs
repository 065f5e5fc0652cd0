//! Builds the `ringlab` binary with the dashboard embedded.

use std::path::{Path, PathBuf};
use std::process::Command;

use crate::checkout::Checkout;
use crate::process::{self, Failure};
use crate::profile::Profile;
use crate::{dashboard, files, native, pgo, remap, services, tools};

/// How much the binary is optimized.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Optimization {
    /// A debug build, which shares its libraries with the native tests.
    Test,
    /// Cargo's release profile.
    Release,
    /// The release profile with profile-guided optimization. This is the published binary.
    Trained,
}

impl Optimization {
    /// Returns the profile of the files that go with the binary.
    pub(crate) fn profile(self) -> Profile {
        match self {
            Optimization::Test => Profile::Test,
            Optimization::Release | Optimization::Trained => Profile::Release,
        }
    }
}

impl From<Profile> for Optimization {
    fn from(profile: Profile) -> Optimization {
        match profile {
            Profile::Test => Optimization::Test,
            Profile::Release => Optimization::Trained,
        }
    }
}

/// Builds the dashboard and the binary, and returns the binary's path.
pub(crate) fn build(checkout: &Checkout, optimization: Optimization) -> Result<PathBuf, Failure> {
    dashboard::build(checkout, optimization.profile())?;
    let site = checkout.path(dashboard::directory(optimization.profile()));
    match optimization {
        Optimization::Test => {
            process::run(embed(
                &mut native::build_beside_tests(checkout, "ringlab"),
                &site,
            ))?;
            Ok(checkout.path(native::COMMAND))
        }
        Optimization::Release => release(checkout, &site, &checkout.path("target"), None),
        Optimization::Trained => trained(checkout, &site),
    }
}

/// Returns whether the release binary for `target` contains the C library.
///
/// On Linux it contains glibc rather than musl, so that it runs the same `memcpy` and `memcmp` as an
/// ordinary build.
pub(crate) fn contains_glibc(target: &str) -> bool {
    target.ends_with("-linux-gnu")
}

fn trained(checkout: &Checkout, site: &Path) -> Result<PathBuf, Failure> {
    services::install(checkout)?;
    // With the dashboard in the instrumented binary, a change to the page would repeat the training.
    let placeholder = checkout.path("target/trained/placeholder");
    if !placeholder.exists() {
        files::write(&placeholder.join("index.html"), "<head></head>")?;
    }
    let compile = |pass: pgo::Pass| {
        let site = if pass.is_instrumented {
            &placeholder
        } else {
            site
        };
        release(checkout, site, &pass.target, Some(pass.flag))
    };
    pgo::build(checkout, "ringlab", compile, |binary, profiles| {
        let mut node = checkout.command("node");
        node.arg("packaging/training/run.mjs").arg(binary);
        process::run(node.env(pgo::PROFILE_VARIABLE, profiles))
    })
}

fn release(
    checkout: &Checkout,
    site: &Path,
    target: &Path,
    extra_flag: Option<String>,
) -> Result<PathBuf, Failure> {
    let host = tools::host(checkout)?;
    let mut flags = remap::flags(checkout)?;
    flags.push("-Cstrip=symbols".into());
    if contains_glibc(&host) {
        flags.push("-Ctarget-feature=+crt-static".into());
    }
    flags.extend(extra_flag);
    let mut cargo = checkout.with_rustflags(&flags).cargo();
    cargo
        .args(["build", "--release", "--locked", "--package=ringlab-cli"])
        // An explicit target keeps the flags away from build scripts and proc macros.
        .args(["--target", &host, "--target-dir"])
        .arg(target);
    process::run(embed(&mut cargo, site))?;
    Ok(target.join(host).join("release/ringlab"))
}

fn embed<'a>(cargo: &'a mut Command, site: &Path) -> &'a mut Command {
    cargo
        .arg("--features=ringlab-cli/dashboard")
        .env("RINGLAB_EMBED_DIR", site)
}
