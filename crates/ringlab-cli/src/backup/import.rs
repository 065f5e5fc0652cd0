//! Uploads a backup in batches, so that a slow source cannot time out a request and the progress
//! bar counts only stored keys.

use std::fs::File;
use std::io::{self, IsTerminal, Read};
use std::mem::replace;
use std::path::{Path, PathBuf};
use std::thread;

use anyhow::{Context, Result, ensure};
use clap::Args;
use indicatif::ProgressBar;
use ringlab_client::http::{Client, Method};
use ringlab_client::{Batch, Imported};
use serde_json::json;

use super::reader::{Line, Reader};
use super::uploads::{Lines, Uploads};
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
        let send = |lines| self.send(client, lines);
        thread::scope(|scope| {
            let mut uploads = Uploads::new(scope, &send, bar);
            let mut batch = Lines::starting_at(1);
            loop {
                let line = reader.advance();
                let next = reader.next_number();
                let bytes = match line {
                    Ok(Some(Line::Record { .. })) => reader.bytes(),
                    // Blank lines keep the server's line numbers in step with the file's.
                    Ok(Some(_)) => &vec![b'\n'; (next - reader.number()) as usize],
                    _ => b"\n",
                };
                if !batch.bytes.is_empty()
                    && batch.bytes.len() + bytes.len() > Batch::PROXY_BYTES_MAX
                {
                    uploads.start(replace(&mut batch, Lines::starting_at(reader.number())))?;
                }
                batch.bytes.extend_from_slice(bytes);
                match &line {
                    Ok(Some(Line::Header { estimated_keys })) => {
                        set_total(bar, bar.position().saturating_add(*estimated_keys));
                    }
                    Ok(Some(Line::Record { key })) => batch.add_key(key),
                    Ok(Some(_)) => {}
                    // The intact part of a damaged backup is restored before the damage is reported.
                    Ok(None) | Err(_) => {
                        uploads.start(batch)?;
                        let skipped = uploads.finish()?;
                        return line.map(|_| skipped);
                    }
                }
                if next - batch.first >= BATCH_LINES {
                    uploads.start(replace(&mut batch, Lines::starting_at(next)))?;
                }
            }
        })
    }

    fn send(&self, client: &Client, batch: Vec<u8>) -> Result<Imported> {
        let request = client
            .request(Method::POST, "/v1/admin/import")
            .query("w", self.w)
            .query("skip_siblings", self.skip_siblings.then_some(true));
        Ok(request.body("application/x-ndjson", batch).fetch()?)
    }
}
