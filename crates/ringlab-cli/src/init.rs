//! `ringlab init`: creates the secret of a new cluster.

use std::path::PathBuf;

use anyhow::{Result, anyhow};
use clap::Args;
use ringlab_server::Peering;
use serde_json::json;

use crate::output::Output;

#[derive(Args)]
pub(crate) struct Init {
    /// File to create; an existing one is never overwritten
    #[arg(long, env = "RINGLAB_CLUSTER_SECRET", value_name = "FILE")]
    #[arg(default_value = Peering::DEFAULT_SECRET)]
    cluster_secret: PathBuf,
    #[command(flatten)]
    pub(crate) output: Output,
}

impl Init {
    pub(crate) fn run(&self) -> Result<()> {
        // The error's message already includes its sources.
        Peering::create_secret(&self.cluster_secret).map_err(|error| anyhow!("{error}"))?;
        let path = self.cluster_secret.display().to_string();
        let lines = [
            format!("created {path}; copy it to every machine, and run on each:"),
            "  ringlab serve --cluster-secret FILE --peer-listen 0.0.0.0:7100 \
             --join HOST1:7100,HOST2:7100,HOST3:7100 --expect 3"
                .to_owned(),
        ];
        self.output
            .print(&json!({ "cluster_secret": path }), &lines)
    }
}
