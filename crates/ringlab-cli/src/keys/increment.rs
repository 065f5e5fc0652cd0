//! `ringlab increment`.

use std::ffi::OsString;
use std::time::Duration;

use anyhow::Result;
use clap::Args;
use ringlab_client::Count;
use ringlab_client::http::Client;
use ringlab_client::kv::{self, IncrementOptions};

use super::{KeyOptions, With};
use crate::ClientCommand;
use crate::output::Output;

#[derive(Args)]
#[command(after_help = "A counter is a decimal integer, and a missing key counts as 0.")]
pub(crate) struct Increment {
    /// The key
    key: OsString,
    /// What to add, which may be negative
    #[arg(long, default_value_t = 1, allow_negative_numbers = true)]
    by: i64,
    /// Let a new counter expire after this long; an existing one keeps its deadline [default: never]
    #[arg(long, value_name = "SECONDS")]
    ttl: Option<u64>,
    #[command(flatten)]
    key_options: KeyOptions,
    /// Replicas that must store the write [default: the cluster's setting]
    #[arg(short)]
    w: Option<u32>,
}

impl ClientCommand for Increment {
    fn run(self, client: &Client, output: Output) -> Result<()> {
        let options = IncrementOptions::new()
            .with(self.ttl.map(Duration::from_secs), IncrementOptions::ttl)
            .with(self.key_options.r, IncrementOptions::r)
            .with(self.w, IncrementOptions::w);
        let key = self.key_options.parse(&self.key)?;
        let found = client.increment_with(key, self.by, options)?;
        let mut count = Count::new(found.value);
        count.expires_at_ms = found.expires_at.map(kv::unix_millis);
        output.print(&serde_json::to_value(count)?, &[count.value.to_string()])
    }
}
