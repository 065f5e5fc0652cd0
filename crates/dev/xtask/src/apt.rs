//! Installs Debian packages.

use std::fs;
use std::process::Command;
use std::sync::Mutex;

use crate::checkout::Checkout;
use crate::process::{self, Failure};
use crate::tools::installing;

/// Steps run concurrently, and apt fails if it cannot take its lock at once.
static APT: Mutex<()> = Mutex::new(());

/// Installs `packages` as root or through sudo. Where neither is possible, fails with `missing`.
pub(crate) fn install(
    checkout: &Checkout,
    packages: &[&str],
    missing: fn() -> Failure,
) -> Result<(), Failure> {
    let _turn = APT.lock();
    let apt = |action| apt_as_root(checkout, action).ok_or_else(missing);
    let mut update = apt("update")?;
    installing(&packages.join(" and "), "1 minute", || {
        process::run(&mut update)?;
        process::run(
            apt("install")?
                .args(["-y", "--no-install-recommends"])
                .args(packages),
        )
    })
}

/// Installs the package of each program that is not on `PATH`. `needed` pairs programs with packages.
pub(crate) fn install_missing(
    checkout: &Checkout,
    needed: &[(&str, &str)],
    missing: fn() -> Failure,
) -> Result<(), Failure> {
    let absent = needed
        .iter()
        .filter(|(program, _)| checkout.find(program).is_none());
    let packages: Vec<_> = absent.map(|&(_, package)| package).collect();
    if packages.is_empty() {
        return Ok(());
    }
    install(checkout, &packages, missing)
}

/// Copies the program at `path` to the tools, from the first of `packages` that apt knows. Unlike an
/// installation, this starts none of the package's services.
pub(crate) fn extract(
    checkout: &Checkout,
    path: &str,
    packages: &[&str],
    missing: fn() -> Failure,
) -> Result<(), Failure> {
    let program = path.rsplit_once('/').map_or(path, |(_, name)| name);
    let _turn = APT.lock();
    let mut update = apt_as_root(checkout, "update").ok_or_else(missing)?;
    installing(program, "20 seconds", || {
        process::run(&mut update)?;
        let package = packages
            .iter()
            .find(|package| has_package(checkout, package))
            .ok_or_else(missing)?;
        let [scratch, bin] = ["package", "bin"].map(|name| checkout.tools().join(name));
        let failed = |error| Failure::File {
            path: scratch.clone(),
            error,
        };
        // An interrupted run may have left another version here.
        fs::remove_dir_all(&scratch).ok();
        fs::create_dir_all(&scratch).map_err(failed)?;
        let script = format!("apt-get download -qq {package} && dpkg-deb --extract *.deb .");
        let mut shell = checkout.command("sh");
        process::run(shell.args(["-c", &script]).current_dir(&scratch))?;
        fs::create_dir_all(&bin)
            .and_then(|()| fs::rename(scratch.join(path), bin.join(program)))
            .and_then(|()| fs::remove_dir_all(&scratch))
            .map_err(failed)
    })
}

/// Returns `true` if `package` was available when apt last updated its lists.
pub(crate) fn has_package(checkout: &Checkout, package: &str) -> bool {
    let entry = process::stdout(checkout.command("apt-cache").args(["show", package]));
    entry.is_some_and(|entry| !entry.is_empty())
}

/// Creates an `apt-get` command, unless there is no apt or no way to run it as root.
fn apt_as_root(checkout: &Checkout, action: &str) -> Option<Command> {
    checkout.find("apt-get")?;
    let prefix: &[&str] = match process::stdout(checkout.command("id").arg("-u")).as_deref() {
        Some("0") => &["apt-get"],
        _ if checkout.find("sudo").is_some() => &["sudo", "apt-get"],
        _ => return None,
    };
    let mut command = checkout.command(prefix[0]);
    command
        .args(&prefix[1..])
        .args([action, "-qq"])
        .env("DEBIAN_FRONTEND", "noninteractive");
    Some(command)
}
