//! What each of the test [steps](crate::steps) does.

use std::path::PathBuf;
use std::process::Command;

use crate::browser;
use crate::checkout::Checkout;
use crate::native::{self, build_beside_tests};
use crate::process::{self, Failure};
use crate::profile::{Profile, WASM_DEV};
use crate::tally::Tally;
use crate::tier::Tier;
use crate::{dashboard, dist, node, output, release, rust_page, services, tidy, tools, trunk};

/// A separate workspace, which `--workspace` does not reach.
const BENCH_CRATE: &str = "crates/dev/ringlab-bench/Cargo.toml";
/// Lets the separate workspaces share the builds of their dependencies with this one.
const SHARED_BUILD: &str = "--target-dir=target";
const BENCH_BUILD: &[&str] = &["--manifest-path", BENCH_CRATE, SHARED_BUILD];

/// Installs the tools for all steps.
pub(crate) fn setup(checkout: &Checkout) -> Result<(), Failure> {
    tools::wasm_target(checkout)?;
    tools::wasm_bindgen(checkout)?;
    tools::test_runner(checkout)?;
    trunk::install(checkout)?;
    node::packages(checkout)?;
    node::consumers(checkout)?;
    services::install_all(checkout)?;
    browser::driver(checkout).map(drop)
}

pub(crate) fn fmt(checkout: &Checkout) -> Result<Tally, Failure> {
    let mut clean = true;
    for manifest in [
        "Cargo.toml",
        tools::MANIFEST,
        BENCH_CRATE,
        rust_page::EXAMPLE,
        rust_page::BENCH,
    ] {
        let args = ["fmt", "--all", "--check", "--manifest-path", manifest];
        clean &= check(checkout.cargo().args(args)).passed == 1;
    }
    if !clean {
        output::print("run `cargo fmt --all`, with --manifest-path for a separate workspace");
    }
    Ok(Tally::one(clean))
}

pub(crate) fn tidy(checkout: &Checkout) -> Result<Tally, Failure> {
    let violations = tidy::check(checkout.root())?;
    for violation in &violations {
        output::print(violation);
    }
    let mut tally = Tally::one(violations.is_empty());
    tally += rust_page::check_bundles(checkout)?;
    tally += tidy::nameable::check(checkout)?;
    Ok(tally)
}

pub(crate) fn lint(checkout: &Checkout) -> Result<Tally, Failure> {
    let args = ["--workspace", "--all-targets"];
    let mut tally = clippy(checkout, &args);
    // The workspace turns on the simulator's feature `internal`, which a user's build lacks.
    tally += clippy(checkout, &["-pringlab-sim"]);
    Ok(tally)
}

pub(crate) fn lint_js(checkout: &Checkout) -> Result<Tally, Failure> {
    node::packages(checkout)?;
    let mut tally = Tally::default();
    for script in [
        "node_modules/eslint/bin/eslint.js",
        "node_modules/typescript/bin/tsc",
    ] {
        tally += check(checkout.command("node").arg(script));
    }
    let prettier = ["node_modules/prettier/bin/prettier.cjs", "--check", "."];
    let formatting = check(checkout.command("node").args(prettier));
    if formatting.failed > 0 {
        output::print("run `npm run format`");
    }
    tally += formatting;
    Ok(tally)
}

pub(crate) fn package(checkout: &Checkout) -> Result<Tally, Failure> {
    // Selecting the examples activates the features that `lint` checked the dependencies with.
    let args = ["doc", "--workspace", "--no-deps", "--lib", "--examples"];
    let mut tally = check(
        checkout
            .cargo()
            .args(args)
            .env("RUSTDOCFLAGS", "-D warnings"),
    );
    release::package_crates(checkout, "target")?;
    // Builds the core's packaged sources on their own, with only the ring.
    let args = [
        "package",
        "-pringlab-core",
        "--no-default-features",
        "--allow-dirty",
    ];
    tally += check(checkout.cargo().args(args));
    // No other build has the store without serde.
    tally += clippy(checkout, &["-pringlab"]);
    // Nor is the browser's crate built without its features anywhere else.
    tally += clippy(checkout, &["-pringlab-browser", "--no-default-features"]);
    // Nor has any the database without its features.
    tally += clippy(checkout, &["-pringlab-db"]);
    Ok(tally)
}

pub(crate) fn lint_wasm(checkout: &Checkout) -> Result<Tally, Failure> {
    tools::wasm_target(checkout)?;
    // The other crates have the same code on both targets.
    let bindings = [
        "-pringlab-wasm",
        "-pringlab-browser",
        "--lib",
        "--test=bindings",
        "--test=browser",
        "--example=tab",
    ];
    let example = ["--manifest-path", rust_page::EXAMPLE, SHARED_BUILD];
    let target = ["--no-deps", "--target", tools::WASM_TARGET];
    let mut tally = clippy(checkout, &[&bindings[..], &target].concat());
    tally += clippy(checkout, &[example, target].concat());
    Ok(tally)
}

pub(crate) fn lint_bench(checkout: &Checkout) -> Result<Tally, Failure> {
    Ok(clippy(
        checkout,
        &[BENCH_BUILD, &["--all-targets"]].concat(),
    ))
}

pub(crate) fn native_bench(checkout: &Checkout) -> Result<Tally, Failure> {
    process::count(checkout.cargo().arg("test").args(BENCH_BUILD))
}

pub(crate) fn bindings(checkout: &Checkout) -> Result<Tally, Failure> {
    process::count(&mut test_beside_dashboard(checkout, "bindings")?)
}

pub(crate) fn seeds(checkout: &Checkout) -> Result<Tally, Failure> {
    process::count(&mut test_beside_dashboard(checkout, "seeds")?)
}

pub(crate) fn wasm(checkout: &Checkout) -> Result<Tally, Failure> {
    process::count(wasm_tests(checkout)?.args(["-pringlab-core", "--lib"]))
}

pub(crate) fn build_wasm_tests(checkout: &Checkout) -> Result<(), Failure> {
    process::run(wasm_tests(checkout)?.arg("--no-run"))
}

pub(crate) fn wasm_all(checkout: &Checkout) -> Result<Tally, Failure> {
    process::count(&mut wasm_tests(checkout)?)
}

/// Node and Chromium share a wasm engine, so only the tests that call JavaScript run in both.
pub(crate) fn bindings_in_browser(checkout: &Checkout) -> Result<Tally, Failure> {
    let driver = browser::driver(checkout)?;
    process::count(
        test_beside_dashboard(checkout, "bindings")?
            .env("WASM_BINDGEN_USE_DEDICATED_WORKER", "1")
            .env("WASM_BINDGEN_TEST_WEBDRIVER_JSON", &driver.settings)
            .env("CHROMEDRIVER", &driver.program),
    )
}

pub(crate) fn release_dashboard(checkout: &Checkout) -> Result<Tally, Failure> {
    dashboard::build(checkout, Profile::Release)?;
    let args = [
        "web/e2e/support/sizes.mjs",
        dashboard::directory(Profile::Release),
    ];
    let mut tally = Tally::one(true);
    tally += check(checkout.command("node").args(args));
    Ok(tally)
}

pub(crate) fn edits(checkout: &Checkout) -> Result<Tally, Failure> {
    trunk::install(checkout)?;
    node::packages(checkout)?;
    dashboard::compile(checkout, WASM_DEV)?;
    tools::optimize_wasm_bindgen(checkout)?;
    let mut node = checkout.command("node");
    node.arg("web/e2e/edits.mjs");
    process::count(node.env("CHROME", browser::chromium(checkout)?))
}

pub(crate) fn e2e(checkout: &Checkout) -> Result<Tally, Failure> {
    process::count(&mut page_tests(checkout, "page")?)
}

/// Runs a shard of the tests that are tagged `@long`, such as `1/3`.
pub(crate) fn e2e_long(checkout: &Checkout, shard: &str) -> Result<Tally, Failure> {
    // A test replays a link natively.
    process::run(&mut build_beside_tests(checkout, "sim"))?;
    process::count(
        page_tests(checkout, "long")?
            .args(["--shard", shard])
            .args((checkout.tier() == Tier::Ci).then_some("--grep=@ci")),
    )
}

pub(crate) fn live(checkout: &Checkout) -> Result<Tally, Failure> {
    services::install(checkout)?;
    let mut playwright = playwright(checkout, "live")?;
    let archive = match checkout.profile() {
        Profile::Test => dist::build(checkout, Profile::Test.into())?,
        Profile::Release => release::published(checkout)?,
    };
    process::count(playwright.env("RINGLAB_ARCHIVE", archive.file))
}

pub(crate) fn links(checkout: &Checkout) -> Result<Tally, Failure> {
    node::packages(checkout)?;
    process::count(checkout.command("node").arg("packaging/test/manual.mjs"))
}

pub(crate) fn npm(checkout: &Checkout) -> Result<Tally, Failure> {
    process::count(&mut node::tests(checkout, "test/run.mjs")?)
}

pub(crate) fn npm_consumers(checkout: &Checkout) -> Result<Tally, Failure> {
    process::count(&mut consumer_tests(checkout, "test/consumers.mjs")?)
}

pub(crate) fn npm_client(checkout: &Checkout) -> Result<Tally, Failure> {
    services::install(checkout)?;
    services::install_nginx(checkout)?;
    let mut tests = consumer_tests(checkout, "test/client/run.mjs")?;
    process::count(tests.arg(command_under_test(checkout)?))
}

/// Builds the `ringlab` command that the tests of this tier start, and returns its path.
pub(crate) fn command_under_test(checkout: &Checkout) -> Result<PathBuf, Failure> {
    if checkout.tier() == Tier::Release {
        return Ok(release::published(checkout)?.binary());
    }
    process::run(&mut build_beside_tests(checkout, "ringlab"))?;
    Ok(native::COMMAND.into())
}

/// Like [`node::tests`], for a script that also needs other runtimes, libraries and a browser.
fn consumer_tests(checkout: &Checkout, script: &str) -> Result<Command, Failure> {
    let mut command = node::tests(checkout, script)?;
    node::consumers(checkout)?;
    command.env("CHROME", browser::chromium(checkout)?);
    // The later tiers keep the full browser, for its back/forward cache.
    let shell = browser::headless_shell(checkout).filter(|_| checkout.tier() == Tier::Ci);
    command.envs(shell.map(|shell| ("CHROME", shell)));
    Ok(command)
}

/// Like [`playwright`], for tests that also open the failed runs of `ringlab/testing`.
fn page_tests(checkout: &Checkout, project: &str) -> Result<Command, Failure> {
    let mut command = playwright(checkout, project)?;
    node::stage(checkout, checkout.profile())?;
    node::select_profile(&mut command, checkout.profile());
    Ok(command)
}

/// Builds the dashboard, and creates the command that runs a Playwright project on that build.
fn playwright(checkout: &Checkout, project: &str) -> Result<Command, Failure> {
    let profile = checkout.profile();
    dashboard::build(checkout, profile)?;
    let mut command = dashboard::playwright(checkout, project)?;
    command.env("RINGLAB_DIST", dashboard::directory(profile));
    if let Some(shell) = browser::headless_shell(checkout) {
        command.env("CHROME", shell);
    }
    Ok(command)
}

/// Creates the command that runs a test of `ringlab-wasm` on the dashboard's build of the libraries.
fn test_beside_dashboard(checkout: &Checkout, test: &str) -> Result<Command, Failure> {
    let mut command = wasm_tests(checkout)?;
    // Selecting the dashboard too gives the libraries the same features as there.
    command.args(["-pringlab-wasm", "-pringlab-web", "--test", test]);
    Ok(command)
}

pub(crate) fn wasm_tests(checkout: &Checkout) -> Result<Command, Failure> {
    tools::wasm_target(checkout)?;
    tools::test_runner(checkout)?;
    node::node(checkout)?;
    let mut command = checkout.cargo();
    command
        .args(["test", "--no-fail-fast", "--target", tools::WASM_TARGET])
        .args(["--profile", WASM_DEV]);
    Ok(command)
}

fn clippy(checkout: &Checkout, args: &[&str]) -> Tally {
    check(
        checkout
            .cargo()
            .arg("clippy")
            // CI checks each crate once, so saving its state would only cost time.
            .envs((checkout.tier() == Tier::Ci).then_some(("CARGO_INCREMENTAL", "0")))
            // With the same setting, the separate workspaces reuse this one's procedural macros.
            .env("CARGO_PROFILE_DEV_DEBUG", "false")
            .args(args)
            .args(["--", "-D", "warnings"]),
    )
}

/// Runs a command that counts as a single check.
pub(crate) fn check(command: &mut Command) -> Tally {
    let outcome = process::run(command);
    if let Err(failure) = &outcome {
        output::print(failure);
    }
    Tally::one(outcome.is_ok())
}
