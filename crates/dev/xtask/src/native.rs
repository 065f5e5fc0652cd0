//! Builds and runs the native tests.

mod executables;

use std::process::Command;
use std::thread;

use self::executables::Executable;
pub(crate) use self::executables::build as build_tests;
use crate::checkout::Checkout;
use crate::process::{self, Failure};
use crate::tally::Tally;
use crate::tier::Tier;
use crate::{release, services};

/// Selects the one optimized build. Any other set of packages would have other features, and so
/// would compile the libraries again.
const OPTIMIZED: [&str; 3] = ["--workspace", "--profile=optimized", "--target-dir=target"];
/// Where [`build_beside_tests`] puts the `ringlab` command.
pub(crate) const COMMAND: &str = "target/optimized/ringlab";

/// A part of the optimized tests. Each crate belongs to exactly one.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Suite {
    Core,
    Simulator,
    Server,
    Command,
    /// The remaining crates, and the doctests of all.
    Others,
}

impl Suite {
    fn of(executable: &Executable) -> Suite {
        match executable.folder.file_name().and_then(|name| name.to_str()) {
            Some("ringlab-core") => Suite::Core,
            Some("ringlab-campaign" | "ringlab-sim") => Suite::Simulator,
            Some("ringlab-db" | "ringlab-server") => Suite::Server,
            Some("ringlab-cli") => Suite::Command,
            _ => Suite::Others,
        }
    }
}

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

/// Runs the tests of a suite, except those of a later tier.
pub(crate) fn run(checkout: &Checkout, suite: Suite) -> Result<Tally, Failure> {
    let mut threads = thread::available_parallelism().map_or(1, usize::from);
    if !matches!(suite, Suite::Core | Suite::Simulator) {
        services::install_all(checkout)?;
        // These tests mostly wait for timers and disks, so they need more threads than cores.
        threads *= 2;
    }
    // The tests that are marked for the release have steps of their own.
    let tier = checkout.tier().min(Tier::Nightly);
    let mut tally = Tally::default();
    for executable in executables_of(checkout, suite)? {
        // With `--bench`, libtest runs no test. Unlike `--list`, it prints the reasons for ignoring them.
        let mut list = executable.command(checkout);
        let listing = process::capture(list.args(["--bench", "--format=pretty"]))?;
        let (selected, later): (Vec<_>, Vec<_>) =
            tests_in(&listing).partition(|&(_, marked)| marked <= tier);
        if selected.is_empty() {
            continue;
        }
        tally += process::count(
            test_command(checkout, executable)?
                .args(["--include-ignored", "--exact"])
                .arg(format!("--test-threads={threads}"))
                .args(later.iter().map(|(name, _)| format!("--skip={name}"))),
        )?;
    }
    if tally == Tally::default() {
        return Err(Failure::Missing("the suite has no test".into()));
    }
    if suite == Suite::Others {
        let mut cargo = checkout.cargo();
        cargo
            .args(["test", "--doc", "--no-fail-fast"])
            .args(OPTIMIZED);
        tally += process::count(cargo.args(["--", "--include-ignored"]))?;
    }
    Ok(tally)
}

/// Creates the command that runs the marked tests of the `ringlab` command whose names contain `filter`.
pub(crate) fn marked_command_tests(checkout: &Checkout, filter: &str) -> Result<Command, Failure> {
    let executable = executables_of(checkout, Suite::Command)?
        .find(|executable| executable.target == "cli")
        .ok_or_else(|| Failure::Missing("ringlab-cli has no test called `cli`".into()))?;
    let mut command = test_command(checkout, executable)?;
    command.args([filter, "--ignored", "--nocapture"]);
    Ok(command)
}

fn executables_of(
    checkout: &Checkout,
    suite: Suite,
) -> Result<impl Iterator<Item = &'static Executable>, Failure> {
    let all = build_tests(checkout)?.iter();
    Ok(all.filter(move |executable| Suite::of(executable) == suite))
}

/// In the release check, the tests of the command start the published binary.
fn test_command(checkout: &Checkout, executable: &Executable) -> Result<Command, Failure> {
    let mut command = executable.command(checkout);
    if checkout.tier() == Tier::Release && Suite::of(executable) == Suite::Command {
        command.env(
            "RINGLAB_TEST_BINARY",
            release::published(checkout)?.binary(),
        );
    }
    // Prints each test's time, which libtest still counts as an unstable feature.
    command
        .args(["-Zunstable-options", "--report-time"])
        .env("RUSTC_BOOTSTRAP", "1");
    Ok(command)
}

/// Returns the name and the tier of each test in libtest's output.
fn tests_in(listing: &str) -> impl Iterator<Item = (&str, Tier)> {
    listing.lines().filter_map(|line| {
        let (name, rest) = line.strip_prefix("test ")?.split_once(" ... ignored")?;
        let reason = rest.strip_prefix(", ");
        Some((
            name.trim_end(),
            reason.map_or(Tier::Default, Tier::of_ignored),
        ))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_reason_for_ignoring_a_test_gives_its_tier() {
        let listing = "\
test plain ... ignored
test slow ... ignored, slow
test misspelled ... ignored, nigthly: long campaign
test a::campaign ... ignored, nightly: long campaign
test upgrade ... ignored, release: needs root
test result: ok. 0 passed; 0 failed; 5 ignored";
        let expected = [
            ("plain", Tier::Default),
            ("slow", Tier::Ci),
            ("misspelled", Tier::Ci),
            ("a::campaign", Tier::Nightly),
            ("upgrade", Tier::Release),
        ];
        assert_eq!(Vec::from_iter(tests_in(listing)), expected);
    }
}
