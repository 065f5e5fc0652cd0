//! Builds and runs the native tests. They all share one build.

use std::process::Command;
use std::thread;

use crate::checkout::Checkout;
use crate::process::{self, Failure};
use crate::tally::Tally;
use crate::{output, rehearsals, services};

pub(crate) const PORTABLE: [&str; 3] = ["-pringlab-core", "-pringlab-plan", "-pringlab-wire"];
const SERVER: &str = "-pringlab-server";

/// Creates the command that builds a binary in `target/debug` from the libraries that the native
/// tests use. Selecting the examples activates the dev-dependencies, and so the same features.
pub(crate) fn build_beside_tests(checkout: &Checkout, binary: &str) -> Command {
    let mut cargo = checkout.cargo();
    cargo.args(["build", "--workspace", "--examples"]).args([
        "--target-dir=target",
        "--bin",
        binary,
    ]);
    cargo
}

/// Runs the tests of the core, the planner and the server, except those marked `#[ignore]`.
pub(crate) fn main_tests(checkout: &Checkout) -> Result<Tally, Failure> {
    let mut packages = PORTABLE.to_vec();
    if cfg!(unix) {
        packages.push(SERVER);
    } else {
        output::print("Skipping the server's tests: it runs only on Unix.");
    }
    process::count(cargo_test(checkout).args(packages))
}

/// Runs the tests of `packages`, or of all if there are none, except those marked `#[ignore]`.
pub(crate) fn quick(checkout: &Checkout, packages: &[String]) -> Result<Tally, Failure> {
    process::count(
        cargo_test(checkout)
            .env("CARGO_INCREMENTAL", "1")
            .env("CARGO_PROFILE_DEV_CODEGEN_UNITS", "256")
            .args(packages.iter().map(|name| format!("--package={name}")))
            .args(packages.is_empty().then_some("--workspace")),
    )
}

pub(crate) fn build_all(checkout: &Checkout) -> Result<Tally, Failure> {
    process::run(cargo_test(checkout).args(["--workspace", "--no-run"]))?;
    Ok(Tally::one(true))
}

/// Runs every native test, except those of the release check.
pub(crate) fn all(checkout: &Checkout) -> Result<Tally, Failure> {
    services::install_all(checkout)?;
    process::count(
        cargo_test(checkout)
            .args(["--workspace", "--", "--include-ignored"])
            .args(["--skip", rehearsals::UPGRADE_TESTS])
            .args(["--skip", rehearsals::POWER_CUT_TESTS]),
    )
}

fn cargo_test(checkout: &Checkout) -> Command {
    // The server's tests mostly wait for timers and disks, so they need more threads than cores.
    let threads = 2 * thread::available_parallelism().map_or(1, usize::from);
    let mut cargo = checkout.cargo();
    cargo
        .args(["test", "--tests", "--no-fail-fast"])
        .env("RUST_TEST_THREADS", threads.to_string());
    cargo
}

#[cfg(all(test, unix))]
mod tests {
    use super::*;

    #[test]
    fn the_main_tests_use_the_features_of_the_whole_workspace() {
        let features = |selection: &[&str]| {
            let mut tree = Checkout::locate().cargo();
            tree.args(["tree", "--prefix=none", "--format={p} [{f}]"]);
            process::capture(tree.args(selection)).expect("Cargo lists the dependencies")
        };
        let all = features(&["--workspace"]);
        for line in features(&[&PORTABLE[..], &[SERVER]].concat()).lines() {
            let is_shared = all.contains(line.trim_end_matches(" (*)"));
            assert!(is_shared, "{line} is built twice; add to ringlab-testkit");
        }
    }
}
