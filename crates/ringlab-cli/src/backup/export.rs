//! Downloads a backup, or makes one from the directories of stopped nodes.

use std::ffi::OsString;
use std::io::{BufWriter, Write};
use std::os::unix::ffi::OsStringExt;
use std::path::{self, Path, PathBuf};

use anyhow::{Error, Result, anyhow, ensure};
use clap::Args;
use indicatif::ProgressBar;
use ringlab_client::Health;
use ringlab_client::http::{Client, Method, Response, encode};
use ringlab_core::internal::backup::Kind;
use ringlab_core::kv::Code;
use ringlab_server::internal::export_for_command;
use ringlab_server::offline::{self, ExportError};
use serde_json::json;

use super::destination::{Exported, deliver};
use super::reader::{BUFFER_BYTES, read_lines};
use crate::ClientCommand;
use crate::output::{Output, key_count, set_total};

const POSSIBLE_LOSS: &str = "the backup has all that the cluster holds, but the cluster may have lost \
                             writes; follow the warning in `ringlab status`";
const UNCHECKED: &str = "the backup was written, but the server did not say whether the cluster may \
                         have lost writes, so export again";
const INCOMPLETE: &str = "the backup was written, but may lack keys or recent writes; name the \
                          directories of all nodes, or accept whatever is left with --salvage";

#[derive(Args)]
#[command(
    after_help = "If the backup may be incomplete, it is still written, but the exit status is 1 without --salvage."
)]
pub(crate) struct Export {
    /// File to write, or - for stdout; an existing file is replaced only on success [default: -]
    file: Option<PathBuf>,
    /// Export only keys that start with this
    #[arg(long)]
    prefix: Option<OsString>,
    /// Replicas to read each key from [default: the cluster's setting]
    #[arg(short, conflicts_with = "data")]
    r: Option<u32>,
    /// Read these directories of stopped nodes, or snapshots of them, instead of a server
    #[arg(long, value_name = "DIR", num_args = 1..)]
    data: Vec<PathBuf>,
    /// Accept an incomplete backup, and also read files that were set aside; deleted keys may come back
    #[arg(long, requires = "data")]
    salvage: bool,
}

impl ClientCommand for Export {
    fn run(self, client: &Client, output: Output) -> Result<()> {
        let response = client
            .request(Method::GET, "/v1/admin/export")
            .query("prefix", self.prefix.map(encode))
            .query("r", self.r)
            .send()?;
        deliver(&self.file.unwrap_or("-".into()), output, |to, bar| {
            let keys = copy(response, to, bar)?;
            let failure = doubt(client);
            Ok(Exported {
                document: json!({ "keys": keys }),
                headline: format!("exported {}", key_count(keys)),
                warnings: Vec::new(),
                supersedes: failure.is_none() && keys > 0,
                failure,
            })
        })
    }
}

impl Export {
    pub(crate) fn is_offline(&self) -> bool {
        !self.data.is_empty()
    }

    pub(crate) fn run_offline(mut self, output: Output) -> Result<()> {
        // `--data` takes all the arguments after it, so the file may be the last of them.
        let may_end_with_file = self.file.is_none() && self.data.len() > 1;
        let last = self
            .data
            .pop_if(|last| may_end_with_file && names_file(last));
        let file = self.file.or(last).unwrap_or("-".into());
        check_outside(&file, &self.data)?;
        let mut options = offline::Options::new(self.data);
        options.prefix = self.prefix.map(OsString::into_vec).unwrap_or_default();
        options.salvage = self.salvage;
        deliver(&file, output, |to, bar| {
            let summary = match export_for_command(&options, to, |keys| bar.set_position(keys)) {
                // A closed pipe has its own exit status.
                Err(ExportError::Write(error)) => return Err(error.into()),
                result => result?,
            };
            let mut headline = format!("exported {}", key_count(summary.keys));
            if file != Path::new("-") {
                headline += &format!(" to {}", file.display());
            }
            if !summary.is_complete {
                headline += "; the backup may be incomplete";
            }
            Ok(Exported {
                document: json!(summary),
                headline,
                supersedes: summary.is_complete && summary.keys > 0,
                failure: (!summary.is_complete && !options.salvage).then(|| anyhow!(INCOMPLETE)),
                warnings: summary.warnings,
            })
        })
    }
}

/// Returns why a backup that the server has just sent may be incomplete.
fn doubt(client: &Client) -> Option<Error> {
    match client
        .request(Method::GET, "/v1/admin/health")
        .fetch::<Health>()
    {
        Ok(health) => (health.possibly_lost > 0.0).then(|| anyhow!(POSSIBLE_LOSS)),
        // A gateway keeps no record of losses, and an early release lacks the route.
        Err(error) if [Code::Unsupported.name(), Code::NotFound.name()].contains(&&*error.code) => {
            None
        }
        Err(error) => Some(Error::new(error).context(UNCHECKED)),
    }
}

/// A new name without an extension is more likely a mistyped directory.
fn names_file(path: &Path) -> bool {
    (path == Path::new("-") || path.exists() || path.extension().is_some())
        && !path.is_dir()
        && !path.as_os_str().as_encoded_bytes().ends_with(b"/")
}

/// Keeps a backup from replacing, or adding to, what it is made from.
fn check_outside(file: &Path, directories: &[PathBuf]) -> Result<()> {
    if file == Path::new("-") {
        return Ok(());
    }
    let absolute = path::absolute(file)?;
    let target = absolute
        .ancestors()
        .find_map(|path| path.canonicalize().ok());
    for directory in directories {
        let paths = target.as_ref().zip(directory.canonicalize().ok());
        ensure!(
            !paths.is_some_and(|(target, directory)| target.starts_with(directory)),
            "{} is inside {}, which must not change; write the backup somewhere else",
            file.display(),
            directory.display()
        );
    }
    Ok(())
}

/// Copies a complete backup and returns its number of keys.
fn copy(response: Response, to: impl Write, bar: &ProgressBar) -> Result<u64> {
    let mut to = BufWriter::with_capacity(BUFFER_BYTES, to);
    read_lines(response.into_body().into_reader(), |line| {
        match line.kind {
            Kind::Header(estimated_keys) => set_total(bar, estimated_keys),
            // A server of an earlier release writes none.
            Kind::Record(record) if !record.has_checksum() => {
                let mut line = Vec::new();
                record.with_checksum().write_line(&mut line);
                bar.inc(1);
                return Ok(to.write_all(&line)?);
            }
            Kind::Record(_) => bar.inc(1),
            Kind::Trailer | Kind::Error => {}
        }
        to.write_all(line.json)?;
        Ok(writeln!(to)?)
    })?;
    to.flush()?;
    Ok(bar.position())
}
