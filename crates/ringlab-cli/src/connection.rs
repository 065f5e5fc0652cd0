//! The options that tell a subcommand how to reach a server.

use std::io::ErrorKind;
use std::net::TcpStream;
use std::path::PathBuf;
use std::time::Duration;

use anyhow::{Result, ensure};
use clap::{Args, value_parser};
use ringlab_client::http::{Client, Options, Uri};

const DEFAULT_ADDRESS: &str = "127.0.0.1:3000";

#[derive(Args)]
#[command(next_help_heading = "Connection")]
pub(crate) struct Connection {
    /// The server's URL [default: http://127.0.0.1:3000]
    #[arg(long, global = true, env = "RINGLAB_URL", value_parser = parse_url)]
    url: Option<Uri>,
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
    /// Returns whether no server is named, and nothing listens at the default address.
    pub(crate) fn has_no_server(&self) -> bool {
        self.url.is_none() && is_refused(DEFAULT_ADDRESS)
    }

    pub(crate) fn client(self) -> Result<Client> {
        Ok(Client::new(Options {
            url: self.url.map_or_else(|| parse_url(DEFAULT_ADDRESS), Ok)?,
            token: self.token,
            admin_token: self.admin_token,
            ca_certificate: self.ca_cert,
            timeout: Duration::from_secs(self.timeout),
        })?)
    }
}

fn is_refused(address: &str) -> bool {
    TcpStream::connect(address).is_err_and(|error| error.kind() == ErrorKind::ConnectionRefused)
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

#[cfg(test)]
mod tests {
    use std::net::TcpListener;

    use super::*;

    #[test]
    fn only_a_closed_port_counts_as_no_server() {
        let silent = TcpListener::bind("127.0.0.1:0").unwrap();
        assert!(!is_refused(&silent.local_addr().unwrap().to_string()));
        assert!(is_refused(&format!(
            "127.0.0.1:{}",
            ringlab_testkit::free_port()
        )));
    }
}
