//! `ringlab get`.

use std::ffi::OsString;
use std::io::{self, IsTerminal, Write};

use anyhow::{Result, bail};
use clap::Args;
use ringlab_client::ApiError;
use ringlab_client::http::Client;

use super::{KeyOptions, quote, to_json};
use crate::ClientCommand;
use crate::output::{KEY_NOT_FOUND, Output, SIBLINGS, escape};

#[derive(Args)]
#[command(after_help = "With --json, it also prints the key's ETag, context and deadline.")]
pub(crate) struct Get {
    /// The key
    key: OsString,
    #[command(flatten)]
    options: KeyOptions,
}

impl ClientCommand for Get {
    fn run(self, client: &Client, output: Output) -> Result<()> {
        let key = self.options.parse(&self.key)?;
        let read = self.options.read(client, &key)?;
        if output.json {
            output.print(&to_json(&read), &[])?;
        }
        match read.values.as_slice() {
            [_] if output.json => Ok(()),
            [value] => Ok(print_value(&value.bytes)?),
            [] => {
                let mut message = format!("key {} not found", quote(&key));
                if let Some(hint) = self.options.encoding_hint(client, &key) {
                    message += &format!("; {hint}");
                }
                bail!(ApiError::new(KEY_NOT_FOUND, message))
            }
            _ => {
                let remedy = "read them with --json, then put the merged value";
                let message = format!("key {} has concurrent values; {remedy}", quote(&key));
                bail!(ApiError::new(SIBLINGS, message))
            }
        }
    }
}

/// Writes the exact bytes to a file or pipe, and escaped lines to a terminal.
fn print_value(value: &[u8]) -> io::Result<()> {
    let mut stdout = io::stdout().lock();
    if !stdout.is_terminal() {
        stdout.write_all(value)?;
    } else if let Ok(text) = str::from_utf8(value) {
        for line in text.lines() {
            writeln!(stdout, "{}", escape(line))?;
        }
    } else {
        writeln!(stdout, "{}", value.escape_ascii())?;
    }
    stdout.flush()
}
