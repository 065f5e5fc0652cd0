//! Checks the public Rust API for breaking changes with cargo-semver-checks.

use std::ffi::{OsStr, OsString};

use crate::checkout::Checkout;
use crate::process::{self, Failure};
use crate::{git, release, tools};

const LAST_RELEASE: &str = "04d5a9a8";

/// Compares the library crates with the revision in `args`, or with the last release.
pub(crate) fn run(checkout: &Checkout, args: &[OsString]) -> Result<(), Failure> {
    let revision = match args {
        [] => OsStr::new(LAST_RELEASE),
        [revision] => revision,
        _ => {
            return Err(Failure::Usage(
                "semver: expected at most one tag, branch or commit".into(),
            ));
        }
    };
    tools::cargo_semver_checks(checkout)?;
    let mut packages = Vec::new();
    for name in release::LIBRARIES {
        // The tool does not follow re-exports, so ringlab-compat imports each path of `ringlab` instead.
        // A crate that the baseline lacks has nothing to break.
        if name != "ringlab" && git::has_path(checkout, revision, &format!("crates/{name}"))? {
            packages.push(format!("--package={name}"));
        }
    }
    process::run(
        checkout
            .cargo()
            // A minor release may add and deprecate items, whatever the version numbers say.
            .args(["semver-checks", "--release-type", "minor"])
            .args(packages)
            .arg("--baseline-rev")
            .arg(revision)
            // The tool treats hidden items as removed, so this makes the aliases visible to it.
            .env("RUSTDOCFLAGS", "--cfg semver_checks")
            // Otherwise it would build the dependencies again for each version of each crate.
            .env(
                "CARGO_BUILD_BUILD_DIR",
                checkout.path("target/semver-checks/build"),
            ),
    )
}
