//! Builds everything that a release publishes into one folder, and tries it as a user would.

use std::path::Path;

use crate::checkout::Checkout;
use crate::node::Channel;
use crate::process::{self, Failure};
use crate::profile::Profile;
use crate::tally::Tally;
use crate::{VERSION, browser, dist, files, node, tidy};

/// The crates that are published as libraries.
pub(crate) const LIBRARIES: [&str; 9] = [
    "ringlab",
    "ringlab-client",
    "ringlab-core",
    "ringlab-disk",
    "ringlab-keyfile",
    "ringlab-plan",
    "ringlab-server",
    "ringlab-sim",
    "ringlab-wire",
];
const COMMAND: &str = "ringlab-cli";

/// Builds and tries a release. With [`Profile::Test`], that is only the archive and the npm tarballs.
///
/// [`Channel::Registry`] adds the tarballs to publish, in the subfolder `registry`.
pub(crate) fn run(
    checkout: &Checkout,
    profile: Profile,
    channel: Channel,
) -> Result<Tally, Failure> {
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
        node::package_managers(checkout)?;
        package_crates(checkout)?;
        copy_crates(checkout, &output)?;
    }
    write_checksums(checkout, &output)?;
    let mut trials = checkout.command("node");
    trials.arg("packaging/test/run.mjs").arg(&output);
    trials.env("CHROME", browser::chromium(checkout)?);
    let tally = process::count(node::select_profile(&mut trials, profile))?;
    println!("The files are in {}.", output.display());
    Ok(tally)
}

/// Packages the workspace's crates into `target/package`, without building them.
pub(crate) fn package_crates(checkout: &Checkout) -> Result<(), Failure> {
    process::run(
        checkout
            .cargo()
            .args(["package", "--workspace", "--no-verify", "--allow-dirty"])
            // Cargo would warn of each test that is left out.
            .args(["--locked", "--quiet", "--target-dir=target"]),
    )
}

fn copy_crates(checkout: &Checkout, output: &Path) -> Result<(), Failure> {
    let names = LIBRARIES.into_iter().chain([COMMAND]);
    let packages = names.map(|name| format!("target/package/{name}-{VERSION}.crate"));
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
