//! `ringlab list`.

use std::ffi::OsString;
use std::io::{self, IsTerminal, Write};

use anyhow::{Result, ensure};
use clap::Args;
use ringlab_client::http::Client;
use ringlab_client::kv::{Entry, ListOptions};
use ringlab_core::internal::text::encode_key;
use serde_json::json;

use super::{With, parse_key, quote, quote_values, to_json};
use crate::ClientCommand;
use crate::output::Output;

#[derive(Args)]
#[command(after_help = "To use a listed key with get, put or delete, pass them --encoded.")]
pub(crate) struct List {
    /// List only keys that start with this
    prefix: Option<OsString>,
    /// List only this key and higher ones
    #[arg(long, value_name = "KEY")]
    start: Option<OsString>,
    /// List only keys below this one
    #[arg(long, value_name = "KEY")]
    end: Option<OsString>,
    /// Begin with the highest key
    #[arg(long)]
    reverse: bool,
    /// List at most this many keys
    #[arg(long, value_name = "COUNT")]
    limit: Option<u64>,
    /// Also print each key's values, quoted and after a tab
    #[arg(long, conflicts_with = "null")]
    values: bool,
    /// The prefix and the bounds are percent-encoded, as `list` prints keys
    #[arg(short, long)]
    encoded: bool,
    /// Print each key's exact bytes and a NUL byte, for `xargs -0`
    #[arg(short = '0', long)]
    null: bool,
    /// Replicas to read each key from [default: the cluster's setting]
    #[arg(short)]
    r: Option<u32>,
}

impl ClientCommand for List {
    fn run(self, client: &Client, output: Output) -> Result<()> {
        let parse =
            |key: Option<OsString>| key.map(|key| parse_key(&key, self.encoded)).transpose();
        let options = ListOptions::new()
            .with(parse(self.prefix)?, ListOptions::prefix)
            .with(parse(self.start)?, ListOptions::start)
            .with(parse(self.end)?, ListOptions::end)
            .with(self.reverse.then_some(()), |options, ()| options.reverse())
            .with(
                self.limit.map(|limit| limit.try_into().unwrap_or(u32::MAX)),
                ListOptions::limit,
            )
            .with(self.r, ListOptions::r);
        if self.values {
            return print_entries(client, options, output);
        }
        for key in client.list(options) {
            let key = key?;
            if self.null {
                print_exact(&key)?;
            } else {
                let key = encode_key(&key);
                output.print(&json!({ "key": key }), &[key])?;
            }
        }
        Ok(())
    }
}

fn print_entries(client: &Client, options: ListOptions, output: Output) -> Result<()> {
    for entry in client.entries(options) {
        let Entry { key, versions, .. } = entry?;
        let (key, mut document) = (encode_key(&key), to_json(&versions));
        let line = format!("{key}\t{}", quote_values(&versions));
        document["key"] = key.into();
        output.print(&document, &[line])?;
    }
    Ok(())
}

/// Writes a key's exact bytes to a file or pipe, and an escaped line to a terminal.
fn print_exact(bytes: &[u8]) -> Result<()> {
    let mut stdout = io::stdout().lock();
    // A reader would take this key for two others.
    ensure!(
        !bytes.contains(&0),
        "the key {} contains a NUL byte; list without --null, and pass the keys with --encoded",
        encode_key(bytes)
    );
    if stdout.is_terminal() {
        writeln!(stdout, "{}", quote(bytes))?;
    } else {
        stdout.write_all(&[bytes, &[0]].concat())?;
    }
    Ok(stdout.flush()?)
}
