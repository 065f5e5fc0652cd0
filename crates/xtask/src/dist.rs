//! Builds the archive whose `ringlab` binary embeds the dashboard.

use std::fs;
use std::path::{Path, PathBuf};

use crate::checkout::Checkout;
use crate::process::{self, Failure};
use crate::profile::Profile;
use crate::{checks, dashboard, tools};

const DOCUMENTS: [&str; 4] = ["README.md", "LICENSE-APACHE", "LICENSE-MIT", "docs"];

/// Returns the path of the archive.
pub(crate) fn build(checkout: &Checkout, profile: Profile) -> Result<PathBuf, Failure> {
    dashboard::build(checkout, profile)?;
    let (mut cargo, binary, output) = match profile {
        Profile::Test => {
            let cargo = checks::build_beside_tests(checkout, "ringlab");
            (cargo, "target/debug/ringlab", "target/test-dist")
        }
        Profile::Release => {
            let mut cargo = checkout.cargo();
            cargo
                .args(["build", "--release", "--locked", "--package=ringlab-cli"])
                .arg("--target-dir=target");
            (cargo, "target/release/ringlab", "target/dist")
        }
    };
    let embedded = checkout.path(dashboard::directory(profile));
    process::run(
        cargo
            .arg("--features=ringlab-cli/dashboard")
            .env("RINGLAB_EMBED_DIR", embedded),
    )?;
    let name = format!(
        "ringlab-{}-{}",
        env!("CARGO_PKG_VERSION"),
        tools::host(checkout)?
    );
    let output = checkout.path(output);
    let (folder, archive) = (output.join(&name), output.join(format!("{name}.tar.gz")));
    recreate(&folder)?;
    process::run(
        checkout
            .command("cp")
            .args(["-R", binary])
            .args(DOCUMENTS)
            .arg(folder),
    )?;
    process::run(
        checkout
            .command("tar")
            .current_dir(output)
            .arg("-czf")
            .arg(&archive)
            .arg(name),
    )?;
    println!("Wrote {}", archive.display());
    Ok(archive)
}

fn recreate(folder: &Path) -> Result<(), Failure> {
    let failed = |error| Failure::File {
        path: folder.to_owned(),
        error,
    };
    if folder.exists() {
        fs::remove_dir_all(folder).map_err(failed)?;
    }
    fs::create_dir_all(folder).map_err(failed)
}
