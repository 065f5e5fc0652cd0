//! Checks the public Rust API for breaking changes with cargo-semver-checks.

use std::ffi::{OsStr, OsString};

use crate::checkout::Checkout;
use crate::process::{self, Failure};
use crate::{release, tools};

const LAST_RELEASE: &str = "ab9cd80a";
/// The baseline of the crates that were split from `ringlab` after that release.
const SPLIT: &str = "f53f7ed5";

/// Compares the library crates with the revision in `args`, or with the last release.
pub(crate) fn run(checkout: &Checkout, args: &[OsString]) -> Result<(), Failure> {
    let revision = match args {
        [] => None,
        [revision] => Some(revision.as_os_str()),
        _ => {
            return Err(Failure::Usage(
                "semver: expected at most one tag, branch or commit".into(),
            ));
        }
    };
    tools::cargo_semver_checks(checkout)?;
    for name in release::LIBRARIES {
        let baseline = match name {
            // The tool does not follow re-exports, so ringlab-compat imports each of this crate's paths.
            "ringlab" => continue,
            "ringlab-core" | "ringlab-plan" => SPLIT,
            _ => LAST_RELEASE,
        };
        process::run(
            checkout
                .cargo()
                // A minor release may add and deprecate items, whatever the version numbers say.
                .args([
                    "semver-checks",
                    "--release-type",
                    "minor",
                    "--package",
                    name,
                ])
                .arg("--baseline-rev")
                .arg(revision.unwrap_or(OsStr::new(baseline)))
                // The tool treats hidden items as removed, so this makes the aliases visible to it.
                .env("RUSTDOCFLAGS", "--cfg semver_checks"),
        )?;
    }
    Ok(())
}
