//! Checks the Node version, installs npm dependencies from their lock files and packs the package.

use std::fs;
use std::path::Path;
use std::process::Command;
use std::sync::Mutex;

use crate::checkout::Checkout;
use crate::process::{self, Failure};
use crate::profile::{Profile, WASM_DEV};
use crate::tier::Tier;
use crate::tools::{self, installing};
use crate::{files, notices, release};

const MIN_NODE_VERSION: u32 = 26;
/// A copy of the lock file from the last install, used to skip redundant installs.
const INSTALLED: &str = "node_modules/.installed-package-lock.json";
const PROFILE_VARIABLE: &str = "RINGLAB_NPM_PROFILE";
/// The npm package that this repository publishes.
pub(crate) const PACKAGE: &str = "crates/ringlab-wasm/npm";

/// How users get the npm tarballs, which decides what their manifests say. See `stage.mjs`.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Channel {
    Download,
    Registry,
}

/// Checks that a supported version of Node is installed.
pub(crate) fn node(checkout: &Checkout) -> Result<(), Failure> {
    let found = process::stdout(checkout.command("node").arg("--version"));
    match found.as_deref().map(major) {
        Some(Some(version)) if version >= MIN_NODE_VERSION => Ok(()),
        _ => Err(Failure::Missing(format!(
            "Node {MIN_NODE_VERSION} or newer is needed, {}: install it from nodejs.org or your \
             system's packages",
            found.map_or("none was found".into(), |version| format!(
                "{version} was found"
            ))
        ))),
    }
}

/// Installs the root development dependencies: wasm-opt, esbuild, Playwright and the linters.
pub(crate) fn packages(checkout: &Checkout) -> Result<(), Failure> {
    install(checkout, ".", "npm's development packages", "10 seconds")
}

/// Installs the bundlers, runtimes and competitors used to test and benchmark the npm package.
pub(crate) fn consumers(checkout: &Checkout) -> Result<(), Failure> {
    let description = "bundlers and runtimes that use the npm package (520 MB)";
    install(checkout, PACKAGE, description, "40 seconds")
}

/// Installs the versions of Yarn and pnpm with which a release is tried.
pub(crate) fn package_managers(checkout: &Checkout) -> Result<(), Failure> {
    install(checkout, "packaging/test", "Yarn and pnpm", "10 seconds")
}

/// Builds the package and writes its tarball to `destination`. Given the folder of an archive, also
/// packs its binary as the platform package, and adds the third-party notices.
pub(crate) fn pack(
    checkout: &Checkout,
    profile: Profile,
    channel: Channel,
    destination: &Path,
    archive: Option<&Path>,
) -> Result<(), Failure> {
    let mut pack = script(checkout, profile, "pack.mjs")?;
    pack.arg("--destination").arg(destination);
    if channel == Channel::Registry {
        pack.arg("--for-registry");
    }
    if let Some(archive) = archive {
        pack.arg("--archive").arg(archive);
    }
    // Collecting the notices takes minutes, and only a release is distributed.
    if profile == Profile::Release && archive.is_some() {
        let path = checkout.path("target/npm").join(notices::FILE_NAME);
        files::write(&path, &notices::for_modules(checkout)?)?;
        pack.arg("--notices").arg(path);
    }
    if profile == Profile::Release {
        println!("Building the optimized npm package. The first build takes about ten minutes.");
    }
    process::run(&mut pack)?;
    if profile == Profile::Test {
        println!(
            "This package is unoptimized: it is larger and several times slower, and cannot be \
             published. For production, run `cargo xtask pack`."
        );
    }
    Ok(())
}

/// Builds the package without packing it, at most once per process.
pub(crate) fn stage(checkout: &Checkout, profile: Profile) -> Result<(), Failure> {
    static STAGED: Mutex<Vec<Profile>> = Mutex::new(Vec::new());
    let mut staged = STAGED.lock().expect("no build has panicked");
    if !staged.contains(&profile) {
        process::run(&mut script(checkout, profile, "pack.mjs")?)?;
        staged.push(profile);
    }
    Ok(())
}

/// Creates the command that runs a test script of the npm package. In the release check, the script
/// installs the published tarball instead of packing its own.
pub(crate) fn tests(checkout: &Checkout, name: &str) -> Result<Command, Failure> {
    let mut command = script(checkout, checkout.profile(), name)?;
    if checkout.tier() == Tier::Release {
        command.env(
            "RINGLAB_TEST_TARBALL",
            release::published_library(checkout)?,
        );
    }
    Ok(command)
}

/// Creates the command that runs a script of the npm package. Each script builds the package, but
/// reuses wasm modules whose sources have not changed.
fn script(checkout: &Checkout, profile: Profile, name: &str) -> Result<Command, Failure> {
    tools::wasm_target(checkout)?;
    tools::wasm_bindgen(checkout)?;
    packages(checkout)?;
    let mut command = checkout.command("node");
    select_profile(&mut command, profile).arg(format!("{PACKAGE}/{name}"));
    Ok(command)
}

/// Tells the package's scripts which build to use, whatever the caller's environment says.
pub(crate) fn select_profile(command: &mut Command, profile: Profile) -> &mut Command {
    match profile {
        Profile::Test => command.env(PROFILE_VARIABLE, WASM_DEV),
        Profile::Release => command.env_remove(PROFILE_VARIABLE),
    }
}

fn install(
    checkout: &Checkout,
    folder: &str,
    description: &str,
    estimate: &str,
) -> Result<(), Failure> {
    // Steps in both lanes need packages.
    static TURN: Mutex<()> = Mutex::new(());
    let _turn = TURN.lock().expect("no installation has panicked");
    node(checkout)?;
    let folder = checkout.path(folder);
    let (lock, installed) = (folder.join("package-lock.json"), folder.join(INSTALLED));
    let current = fs::read(&lock).map_err(|error| Failure::File {
        path: lock.clone(),
        error,
    })?;
    if fs::read(&installed).is_ok_and(|previous| previous == current) {
        return Ok(());
    }
    installing(description, estimate, || {
        process::run(npm(checkout).current_dir(&folder).args([
            "ci",
            // Override NODE_ENV: every dependency here is a development dependency.
            "--include=dev",
            "--include=optional",
            "--ignore-scripts",
            "--no-audit",
            "--no-fund",
            "--loglevel=error",
        ]))
    })?;
    fs::write(&installed, current).map_err(|error| Failure::File {
        path: installed,
        error,
    })
}

fn npm(checkout: &Checkout) -> Command {
    checkout.command(if cfg!(windows) { "npm.cmd" } else { "npm" })
}

fn major(version: &str) -> Option<u32> {
    version.strip_prefix('v')?.split('.').next()?.parse().ok()
}

#[cfg(test)]
mod tests {
    use super::major;

    #[test]
    fn parses_major_version() {
        assert_eq!(major("v26.15.1"), Some(26));
        assert_eq!(major("v8"), Some(8));
        assert_eq!(major("20.1.0"), None);
        assert_eq!(major(""), None);
    }
}
