//! Launches the core, npm, dashboard and server benchmarks. Each prints its own tables
//! and most write JSON.

use std::ffi::OsString;
use std::fs;
use std::path::{Path, PathBuf};

use crate::checkout::Checkout;
use crate::process::{self, Failure};
use crate::profile::Profile;
use crate::{browser, dashboard, node, rust_page, tools};

const CORE: &str = "crates/dev/ringlab-bench/Cargo.toml";

/// The name and launcher of a benchmark outside `ringlab-bench`.
type Bench = (&'static str, fn(&Checkout) -> Result<(), Failure>);
const OTHERS: [Bench; 5] = [
    ("database", database),
    ("plan", plan),
    ("npm", |checkout| npm(checkout, None)),
    ("page", |checkout| page(checkout, None)),
    ("rust-page", rust_page::bench),
];

/// Runs the benchmark named in `args`, or all of them if `args` is empty. Arguments that name none
/// of [`OTHERS`] are passed to `ringlab-bench`. The server benchmark needs etcd and Valkey, so it
/// runs only when named.
pub(crate) fn run(checkout: &Checkout, args: &[OsString]) -> Result<(), Failure> {
    if let [name, options @ ..] = args
        && name == "server"
    {
        return server(checkout, options);
    }
    if let [name, option, baseline] = args
        && name == "page"
        && option == "--baseline"
    {
        return page(checkout, Some(Path::new(baseline)));
    }
    if let [name, option, baseline] = args
        && name == "npm"
        && option == "--baseline"
    {
        return npm(checkout, Some(Path::new(baseline)));
    }
    let results = checkout.path("target/bench");
    fs::create_dir_all(&results).map_err(|error| Failure::File {
        path: results.clone(),
        error,
    })?;
    let is_selected = |name: &str| args == [name];
    if !OTHERS.iter().any(|(name, _)| is_selected(name)) {
        core(checkout, args)?;
    }
    for (name, run) in OTHERS {
        if args.is_empty() || is_selected(name) {
            run(checkout)?;
        }
    }
    println!("Results are in {}", results.display());
    Ok(())
}

fn core(checkout: &Checkout, args: &[OsString]) -> Result<(), Failure> {
    process::run(
        checkout
            .cargo()
            .args(["run", "--release", "--manifest-path", CORE, "--target-dir"])
            .arg(checkout.path("target"))
            .arg("--")
            .args(args),
    )
}

fn server(checkout: &Checkout, options: &[OsString]) -> Result<(), Failure> {
    let cargo = |command, package| {
        let mut cargo = checkout.cargo();
        cargo
            .args([command, "--release", "--package", package, "--target-dir"])
            .arg(checkout.path("target"));
        cargo
    };
    let skips_build = |option: &OsString| {
        let option = option.to_string_lossy();
        matches!(option.split('=').next(), Some("--binary" | "--help" | "-h"))
    };
    if !options.iter().any(skips_build) {
        process::run(&mut cargo("build", "ringlab-cli"))?;
    }
    process::exec(cargo("run", "ringlab-loadgen").arg("--").args(options))
}

fn database(checkout: &Checkout) -> Result<(), Failure> {
    ["beside_redb", "beside_fjall", "through_store"]
        .into_iter()
        .try_for_each(|example| {
            let args = [
                "run",
                "--release",
                "--package=ringlab-db",
                "--example",
                example,
            ];
            process::run(checkout.cargo().args(args))
        })
}

fn plan(checkout: &Checkout) -> Result<(), Failure> {
    node::consumers(checkout)?;
    process::run(checkout.cargo().args([
        "build",
        "--release",
        "--package=ringlab-cli",
        "--target-dir=target",
    ]))?;
    process::run(
        checkout
            .command("node")
            .arg(format!("{}/bench/plan.mjs", node::PACKAGE))
            .args(["target/release/ringlab", "target/bench"]),
    )
}

/// Measures the npm package. `baseline` is another build's `dist`, to compare the store with.
fn npm(checkout: &Checkout, baseline: Option<&Path>) -> Result<(), Failure> {
    let baseline = baseline
        .map(|folder| folder_with(folder, "store.cjs"))
        .transpose()?;
    tools::wasm_target(checkout)?;
    tools::wasm_bindgen(checkout)?;
    node::packages(checkout)?;
    node::consumers(checkout)?;
    let script = |name| {
        let mut node = checkout.command("node");
        node.arg(format!("{}/{name}", node::PACKAGE));
        node
    };
    process::run(&mut script("build.mjs"))?;
    let mut store = script("bench/store.mjs");
    store.arg("target/bench");
    if let Some(baseline) = baseline {
        store.arg("--baseline").arg(baseline);
    }
    process::run(&mut store)?;
    process::run(script("bench/saved.mjs").env("CHROME", browser::chromium(checkout)?))?;
    let json = checkout.path("target/bench/npm.json");
    process::run(script("bench.mjs").arg(format!("--json={}", json.display())))
}

/// Measures the dashboard. `baseline` is another build's `dist`, to compare startup times with.
fn page(checkout: &Checkout, baseline: Option<&Path>) -> Result<(), Failure> {
    node::packages(checkout)?;
    let mut playwright = dashboard::playwright(checkout, "bench")?;
    if let Some(baseline) = baseline {
        playwright.env("RINGLAB_BASELINE", folder_with(baseline, "index.html")?);
    }
    dashboard::build(checkout, Profile::Release)?;
    process::run(&mut playwright)
}

/// Returns the absolute path of `folder`, which must contain `file`.
fn folder_with(folder: &Path, file: &str) -> Result<PathBuf, Failure> {
    let path = folder.join(file);
    let mut folder = fs::canonicalize(&path).map_err(|error| Failure::File { path, error })?;
    folder.pop();
    Ok(folder)
}
