//! The options that tell a subcommand how to reach a server.

use std::path::PathBuf;
use std::time::Duration;

use anyhow::{Result, ensure};
use clap::{Args, value_parser};
use ringlab_client::http::{Client, Options, Uri};

#[derive(Args)]
#[command(next_help_heading = "Connection")]
pub(crate) struct Connection {
    /// The server's URL
    #[arg(long, global = true, env = "RINGLAB_URL")]
    #[arg(default_value = "http://127.0.0.1:3000", value_parser = parse_url)]
    url: Uri,
    /// Bearer token
    #[arg(long, global = true, env = "RINGLAB_TOKEN", hide_env_values = true)]
    token: Option<String>,
    /// Bearer token for administration, if the server has a separate one
    #[arg(long, global = true, env = "RINGLAB_ADMIN_TOKEN")]
    #[arg(hide_env_values = true)]
    admin_token: Option<String>,
    /// PEM file to trust instead of the public authorities: an authority, or the server's own certificate
    #[arg(long, global = true, env = "RINGLAB_CA_CERT", value_name = "FILE")]
    ca_cert: Option<PathBuf>,
    /// Give up when the server is silent for this long
    #[arg(long, global = true, env = "RINGLAB_TIMEOUT", value_name = "SECONDS")]
    #[arg(default_value_t = 60, value_parser = value_parser!(u64).range(1..=86_400))]
    timeout: u64,
}

impl Connection {
    pub(crate) fn client(self) -> Result<Client> {
        Ok(Client::new(Options {
            url: self.url,
            token: self.token,
            admin_token: self.admin_token,
            ca_certificate: self.ca_cert,
            timeout: Duration::from_secs(self.timeout),
        })?)
    }
}

fn parse_url(text: &str) -> Result<Uri> {
    let scheme = if text.contains("://") { "" } else { "http://" };
    let url: Uri = format!("{scheme}{text}").parse()?;
    ensure!(
        matches!(url.scheme_str(), Some("http" | "https")) && url.query().is_none(),
        "expected a URL such as http://127.0.0.1:3000"
    );
    Ok(url)
}
