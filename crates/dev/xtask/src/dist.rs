//! Builds the archive: a `ringlab` binary that embeds the dashboard, and the files to install with it.

use std::path::{Path, PathBuf};

use crate::binary::{self, Optimization};
use crate::checkout::Checkout;
use crate::process::{self, Failure};
use crate::profile::Profile;
use crate::{VERSION, files, notices, tools};

/// What the archive takes from the repository, besides the manual.
const COPIED: [&str; 4] = [
    "LICENSE-APACHE",
    "LICENSE-MIT",
    "packaging/Containerfile",
    "packaging/ringlab.service",
];
/// Each shell, and the name under which it looks for the completion script.
const COMPLETIONS: [(&str, &str); 3] = [
    ("bash", "ringlab.bash"),
    ("fish", "ringlab.fish"),
    ("zsh", "_ringlab"),
];

pub(crate) struct Archive {
    /// The `.tar.gz` file.
    pub(crate) file: PathBuf,
    /// Its contents, unpacked.
    pub(crate) folder: PathBuf,
}

impl Archive {
    /// Returns where [`build`] puts the archive.
    pub(crate) fn locate(checkout: &Checkout, profile: Profile) -> Result<Archive, Failure> {
        let name = format!("ringlab-{VERSION}-{}", tools::host(checkout)?);
        let output = output(checkout, profile);
        Ok(Archive {
            file: output.join(format!("{name}.tar.gz")),
            folder: output.with_extension("staging").join(name),
        })
    }

    pub(crate) fn binary(&self) -> PathBuf {
        self.folder.join("ringlab")
    }
}

/// Returns the folder that receives the archive and the rest of a release.
pub(crate) fn output(checkout: &Checkout, profile: Profile) -> PathBuf {
    checkout.path(match profile {
        Profile::Test => "target/test-dist",
        Profile::Release => "target/dist",
    })
}

/// Builds the `.tar.gz` archive of the `ringlab` binary. Deletes everything in the [`output`] folder,
/// and then writes the archive there.
pub(crate) fn build(checkout: &Checkout, optimization: Optimization) -> Result<Archive, Failure> {
    let profile = optimization.profile();
    let Archive { file, folder } = Archive::locate(checkout, profile)?;
    files::recreate(&output(checkout, profile))?;
    files::recreate(&folder)?;
    if profile == Profile::Release {
        let notices = notices::for_binary(checkout, &tools::host(checkout)?)?;
        files::write(&folder.join(notices::FILE_NAME), &notices)?;
    }
    let binary = binary::build(checkout, optimization)?;
    let mut copy = checkout.command("cp");
    process::run(copy.arg("-R").arg(&binary).args(COPIED).arg(&folder))?;
    let mut manual = checkout.command("node");
    process::run(manual.arg("packaging/manual.mjs").arg(&folder))?;
    write_help(checkout, &binary, &folder)?;
    write_image_files(checkout, &folder.join("image"))?;
    let mut tar = checkout.command("tar");
    if cfg!(target_os = "linux") {
        // Otherwise root would unpack the files with the builder's user id.
        tar.args(["--owner=0", "--group=0"]);
    }
    let name = folder.file_name().expect("the folder has a name");
    tar.current_dir(folder.join(".."));
    process::run(tar.arg("-czf").arg(&file).arg(name))?;
    println!("Wrote {}", file.display());
    Ok(Archive { file, folder })
}

/// Writes what only the Containerfile needs into `folder`.
fn write_image_files(checkout: &Checkout, folder: &Path) -> Result<(), Failure> {
    let certificates =
        process::capture(checkout.command("node").arg("packaging/certificates.mjs"))?;
    files::write(&folder.join("ca-certificates.crt"), &certificates)?;
    files::recreate(&folder.join("data"))
}

/// Has the binary write its man pages and completion scripts into `folder`.
fn write_help(checkout: &Checkout, binary: &Path, folder: &Path) -> Result<(), Failure> {
    process::run(
        checkout
            .command(binary)
            .arg("man")
            .arg(folder.join("man/man1")),
    )?;
    for (shell, name) in COMPLETIONS {
        let script = process::capture(checkout.command(binary).args(["completions", shell]))?;
        files::write(&folder.join("completions").join(name), &script)?;
    }
    Ok(())
}
