//! The steps of `cargo xtask test`, and the runner that totals their results.

use std::process::Command;
use std::sync::OnceLock;
use std::time::{Duration, Instant};

use crate::browser::{self, Browser};
use crate::checkout::Checkout;
use crate::process::{self, Failure};
use crate::tally::Tally;
use crate::{dist, node, services, tidy, tools};

/// A test step. Steps are independent, so each can run alone.
#[derive(Debug)]
pub(crate) struct Step {
    pub(crate) name: &'static str,
    pub(crate) about: &'static str,
    /// Part of `--quick`: needs neither Node nor a browser nor the wasm32 target.
    pub(crate) quick: bool,
    run: fn(&Checkout) -> Result<Tally, Failure>,
}

/// All steps in execution order, with the quickest to fail first.
pub(crate) const STEPS: &[Step] = &[
    Step {
        name: "fmt",
        about: "formatting of every crate",
        quick: true,
        run: fmt,
    },
    Step {
        name: "tidy",
        about: "layering and version pins",
        quick: true,
        run: tidy,
    },
    Step {
        name: "lint",
        about: "clippy on every crate",
        quick: true,
        run: lint,
    },
    Step {
        name: "native",
        about: "native tests and doc examples",
        quick: true,
        run: native,
    },
    Step {
        name: "native-slow",
        about: "the model checker, 2,000 simulator seeds, and real Valkey and twemproxy",
        quick: false,
        run: native_slow,
    },
    Step {
        name: "lint-js",
        about: "ESLint and tsc on JavaScript",
        quick: false,
        run: lint_js,
    },
    Step {
        name: "package",
        about: "library documentation and the packaged core crate",
        quick: false,
        run: package,
    },
    Step {
        name: "lint-wasm",
        about: "clippy on the libraries as wasm32",
        quick: false,
        run: lint_wasm,
    },
    Step {
        name: "lint-bench",
        about: "clippy on the benchmarks",
        quick: false,
        run: lint_bench,
    },
    Step {
        name: "native-bench",
        about: "tests of the benchmarks",
        quick: false,
        run: native_bench,
    },
    Step {
        name: "wasm",
        about: "library tests as wasm32, in Node and Chromium",
        quick: false,
        run: wasm,
    },
    Step {
        name: "build",
        about: "the dashboard's release build and its size",
        quick: false,
        run: build,
    },
    Step {
        name: "e2e",
        about: "the release build in headless Chromium",
        quick: false,
        run: e2e,
    },
    Step {
        name: "live",
        about: "the release archive, unpacked, and its Live view in Chromium",
        quick: false,
        run: live,
    },
    Step {
        name: "npm",
        about: "the packed npm package in runtimes, bundlers and browsers",
        quick: false,
        run: npm,
    },
];

/// Crates in separate workspaces, which `--workspace` does not reach.
const TOOLS_CRATE: &str = "crates/xtask/tools/Cargo.toml";
const BENCH_CRATE: &str = "crates/ringlab-bench/Cargo.toml";

/// Name filters for the tests that `native` leaves to `native-slow`.
const SLOW_TESTS: [&str; 3] = [
    "real_services::",
    "model_checker::",
    "seeds_are_deterministic",
];

/// Selects the library crates. Using one list everywhere keeps their features, and so their builds,
/// identical between commands.
const LIBRARIES: [&str; 4] = [
    "--package=ringlab",
    "--package=ringlab-disk",
    "--package=ringlab-sim",
    "--package=ringlab-wasm",
];
/// Selects the tests of the JavaScript bindings, which include a recorded cluster history.
const BINDING_TESTS: [&str; 2] = ["--test=bindings", "--test=same_history"];
/// A simulated cluster in a debug build takes longer than the runner's 20 seconds.
const WASM_TIMEOUT_SECONDS: &str = "600";

/// Runs every step, even after a failure, and prints the totals. Returns `true` if all passed.
pub(crate) fn run(checkout: &Checkout, steps: &[&Step]) -> bool {
    let mut total = Tally::default();
    let mut lines = Vec::new();
    for step in steps {
        println!("\n== {}: {}", step.name, step.about);
        let start = Instant::now();
        let tally = (step.run)(checkout).unwrap_or_else(|failure| {
            println!("{}: {failure}", step.name);
            Tally::one(false)
        });
        let line = summary(step, start.elapsed(), tally);
        println!("{line}");
        lines.push(line);
        total += tally;
    }
    if lines.len() > 1 {
        println!("\n{}", lines.join("\n"));
    }
    println!("{total}");
    total.failed == 0
}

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

/// Formats a step's result. The prefix distinguishes it from the final total.
fn summary(step: &Step, took: Duration, tally: Tally) -> String {
    format!(
        "-- {:<12} {:>6.1} s   {tally}",
        step.name,
        took.as_secs_f64()
    )
}

fn fmt(checkout: &Checkout) -> Result<Tally, Failure> {
    let mut clean = true;
    for manifest in ["Cargo.toml", TOOLS_CRATE, BENCH_CRATE] {
        let args = ["fmt", "--all", "--check", "--manifest-path", manifest];
        clean &= check(checkout.cargo().args(args)).passed == 1;
    }
    if !clean {
        println!("run `cargo fmt --all`, with --manifest-path for a separate workspace");
    }
    Ok(Tally::one(clean))
}

fn tidy(checkout: &Checkout) -> Result<Tally, Failure> {
    let violations = tidy::check(checkout.root())?;
    for violation in &violations {
        println!("{violation}");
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
            .args(["test", "--workspace", "--no-fail-fast", "--"])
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
    let args = ["doc", "--workspace", "--no-deps"];
    let mut tally = check(
        checkout
            .cargo()
            .args(args)
            .env("RUSTDOCFLAGS", "-D warnings"),
    );
    // Builds the packaged sources on their own, without features.
    let args = ["package", "--package", "ringlab", "--allow-dirty"];
    tally += check(checkout.cargo().args(args));
    Ok(tally)
}

fn lint_wasm(checkout: &Checkout) -> Result<Tally, Failure> {
    tools::wasm_target(checkout)?;
    let mut args = vec!["--lib", "--target", tools::WASM_TARGET];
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
    let (mut tally, chromium_tally) = process::count_both(&mut in_node, &mut in_chromium)?;
    tally += chromium_tally;
    Ok(tally)
}

fn build(checkout: &Checkout) -> Result<Tally, Failure> {
    release_build(checkout)?;
    let sizes = check(
        checkout
            .command("node")
            .args(["web/e2e/support/sizes.mjs", "dist"]),
    );
    let mut tally = Tally::one(true);
    tally += sizes;
    Ok(tally)
}

fn e2e(checkout: &Checkout) -> Result<Tally, Failure> {
    node::packages(checkout)?;
    let browser = browser::browser(checkout)?;
    release_build(checkout)?;
    process::count(&mut playwright(checkout, &browser, "page"))
}

fn live(checkout: &Checkout) -> Result<Tally, Failure> {
    services::install(checkout)?;
    let browser = browser::browser(checkout)?;
    let archive = dist::build(checkout)?;
    process::count(playwright(checkout, &browser, "live").env("RINGLAB_ARCHIVE", archive))
}

fn npm(checkout: &Checkout) -> Result<Tally, Failure> {
    node::packages(checkout)?;
    node::consumers(checkout)?;
    let browser = browser::browser(checkout)?;
    process::count(
        checkout
            .command("node")
            .arg(format!("{}/test/run.mjs", node::PACKAGE))
            .env("CHROME", &browser.chromium),
    )
}

/// Builds the dashboard into `dist/`, at most once per process: Trunk reruns wasm-opt every time.
pub(crate) fn release_build(checkout: &Checkout) -> Result<(), Failure> {
    static BUILT: OnceLock<()> = OnceLock::new();
    if BUILT.get().is_some() {
        return Ok(());
    }
    tools::wasm_target(checkout)?;
    tools::trunk(checkout)?;
    tools::wasm_bindgen(checkout)?;
    node::packages(checkout)?;
    // Link the app and the worker in parallel. Trunk would link them in turn, but reuses these.
    process::run(
        checkout
            .cargo()
            .args(["build", "--package", "ringlab-web", "--bins"])
            .args(["--profile", "web", "--target", tools::WASM_TARGET]),
    )?;
    // Trunk parses NO_COLOR as a boolean and rejects the conventional `1`.
    process::run(
        checkout
            .command("trunk")
            .args(["build", "--release"])
            .env_remove("NO_COLOR"),
    )?;
    BUILT.get_or_init(|| ());
    Ok(())
}

/// Creates the command that runs one Playwright project.
pub(crate) fn playwright(checkout: &Checkout, browser: &Browser, project: &str) -> Command {
    let mut command = checkout.command("node");
    command
        .args(["node_modules/@playwright/test/cli.js", "test"])
        .args([
            "--config",
            "web/e2e/playwright.config.mjs",
            "--project",
            project,
        ])
        .env("CHROME", &browser.chromium);
    command
}

fn wasm_tests(checkout: &Checkout, browser: &Browser) -> Command {
    let mut command = checkout.cargo();
    command
        .args(["test", "--no-fail-fast", "--target", tools::WASM_TARGET])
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
        println!("{failure}");
    }
    Tally::one(outcome.is_ok())
}
