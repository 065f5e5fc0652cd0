//! Builds the archive: a `ringlab` binary that embeds the dashboard, and the files to install with it.

use std::path::{Path, PathBuf};

use crate::checkout::Checkout;
use crate::process::{self, Failure};
use crate::profile::Profile;
use crate::{VERSION, dashboard, files, native, notices, remap, tools};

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

/// Returns the folder that receives the archive and the rest of a release.
pub(crate) fn output(checkout: &Checkout, profile: Profile) -> PathBuf {
    checkout.path(match profile {
        Profile::Test => "target/test-dist",
        Profile::Release => "target/dist",
    })
}

/// Builds the `.tar.gz` archive of the `ringlab` binary. Deletes everything in the [`output`] folder,
/// and then writes the archive there.
pub(crate) fn build(checkout: &Checkout, profile: Profile) -> Result<Archive, Failure> {
    let host = tools::host(checkout)?;
    let name = format!("ringlab-{VERSION}-{host}");
    let output = output(checkout, profile);
    let staging = output.with_extension("staging");
    let (folder, file) = (staging.join(&name), output.join(format!("{name}.tar.gz")));
    files::recreate(&output)?;
    files::recreate(&folder)?;
    if profile == Profile::Release {
        let notices = notices::for_binary(checkout, &host)?;
        files::write(&folder.join(notices::FILE_NAME), &notices)?;
    }
    let binary = build_binary(checkout, profile, &host)?;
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
    process::run(tar.current_dir(staging).arg("-czf").arg(&file).arg(name))?;
    println!("Wrote {}", file.display());
    Ok(Archive { file, folder })
}

/// Returns whether the release binary for `target` contains the C library.
///
/// On Linux it contains glibc rather than musl, so that it runs the same `memcpy` and `memcmp` as an
/// ordinary build.
pub(crate) fn contains_glibc(target: &str) -> bool {
    target.ends_with("-linux-gnu")
}

fn build_binary(checkout: &Checkout, profile: Profile, host: &str) -> Result<PathBuf, Failure> {
    dashboard::build(checkout, profile)?;
    let (mut cargo, binary) = match profile {
        Profile::Test => {
            let cargo = native::build_beside_tests(checkout, "ringlab");
            (cargo, "target/debug/ringlab".into())
        }
        Profile::Release => {
            let mut flags = remap::flags(checkout)?;
            flags.push("-Cstrip=symbols".into());
            if contains_glibc(host) {
                flags.push("-Ctarget-feature=+crt-static".into());
            }
            let mut cargo = checkout.with_rustflags(&flags).cargo();
            cargo
                .args(["build", "--release", "--locked", "--package=ringlab-cli"])
                // An explicit target keeps the flags away from build scripts and proc macros.
                .args(["--target-dir=target", "--target", host]);
            (cargo, format!("target/{host}/release/ringlab"))
        }
    };
    let embedded = checkout.path(dashboard::directory(profile));
    process::run(
        cargo
            .arg("--features=ringlab-cli/dashboard")
            .env("RINGLAB_EMBED_DIR", embedded),
    )?;
    Ok(checkout.path(&binary))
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
