//! Builds everything that a release publishes into one folder, and tries it as a user would.

use std::path::{Path, PathBuf};

use crate::checkout::Checkout;
use crate::dist::Archive;
use crate::node::Channel;
use crate::process::{self, Failure};
use crate::profile::Profile;
use crate::tally::Tally;
use crate::tier::Tier;
use crate::{VERSION, apt, browser, dist, files, git, node, stamp, tidy, trunk};

/// The crates that are published as libraries.
const LIBRARIES: [&str; 12] = [
    "ringlab",
    "ringlab-browser",
    "ringlab-client",
    "ringlab-core",
    "ringlab-db",
    "ringlab-disk",
    "ringlab-keyfile",
    "ringlab-plan",
    "ringlab-server",
    "ringlab-sim",
    "ringlab-store-bindings",
    "ringlab-wire",
];
const COMMAND: &str = "ringlab-cli";
/// Differs from the folder of the `package` step, which may run at the same time.
const CRATES_FOLDER: &str = "target/crates";

/// The programs without which some trials are left out, and the Debian packages that have them.
const TRIAL_PROGRAMS: [(&str, &str); 6] = [
    ("buildah", "buildah"),
    ("fish", "fish"),
    ("man", "man-db"),
    ("readelf", "binutils"),
    ("systemd-analyze", "systemd"),
    ("zsh", "zsh"),
];

/// Builds and tries a release. With [`Profile::Test`], that is only the archive and the npm tarballs.
pub(crate) fn run(
    checkout: &Checkout,
    profile: Profile,
    channel: Channel,
) -> Result<Tally, Failure> {
    build(checkout, profile, channel)?;
    try_files(checkout, profile)
}

/// Tries the release as a test step. In the release check, no trial may be left out.
pub(crate) fn check(checkout: &Checkout) -> Result<Tally, Failure> {
    if checkout.tier() != Tier::Release {
        return run(checkout, checkout.profile(), Channel::Download);
    }
    apt::install_missing(checkout, &TRIAL_PROGRAMS, || {
        let programs = TRIAL_PROGRAMS.map(|(program, _)| program).join(", ");
        Failure::Missing(format!("the trials need {programs}; install them"))
    })?;
    published(checkout)?;
    try_files(checkout, Profile::Release)
}

/// Builds every file that a release publishes, unless they are there and no source has changed since.
pub(crate) fn published(checkout: &Checkout) -> Result<Archive, Failure> {
    let archive = Archive::locate(checkout, Profile::Release)?;
    let output = dist::output(checkout, Profile::Release);
    stamp::build_if_changed(
        checkout,
        &output.with_extension("stamp"),
        &git::sources(checkout)?,
        &[output, archive.binary()],
        || build(checkout, Profile::Release, Channel::Registry),
    )?;
    Ok(archive)
}

/// Returns the tarball of the npm library among the [`published`] files.
pub(crate) fn published_library(checkout: &Checkout) -> Result<PathBuf, Failure> {
    published(checkout)?;
    Ok(dist::output(checkout, Profile::Release).join(format!("ringlab-{VERSION}.tgz")))
}

/// [`Channel::Registry`] adds the tarballs to publish, in the subfolder `registry`.
fn build(checkout: &Checkout, profile: Profile, channel: Channel) -> Result<(), Failure> {
    if let Some(mismatch) = tidy::version_mismatch(checkout.root())? {
        return Err(Failure::Usage(mismatch.to_string()));
    }
    let output = dist::output(checkout, profile);
    let archive = dist::build(checkout, profile.into())?;
    let pack = |channel, destination: &Path| {
        node::pack(
            checkout,
            profile,
            channel,
            destination,
            Some(&archive.folder),
        )
    };
    pack(Channel::Download, &output)?;
    if channel == Channel::Registry {
        pack(Channel::Registry, &output.join("registry"))?;
    }
    if profile == Profile::Release {
        package_crates(checkout, CRATES_FOLDER)?;
        copy_crates(checkout, &output)?;
    }
    write_checksums(checkout, &output)
}

fn try_files(checkout: &Checkout, profile: Profile) -> Result<Tally, Failure> {
    if profile == Profile::Release {
        node::package_managers(checkout)?;
        trunk::install(checkout)?;
    }
    let output = dist::output(checkout, profile);
    let mut trials = checkout.command("node");
    trials.arg("packaging/test/run.mjs").arg(&output);
    trials.env("CHROME", browser::chromium(checkout)?);
    let tally = process::count(node::select_profile(&mut trials, profile))?;
    println!("The files are in {}.", output.display());
    Ok(tally)
}

fn published_crates() -> impl Iterator<Item = &'static str> {
    LIBRARIES.into_iter().chain([COMMAND])
}

/// Packages the published crates into the subfolder `package` of `target`, without building them.
pub(crate) fn package_crates(checkout: &Checkout, target: &str) -> Result<(), Failure> {
    process::run(
        checkout
            .cargo()
            .args(["package", "--no-verify", "--allow-dirty"])
            .args(published_crates().map(|name| format!("--package={name}")))
            // Cargo would warn of each test that is left out.
            .args(["--locked", "--quiet", "--target-dir", target]),
    )
}

fn copy_crates(checkout: &Checkout, output: &Path) -> Result<(), Failure> {
    let packages =
        published_crates().map(|name| format!("{CRATES_FOLDER}/package/{name}-{VERSION}.crate"));
    process::run(checkout.command("cp").args(packages).arg(output))
}

fn write_checksums(checkout: &Checkout, output: &Path) -> Result<(), Failure> {
    let mut shell = checkout.command("sh");
    let sums = process::capture(
        shell
            .args(["-c", "sha256sum ringlab-*"])
            .current_dir(output),
    )?;
    files::write(&output.join("SHA256SUMS"), &sums)
}
