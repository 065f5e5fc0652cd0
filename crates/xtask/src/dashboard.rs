//! Builds the dashboard, and runs Playwright on it.

use std::process::Command;
use std::sync::Mutex;

use crate::browser::{self, Browser};
use crate::checkout::Checkout;
use crate::process::{self, Failure};
use crate::profile::{self, Profile};
use crate::{node, tools};

/// Returns the directory of a build, relative to the repository.
pub(crate) fn directory(profile: Profile) -> &'static str {
    match profile {
        Profile::Test => "target/dashboard",
        Profile::Release => "dist",
    }
}

/// Builds the dashboard, at most once per process: Trunk reruns wasm-bindgen and wasm-opt every
/// time.
pub(crate) fn build(checkout: &Checkout, profile: Profile) -> Result<(), Failure> {
    static BUILT: Mutex<Vec<Profile>> = Mutex::new(Vec::new());
    let mut built = BUILT.lock().expect("no build has panicked");
    if built.contains(&profile) {
        return Ok(());
    }
    tools::wasm_target(checkout)?;
    tools::trunk(checkout)?;
    tools::wasm_bindgen(checkout)?;
    node::packages(checkout)?;
    let (cargo_profile, trunk_options): (_, &[_]) = match profile {
        Profile::Test => (profile::WASM_TEST, &["--cargo-profile", profile::WASM_TEST]),
        Profile::Release => ("web", &["--release"]),
    };
    // Link the app and the worker in parallel. Trunk would link them in turn, but reuses these.
    process::run(
        checkout
            .cargo()
            .args(["build", "--package", "ringlab-web", "--bins"])
            .args(["--profile", cargo_profile, "--target", tools::WASM_TARGET]),
    )?;
    // Trunk parses NO_COLOR as a boolean and rejects the conventional `1`.
    process::run(
        checkout
            .command("trunk")
            .args(["build", "--dist", directory(profile)])
            .args(trunk_options)
            .env_remove("NO_COLOR"),
    )?;
    let folder = directory(profile);
    process::run(checkout.command("node").args(["web/manifest.mjs", folder]))?;
    prerender(checkout, profile)?;
    compress(checkout, profile)?;
    built.push(profile);
    Ok(())
}

/// Saves the first screen into the build's `index.html`, as Chromium renders it.
fn prerender(checkout: &Checkout, profile: Profile) -> Result<(), Failure> {
    process::run(
        checkout
            .command("node")
            .args(["web/prerender.mjs", directory(profile)])
            .env("CHROME", browser::browser(checkout)?.chromium),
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

/// Creates the command that runs Playwright projects.
pub(crate) fn playwright(checkout: &Checkout, browser: &Browser, projects: &[&str]) -> Command {
    let mut command = checkout.command("node");
    command
        .args(["node_modules/@playwright/test/cli.js", "test"])
        .args(["--config", "web/e2e/playwright.config.mjs"])
        .args(projects.iter().map(|name| format!("--project={name}")))
        .env("CHROME", &browser.chromium);
    command
}
