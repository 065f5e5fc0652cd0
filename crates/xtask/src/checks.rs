//! The steps of `cargo xtask test` and `cargo xtask release-check`.

use std::process::Command;

use crate::browser::{self, Browser};
use crate::checkout::Checkout;
use crate::process::{self, Failure};
use crate::profile::{self, Profile};
use crate::tally::Tally;
use crate::{dashboard, dist, node, output, services, tidy, tools};

/// A test step. Steps are independent, so each can run alone.
#[derive(Debug)]
pub(crate) struct Step {
    pub(crate) name: &'static str,
    pub(crate) about: &'static str,
    pub(crate) suite: Suite,
    pub(crate) lane: Lane,
    pub(crate) run: fn(&Checkout) -> Result<Tally, Failure>,
}

/// The commands that run a step.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Suite {
    /// `test --quick` and `test`. Needs neither Node nor a browser nor the wasm32 target.
    Quick,
    /// `test`.
    Full,
    /// `release-check`.
    Release,
}

/// When a step runs. The steps of one lane run in turn.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Lane {
    /// Builds with the `dev` profile.
    Native,
    /// Builds with other profiles, so it can run beside [`Lane::Native`] without waiting for Cargo's lock.
    Wasm,
    /// Runs after both, because it uses their builds and keeps two cores busy.
    Last,
}

/// All steps. Within a lane, the quickest to fail come first.
pub(crate) const STEPS: &[Step] = &[
    Step {
        name: "fmt",
        about: "formatting of every crate",
        suite: Suite::Quick,
        lane: Lane::Native,
        run: fmt,
    },
    Step {
        name: "tidy",
        about: "layering and version pins",
        suite: Suite::Quick,
        lane: Lane::Native,
        run: tidy,
    },
    Step {
        name: "lint",
        about: "clippy on every crate",
        suite: Suite::Quick,
        lane: Lane::Native,
        run: lint,
    },
    Step {
        name: "native",
        about: "native tests, except the slow ones",
        suite: Suite::Quick,
        lane: Lane::Native,
        run: native,
    },
    Step {
        name: "native-slow",
        about: "the model checker, 2,000 seeds, processes under faults, Valkey and twemproxy",
        suite: Suite::Full,
        lane: Lane::Native,
        run: native_slow,
    },
    Step {
        name: "doctests",
        about: "the examples in the libraries' documentation",
        suite: Suite::Full,
        lane: Lane::Native,
        run: doctests,
    },
    Step {
        name: "package",
        about: "library documentation and the packaged core crate",
        suite: Suite::Full,
        lane: Lane::Native,
        run: package,
    },
    Step {
        name: "native-bench",
        about: "tests of the benchmarks",
        suite: Suite::Full,
        lane: Lane::Native,
        run: native_bench,
    },
    Step {
        name: "lint-js",
        about: "ESLint and tsc on JavaScript",
        suite: Suite::Full,
        lane: Lane::Wasm,
        run: lint_js,
    },
    Step {
        name: "dashboard",
        about: "the dashboard's test build",
        suite: Suite::Full,
        lane: Lane::Wasm,
        run: test_dashboard,
    },
    Step {
        name: "npm",
        about: "the packed npm package in runtimes, bundlers and browsers",
        suite: Suite::Full,
        lane: Lane::Wasm,
        run: |checkout| npm(checkout, Profile::Test),
    },
    Step {
        name: "wasm",
        about: "library tests as wasm32, in Node and Chromium",
        suite: Suite::Full,
        lane: Lane::Wasm,
        run: wasm,
    },
    Step {
        name: "lint-wasm",
        about: "clippy on the libraries as wasm32",
        suite: Suite::Full,
        lane: Lane::Wasm,
        run: lint_wasm,
    },
    Step {
        name: "npm-client",
        about: "the JavaScript client and its adapters on real servers",
        suite: Suite::Full,
        lane: Lane::Last,
        run: npm_client,
    },
    Step {
        name: "e2e",
        about: "the dashboard in headless Chromium",
        suite: Suite::Full,
        lane: Lane::Last,
        run: |checkout| e2e(checkout, Profile::Test),
    },
    Step {
        name: "live",
        about: "the archive, unpacked, and its Live view in Chromium",
        suite: Suite::Full,
        lane: Lane::Last,
        run: |checkout| live(checkout, Profile::Test),
    },
    Step {
        name: "lint-bench",
        about: "clippy on the benchmarks",
        suite: Suite::Release,
        lane: Lane::Native,
        run: lint_bench,
    },
    Step {
        name: "build",
        about: "the dashboard's release build and its size",
        suite: Suite::Release,
        lane: Lane::Wasm,
        run: release_dashboard,
    },
    Step {
        name: "npm-release",
        about: "`npm` on the optimized modules, and their sizes",
        suite: Suite::Release,
        lane: Lane::Wasm,
        run: |checkout| npm(checkout, Profile::Release),
    },
    Step {
        name: "e2e-release",
        about: "`e2e` on the release build",
        suite: Suite::Release,
        lane: Lane::Last,
        run: |checkout| e2e(checkout, Profile::Release),
    },
    Step {
        name: "live-release",
        about: "`live` on the release archive",
        suite: Suite::Release,
        lane: Lane::Last,
        run: |checkout| live(checkout, Profile::Release),
    },
];

/// Crates in separate workspaces, which `--workspace` does not reach.
const TOOLS_CRATE: &str = "crates/xtask/tools/Cargo.toml";
const BENCH_CRATE: &str = "crates/ringlab-bench/Cargo.toml";

/// Name filters for the tests that `native` leaves to `native-slow`. Only that step installs Valkey.
const SLOW_TESTS: [&str; 7] = [
    "crash::",
    "exhaustion::",
    "peers::",
    "real_services::",
    "reshard::",
    "model_checker::",
    "seeds_are_deterministic",
];

/// Selects the library crates. Using one list everywhere keeps their features, and so their builds,
/// identical between commands.
const LIBRARIES: [&str; 5] = [
    "--package=ringlab",
    "--package=ringlab-disk",
    "--package=ringlab-keyfile",
    "--package=ringlab-sim",
    "--package=ringlab-wasm",
];
/// Selects the tests of the JavaScript bindings, which include a recorded cluster history.
const BINDING_TESTS: [&str; 2] = ["--test=bindings", "--test=same_history"];
/// A simulated cluster in a test build takes longer than the runner's 20 seconds.
const WASM_TIMEOUT_SECONDS: &str = "600";

/// Installs the tools for all steps.
pub(crate) fn setup(checkout: &Checkout) -> Result<(), Failure> {
    tools::wasm_target(checkout)?;
    tools::wasm_bindgen(checkout)?;
    tools::trunk(checkout)?;
    node::packages(checkout)?;
    node::consumers(checkout)?;
    services::install(checkout)?;
    browser::browser(checkout).map(|_| ())
}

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

fn fmt(checkout: &Checkout) -> Result<Tally, Failure> {
    let mut clean = true;
    for manifest in ["Cargo.toml", TOOLS_CRATE, BENCH_CRATE] {
        let args = ["fmt", "--all", "--check", "--manifest-path", manifest];
        clean &= check(checkout.cargo().args(args)).passed == 1;
    }
    if !clean {
        output::print("run `cargo fmt --all`, with --manifest-path for a separate workspace");
    }
    Ok(Tally::one(clean))
}

fn tidy(checkout: &Checkout) -> Result<Tally, Failure> {
    let violations = tidy::check(checkout.root())?;
    for violation in &violations {
        output::print(violation);
    }
    Ok(Tally::one(violations.is_empty()))
}

fn lint(checkout: &Checkout) -> Result<Tally, Failure> {
    Ok(clippy(checkout, &["--workspace", "--all-targets"]))
}

fn native(checkout: &Checkout) -> Result<Tally, Failure> {
    process::count(
        checkout
            .cargo()
            .args(["test", "--workspace", "--tests", "--no-fail-fast", "--"])
            .args(SLOW_TESTS.map(|filter| format!("--skip={filter}"))),
    )
}

fn native_slow(checkout: &Checkout) -> Result<Tally, Failure> {
    services::install(checkout)?;
    process::count(
        checkout
            .cargo()
            .args(["test", "--workspace", "--tests", "--no-fail-fast", "--"])
            .args(SLOW_TESTS),
    )
}

fn doctests(checkout: &Checkout) -> Result<Tally, Failure> {
    let args = ["test", "--workspace", "--doc", "--no-fail-fast"];
    process::count(checkout.cargo().args(args))
}

fn lint_js(checkout: &Checkout) -> Result<Tally, Failure> {
    node::packages(checkout)?;
    let mut tally = Tally::default();
    for script in [
        "node_modules/eslint/bin/eslint.js",
        "node_modules/typescript/bin/tsc",
    ] {
        tally += check(checkout.command("node").arg(script));
    }
    Ok(tally)
}

fn package(checkout: &Checkout) -> Result<Tally, Failure> {
    // Selecting the examples activates the features that `lint` checked the dependencies with.
    let args = ["doc", "--workspace", "--no-deps", "--lib", "--examples"];
    let mut tally = check(
        checkout
            .cargo()
            .args(args)
            .env("RUSTDOCFLAGS", "-D warnings"),
    );
    // Builds the packaged sources on their own, without features.
    let args = ["package", "--package", "ringlab", "--allow-dirty"];
    tally += check(checkout.cargo().args(args).env("CARGO_INCREMENTAL", "0"));
    Ok(tally)
}

fn lint_wasm(checkout: &Checkout) -> Result<Tally, Failure> {
    tools::wasm_target(checkout)?;
    let mut args = vec!["--lib", "--target", tools::WASM_TARGET];
    args.extend(["--profile", profile::WASM_TEST]);
    args.extend(LIBRARIES);
    args.extend(BINDING_TESTS);
    Ok(clippy(checkout, &args))
}

fn lint_bench(checkout: &Checkout) -> Result<Tally, Failure> {
    let target = checkout.path("target");
    let target = target.to_string_lossy();
    Ok(clippy(
        checkout,
        &[
            "--manifest-path",
            BENCH_CRATE,
            "--all-targets",
            "--target-dir",
            &target,
        ],
    ))
}

fn native_bench(checkout: &Checkout) -> Result<Tally, Failure> {
    process::count(
        checkout
            .cargo()
            .args(["test", "--manifest-path", BENCH_CRATE, "--target-dir"])
            .arg(checkout.path("target")),
    )
}

fn wasm(checkout: &Checkout) -> Result<Tally, Failure> {
    tools::wasm_target(checkout)?;
    tools::wasm_bindgen(checkout)?;
    node::node(checkout)?;
    let browser = browser::browser(checkout)?;
    let mut in_node = wasm_tests(checkout, &browser);
    in_node.arg("--lib").env("WASM_BINDGEN_TEST_ONLY_NODE", "1");
    // Node and Chromium share a wasm engine, so only the tests that call JavaScript run in both.
    let mut in_chromium = wasm_tests(checkout, &browser);
    in_chromium.env("WASM_BINDGEN_USE_DEDICATED_WORKER", "1");
    let mut tally = process::count(&mut in_node)?;
    tally += process::count(&mut in_chromium)?;
    Ok(tally)
}

fn test_dashboard(checkout: &Checkout) -> Result<Tally, Failure> {
    dashboard::build(checkout, Profile::Test)?;
    Ok(Tally::one(true))
}

fn release_dashboard(checkout: &Checkout) -> Result<Tally, Failure> {
    dashboard::build(checkout, Profile::Release)?;
    let args = [
        "web/e2e/support/sizes.mjs",
        dashboard::directory(Profile::Release),
    ];
    let mut tally = Tally::one(true);
    tally += check(checkout.command("node").args(args));
    Ok(tally)
}

fn e2e(checkout: &Checkout, profile: Profile) -> Result<Tally, Failure> {
    let mut playwright = playwright(checkout, profile, "page")?;
    // A test replays a link natively.
    process::run(&mut build_beside_tests(checkout, "sim"))?;
    // Others open the failed runs of `ringlab/testing`.
    let mut package = checkout.command("node");
    package.arg(format!("{}/build.mjs", node::PACKAGE));
    if profile == Profile::Test {
        package.env("RINGLAB_NPM_PROFILE", profile::WASM_TEST);
    }
    process::run(&mut package)?;
    process::count(&mut playwright)
}

fn live(checkout: &Checkout, profile: Profile) -> Result<Tally, Failure> {
    services::install(checkout)?;
    let mut playwright = playwright(checkout, profile, "live")?;
    process::count(playwright.env("RINGLAB_ARCHIVE", dist::build(checkout, profile)?))
}

fn npm(checkout: &Checkout, profile: Profile) -> Result<Tally, Failure> {
    process::count(&mut npm_tests(checkout, profile, "test/run.mjs")?)
}

fn npm_client(checkout: &Checkout) -> Result<Tally, Failure> {
    services::install(checkout)?;
    let mut tests = npm_tests(checkout, Profile::Test, "test/client/run.mjs")?;
    process::run(&mut build_beside_tests(checkout, "ringlab"))?;
    process::count(tests.arg("target/debug/ringlab"))
}

/// Creates the command that runs a test script of the npm package. Each script builds the package,
/// but reuses wasm modules whose sources have not changed.
fn npm_tests(checkout: &Checkout, profile: Profile, script: &str) -> Result<Command, Failure> {
    tools::wasm_target(checkout)?;
    tools::wasm_bindgen(checkout)?;
    node::packages(checkout)?;
    node::consumers(checkout)?;
    let mut tests = checkout.command("node");
    tests
        .arg(format!("{}/{script}", node::PACKAGE))
        .env("CHROME", browser::browser(checkout)?.chromium);
    if profile == Profile::Test {
        tests.env("RINGLAB_NPM_PROFILE", profile::WASM_TEST);
    }
    Ok(tests)
}

/// Builds the dashboard, and creates the command that runs a Playwright project on that build.
fn playwright(checkout: &Checkout, profile: Profile, project: &str) -> Result<Command, Failure> {
    node::packages(checkout)?;
    let browser = browser::browser(checkout)?;
    dashboard::build(checkout, profile)?;
    let mut command = dashboard::playwright(checkout, &browser, project);
    command.env("RINGLAB_DIST", dashboard::directory(profile));
    Ok(command)
}

fn wasm_tests(checkout: &Checkout, browser: &Browser) -> Command {
    let mut command = checkout.cargo();
    command
        .args(["test", "--no-fail-fast", "--target", tools::WASM_TARGET])
        .args(["--profile", profile::WASM_TEST])
        .args(LIBRARIES)
        .args(BINDING_TESTS)
        .env("WASM_BINDGEN_TEST_TIMEOUT", WASM_TIMEOUT_SECONDS)
        .env("WASM_BINDGEN_TEST_WEBDRIVER_JSON", &browser.settings)
        .env("CHROMEDRIVER", &browser.driver);
    command
}

fn clippy(checkout: &Checkout, args: &[&str]) -> Tally {
    check(
        checkout
            .cargo()
            .arg("clippy")
            .args(args)
            .args(["--", "-D", "warnings"]),
    )
}

/// Runs a command that counts as a single check.
fn check(command: &mut Command) -> Tally {
    let outcome = process::run(command);
    if let Err(failure) = &outcome {
        output::print(failure);
    }
    Tally::one(outcome.is_ok())
}
