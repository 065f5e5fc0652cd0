//! Installs the servers that tests start on loopback, and the programs that the manual uses.

use crate::checkout::Checkout;
use crate::process::{self, Failure};
use crate::tools::installing;
use crate::{apt, node};

/// Installs Valkey or Redis, and twemproxy. Prefers conda-forge's Valkey, because the Redis in
/// Debian 12 has no `WAITAOF`.
pub(crate) fn install(checkout: &Checkout) -> Result<(), Failure> {
    let has = |program| checkout.find(program).is_some();
    if !has("valkey-server") && has("micromamba") {
        install_from_conda(checkout, "valkey-server", "valkey")?;
    }
    let mut packages = Vec::new();
    if !has("valkey-server") && !has("redis-server") {
        packages.push("redis-server");
    }
    if !has("valkey-cli") && !has("redis-cli") {
        packages.push("redis-tools");
    }
    if !has("nutcracker") {
        packages.push("nutcracker");
    }
    if packages.is_empty() {
        return Ok(());
    }
    apt::install(checkout, &packages, || {
        Failure::Missing("install Valkey (or Redis 7) and twemproxy (nutcracker) on PATH".into())
    })
}

/// Calls [`install`], then installs the programs that only the native tests need.
pub(crate) fn install_all(checkout: &Checkout) -> Result<(), Failure> {
    install(checkout)?;
    node::node(checkout)?;
    let has = |program| checkout.find(program).is_some();
    // Scripts in this Redis ignore `min-replicas-to-write`. Without it, tests use the usual server.
    let has_build = cfg!(all(target_os = "linux", target_arch = "x86_64"));
    if has_build && has("micromamba") && !checkout.tools().join("redis-6.2/bin").is_dir() {
        install_from_conda(checkout, "redis-server=6.2.6", "redis-6.2")?;
    }
    let missing =
        || Failure::Missing("install curl, openssl, faketime and promtool on PATH".into());
    let mut packages = vec!["curl", "openssl"];
    packages.extend(cfg!(target_os = "linux").then_some("faketime"));
    packages.retain(|program| !has(program));
    if !packages.is_empty() {
        apt::install(checkout, &packages, missing)?;
    }
    if !has("promtool") {
        // Debian 12 has it only in the package of the Prometheus server.
        apt::extract(
            checkout,
            "usr/bin/promtool",
            &["promtool", "prometheus"],
            missing,
        )?;
    }
    Ok(())
}

/// Installs nginx, which the JavaScript client's tests put in front of a server.
pub(crate) fn install_nginx(checkout: &Checkout) -> Result<(), Failure> {
    if checkout.find("nginx").is_some() {
        return Ok(());
    }
    apt::extract(checkout, "usr/sbin/nginx", &["nginx"], || {
        Failure::Missing("install nginx 1.20 or later on PATH".into())
    })
}

/// Installs packages of conda-forge, separated by spaces, in `folder`, among the tools.
pub(crate) fn install_from_conda(
    checkout: &Checkout,
    packages: &str,
    folder: &str,
) -> Result<(), Failure> {
    installing(packages, "20 seconds", || {
        process::run(
            checkout
                .command("micromamba")
                .args(["create", "--yes", "--quiet", "--override-channels"])
                .args(["--channel", "conda-forge"])
                .args(packages.split(' '))
                .arg("--prefix")
                .arg(checkout.tools().join(folder)),
        )
    })
}
