//! Tests the crate `ringlab-browser`, and its example.

use std::process::Command;

use crate::checkout::Checkout;
use crate::checks::{self, check};
use crate::process::{self, Failure};
use crate::profile::{Profile, WASM_DEV};
use crate::tally::Tally;
use crate::tier::Tier;
use crate::{browser, files, node, tools, trunk};

/// These two are separate workspaces, which `--workspace` does not reach.
pub(crate) const EXAMPLE: &str = "examples/yew-app/Cargo.toml";
pub(crate) const BENCH: &str = "crates/ringlab-browser/bench/Cargo.toml";
/// Selecting the dashboard too gives the libraries the same features as there.
const PACKAGES: [&str; 2] = ["-pringlab-browser", "-pringlab-web"];

/// Checks that the committed bundles of JavaScript are current.
pub(crate) fn check_bundles(checkout: &Checkout) -> Result<Tally, Failure> {
    node::packages(checkout)?;
    let args = ["crates/ringlab-browser/bundle.mjs", "--check"];
    Ok(check(checkout.command("node").args(args)))
}

/// Builds the Rust page of the tests with several tabs, in `target/rust-tab`.
pub(crate) fn build_tab(checkout: &Checkout) -> Result<(), Failure> {
    tools::wasm_target(checkout)?;
    tools::wasm_bindgen(checkout)?;
    let target = ["--target", tools::WASM_TARGET, "--profile", WASM_DEV];
    let build = ["build", "--example=tab"];
    process::run(checkout.cargo().args(build).args(PACKAGES).args(target))?;
    let module = format!("target/{}/{WASM_DEV}/examples/tab.wasm", tools::WASM_TARGET);
    let options = [
        "--target=web",
        "--no-typescript",
        "--out-dir=target/rust-tab",
    ];
    process::run(checkout.command("wasm-bindgen").args(options).arg(module))
}

pub(crate) fn test(checkout: &Checkout) -> Result<Tally, Failure> {
    build_tab(checkout)?;
    let driver = browser::driver(checkout)?;
    let mut cargo = checks::wasm_tests(checkout)?;
    cargo.args(PACKAGES).arg("--test=browser");
    process::count(
        node::tests(checkout, "../../ringlab-browser/tests/run.mjs")?
            .arg(checks::command_under_test(checkout)?)
            .arg(cargo.get_program())
            .args(cargo.get_args())
            .env("CHROME", browser::chromium(checkout)?)
            .env("CHROMEDRIVER", &driver.program)
            .env("WASM_BINDGEN_TEST_WEBDRIVER_JSON", &driver.settings),
    )
}

/// Uses the example in Chromium. The nightly tier also runs its own tests, on both targets.
pub(crate) fn example(checkout: &Checkout) -> Result<Tally, Failure> {
    tools::wasm_target(checkout)?;
    tools::wasm_bindgen(checkout)?;
    node::packages(checkout)?;
    let site = checkout.path("target/yew-example");
    let mut trunk = trunk::command(checkout)?;
    let build = ["build", "--offline", "--dist"];
    process::run(in_example(checkout, &mut trunk).args(build).arg(&site))?;
    // Trunk never empties this folder, so it would copy the example's scripts into the dashboard.
    files::recreate(&checkout.path("target/wasm-bindgen"))?;
    let mut node = checkout.command("node");
    node.arg("packaging/test/yew-app.mjs").arg(site);
    node.arg(checks::command_under_test(checkout)?);
    let mut tally = process::count(node.env("CHROME", browser::chromium(checkout)?))?;
    if checkout.tier() != Tier::Ci {
        tools::test_runner(checkout)?;
        for target in [&[][..], &["--target", tools::WASM_TARGET]] {
            let mut cargo = checkout.cargo();
            tally += process::count(in_example(checkout, &mut cargo).arg("test").args(target))?;
        }
    }
    Ok(tally)
}

/// Measures a Rust page's download, and its calls beside those of the npm package.
pub(crate) fn bench(checkout: &Checkout) -> Result<(), Failure> {
    node::stage(checkout, Profile::Release)?;
    let args = [
        "crates/ringlab-browser/bench/run.mjs",
        "target/npm/package/dist",
    ];
    let mut node = checkout.command("node");
    process::run(node.args(args).env("CHROME", browser::chromium(checkout)?))
}

fn in_example<'a>(checkout: &Checkout, command: &'a mut Command) -> &'a mut Command {
    command
        .current_dir(checkout.path(EXAMPLE).with_file_name(""))
        .env("CARGO_TARGET_DIR", checkout.path("target"))
}
