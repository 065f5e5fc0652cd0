//! Installs the servers that tests start on loopback: Valkey or Redis, and twemproxy.

use crate::apt;
use crate::checkout::Checkout;
use crate::process::{self, Failure};
use crate::tools::installing;

/// Prefers conda-forge's Valkey, because the Redis in Debian 12 has no `WAITAOF`.
pub(crate) fn install(checkout: &Checkout) -> Result<(), Failure> {
    let has = |program| checkout.find(program).is_some();
    if !has("valkey-server") && has("micromamba") {
        installing("Valkey", "20 seconds", || {
            process::run(
                checkout
                    .command("micromamba")
                    .args(["create", "--yes", "--quiet", "--override-channels"])
                    .args(["--channel", "conda-forge", "valkey-server", "--prefix"])
                    .arg(checkout.tools().join("valkey")),
            )
        })?;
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
