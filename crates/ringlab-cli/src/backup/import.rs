//! Uploads a backup in batches, so that a slow source cannot time out a request and the progress
//! bar counts only stored keys.

use std::fs::File;
use std::io::{self, IsTerminal, Read};
use std::path::{Path, PathBuf};

use anyhow::{Context, Result, ensure};
use clap::Args;
use indicatif::ProgressBar;
use serde_json::{Value, json};
use ureq::http::Method;

use super::reader::{Line, Reader};
use crate::ClientCommand;
use crate::client::Client;
use crate::output::{Output, key_count, set_total};

/// A batch is sent as soon as it reaches this size.
const BATCH_BYTES: usize = 256 << 10;

#[derive(Args)]
pub(crate) struct Import {
    /// File written by `ringlab export`, or - for stdin
    #[arg(default_value = "-")]
    file: PathBuf,
    /// Replicas that must store each key [default: the cluster's setting]
    #[arg(short)]
    w: Option<u32>,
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
        result.with_context(|| format!("the import stopped with {} confirmed", key_count(keys)))?;
        output.print(
            &json!({ "keys": keys }),
            &[format!("imported {}", key_count(keys))],
        )
    }
}

impl Import {
    fn upload(
        &self,
        mut reader: Reader<impl Read>,
        client: &Client,
        bar: &ProgressBar,
    ) -> Result<()> {
        let (mut batch, mut first_line) = (Vec::new(), 1);
        loop {
            let line = reader.advance();
            match line {
                Ok(Some(Line::Record)) => batch.extend_from_slice(reader.bytes()),
                // Blank lines keep the server's line numbers in step with the file's.
                _ => batch.push(b'\n'),
            }
            if let Ok(Some(Line::Header { estimated_keys })) = line {
                set_total(bar, bar.position().saturating_add(estimated_keys));
            }
            // The intact part of a damaged backup is restored before the damage is reported.
            if batch.len() >= BATCH_BYTES || !matches!(line, Ok(Some(_))) {
                let keys = self.send(client, std::mem::take(&mut batch));
                bar.inc(keys.with_context(|| format!("batch starting at line {first_line}"))?);
                first_line = reader.number() + 1;
            }
            if line?.is_none() {
                return Ok(());
            }
        }
    }

    /// Stores a batch and returns its number of keys.
    fn send(&self, client: &Client, batch: Vec<u8>) -> Result<u64> {
        let request = client
            .request(Method::POST, "/v1/admin/import")
            .query("w", self.w);
        let answer: Value = request.body("application/x-ndjson", batch).fetch()?;
        answer["keys"]
            .as_u64()
            .context("the response has no key count")
    }
}
