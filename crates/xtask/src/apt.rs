//! Installs Debian packages.

use std::sync::Mutex;

use crate::checkout::Checkout;
use crate::process::{self, Failure};
use crate::tools::installing;

/// Installs `packages` as root or through sudo. Where neither is possible, fails with `missing`.
pub(crate) fn install(
    checkout: &Checkout,
    packages: &[&str],
    missing: fn() -> Failure,
) -> Result<(), Failure> {
    // Steps run concurrently, and apt fails if it cannot take its lock at once.
    static APT: Mutex<()> = Mutex::new(());
    let _turn = APT.lock();
    checkout.find("apt-get").ok_or_else(missing)?;
    let prefix: &[&str] = match process::stdout(checkout.command("id").arg("-u")).as_deref() {
        Some("0") => &["apt-get"],
        _ if checkout.find("sudo").is_some() => &["sudo", "apt-get"],
        _ => return Err(missing()),
    };
    let apt = |action| {
        let mut command = checkout.command(prefix[0]);
        command
            .args(&prefix[1..])
            .args([action, "-qq"])
            .env("DEBIAN_FRONTEND", "noninteractive");
        command
    };
    installing(&packages.join(" and "), "1 minute", || {
        process::run(&mut apt("update"))?;
        process::run(
            apt("install")
                .args(["-y", "--no-install-recommends"])
                .args(packages),
        )
    })
}
