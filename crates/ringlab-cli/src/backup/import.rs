//! Checks a backup if it can be read twice, and then uploads it in batches, so that a slow source cannot
//! time out a request and the progress bar counts only stored keys.

use std::fs::File;
use std::io::{self, IsTerminal, Read, Seek};
use std::mem::take;
use std::os::fd::AsFd;
use std::path::{Path, PathBuf};
use std::thread;

use anyhow::{Context, Result, bail, ensure};
use clap::Args;
use indicatif::ProgressBar;
use ringlab_client::http::{Client, Method};
use ringlab_client::{ApiError, ImportResponse};
use ringlab_core::internal::backup;
use ringlab_core::internal::backup::{Kind, Limits};
use serde_json::json;

use super::check::{Check, fetch_limits};
use super::reader::read_lines;
use super::uploads::{Lines, Uploads};
use crate::ClientCommand;
use crate::output::{Output, key_count, set_total, style};

#[derive(Args)]
#[command(
    after_help = "A file is checked completely before anything is stored. A pipe is stored as it arrives, up to
the first error."
)]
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
    /// Check the backup, and store nothing
    #[arg(long)]
    dry_run: bool,
}

impl ClientCommand for Import {
    fn run(self, client: &Client, output: Output) -> Result<()> {
        let mut source = self.open()?;
        if self.dry_run {
            return self.dry_run(&source, client, output);
        }
        // A repeated key must be found first, because another import would not replace its older values.
        if self.missing_only && !source.metadata()?.is_file() {
            source = spool(source).context(
                "cannot copy the backup to a temporary file; name a file instead, or set TMPDIR",
            )?;
        }
        if source.metadata()?.is_file() {
            let start = source.stream_position()?;
            fetch_limits(client)
                .and_then(|limits| self.check(&source, limits, output))
                .context("nothing was imported")?;
            source.seek(io::SeekFrom::Start(start))?;
        }
        let total = self.upload(source, client, &output.progress())?;
        output.print(&json!(total), &describe(&total, "imported", "skipped"))
    }
}

fn spool(mut pipe: File) -> io::Result<File> {
    let mut copy = tempfile::tempfile()?;
    io::copy(&mut pipe, &mut copy)?;
    copy.rewind()?;
    Ok(copy)
}

fn describe(total: &ImportResponse, imported: &str, skipped: &str) -> Vec<String> {
    let live = total.imported.keys.saturating_sub(total.expired);
    let mut lines = vec![format!("{imported} {}", key_count(live))];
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
        lines.push(format!("{skipped} {key}, which has siblings"));
    }
    lines
}

impl Import {
    fn open(&self) -> Result<File> {
        if self.file != Path::new("-") {
            let file = File::open(&self.file);
            return file.with_context(|| format!("cannot read {}", self.file.display()));
        }
        ensure!(
            !io::stdin().is_terminal(),
            "no backup; name a file or pipe one in"
        );
        Ok(File::from(io::stdin().as_fd().try_clone_to_owned()?))
    }

    /// A backup can be verified on a machine that has no server.
    fn dry_run(&self, source: &File, client: &Client, output: Output) -> Result<()> {
        let is_unreachable = |error: &ApiError| error.code == "connection_failed";
        let limits = match fetch_limits(client) {
            Err(error) if error.downcast_ref().is_some_and(is_unreachable) => None,
            result => Some(result?),
        };
        let found = self.check(source, limits.unwrap_or(Limits::HIGHEST), output)?;
        let mut lines = describe(&found, "checked", "would skip");
        lines[0] += "; nothing was imported";
        if limits.is_none() {
            lines.push("no server answered, so its limits were not checked".into());
        }
        let mut document = json!(found);
        document["limits_checked"] = limits.is_some().into();
        output.print(&document, &lines)
    }

    fn check(&self, source: &File, limits: Limits, output: Output) -> Result<ImportResponse> {
        let bar = output.progress();
        bar.set_style(style("{spinner} checked {human_pos} keys, {elapsed}"));
        Check::new(limits, self.skip_siblings, self.missing_only).run(source, &bar)
    }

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
            // The intact part of a damaged stream is restored before the damage is reported.
            let sent = match read.is_ok() || !batch.is_empty() {
                true => uploads.start(batch),
                false => Ok(()),
            };
            let Err(error) = sent.and_then(|()| uploads.finish()).and(read) else {
                return Ok(uploads.total);
            };
            let (confirmed, stored) = (key_count(bar.position()), uploads.stored);
            let cause = error.downcast_ref::<ApiError>();
            bail!(ApiError {
                code: cause.map_or(ApiError::FAILED, |cause| &cause.code).into(),
                message: format!(
                    "the import stopped with {confirmed} confirmed: {error:#}; {stored}"
                ),
                may_be_stored: stored.may_have_any(),
            })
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
