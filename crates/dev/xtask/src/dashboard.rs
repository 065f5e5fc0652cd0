//! Builds the dashboard, and runs Playwright on it.

mod assembly;

use std::path::PathBuf;
use std::process::Command;
use std::sync::Mutex;
use std::thread;

use crate::checkout::Checkout;
use crate::process::{self, Failure};
use crate::profile::{Profile, WASM_DEV};
use crate::{browser, cpu_time, files, node, remap, stamp, tools, trunk};

/// What the release build depends on, besides the compiled modules and the folder `web`.
const RELEASE_INPUTS: [&str; 5] = [
    "Trunk.toml",
    "crates/ringlab-sim/data",
    "crates/dev/xtask/src/dashboard.rs",
    "index.html",
    "package-lock.json",
];

/// Returns the directory of a build, relative to the repository.
pub(crate) fn directory(profile: Profile) -> &'static str {
    match profile {
        Profile::Test => "target/dashboard",
        Profile::Release => "dist",
    }
}

/// Builds the dashboard, at most once per process.
pub(crate) fn build(checkout: &Checkout, profile: Profile) -> Result<(), Failure> {
    static BUILT: Mutex<Vec<Profile>> = Mutex::new(Vec::new());
    let mut built = BUILT.lock().expect("no build has panicked");
    if built.contains(&profile) {
        return Ok(());
    }
    node::packages(checkout)?;
    // Looking for the browser first reports a missing one before the long build.
    browser::chromium(checkout)?;
    match profile {
        Profile::Test => {
            assemble(checkout, directory(profile))?;
            finish(checkout, profile)?;
        }
        Profile::Release => build_release(checkout)?,
    }
    built.push(profile);
    Ok(())
}

/// Keeps the last build if it is current. Trunk would rerun wasm-opt for minutes, and Cargo would
/// then link the binary that embeds the files again.
fn build_release(checkout: &Checkout) -> Result<(), Failure> {
    let checkout = &checkout.with_rustflags(&remap::flags(checkout)?);
    // This links the app and the workers in parallel. Trunk would link them in turn.
    compile(checkout, "web")?;
    let modules = checkout.path(&format!("target/{}/web", tools::WASM_TARGET));
    let mut inputs = files::list(&modules)?;
    inputs.retain(|path| path.extension() == Some("wasm".as_ref()));
    let web = files::list(&checkout.path("web"))?;
    let is_input = |path: &PathBuf| !path.ends_with("e2e") && !path.ends_with("README.md");
    inputs.extend(web.into_iter().filter(is_input));
    inputs.extend(RELEASE_INPUTS.map(|path| checkout.path(path)));
    let folder = directory(Profile::Release);
    let (stamp, output) = (modules.join("dist.stamp"), checkout.path(folder));
    stamp::build_if_changed(checkout, &stamp, &inputs, &[output], || {
        process::run(trunk_build(checkout, folder)?.arg("--release"))?;
        finish(checkout, Profile::Release)
    })
}

/// Post-processes a built dashboard: minifies it, writes its manifest and the prerendered first screen
/// into `index.html`, and writes Brotli copies of the files.
fn finish(checkout: &Checkout, profile: Profile) -> Result<(), Failure> {
    for script in ["web/minify.mjs", "web/manifest.mjs"] {
        process::run(checkout.command("node").args([script, directory(profile)]))?;
    }
    prerender(checkout, profile)?;
    compress(checkout, profile)
}

/// Checks that the test build has the same files, byte for byte, with Trunk and without it.
pub(crate) fn compare_with_trunk(checkout: &Checkout) -> Result<(), Failure> {
    let [assembled, expected] = ["target/dashboard-assembled", "target/dashboard-trunk"];
    assemble(checkout, assembled)?;
    process::run(trunk_build(checkout, expected)?.arg("--filehash=false"))?;
    // Since 0.22, Trunk leaves a lock file in its output.
    let args = ["-ru", "--exclude=.trunk-lock", expected, assembled];
    process::run(checkout.command("diff").args(args))
}

/// Compiles the dashboard's modules, and installs wasm-bindgen meanwhile.
pub(crate) fn compile(checkout: &Checkout, cargo_profile: &str) -> Result<(), Failure> {
    tools::wasm_target(checkout)?;
    let mut cargo = checkout.cargo();
    cargo
        .args(["build", "-pringlab-web", "--bins", "--target-dir=target"])
        .args(["--profile", cargo_profile, "--target", tools::WASM_TARGET]);
    thread::scope(|scope| {
        // The modules are a longer chain of crates, so the tool gets the cores that they leave idle.
        let tool = scope.spawn(|| {
            (
                tools::wasm_bindgen(&checkout.with_niceness(5)),
                cpu_time::take(),
            )
        });
        let compiled = process::run(&mut cargo);
        let (installed, time) = tool.join().expect("the installation does not panic");
        cpu_time::add(time);
        compiled.and(installed)
    })
}

/// Builds the dashboard into `folder` with neither Trunk nor Node, and without wasm-opt.
pub(crate) fn assemble(checkout: &Checkout, folder: &str) -> Result<(), Failure> {
    compile(checkout, WASM_DEV)?;
    let modules = checkout.path(&format!("target/{}/{WASM_DEV}", tools::WASM_TARGET));
    assembly::write(checkout, &modules, &checkout.path(folder))
}

/// Creates the command that has Trunk build into `folder`.
fn trunk_build(checkout: &Checkout, folder: &str) -> Result<Command, Failure> {
    let mut trunk = trunk::command(checkout)?;
    trunk.args(["build", "--dist", folder]);
    Ok(trunk)
}

/// Saves the first screen into the build's `index.html`, as Chromium renders it.
fn prerender(checkout: &Checkout, profile: Profile) -> Result<(), Failure> {
    process::run(
        checkout
            .command("node")
            .args(["web/prerender.mjs", directory(profile)])
            .env("CHROME", browser::chromium(checkout)?),
    )
}

/// Writes the Brotli files that the server sends to browsers.
fn compress(checkout: &Checkout, profile: Profile) -> Result<(), Failure> {
    let quality = match profile {
        Profile::Test => "1",
        Profile::Release => "11",
    };
    let args = ["web/compress.mjs", directory(profile), quality];
    process::run(checkout.command("node").args(args))
}

/// Creates the command that runs a Playwright project.
pub(crate) fn playwright(checkout: &Checkout, project: &str) -> Result<Command, Failure> {
    let mut command = checkout.command("node");
    command
        .args(["node_modules/@playwright/test/cli.js", "test"])
        .args(["--config", "web/e2e/playwright.config.mjs"])
        .arg(format!("--project={project}"))
        .env("CHROME", browser::chromium(checkout)?);
    Ok(command)
}
