//! Uploads a backup in batches, so that a slow source cannot time out a request and the progress
//! bar counts only stored keys.

use std::fs::File;
use std::io::{self, IsTerminal, Read};
use std::path::{Path, PathBuf};

use anyhow::{Context, Result, ensure};
use clap::Args;
use indicatif::ProgressBar;
use ringlab_client::http::{Client, Method};
use ringlab_client::{Batch, Imported};
use serde_json::json;

use super::reader::{Line, Reader};
use crate::ClientCommand;
use crate::output::{Output, key_count, set_total};

/// Enough to keep the server's nodes busy, but few enough to store well within `--timeout`.
const BATCH_LINES: u64 = 4096;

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
}

impl ClientCommand for Import {
    fn run(self, client: &Client, output: Output) -> Result<()> {
        let source: Box<dyn Read> = if self.file == Path::new("-") {
            ensure!(
                !io::stdin().is_terminal(),
                "no backup; name a file or pipe one in"
            );
            Box::new(io::stdin())
        } else {
            let file = File::open(&self.file);
            Box::new(file.with_context(|| format!("cannot read {}", self.file.display()))?)
        };
        let bar = output.progress();
        let result = self.upload(Reader::new(source), client, &bar);
        let keys = bar.position();
        bar.finish_and_clear();
        let skipped = result
            .with_context(|| format!("the import stopped with {} confirmed", key_count(keys)))?;
        let mut lines = vec![format!("imported {}", key_count(keys))];
        lines.extend(
            skipped
                .iter()
                .map(|key| format!("skipped {key}, which has siblings")),
        );
        output.print(&json!(Imported { keys, skipped }), &lines)
    }
}

impl Import {
    /// Returns the keys that the server skipped.
    fn upload(
        &self,
        mut reader: Reader<impl Read>,
        client: &Client,
        bar: &ProgressBar,
    ) -> Result<Vec<String>> {
        let mut skipped = Vec::new();
        let mut send = |batch: &mut Vec<u8>, first_line: u64| -> Result<()> {
            let imported = self
                .send(client, std::mem::take(batch))
                .with_context(|| format!("batch starting at line {first_line}"))?;
            bar.inc(imported.keys);
            skipped.extend(imported.skipped);
            Ok(())
        };
        let (mut batch, mut first_line) = (Vec::new(), 1);
        loop {
            let line = reader.advance();
            let bytes = match line {
                Ok(Some(Line::Record)) => reader.bytes(),
                // Blank lines keep the server's line numbers in step with the file's.
                _ => b"\n",
            };
            if !batch.is_empty() && batch.len() + bytes.len() > Batch::PROXY_BYTES_MAX {
                send(&mut batch, first_line)?;
                first_line = reader.number();
            }
            batch.extend_from_slice(bytes);
            if let Ok(Some(Line::Header { estimated_keys })) = line {
                set_total(bar, bar.position().saturating_add(estimated_keys));
            }
            // The intact part of a damaged backup is restored before the damage is reported.
            let lines = reader.number() + 1 - first_line;
            if lines >= BATCH_LINES || !matches!(line, Ok(Some(_))) {
                send(&mut batch, first_line)?;
                first_line = reader.number() + 1;
            }
            if line?.is_none() {
                return Ok(skipped);
            }
        }
    }

    fn send(&self, client: &Client, batch: Vec<u8>) -> Result<Imported> {
        let request = client
            .request(Method::POST, "/v1/admin/import")
            .query("w", self.w)
            .query("skip_siblings", self.skip_siblings.then_some(true));
        Ok(request.body("application/x-ndjson", batch).fetch()?)
    }
}
