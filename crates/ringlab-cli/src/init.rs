//! `ringlab init`: creates the secret of a new cluster, or prepares a data directory for one.

use std::path::{Path, PathBuf};

use anyhow::{Result, anyhow};
use clap::Args;
use ringlab_server::{Config, Peering};
use serde_json::json;

use crate::output::Output;

#[derive(Args)]
pub(crate) struct Init {
    /// File to create; an existing one is never overwritten
    #[arg(long, env = "RINGLAB_CLUSTER_SECRET", value_name = "FILE")]
    #[arg(default_value = Peering::DEFAULT_SECRET)]
    cluster_secret: PathBuf,
    /// Instead, allow one new store in this empty data directory
    #[arg(long, value_name = "DIR")]
    data: Option<PathBuf>,
    #[command(flatten)]
    pub(crate) output: Output,
}

impl Init {
    pub(crate) fn run(&self) -> Result<()> {
        match &self.data {
            Some(data) => self.allow_founding(data),
            None => self.create_secret(),
        }
    }

    fn allow_founding(&self, data: &Path) -> Result<()> {
        Config::allow_founding(data).map_err(|error| anyhow!("{error}"))?;
        let path = data.display().to_string();
        let mut lines = vec![format!("a new store may now be created in {path}")];
        let secret = &self.cluster_secret;
        if secret != Path::new(Peering::DEFAULT_SECRET) && !secret.exists() {
            lines.push(format!(
                "{} does not exist; copy it here, or create it with `ringlab init` without --data",
                secret.display()
            ));
        }
        self.output.print(&json!({ "data": path }), &lines)
    }

    fn create_secret(&self) -> Result<()> {
        // The error's message already includes its sources.
        Peering::create_secret(&self.cluster_secret).map_err(|error| anyhow!("{error}"))?;
        let path = self.cluster_secret.display().to_string();
        let lines = [
            format!(
                "created {path}; copy it to every machine, set RINGLAB_TOKEN, and run on each:"
            ),
            "  ringlab serve --listen 0.0.0.0:3000 --tls-cert cert.pem --tls-key key.pem \
             --cluster-secret FILE --peer-listen 0.0.0.0:7100 \
             --join HOST1:7100,HOST2:7100,HOST3:7100 --expect 3"
                .to_owned(),
        ];
        self.output
            .print(&json!({ "cluster_secret": path }), &lines)
    }
}
