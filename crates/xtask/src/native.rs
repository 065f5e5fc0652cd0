//! Builds and runs the native tests: some unoptimized, and the rest with an optimized core.

use std::process::Command;
use std::thread;

use crate::checkout::Checkout;
use crate::process::{self, Failure};
use crate::tally::Tally;
use crate::{rehearsals, services};

/// The packages whose quick tests the `native` step runs. A workspace build enables no further tests in them.
const MAIN_PACKAGES: [&str; 5] = [
    "ringlab-core",
    "ringlab-plan",
    "ringlab-compat",
    "ringlab-server",
    "ringlab-wire",
];

/// The build of `native` and `seeds`. Optimizing these crates takes longer than it saves in one run.
const UNOPTIMIZED_BUILD: &[&str] = &[
    // Selecting the simulator turns this on, so both steps must have it to share their build.
    "--features=ringlab-sim/testing",
    "--config=profile.dev.package.ringlab-core.opt-level=0",
    "--config=profile.dev.package.ringlab-keyfile.opt-level=0",
    "--config=profile.dev.package.ringlab-sim.opt-level=0",
    "--target-dir=target",
];

/// Selects the core's integration tests, with the features of a workspace build. The excluded
/// packages have a test target of the same name.
const CORE_INTEGRATION_TESTS: &[&str] = &[
    "--workspace",
    "--exclude=ringlab-compat",
    "--exclude=ringlab-sim",
    "--test=it",
];
const TESTS_OUTSIDE_CORE: &[&str] = &["--workspace", "--exclude=ringlab-core", "--tests"];

/// Name filters for the tests that `native` and `--quick` leave to `native-rest`.
const SLOW_TESTS: &[&str] = &[
    // These need other programs or real timeouts.
    "crash::",
    "exhaustion::",
    "peers::",
    "real_services::",
    "reshard::",
    "timeouts::",
    // These take more than about ten seconds each.
    "damage_to_any_file",
    "model_checker::",
    "swaps::",
];

/// Name filters for tests that are slow in an unoptimized build. The `native` step skips them as well
/// as [`SLOW_TESTS`], and the `native-rest` step runs them.
const SLOW_UNOPTIMIZED_TESTS: &[&str] = &[
    "a_key_is_available_and_current",
    "bloom::tests::",
    "every_placement_matches_a_count",
    "gossip::tests::convergence::",
    "incremental_changes_match_rebuild",
    "injected_bugs",
    "listings_and_counts_match_a_map",
    "proposals_lower_the_real_peak",
    "restarts_a_cluster_of_killed_processes",
    "ringlab_meets_the_contract",
    "topology::limits::",
    "version::tests::truncated::",
];

/// Options that add the long campaigns, which are marked `#[ignore]` to keep plain `cargo test` quick.
/// The release checks are marked too, and stay out.
const WITH_CAMPAIGNS: &[&str] = &[
    "--include-ignored",
    "--skip",
    rehearsals::UPGRADE_TESTS,
    "--skip",
    rehearsals::POWER_CUT_TESTS,
];

/// Creates the command that builds a binary in `target/debug` from the libraries that the native
/// tests use. Selecting the examples activates the dev-dependencies, and so the same features.
pub(crate) fn build_beside_tests(checkout: &Checkout, binary: &str) -> Command {
    let mut cargo = checkout.cargo();
    cargo.args([
        "build",
        "--workspace",
        "--examples",
        "--target-dir=target",
        "--bin",
        binary,
    ]);
    cargo
}

/// Runs the quick tests of the core, the server and the released formats.
pub(crate) fn main_tests(checkout: &Checkout) -> Result<Tally, Failure> {
    // The wasm lane is longer and ends with steps that use one core, so its compilers go first.
    let mut build = checkout.with_niceness(10).cargo();
    process::run(select_main_build(
        build.args(["test", "--tests", "--no-run"]),
    ))?;
    let skipped = [SLOW_TESTS, SLOW_UNOPTIMIZED_TESTS].concat();
    let mut cargo = checkout.cargo();
    run_tests(
        select_main_build(cargo.args(["test", "--tests"])),
        &[WITH_CAMPAIGNS, &skipping(&skipped)].concat(),
    )
}

fn select_main_build(cargo: &mut Command) -> &mut Command {
    let packages = MAIN_PACKAGES.map(|name| format!("--package={name}"));
    cargo.args(packages).args(UNOPTIMIZED_BUILD)
}

pub(crate) fn seeds(checkout: &Checkout) -> Result<Tally, Failure> {
    // Selecting a test activates the dev-dependencies, and so the features that `native` has built.
    let args = [
        "build",
        "--package=ringlab-sim",
        "--bin=sim",
        "--test=format",
    ];
    process::run(select_main_build(checkout.cargo().args(args)))?;
    process::run(
        checkout
            .command("target/debug/sim")
            .args(["--seeds", "0..20"]),
    )?;
    Ok(Tally::one(true))
}

/// Runs the native tests of `packages`, or of all if there are none, except the slow ones.
pub(crate) fn quick(checkout: &Checkout, packages: &[String]) -> Result<Tally, Failure> {
    let mut cargo = checkout.cargo();
    cargo
        .args(["test", "--tests"])
        .args(packages.iter().map(|name| format!("--package={name}")))
        .args(packages.is_empty().then_some("--workspace"));
    run_tests(&mut cargo, &skipping(SLOW_TESTS))
}

pub(crate) fn build_all(checkout: &Checkout) -> Result<Tally, Failure> {
    for selection in [CORE_INTEGRATION_TESTS, TESTS_OUTSIDE_CORE] {
        process::run(checkout.cargo().args(["test", "--no-run"]).args(selection))?;
    }
    Ok(Tally::one(true))
}

/// Runs every native test that [`main_tests`] leaves out.
pub(crate) fn rest(checkout: &Checkout) -> Result<Tally, Failure> {
    services::install_all(checkout)?;
    let left_out = [SLOW_TESTS, SLOW_UNOPTIMIZED_TESTS].concat();
    // Optimizing the core's unit tests takes several times as long as running these unoptimized.
    let mut cargo = checkout.cargo();
    let mut tally = run_tests(
        select_main_build(cargo.args(["test", "--lib"])),
        &[WITH_CAMPAIGNS, &left_out].concat(),
    )?;

    // Cargo passes the same filters to every package, and selecting fewer packages would rebuild them
    // with other features. So a runner adds the filters.
    let script = format!(
        r#"case $CARGO_PKG_NAME in {}) set -- "$@" {};; esac; exec "$0" "$@""#,
        MAIN_PACKAGES.join("|"),
        left_out.join(" "),
    );
    let runner = format!("--config=target.'cfg(unix)'.runner=['sh', '-c', '{script}']");
    for selection in [CORE_INTEGRATION_TESTS, TESTS_OUTSIDE_CORE] {
        let mut cargo = checkout.cargo();
        tally += run_tests(
            cargo.args(["test", &runner]).args(selection),
            WITH_CAMPAIGNS,
        )?;
    }
    Ok(tally)
}

fn skipping<'a>(filters: &[&'a str]) -> Vec<&'a str> {
    let options = filters.iter().flat_map(|filter| ["--skip", filter]);
    options.collect()
}

fn run_tests(cargo_test: &mut Command, filters: &[&str]) -> Result<Tally, Failure> {
    // The server's tests mostly wait for timers and disks, so they need more threads than cores.
    let threads = 2 * thread::available_parallelism().map_or(1, usize::from);
    process::count(
        cargo_test
            .args(["--no-fail-fast", "--"])
            .arg(format!("--test-threads={threads}"))
            .args(filters),
    )
}
