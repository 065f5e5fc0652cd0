//! `ringlab list`.

use std::ffi::OsString;
use std::io::{self, IsTerminal, Write};

use anyhow::{Result, ensure};
use clap::Args;
use ringlab_client::http::{Client, ListOptions, ListedKey, Quorum};
use serde_json::json;

use super::{parse_key, quote, quote_values, to_json};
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
        let mut options = ListOptions::default();
        options.prefix = parse(self.prefix)?.unwrap_or_default();
        (options.start, options.end) = (parse(self.start)?, parse(self.end)?);
        (options.reverse, options.limit) = (self.reverse, self.limit);
        options.quorum = Quorum::new(self.r, None);
        if self.values {
            return print_entries(client, options, output);
        }
        for key in client.list_with(options) {
            let key = key?;
            if self.null {
                print_exact(&key)?;
            } else {
                output.print(&json!({ "key": key.encoded() }), &[key.encoded().into()])?;
            }
        }
        Ok(())
    }
}

fn print_entries(client: &Client, options: ListOptions, output: Output) -> Result<()> {
    for entry in client.entries(options) {
        let (key, read) = entry?;
        let mut document = to_json(&read);
        document["key"] = key.encoded().into();
        let line = format!("{}\t{}", key.encoded(), quote_values(&read));
        output.print(&document, &[line])?;
    }
    Ok(())
}

/// Writes a key's exact bytes to a file or pipe, and an escaped line to a terminal.
fn print_exact(key: &ListedKey) -> Result<()> {
    let (bytes, mut stdout) = (key.as_ref(), io::stdout().lock());
    // A reader would take this key for two others.
    ensure!(
        !bytes.contains(&0),
        "the key {} contains a NUL byte; list without --null, and pass the keys with --encoded",
        key.encoded()
    );
    if stdout.is_terminal() {
        writeln!(stdout, "{}", quote(bytes))?;
    } else {
        stdout.write_all(&[bytes, &[0]].concat())?;
    }
    Ok(stdout.flush()?)
}
