//! Builds the release archive, whose `ringlab` binary embeds the dashboard.

use std::fs;
use std::path::{Path, PathBuf};

use crate::checkout::Checkout;
use crate::process::{self, Failure};
use crate::{checks, tools};

const CONTENTS: [&str; 5] = [
    "target/release/ringlab",
    "README.md",
    "LICENSE-APACHE",
    "LICENSE-MIT",
    "docs",
];

/// Returns the path of the archive.
pub(crate) fn build(checkout: &Checkout) -> Result<PathBuf, Failure> {
    checks::release_build(checkout)?;
    process::run(
        checkout
            .cargo()
            .args(["build", "--release", "--locked", "--package=ringlab-cli"])
            .args(["--features=dashboard", "--target-dir=target"]),
    )?;
    let name = format!(
        "ringlab-{}-{}",
        env!("CARGO_PKG_VERSION"),
        tools::host(checkout)?
    );
    let output = checkout.path("target/dist");
    let (folder, archive) = (output.join(&name), output.join(format!("{name}.tar.gz")));
    recreate(&folder)?;
    process::run(checkout.command("cp").arg("-R").args(CONTENTS).arg(folder))?;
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
