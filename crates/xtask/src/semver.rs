//! Checks the public Rust API for breaking changes with cargo-semver-checks.

use std::ffi::{OsStr, OsString};

use crate::checkout::Checkout;
use crate::process::{self, Failure};
use crate::tools;

const LAST_RELEASE: &str = "b63fe00";
const CRATES: [&str; 4] = ["ringlab", "ringlab-sim", "ringlab-disk", "ringlab-server"];
/// Items that `ringlab-sim` re-exports from `ringlab-keyfile`. The tool cannot follow a re-export into
/// another crate, and reports them as removed. `released_paths.rs` in `ringlab-compat` imports each.
const REEXPORTED: [&str; 14] = [
    "BAD_ROWS_KEPT_MAX",
    "BadRow",
    "BadRowReason",
    "Column",
    "GZIP_SLICE_BYTES",
    "HEAD_BYTES",
    "ImportError",
    "Options",
    "ReadError",
    "Reader",
    "Report",
    "Role",
    "Sink",
    "Syntax",
];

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
    // One run for each crate, so that accepted findings cannot hide another crate's build error.
    let results = CRATES.map(|name| {
        process::run_unless(
            checkout
                .cargo()
                // A minor release may add and deprecate items, whatever the version numbers say.
                .args(["semver-checks", "--release-type", "minor", "--baseline-rev"])
                .arg(revision)
                .args(["--package", name, "--color", "never"])
                // The tool treats hidden items as removed, so this makes the aliases visible to it.
                .env("RUSTDOCFLAGS", "--cfg semver_checks"),
            only_misses_reexports,
        )
    });
    results.into_iter().collect::<Result<(), _>>()?;
    println!(
        "No breaking changes, apart from false reports of items re-exported from ringlab-keyfile."
    );
    Ok(())
}

/// Returns whether the tool's report has findings, all of which say that one of [`REEXPORTED`] is gone.
fn only_misses_reexports(report: &str) -> bool {
    let is_reexport = |finding: &str| {
        let mut words = finding.split([' ', ',', ':']);
        finding.contains("ringlab-sim/src/dataset/") && words.any(|word| REEXPORTED.contains(&word))
    };
    let is_accepted = |failure: &str| {
        let lint = failure.split(':').next().unwrap_or_default();
        let findings = failure
            .split_once("Failed in:")
            .map_or("", |(_, rest)| rest.trim());
        [
            "struct_missing",
            "enum_missing",
            "pub_module_level_const_missing",
        ]
        .contains(&lint)
            && findings.split('\n').all(is_reexport)
    };
    let mut failures = report.split("--- failure ").skip(1).peekable();
    failures.peek().is_some() && failures.all(is_accepted)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn accepts_only_the_reexported_items_as_missing() {
        let report = |lint: &str, name: &str| {
            format!(
                "\n--- failure {lint}: title ---\n\nFailed in:\n  struct ringlab_sim::dataset::reader::{name}, \
                 previously in file crates/ringlab-sim/src/dataset/reader.rs:56\n"
            )
        };
        let moved = report("struct_missing", "Reader");
        assert!(only_misses_reexports(&moved));
        assert!(!only_misses_reexports(
            &(moved + &report("struct_missing", "Loader"))
        ));
        assert!(!only_misses_reexports(&report(
            "struct_marked_non_exhaustive",
            "Reader"
        )));
        assert!(!only_misses_reexports(""));
    }
}
