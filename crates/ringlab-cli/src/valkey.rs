//! Options for connecting to Valkey or Redis.

use std::path::PathBuf;

use clap::{Args, value_parser};
use ringlab_server::Tls;
use ringlab_server::valkey::Options;

/// The options that make `ringlab serve` a gateway.
#[derive(Args)]
#[command(next_help_heading = "Valkey backend")]
pub(crate) struct Gateway {
    /// Keep keys in Valkey or Redis: redis://HOST:PORT, or rediss:// for TLS
    ///
    /// Credentials go before the host, as USER:PASSWORD@ or :PASSWORD@.
    #[arg(
        long,
        env = "RINGLAB_BACKEND",
        hide_env_values = true,
        value_name = "URL"
    )]
    #[arg(conflicts_with_all = ["nodes", "set"])]
    backend: Option<String>,
    /// Nodes that must confirm a write, counting the primary [default: the primary and every replica]
    #[arg(
        long,
        env = "RINGLAB_BACKEND_W",
        value_name = "COUNT",
        requires = "backend"
    )]
    #[arg(value_parser = value_parser!(u32).range(1..))]
    backend_w: Option<u32>,
    /// Vouch for the settings of Valkey that the gateway cannot check, as without CONFIG GET
    #[arg(long, env = "RINGLAB_BACKEND_TRUST_SETTINGS", requires = "backend")]
    #[arg(value_parser = clap::builder::FalseyValueParser::new())]
    backend_trust_settings: bool,
    /// Accept a Valkey whose settings can lose acknowledged writes, such as a cache
    #[arg(long, env = "RINGLAB_BACKEND_VOLATILE")]
    #[arg(value_parser = clap::builder::FalseyValueParser::new())]
    backend_volatile: bool,
    #[command(flatten)]
    certificates: Certificates,
}

#[derive(Args)]
pub(crate) struct Certificates {
    /// PEM certificates to trust for rediss://, instead of the system's
    #[arg(long, env = "RINGLAB_BACKEND_CA_CERT", value_name = "FILE")]
    backend_ca_cert: Option<PathBuf>,
    /// PEM client certificate for rediss://
    #[arg(
        long,
        env = "RINGLAB_BACKEND_CERT",
        value_name = "FILE",
        requires = "backend_key"
    )]
    backend_cert: Option<PathBuf>,
    /// PEM private key for --backend-cert
    #[arg(
        long,
        env = "RINGLAB_BACKEND_KEY",
        value_name = "FILE",
        requires = "backend_cert"
    )]
    backend_key: Option<PathBuf>,
}

impl Gateway {
    /// Returns the certificate and `--backend-volatile` flags that were given without `--backend`,
    /// and so have no effect.
    pub(crate) fn unused_flags(&self) -> impl Iterator<Item = &'static str> {
        let volatile = ("--backend-volatile", self.backend_volatile);
        let flags = self.certificates.flags().into_iter().chain([volatile]);
        flags.filter_map(|(flag, is_set)| (is_set && self.backend.is_none()).then_some(flag))
    }

    pub(crate) fn options(&self) -> Option<Options> {
        let mut options = self.certificates.options(self.backend.as_ref()?);
        options.w = self.backend_w.unwrap_or(Options::ALL_COPIES);
        options.trust_settings = self.backend_trust_settings;
        options.volatile = self.backend_volatile;
        Some(options)
    }
}

impl Certificates {
    /// Returns each flag, and whether it is set.
    pub(crate) const fn flags(&self) -> [(&'static str, bool); 3] {
        [
            ("--backend-ca-cert", self.backend_ca_cert.is_some()),
            ("--backend-cert", self.backend_cert.is_some()),
            ("--backend-key", self.backend_key.is_some()),
        ]
    }

    pub(crate) fn options(&self, url: &str) -> Options {
        let identity = self.backend_cert.as_ref().zip(self.backend_key.as_ref());
        let mut options = Options::new(url);
        options.ca_certificate = self.backend_ca_cert.clone();
        options.identity = identity.map(|(cert, key)| Tls::new(cert, key));
        options
    }
}
