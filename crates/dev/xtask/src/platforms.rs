//! Release checks for other machines than this one.

use crate::checkout::Checkout;
use crate::process::{self, Failure};
use crate::profile::Profile;
use crate::tally::Tally;
use crate::tier::Tier;
use crate::{checks, services, tools};

const MACOS: &str = "aarch64-apple-darwin";
const WINDOWS: &str = "x86_64-pc-windows-msvc";
const PORTABLE: [&str; 3] = ["-pringlab-core", "-pringlab-plan", "-pringlab-wire"];
/// conda-forge's oldest and newest releases of the supported Node, each with a version of npm.
const NODES: [(&str, &str); 2] = [("26.1", "11"), ("26", "12")];
/// The `links` keys of the crates with C code. Overriding their build scripts saves a cross compiler.
const C_LIBRARIES: [&str; 2] = ["ring_core_0_17_14_", "mimalloc"];

/// Type-checks the portable crates and their tests on Windows, and the command on macOS.
pub(crate) fn type_check(checkout: &Checkout) -> Result<Tally, Failure> {
    let portable = [&PORTABLE[..], &["--tests"]].concat();
    let mut tally = Tally::default();
    for (target, selection) in [(MACOS, &["-pringlab-cli"][..]), (WINDOWS, &portable)] {
        tools::target(checkout, target)?;
        let mut cargo = checkout.command("cargo");
        cargo
            .args([
                "check",
                "--target-dir=target/platforms",
                "--target",
                target,
                "-pxtask",
            ])
            .args(selection)
            .args(
                C_LIBRARIES
                    .map(|name| format!("--config=target.{target}.{name}.rustc-link-lib=[]")),
            );
        tally += checks::check(&mut cargo);
    }
    Ok(tally)
}

/// Packs and tests the npm package with each of [`NODES`], without the nightly tests.
pub(crate) fn node_versions(checkout: &Checkout) -> Result<Tally, Failure> {
    let mut tally = Tally::default();
    for (node, npm) in NODES {
        let folder = format!("node-{node}");
        let checkout = with_conda(checkout, &format!("nodejs={node}"), &folder)?;
        process::run(
            checkout
                .command("npm")
                .args(["install", "--global", &format!("npm@{npm}"), "--prefix"])
                .arg(checkout.tools().join(folder)),
        )?;
        tally += checks::npm(&checkout.with_tier(Tier::Ci).with_profile(Profile::Release))?;
    }
    Ok(tally)
}

/// Returns a checkout whose commands use `packages`, which it installs in `folder` once.
fn with_conda(checkout: &Checkout, packages: &str, folder: &str) -> Result<Checkout, Failure> {
    let programs = checkout.tools().join(folder).join("bin");
    if !programs.is_dir() {
        let missing = || Failure::Missing("this step needs micromamba; install it on PATH".into());
        checkout.find("micromamba").ok_or_else(missing)?;
        services::install_from_conda(checkout, packages, folder)?;
    }
    Ok(checkout.with_programs(programs))
}
