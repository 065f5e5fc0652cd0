//! The release checks on real processes: upgrades from released binaries, failovers, power cuts,
//! full disks and partitions.

use std::path::PathBuf;
use std::sync::Mutex;
use std::{env, fs};

use crate::checkout::Checkout;
use crate::native::marked_command_tests;
use crate::process::{self, Failure};
use crate::tally::Tally;
use crate::{apt, files, services};

/// The commit of the last release.
const LAST_RELEASE: &str = "a8b1ec81";
const RELEASES_FOLDER: &str = "target/releases";

/// Name filters for the tests that only these checks run.
const UPGRADE_TESTS: &str = "peers::upgrade::";
const FAILOVER_TESTS: &str = "failover_table::";
const POWER_CUT_TESTS: &str = "peers::power_cut::";
const FULL_DISK_TESTS: &str = "full_disk::";
const PARTITION_TESTS: &str = "peers::partitions::";

pub(crate) fn build_last_release(checkout: &Checkout) -> Result<(), Failure> {
    released_binary(checkout, LAST_RELEASE).map(drop)
}

/// Upgrades from the last release, or from the revision in `RINGLAB_UPGRADE_FROM`.
pub(crate) fn upgrades(checkout: &Checkout) -> Result<Tally, Failure> {
    services::install(checkout)?;
    let selected = env::var("RINGLAB_UPGRADE_FROM");
    let binary = released_binary(checkout, selected.as_deref().unwrap_or(LAST_RELEASE))?;
    let mut test = marked_command_tests(checkout, UPGRADE_TESTS)?;
    process::count(test.env("RINGLAB_RELEASED_BINARY", binary))
}

/// Takes gateways through the faults of each kind of Valkey deployment.
pub(crate) fn failovers(checkout: &Checkout) -> Result<Tally, Failure> {
    prepare_namespaces(checkout, "failovers")?;
    apt::install_missing(checkout, &[("haproxy", "haproxy")], || {
        Failure::Missing("failovers need HAProxy; install it".into())
    })?;
    // The tests mostly wait for Valkey's timers.
    let mut tests = marked_command_tests(checkout, FAILOVER_TESTS)?;
    process::count(tests.env("RUST_TEST_THREADS", "6"))
}

pub(crate) fn power_cuts(checkout: &Checkout) -> Result<Tally, Failure> {
    require_root(checkout, "power cuts need root, to mount loop devices")?;
    let needed = [("mkfs.ext4", "e2fsprogs"), ("xfs_io", "xfsprogs")];
    apt::install_missing(checkout, &needed, || {
        Failure::Missing("power cuts need mkfs.ext4 and xfs_io; install them".into())
    })?;
    process::count(&mut marked_command_tests(checkout, POWER_CUT_TESTS)?)
}

pub(crate) fn full_disks(checkout: &Checkout) -> Result<Tally, Failure> {
    require_root(checkout, "full disks need root, to mount a tmpfs")?;
    process::count(&mut marked_command_tests(checkout, FULL_DISK_TESTS)?)
}

pub(crate) fn partitions(checkout: &Checkout) -> Result<Tally, Failure> {
    prepare_namespaces(checkout, "partitions")?;
    process::count(&mut marked_command_tests(checkout, PARTITION_TESTS)?)
}

/// Installs what a `step` needs to run Valkey and other processes on separate hosts.
fn prepare_namespaces(checkout: &Checkout, step: &str) -> Result<(), Failure> {
    require_root(
        checkout,
        &format!("{step} need root, to create network namespaces"),
    )?;
    services::install(checkout)?;
    let needed = [
        ("ip", "iproute2"),
        ("nft", "nftables"),
        ("unshare", "util-linux"),
    ];
    apt::install_missing(checkout, &needed, || {
        Failure::Missing("network namespaces need ip, nft and unshare; install them".into())
    })
}

fn require_root(checkout: &Checkout, reason: &str) -> Result<(), Failure> {
    match process::stdout(checkout.command("id").arg("-u")).as_deref() {
        Some("0") => Ok(()),
        _ => Err(Failure::Missing(format!("{reason}; run this step as root"))),
    }
}

/// Builds the command of a release from the repository's history, unless that has been done.
fn released_binary(checkout: &Checkout, revision: &str) -> Result<PathBuf, Failure> {
    // Steps in both lanes need the binaries, and all are built in one folder.
    static TURN: Mutex<()> = Mutex::new(());
    let _turn = TURN.lock().expect("no build has panicked");
    let folder = checkout.path(RELEASES_FOLDER);
    let binary = folder.join(format!("ringlab-{revision}"));
    if binary.exists() {
        return Ok(binary);
    }
    let [source, archive, target] = ["source", "source.tar", "build"].map(|name| folder.join(name));
    files::recreate(&source)?;
    let mut git = checkout.command("git");
    process::run(git.args(["archive", revision, "--output"]).arg(&archive))?;
    // The releases share their dependencies' builds, so their own files must look new to Cargo.
    let mut tar = checkout.command("tar");
    process::run(tar.arg("-xmf").arg(&archive).arg("-C").arg(&source))?;
    process::run(
        checkout
            .cargo()
            .args([
                "build",
                "--locked",
                "--package=ringlab-cli",
                "--bin=ringlab",
            ])
            .arg("--config=profile.dev.package.ringlab.opt-level=0")
            .arg("--manifest-path")
            .arg(source.join("Cargo.toml"))
            .arg("--target-dir")
            .arg(&target),
    )?;
    let path = target.join("debug/ringlab");
    fs::rename(&path, &binary).map_err(|error| Failure::File { path, error })?;
    Ok(binary)
}
