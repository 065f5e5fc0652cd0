//! `ringlab list`.

use std::ffi::OsString;
use std::io::{self, IsTerminal, Write};

use anyhow::{Result, ensure};
use clap::Args;
use ringlab_client::http::{Client, ListedKey, Quorum};
use serde_json::json;

use super::quote;
use crate::ClientCommand;
use crate::output::Output;

#[derive(Args)]
#[command(after_help = "To use a listed key with get, put or delete, pass them --encoded.")]
pub(crate) struct List {
    /// List only keys that start with this
    prefix: Option<OsString>,
    /// Print each key's exact bytes and a NUL byte, for `xargs -0`
    #[arg(short = '0', long)]
    null: bool,
    /// Replicas to read each key from [default: the cluster's setting]
    #[arg(short)]
    r: Option<u32>,
}

impl ClientCommand for List {
    fn run(self, client: &Client, output: Output) -> Result<()> {
        let prefix = self.prefix.unwrap_or_default();
        for key in client.list(prefix.as_encoded_bytes(), Quorum::new(self.r, None)) {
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
