//! `ringlab touch`.

use std::ffi::OsString;

use anyhow::{Result, ensure};
use clap::Args;
use ringlab_client::ApiError;
use ringlab_client::http::{Client, Quorum};

use super::{KeyOptions, quote};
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
        let touched = client.touch(&key, self.ttl, Quorum::new(self.key_options.r, self.w))?;
        let missing = || ApiError::new(KEY_NOT_FOUND, format!("key {} not found", quote(&key)));
        ensure!(touched.found, missing());
        output.print(&serde_json::to_value(touched)?, &[])
    }
}
