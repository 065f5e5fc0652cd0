//! Builds and runs the native tests.

use std::collections::BTreeMap;
use std::process::Command;
use std::thread;

use crate::checkout::Checkout;
use crate::process::{self, Failure};
use crate::services;
use crate::tally::Tally;
use crate::tier::Tier;

/// Selects the one optimized build. Any other set of packages would have other features, and so
/// would compile the libraries again.
pub(crate) const OPTIMIZED: [&str; 3] =
    ["--workspace", "--profile=optimized", "--target-dir=target"];
/// Where [`build_beside_tests`] puts the `ringlab` command.
pub(crate) const COMMAND: &str = "target/optimized/ringlab";

/// Creates the command that builds a binary from the libraries of the optimized tests. Selecting the
/// examples activates the dev-dependencies, and so the same features.
pub(crate) fn build_beside_tests(checkout: &Checkout, binary: &str) -> Command {
    let mut cargo = checkout.cargo();
    cargo
        .args(["build", "--examples", "--bin", binary])
        .args(OPTIMIZED);
    cargo
}

/// Runs the tests of `packages`, or of all if there are none, except those marked `#[ignore]`.
pub(crate) fn quick(checkout: &Checkout, packages: &[String]) -> Result<Tally, Failure> {
    process::count(
        checkout
            .cargo()
            .args(["test", "--tests", "--no-fail-fast"])
            .args(packages.iter().map(|name| format!("--package={name}")))
            .args(packages.is_empty().then_some("--workspace")),
    )
}

/// Runs every crate's tests and doctests, except those of a later tier.
pub(crate) fn optimized(checkout: &Checkout) -> Result<Tally, Failure> {
    services::install_all(checkout)?;
    let cargo_test = || {
        let mut cargo = checkout.cargo();
        cargo.args(["test", "--no-fail-fast"]).args(OPTIMIZED);
        cargo
    };
    // With `--bench`, libtest runs no test. Unlike `--list`, it prints the reasons for ignoring them.
    let listing =
        process::capture(cargo_test().args(["--tests", "--", "--bench", "--format=pretty"]))?;
    // The server's tests mostly wait for timers and disks, so they need more threads than cores.
    let threads = 2 * thread::available_parallelism().map_or(1, usize::from);
    process::count(
        cargo_test()
            .args(["--", "--include-ignored", "--exact"])
            .args(tests_after(checkout.tier(), &listing).map(|name| format!("--skip={name}")))
            .env("RUST_TEST_THREADS", threads.to_string()),
    )
}

/// Returns the tests in libtest's output that belong to a tier after `tier`. If tests in two crates
/// have the same name, both get the earlier tier.
fn tests_after(tier: Tier, listing: &str) -> impl Iterator<Item = &str> {
    let mut tiers = BTreeMap::new();
    let tests = listing
        .lines()
        .filter_map(|line| line.strip_prefix("test ")?.split_once(" ... ignored"));
    for (name, rest) in tests {
        let marked = rest
            .strip_prefix(", ")
            .map_or(Tier::Default, Tier::of_ignored);
        let earliest = tiers.entry(name.trim_end()).or_insert(marked);
        *earliest = marked.min(*earliest);
    }
    tiers
        .into_iter()
        .filter_map(move |(name, marked)| (marked > tier).then_some(name))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_tests_marked_for_a_later_tier_are_left_out() {
        let listing = "\
test plain ... ignored
test slow ... ignored, slow
test misspelled ... ignored, nigthly: long campaign
test a::campaign ... ignored, nightly: long campaign
test upgrade ... ignored, release: needs root
test plain ... ignored, nightly: the same name in another crate
test result: ok. 0 passed; 0 failed; 6 ignored";
        let left_out = |tier| Vec::from_iter(tests_after(tier, listing));
        assert_eq!(left_out(Tier::Ci), ["a::campaign", "upgrade"]);
        assert_eq!(left_out(Tier::Nightly), ["upgrade"]);
    }
}
