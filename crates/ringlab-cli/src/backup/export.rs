//! Downloads a backup.

use std::ffi::OsString;
use std::fs::{File, Permissions};
use std::io::{self, BufWriter, IsTerminal, Seek, Write};
use std::os::fd::AsRawFd;
use std::os::unix::fs::PermissionsExt;
use std::path::{self, Path, PathBuf};

use anyhow::{Context, Result};
use clap::Args;
use indicatif::ProgressBar;
use ringlab_client::http::{Client, Method, Response, encode};
use rustix::fs::{AtFlags, CWD, linkat};
use serde_json::json;
use tempfile::{Builder, TempPath};

use super::reader::{Line, Reader};
use crate::ClientCommand;
use crate::output::{Output, key_count, set_total};

#[derive(Args)]
pub(crate) struct Export {
    /// File to write, or - for stdout; an existing file is replaced only on success
    #[arg(default_value = "-")]
    file: PathBuf,
    /// Export only keys that start with this
    #[arg(long)]
    prefix: Option<OsString>,
    /// Replicas to read each key from [default: the cluster's setting]
    #[arg(short)]
    r: Option<u32>,
}

impl ClientCommand for Export {
    fn run(self, client: &Client, output: Output) -> Result<()> {
        let response = client
            .request(Method::GET, "/v1/admin/export")
            .query("prefix", self.prefix.map(encode))
            .query("r", self.r)
            .send()?;
        let to_stdout = self.file == Path::new("-");
        let bar = if to_stdout && io::stdout().is_terminal() {
            ProgressBar::hidden()
        } else {
            output.progress()
        };
        let (keys, summary): (_, &mut dyn Write) = if to_stdout {
            (
                copy(response, io::stdout(), bar).context("the export failed")?,
                &mut io::stderr(),
            )
        } else {
            let keys = save(response, &self.file, bar)
                .with_context(|| format!("cannot export to {}", self.file.display()))?;
            (keys, &mut io::stdout())
        };
        output.write(
            summary,
            &json!({ "keys": keys }),
            &[format!("exported {}", key_count(keys))],
        )
    }
}

/// Replaces the file at `path` atomically and durably. A device or pipe is written in place.
fn save(response: Response, path: &Path, bar: ProgressBar) -> Result<u64> {
    if path.exists() && !path.is_file() {
        return copy(response, File::create(path)?, bar);
    }
    let path = path.canonicalize().or_else(|_| path::absolute(path))?;
    let directory = path.parent().context("the path names no file")?;
    // A file without a name leaves nothing behind, however the process ends.
    let mut file = tempfile::tempfile_in(directory)?;
    // Some file systems have no permissions, and refuse this.
    file.set_permissions(Permissions::from_mode(0o600)).ok();
    let keys = copy(response, &mut file, bar)?;
    file.sync_all()?;
    give_name(file, directory)?.persist(&path)?;
    File::open(directory)?.sync_all()?;
    Ok(keys)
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

/// Copies a complete backup and returns its number of keys.
fn copy(response: Response, to: impl Write, bar: ProgressBar) -> Result<u64> {
    let mut reader = Reader::new(response.into_body().into_reader());
    let mut to = BufWriter::new(to);
    while let Some(line) = reader.advance()? {
        match line {
            Line::Header { estimated_keys } => set_total(&bar, estimated_keys),
            Line::Record { .. } => bar.inc(1),
            Line::End | Line::Blank => {}
        }
        to.write_all(reader.bytes())?;
    }
    to.flush()?;
    Ok(bar.position())
}
