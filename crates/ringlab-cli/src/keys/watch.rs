//! `ringlab watch`.

use std::ffi::OsString;
use std::io::{self, Write};

use anyhow::Result;
use clap::Args;
use ringlab_client::http::Client;

use super::{parse_key, quote_values, to_json};
use crate::ClientCommand;
use crate::output::{Output, escape};

#[derive(Args)]
#[command(
    after_help = "Each state is one line: its values, quoted and with tabs between them, or `missing`.
A watch may skip intermediate states. It keeps trying while the server is unreachable."
)]
pub(crate) struct Watch {
    /// The key
    key: OsString,
    /// Exit after this many states, counting the current one [default: never]
    #[arg(long)]
    count: Option<usize>,
    /// The key is percent-encoded, as `list` prints it
    #[arg(short, long)]
    encoded: bool,
}

impl ClientCommand for Watch {
    fn run(self, client: &Client, output: Output) -> Result<()> {
        let mut is_failing = false;
        let states = client.watch(parse_key(&self.key, self.encoded)?);
        let states = states.filter(|state| {
            let transient = state.as_ref().err().filter(|error| error.is_transient());
            // With --json, stderr carries only the error that ends the command.
            if let Some(error) = transient.filter(|_| !is_failing && !output.json) {
                writeln!(
                    io::stderr(),
                    "note: retrying: {}",
                    escape(&error.to_string())
                )
                .ok();
            }
            is_failing = transient.is_some();
            !is_failing
        });
        for state in states.take(self.count.unwrap_or(usize::MAX)) {
            let state = state?;
            let line = match state.values[..] {
                [] => "missing".to_owned(),
                _ => quote_values(&state),
            };
            output.print(&to_json(&state), &[line])?;
        }
        Ok(())
    }
}
