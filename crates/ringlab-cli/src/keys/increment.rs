//! `ringlab increment`.

use std::ffi::OsString;

use anyhow::Result;
use clap::Args;
use ringlab_client::http::{Client, IncrementOptions, Quorum};

use super::KeyOptions;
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
        let mut options = IncrementOptions::default();
        options.ttl = self.ttl;
        options.quorum = Quorum::new(self.key_options.r, self.w);
        let key = self.key_options.parse(&self.key)?;
        let count = client.increment_with_expiry(key, self.by, &options)?;
        output.print(&serde_json::to_value(count)?, &[count.value.to_string()])
    }
}
