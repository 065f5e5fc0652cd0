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
use ringlab_client::http::{Client, Method, Quorum};
use ringlab_client::{ApiError, ImportResponse, Operation};
use ringlab_core::internal::backup;
use ringlab_core::internal::backup::{Kind, Limits};
use serde_json::json;

use super::check::{Check, fetch_limits};
use super::reader::read_lines;
use super::repeats::{LastRecords, SentKeys};
use super::uploads::{Lines, Uploads};
use crate::ClientCommand;
use crate::keys::in_batches;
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
    /// Check the backup, and store nothing; needs no server unless --url names one
    #[arg(long)]
    dry_run: bool,
}

impl ClientCommand for Import {
    fn run(self, client: &Client, output: Output) -> Result<()> {
        if self.dry_run {
            let limits = fetch_limits(client).context("cannot ask the server for its limits")?;
            return self.dry_run(Some(limits), output);
        }
        let mut source = self.open()?;
        // A repeated key must be found first, because another import would not replace its older values.
        if self.missing_only && !source.metadata()?.is_file() {
            source = spool(source).context(
                "cannot copy the backup to a temporary file; name a file instead, or set TMPDIR",
            )?;
        }
        let mut last_records = None;
        if source.metadata()?.is_file() {
            let start = source.stream_position()?;
            let (_, found) = fetch_limits(client)
                .and_then(|limits| self.check(&source, limits, output))
                .context("nothing was imported")?;
            last_records = Some(found);
            source.seek(io::SeekFrom::Start(start))?;
        }
        let total = self.upload(source, last_records.as_ref(), client, &output.progress())?;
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

    pub(crate) const fn is_dry_run(&self) -> bool {
        self.dry_run
    }

    /// Checks the backup against the `limits` of a server, if there is one.
    pub(crate) fn dry_run(&self, limits: Option<Limits>, output: Output) -> Result<()> {
        let (found, _) = self.check(&self.open()?, limits.unwrap_or(Limits::HIGHEST), output)?;
        let mut lines = describe(&found, "checked", "would skip");
        lines[0] += "; nothing was imported";
        if limits.is_none() {
            lines.push("no server is named or running, so no server's limits were checked".into());
        }
        let mut document = json!(found);
        document["limits_checked"] = limits.is_some().into();
        output.print(&document, &lines)
    }

    fn check(
        &self,
        source: &File,
        limits: Limits,
        output: Output,
    ) -> Result<(ImportResponse, LastRecords)> {
        let bar = output.progress();
        bar.set_style(style("{spinner} checked {human_pos} keys, {elapsed}"));
        Check::new(limits, self.skip_siblings, self.missing_only).run(source, &bar)
    }

    /// `last_records` is known if the source has been checked.
    fn upload(
        &self,
        source: impl Read,
        last_records: Option<&LastRecords>,
        client: &Client,
        bar: &ProgressBar,
    ) -> Result<ImportResponse> {
        let send = |lines, outdated: &[Vec<u8>]| self.send(client, lines, outdated);
        thread::scope(|scope| {
            let mut uploads = Uploads::new(scope, &send, bar);
            let (mut batch, mut sent_keys) = (Lines::default(), SentKeys::default());
            let mut records = 0;
            let read = read_lines(source, |line| {
                if let Kind::Header(estimated_keys) = line.kind {
                    set_total(bar, bar.position().saturating_add(estimated_keys));
                }
                let Kind::Record(record) = line.kind else {
                    return Ok(());
                };
                if !batch.has_room_for(line.json.len()) {
                    if last_records.is_none() {
                        batch.keys.iter().for_each(|key| sent_keys.insert(key));
                    }
                    uploads.start(take(&mut batch))?;
                }
                let (key, position) = (record.decode_key().ok(), records);
                records += 1;
                if let Some(key) = &key {
                    if last_records.is_some_and(|last| last.is_superseded(key, position)) {
                        uploads.total.imported.keys += 1;
                        return Ok(());
                    }
                    if record.may_be_left_out(self.skip_siblings) && sent_keys.contains(key) {
                        batch.outdated.push(key.clone());
                    }
                }
                batch.add(line.number, key, record);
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

    fn send(
        &self,
        client: &Client,
        batch: Vec<u8>,
        outdated: &[Vec<u8>],
    ) -> Result<ImportResponse, ApiError> {
        let sent = self
            .delete(client, outdated)
            .and_then(|()| self.post(client, batch));
        sent.map_err(|mut error| {
            error.may_be_stored |= !outdated.is_empty();
            error
        })
    }

    fn delete(&self, client: &Client, keys: &[Vec<u8>]) -> Result<(), ApiError> {
        in_batches(keys.iter().map(|key| Ok(Operation::delete(key))), |batch| {
            let results = client.batch(&batch, Quorum::new(None, self.w))?;
            results
                .into_iter()
                .find_map(|result| result.error)
                .map_or(Ok(()), Err)
        })
    }

    fn post(&self, client: &Client, mut batch: Vec<u8>) -> Result<ImportResponse, ApiError> {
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
