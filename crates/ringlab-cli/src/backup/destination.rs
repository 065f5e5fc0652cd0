//! Where a backup goes: to stdout, or to a file that is replaced only by a finished one.

use std::fs::{self, File, Permissions};
use std::io::{self, BufRead, BufReader, ErrorKind, IsTerminal, Read, Seek, Write};
use std::os::fd::AsRawFd;
use std::os::unix::fs::PermissionsExt;
use std::path::{self, Path, PathBuf};

use anyhow::{Context, Error, Result};
use indicatif::ProgressBar;
use rustix::fs::{AtFlags, CWD, linkat};
use serde_json::{Value, json};
use tempfile::{Builder, TempPath};

use crate::output::{Output, escape};

/// What an export has to report.
pub(super) struct Exported {
    pub(super) document: Value,
    pub(super) headline: String,
    pub(super) warnings: Vec<String>,
    /// Whether it can stand in for an earlier backup. If not, that may be the last copy of some keys.
    pub(super) supersedes: bool,
    /// Why the command fails although it has written the backup.
    pub(super) failure: Option<Error>,
}

/// Has `export` write to `path`, where `-` is stdout, and prints its report.
pub(super) fn deliver(
    path: &Path,
    output: Output,
    export: impl FnOnce(&mut dyn Write, &ProgressBar) -> Result<Exported>,
) -> Result<()> {
    let to_stdout = path == Path::new("-");
    let bar = if to_stdout && io::stdout().is_terminal() {
        ProgressBar::hidden()
    } else {
        output.progress()
    };
    let (exported, summary): (_, &mut dyn Write) = if to_stdout {
        let exported = export(&mut io::stdout(), &bar).context("the export failed")?;
        (exported, &mut io::stderr())
    } else {
        let exported = save(path, |file| export(file, &bar))
            .with_context(|| format!("cannot export to {}", path.display()))?;
        (exported, &mut io::stdout())
    };
    drop(bar);
    if !output.json {
        for warning in &exported.warnings {
            writeln!(io::stderr(), "warning: {}", escape(warning))?;
        }
    }
    output.write(summary, &exported.document, &[exported.headline])?;
    exported.failure.map_or(Ok(()), Err)
}

/// Replaces the file at `path` atomically and durably. A device or pipe is written in place.
fn save(path: &Path, export: impl FnOnce(&mut File) -> Result<Exported>) -> Result<Exported> {
    if path.exists() && !path.is_file() {
        return export(&mut File::create(path)?);
    }
    let path = path.canonicalize().or_else(|_| path::absolute(path))?;
    let directory = path.parent().context("the path names no file")?;
    // A file without a name leaves nothing behind, however the process ends.
    let mut file = tempfile::tempfile_in(directory)?;
    // Some file systems have no permissions, and refuse this.
    file.set_permissions(Permissions::from_mode(0o600)).ok();
    let mut exported = export(&mut file)?;
    file.sync_all()?;
    let named = give_name(file, directory)?;
    // Repeating an export that found nothing must not pile up copies.
    let is_other =
        |old: fs::Metadata| old.len() > 0 && !have_same_records(&path, &named).unwrap_or(false);
    if !exported.supersedes && path.metadata().is_ok_and(is_other) {
        let kept = set_aside(&path)?.display().to_string();
        let warning =
            format!("this backup is empty or incomplete, so the previous one is now {kept}");
        exported.warnings.push(warning);
        exported.document["previous"] = json!(kept);
    }
    named.persist(&path)?;
    File::open(directory)?.sync_all()?;
    Ok(exported)
}

/// Returns whether two backups are equal after their first lines, which describe the export itself.
fn have_same_records(one: &Path, other: &Path) -> io::Result<bool> {
    let records = |path| {
        let mut reader = BufReader::new(File::open(path)?);
        reader.skip_until(b'\n')?;
        io::Result::Ok(reader.bytes())
    };
    let mut other = records(other)?;
    for byte in records(one)? {
        if Some(byte?) != other.next().transpose()? {
            return Ok(false);
        }
    }
    Ok(other.next().is_none())
}

/// Renames a file to a name that is not taken, and returns that.
fn set_aside(path: &Path) -> io::Result<PathBuf> {
    let numbered = (2..).map(|number: u32| format!("aside.{number}"));
    for extension in ["aside".to_owned()].into_iter().chain(numbered) {
        let target = path.with_added_extension(extension);
        match File::create_new(&target) {
            Err(error) if error.kind() == ErrorKind::AlreadyExists => {}
            reserved => return reserved.and_then(|_| fs::rename(path, &target).map(|()| target)),
        }
    }
    Err(ErrorKind::AlreadyExists.into())
}

/// Links an anonymous file into `directory`, or copies it there if the system cannot do that.
fn give_name(mut file: File, directory: &Path) -> io::Result<TempPath> {
    let mut builder = Builder::new();
    builder.prefix("ringlab-partial-");
    let source = format!("/proc/self/fd/{}", file.as_raw_fd());
    let link = |path: &Path| Ok(linkat(CWD, &source, CWD, path, AtFlags::SYMLINK_FOLLOW)?);
    if let Ok(linked) = builder.make_in(directory, link) {
        return Ok(linked.into_temp_path());
    }
    let mut named = builder.tempfile_in(directory)?;
    file.rewind()?;
    io::copy(&mut file, &mut named)?;
    named.as_file().sync_all()?;
    Ok(named.into_temp_path())
}
