//! `ringlab batch`, and the division of operations into batches.

use std::io::{self, BufRead, IsTerminal, Read, Write};
use std::{iter, mem};

use anyhow::{Context, Result, anyhow, bail, ensure};
use clap::Args;
use ringlab_client::http::{Client, Quorum};
use ringlab_client::{ApiError, Batch, Operation, OperationResult};
use serde::Serialize;

use crate::ClientCommand;
use crate::output::Output;

/// Enough for the largest key and value.
const LINE_BYTES_MAX: usize = 2 << 20;
const HELP: &str = r#"Each line is one operation, with a percent-encoded key and a value in base64:
  {"op":"put","key":"cart","value":"dGVh","content_type":"text/plain","ttl":60}
  {"op":"get","key":"cart"}
  {"op":"delete","key":"cart","if_match":"*"}
Each result is printed as a line of JSON, in the same order. A batch is not atomic."#;

#[derive(Args)]
#[command(after_help = HELP)]
pub(crate) struct RunBatch {
    /// Replicas that must answer a read [default: the cluster's setting]
    #[arg(short)]
    r: Option<u32>,
    /// Replicas that must store a write [default: the cluster's setting]
    #[arg(short)]
    w: Option<u32>,
}

/// A line of the output.
#[derive(Serialize)]
struct Outcome<'a> {
    key: &'a str,
    #[serde(flatten)]
    result: &'a OperationResult,
}

impl ClientCommand for RunBatch {
    fn run(self, client: &Client, _: Output) -> Result<()> {
        ensure!(
            !io::stdin().is_terminal(),
            "no operations; pipe them in, as `ringlab batch --help` shows"
        );
        let (mut answered, mut failed, mut may_be_stored) = (0, 0, false);
        in_batches(read_operations(io::stdin().lock()), |batch| {
            let results = client
                .batch(&batch, Quorum::new(self.r, self.w))
                .with_context(|| format!("batch starting at operation {}", answered + 1))?;
            let mut lines = Vec::new();
            for (Operation { key, .. }, result) in batch.operations.iter().zip(&results) {
                serde_json::to_writer(&mut lines, &Outcome { key, result })?;
                lines.push(b'\n');
                if let Some(error) = &result.error {
                    failed += 1;
                    may_be_stored |= error.may_be_stored;
                }
            }
            answered += results.len();
            Ok(io::stdout().write_all(&lines)?)
        })?;
        if failed > 0 {
            let message = format!("{failed} of {answered} operations failed; see their results");
            bail!(ApiError {
                may_be_stored,
                ..ApiError::new(ApiError::FAILED, message)
            });
        }
        Ok(())
    }
}

/// Parses one operation per line, and skips blank lines.
fn read_operations(mut input: impl BufRead) -> impl Iterator<Item = Result<Operation>> {
    let mut number = 0;
    let mut read = move || loop {
        let mut line = Vec::new();
        let mut limited = input.by_ref().take(LINE_BYTES_MAX as u64 + 1);
        let length = limited.read_until(b'\n', &mut line);
        if length.context("cannot read stdin")? == 0 {
            return Ok(None);
        }
        number += 1;
        // Some editors start a file with a byte order mark, and such files may have been joined.
        let text = line.strip_prefix("\u{feff}".as_bytes()).unwrap_or(&line);
        let problem = if line.len() > LINE_BYTES_MAX {
            format!("it exceeds {LINE_BYTES_MAX} bytes")
        } else if text.trim_ascii().is_empty() {
            continue;
        } else if matches!(text, [0xff, 0xfe, ..] | [0xfe, 0xff, ..]) {
            "it is in UTF-16, and must be saved as UTF-8".to_owned()
        } else {
            match serde_json::from_slice(text.trim_ascii_end()) {
                Ok(operation) => return Ok(Some(operation)),
                // The parser sees one line at a time, so its own line number would mislead.
                Err(error) => error.to_string().replace(" at line 1 column", " at column"),
            }
        };
        return Err(anyhow!(
            "line {number} is not an operation ({problem}), so only the lines before it were \
             sent; see `ringlab batch --help`"
        ));
    };
    iter::from_fn(move || read().transpose())
}

/// Passes `operations` to `send` in batches that a server and a proxy accept. If `operations` fails, those
/// before the failure are still sent.
pub(crate) fn in_batches<E>(
    operations: impl Iterator<Item = Result<Operation, E>>,
    mut send: impl FnMut(Batch) -> Result<(), E>,
) -> Result<(), E> {
    let (mut batch, mut bytes, mut end) = (Batch::default(), 0, Ok(()));
    for operation in operations {
        let Ok(operation) = operation else {
            end = operation.map(drop);
            break;
        };
        let json = serde_json::to_vec(&operation).expect("an operation has only string keys");
        let size = json.len() + 1;
        if bytes > 0 && bytes + size > Batch::PROXY_BYTES_MAX {
            send(mem::take(&mut batch))?;
            bytes = 0;
        }
        bytes += size;
        batch.operations.push(operation);
        if batch.operations.len() == Batch::OPERATIONS_MAX {
            send(mem::take(&mut batch))?;
            bytes = 0;
        }
    }
    if !batch.operations.is_empty() {
        send(batch)?;
    }
    end
}
