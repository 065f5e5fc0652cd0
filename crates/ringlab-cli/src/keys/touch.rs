//! `ringlab touch`.

use std::ffi::OsString;
use std::time::Duration;

use anyhow::{Result, ensure};
use clap::Args;
use ringlab_client::http::Client;
use ringlab_client::kv::{self, TouchOptions};
use ringlab_client::{ApiError, Touched};

use super::{KeyOptions, With, quote};
use crate::ClientCommand;
use crate::output::{KEY_NOT_FOUND, Output};

#[derive(Args)]
pub(crate) struct Touch {
    /// The key
    key: OsString,
    /// Let the value expire after this long, from now
    #[arg(long, value_name = "SECONDS")]
    ttl: u64,
    #[command(flatten)]
    key_options: KeyOptions,
    /// Replicas that must store the write [default: the cluster's setting]
    #[arg(short)]
    w: Option<u32>,
}

impl ClientCommand for Touch {
    fn run(self, client: &Client, output: Output) -> Result<()> {
        let key = self.key_options.parse(&self.key)?;
        let options = TouchOptions::new()
            .with(self.key_options.r, TouchOptions::r)
            .with(self.w, TouchOptions::w);
        let deadline = client.touch_with(&key, Duration::from_secs(self.ttl), options)?;
        let touched = Touched::new(deadline.map(kv::unix_millis));
        let missing = || ApiError::new(KEY_NOT_FOUND, format!("key {} not found", quote(&key)));
        ensure!(touched.found, missing());
        output.print(&serde_json::to_value(touched)?, &[])
    }
}
