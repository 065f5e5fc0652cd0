//! Uploads a backup in batches, so that a slow source cannot time out a request and the progress
//! bar counts only stored keys.

use std::fs::File;
use std::io::{self, IsTerminal, Read, Seek};
use std::mem::take;
use std::os::fd::AsFd;
use std::path::{Path, PathBuf};
use std::thread;

use anyhow::{Context, Result, anyhow, ensure};
use clap::Args;
use indicatif::ProgressBar;
use ringlab_client::http::{Client, Method};
use ringlab_client::{ApiError, ImportResponse};
use ringlab_core::store::backup::{self, Kind, RepeatedKeys};
use serde_json::json;

use super::reader::read_lines;
use super::uploads::{Lines, Uploads};
use crate::ClientCommand;
use crate::output::{Output, key_count, set_total};

#[derive(Args)]
pub(crate) struct Import {
    /// File written by `ringlab export`, or - for stdin
    #[arg(default_value = "-")]
    file: PathBuf,
    /// Replicas that must store each key [default: the cluster's setting]
    #[arg(short)]
    w: Option<u32>,
    /// If the store keeps one value per key, list and leave out keys with siblings
    #[arg(long)]
    skip_siblings: bool,
    /// Leave the keys that have a value as they are; keys deleted since the backup come back
    #[arg(long)]
    missing_only: bool,
}

impl ClientCommand for Import {
    fn run(self, client: &Client, output: Output) -> Result<()> {
        let mut source = if self.file == Path::new("-") {
            ensure!(
                !io::stdin().is_terminal(),
                "no backup; name a file or pipe one in"
            );
            File::from(io::stdin().as_fd().try_clone_to_owned()?)
        } else {
            let file = File::open(&self.file);
            file.with_context(|| format!("cannot read {}", self.file.display()))?
        };
        if self.missing_only {
            source = check_repeats(source).context("nothing was imported")?;
        }
        let bar = output.progress();
        let result = self.upload(source, client, &bar);
        let keys = bar.position();
        bar.finish_and_clear();
        let total = result
            .with_context(|| format!("the import stopped with {} confirmed", key_count(keys)))?;
        output.print(&json!(total), &describe(&total))
    }
}

/// Looks for repeated keys before anything is stored, because a later import of missing keys would not
/// replace the older values. Returns the backup, ready to be read again.
fn check_repeats(mut source: File) -> Result<File> {
    if !source.metadata()?.is_file() {
        source = spool(source).context(
            "cannot copy the backup to a temporary file; name a file instead, or set TMPDIR",
        )?;
    }
    let start = source.stream_position()?;
    let (mut repeated, mut checked) = (RepeatedKeys::default(), Ok(()));
    // Damage ends this pass. The upload reports it, after it has restored the intact part.
    let _ = read_lines(&source, |line| {
        if let Kind::Record(record) = &line.kind {
            checked = repeated
                .check(line.number, record)
                .map_err(|error| backup::at_line(line.number, error));
        }
        ensure!(checked.is_ok());
        Ok(())
    });
    checked.map_err(|error| anyhow!("{error}"))?;
    source.seek(io::SeekFrom::Start(start))?;
    Ok(source)
}

fn spool(mut pipe: File) -> io::Result<File> {
    let mut copy = tempfile::tempfile()?;
    io::copy(&mut pipe, &mut copy)?;
    copy.rewind()?;
    Ok(copy)
}

fn describe(total: &ImportResponse) -> Vec<String> {
    let live = total.imported.keys.saturating_sub(total.expired);
    let mut lines = vec![format!("imported {}", key_count(live))];
    if total.expired > 0 {
        let keys = key_count(total.expired);
        lines.push(format!("{keys} in the backup had expired"));
    }
    if total.kept > 0 {
        lines.push(format!(
            "kept the current value of {}",
            key_count(total.kept)
        ));
    }
    for key in &total.imported.skipped {
        lines.push(format!("skipped {key}, which has siblings"));
    }
    lines
}

impl Import {
    fn upload(
        &self,
        source: impl Read,
        client: &Client,
        bar: &ProgressBar,
    ) -> Result<ImportResponse> {
        let send = |lines| self.send(client, lines);
        thread::scope(|scope| {
            let mut uploads = Uploads::new(scope, &send, bar);
            let mut batch = Lines::default();
            let read = read_lines(source, |line| {
                if let Kind::Header(estimated_keys) = line.kind {
                    set_total(bar, bar.position().saturating_add(estimated_keys));
                }
                let Kind::Record(record) = line.kind else {
                    return Ok(());
                };
                if !batch.has_room_for(line.json.len()) {
                    uploads.start(take(&mut batch))?;
                }
                batch.add(line.number, record);
                Ok(())
            });
            // The intact part of a damaged backup is restored before the damage is reported.
            if read.is_ok() || !batch.is_empty() {
                uploads.start(batch)?;
            }
            let total = uploads.finish()?;
            read.map(|()| total)
        })
    }

    fn send(&self, client: &Client, mut batch: Vec<u8>) -> Result<ImportResponse, ApiError> {
        if batch.is_empty() {
            batch = [backup::header(0), backup::trailer(0)].concat();
        }
        let request = client
            .request(Method::POST, "/v1/admin/import")
            .query("w", self.w)
            .query("missing_only", self.missing_only.then_some(true))
            .query("skip_siblings", self.skip_siblings.then_some(true));
        request.body("application/x-ndjson", batch).fetch()
    }
}
