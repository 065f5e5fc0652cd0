//! `ringlab serve`: options, logging and shutdown.

use std::io::{self, Write};
use std::net::{Ipv4Addr, SocketAddr};
use std::num::NonZeroUsize;
use std::path::PathBuf;
use std::pin::pin;
use std::time::Duration;
use std::{env, process, thread};

use anyhow::{Context, Result, anyhow, bail, ensure};
use clap::error::ErrorKind;
use clap::{ArgGroup, Args, value_parser};
use ringlab_server::{Certificate, Config, Peering, Server, Tls};
use rustix::process::Signal;
use tokio::signal::unix::{self, SignalKind, signal};
use tracing_appender::non_blocking::NonBlockingBuilder;
use tracing_subscriber::filter::LevelFilter;

use crate::address::resolve;
use crate::output::escape;
use crate::signals::stop_signals;

/// The backlog at which further lines of the log are dropped.
const LOG_BACKLOG_LINES_MAX: usize = 10_000;

#[derive(Args)]
pub(crate) struct Serve {
    /// Data directory, created if missing
    #[arg(long, env = "RINGLAB_DATA", value_name = "DIR")]
    #[arg(default_value_os_t = Config::default().data)]
    data: PathBuf,
    /// Create a new store only in a directory that `ringlab init --data DIR` has prepared
    #[arg(long, env = "RINGLAB_REQUIRE_INIT")]
    require_init: bool,
    /// Address to listen on; anything but loopback requires --token and either TLS or --plain-http
    #[arg(long, env = "RINGLAB_LISTEN", value_name = "HOST:PORT")]
    #[arg(default_value_t = Config::default().listen, value_parser = resolve)]
    listen: SocketAddr,
    /// Number of nodes in a new cluster [default: 3]
    #[arg(long, env = "RINGLAB_NODES", value_name = "COUNT")]
    nodes: Option<u32>,
    /// Settings of a new cluster; use `ringlab settings` to change them later
    #[arg(long, env = "RINGLAB_SET", value_name = "NAME=VALUE")]
    #[arg(value_delimiter = ',', value_parser = assignment)]
    set: Vec<(String, String)>,
    /// Log level: off, error, warn, info, debug or trace
    #[arg(long, env = "RINGLAB_LOG", value_name = "LEVEL")]
    #[arg(default_value = "info")]
    log: LevelFilter,
    #[command(flatten)]
    peers: Peers,
    #[command(flatten)]
    access: Access,
    #[command(flatten)]
    limits: Limits,
    #[command(flatten)]
    gateway: crate::valkey::Gateway,
}

#[derive(Args)]
#[command(next_help_heading = "One node per process")]
#[command(group = ArgGroup::new("peering").args(["peer_listen", "join"]).multiple(true))]
struct Peers {
    /// Run one node, and accept the others here; founds a cluster unless --join is given
    #[arg(long, env = "RINGLAB_PEER_LISTEN", value_name = "HOST:PORT")]
    #[arg(value_parser = resolve)]
    peer_listen: Option<SocketAddr>,
    /// Join the cluster that has a member at one of these peer addresses
    #[arg(long, env = "RINGLAB_JOIN", value_name = "HOST:PORT")]
    #[arg(value_delimiter = ',')]
    join: Vec<String>,
    /// Form a new cluster once this many processes run, all of which --join lists
    #[arg(long, env = "RINGLAB_EXPECT", value_name = "COUNT")]
    #[arg(requires = "join", requires = "peer_listen")]
    expect: Option<u32>,
    /// Address that peers dial, if it is not the one listened on
    #[arg(long, env = "RINGLAB_ADVERTISE", value_name = "HOST:PORT")]
    #[arg(requires = "peer_listen")]
    advertise: Option<String>,
    /// File that authenticates peers; `ringlab init` or the founder creates it
    #[arg(long, env = "RINGLAB_CLUSTER_SECRET", value_name = "FILE")]
    #[arg(default_value = Peering::DEFAULT_SECRET, requires = "peering")]
    cluster_secret: PathBuf,
    /// Join only when `ringlab node add` or `ringlab node replace` asks for a node
    #[arg(long, env = "RINGLAB_STANDBY", requires = "join")]
    standby: bool,
}

#[derive(Args)]
#[command(next_help_heading = "Access")]
struct Access {
    /// Bearer token that clients must send
    #[arg(long, env = "RINGLAB_TOKEN", hide_env_values = true)]
    token: Option<String>,
    /// Separate bearer token for administration
    #[arg(long, env = "RINGLAB_ADMIN_TOKEN", hide_env_values = true)]
    admin_token: Option<String>,
    /// Bearer token that can only get and list keys; requires --token
    #[arg(long, env = "RINGLAB_READ_TOKEN", hide_env_values = true)]
    read_token: Option<String>,
    /// Also accepted as --token while clients change over
    #[arg(long, env = "RINGLAB_OLD_TOKEN", hide_env_values = true)]
    old_token: Option<String>,
    /// Also accepted as --admin-token while clients change over
    #[arg(long, env = "RINGLAB_OLD_ADMIN_TOKEN", hide_env_values = true)]
    old_admin_token: Option<String>,
    /// Also accepted as --read-token while clients change over
    #[arg(long, env = "RINGLAB_OLD_READ_TOKEN", hide_env_values = true)]
    old_read_token: Option<String>,
    /// Let web pages of this origin use keys, such as `https://app.example`; * requires --token
    #[arg(long, env = "RINGLAB_CORS_ORIGIN", value_name = "ORIGIN")]
    #[arg(value_delimiter = ',')]
    cors_origin: Vec<String>,
    /// Serve HTTPS with this PEM certificate chain; SIGHUP reloads it
    #[arg(long, env = "RINGLAB_TLS_CERT", value_name = "FILE")]
    #[arg(requires = "tls_key")]
    tls_cert: Option<PathBuf>,
    /// PEM private key for --tls-cert
    #[arg(long, env = "RINGLAB_TLS_KEY", value_name = "FILE")]
    #[arg(requires = "tls_cert")]
    tls_key: Option<PathBuf>,
    /// Allow listening beyond loopback without TLS, which leaves tokens and values unencrypted
    #[arg(long, env = "RINGLAB_PLAIN_HTTP")]
    plain_http: bool,
    /// Host names to accept besides loopback when there is no token
    #[arg(long, env = "RINGLAB_ALLOW_HOST", value_name = "NAME")]
    #[arg(value_delimiter = ',')]
    allow_host: Vec<String>,
}

#[derive(Args)]
#[command(next_help_heading = "Limits")]
struct Limits {
    /// Threads that serve connections [default: one for each core; half as many with several nodes]
    #[arg(long, env = "RINGLAB_HTTP_THREADS", value_name = "COUNT")]
    http_threads: Option<NonZeroUsize>,
    /// Maximum number of open connections
    #[arg(long, env = "RINGLAB_MAX_CONNECTIONS", value_name = "COUNT")]
    #[arg(default_value_t = Config::default().connections_max)]
    max_connections: usize,
    /// Maximum number of keys that clients watch at once; their connections are counted apart
    #[arg(long, env = "RINGLAB_MAX_WATCHES", value_name = "COUNT")]
    #[arg(default_value_t = Config::default().watches_max)]
    max_watches: usize,
    /// Maximum memory for the bodies of all requests in progress
    #[arg(long, env = "RINGLAB_MAX_BUFFER_BYTES", value_name = "BYTES")]
    #[arg(default_value_t = Config::default().buffer_bytes_max)]
    max_buffer_bytes: usize,
    /// Memory in which each node caches blocks of its tables
    #[arg(long, env = "RINGLAB_CACHE_BYTES", value_name = "BYTES")]
    #[arg(default_value_t = Config::default().cache_bytes)]
    cache_bytes: u64,
    /// Time after which a slow client is disconnected, and a batch starts no more operations
    #[arg(long, env = "RINGLAB_CLIENT_TIMEOUT", value_name = "SECONDS")]
    #[arg(default_value_t = Config::default().client_timeout.as_secs())]
    #[arg(value_parser = value_parser!(u64).range(1..=86_400))]
    client_timeout: u64,
    /// Time that a connection stays open between requests; keep it above a load balancer's
    #[arg(long, env = "RINGLAB_IDLE_TIMEOUT", value_name = "SECONDS")]
    #[arg(default_value_t = Config::default().idle_timeout.as_secs())]
    #[arg(value_parser = value_parser!(u64).range(1..=86_400))]
    idle_timeout: u64,
    /// Time to keep serving after SIGINT or SIGTERM, while readiness checks fail
    #[arg(long, env = "RINGLAB_SHUTDOWN_DELAY", value_name = "SECONDS")]
    #[arg(default_value_t = Config::default().shutdown_delay.as_secs())]
    #[arg(value_parser = value_parser!(u64).range(0..=86_400))]
    shutdown_delay: u64,
    /// Time that requests then get to finish
    #[arg(long, env = "RINGLAB_SHUTDOWN_TIMEOUT", value_name = "SECONDS")]
    #[arg(default_value_t = Config::default().shutdown_timeout.as_secs())]
    #[arg(value_parser = value_parser!(u64).range(0..=86_400))]
    shutdown_timeout: u64,
}

impl Serve {
    pub(crate) fn run(self) -> Result<()> {
        // The log has a thread of its own, so that a reader that stalls cannot stop a node.
        let (mut log, flush) = NonBlockingBuilder::default()
            .buffered_lines_limit(LOG_BACKLOG_LINES_MAX)
            .finish(io::stderr());
        tracing_subscriber::fmt()
            .with_max_level(self.log)
            .with_target(false)
            .with_writer(log.clone())
            .init();
        let runtime = tokio::runtime::Runtime::new().context("cannot start the async runtime")?;
        let config = self.into_config()?;
        let is_gateway = config.backend.is_some();
        let result = runtime.block_on(serve(config));
        runtime.shutdown_background();
        if let Err(error) = result {
            // A gateway's error has commands to paste. In any other, a line break is part of a name.
            let message = format!("error: {error:#}");
            for line in message.split(|character| is_gateway && character == '\n') {
                // Printing the error directly would wait for such a reader.
                log.write_all(format!("{}\n", escape(line)).as_bytes())?;
            }
            drop(flush);
            process::exit(1);
        }
        Ok(())
    }

    fn into_config(self) -> Result<Config> {
        let (access, limits) = (self.access, self.limits);
        let tls = access.tls_cert.zip(access.tls_key);
        let mut config = Config::default();
        config.backend = self.gateway.options();
        for flag in self.gateway.unused_flags() {
            tracing::warn!("ignored {flag}, because there is no --backend");
        }
        // The image sets RINGLAB_DATA, and clap would count that as a conflict too.
        let implicit = env::var_os("RINGLAB_DATA").map_or(config.data, PathBuf::from);
        if config.backend.is_some() && self.data != implicit {
            let message = "--backend cannot be used with --data, because a gateway stores nothing; remove one\n";
            clap::Error::raw(ErrorKind::ArgumentConflict, message).exit();
        }
        config.data = self.data;
        config.require_init = self.require_init;
        config.listen = self.listen;
        config.nodes = self.nodes;
        config.settings = self.set;
        config.peering = self.peers.into_config()?;
        config.token = access.token;
        config.admin_token = access.admin_token;
        config.read_token = access.read_token;
        config.old_token = access.old_token;
        config.old_admin_token = access.old_admin_token;
        config.old_read_token = access.old_read_token;
        config.cors_origins = access.cors_origin;
        config.tls = tls.map(|(cert, key)| Tls::new(cert, key));
        config.plain_http = access.plain_http;
        config.allowed_hosts = access.allow_host;
        config.dashboard = crate::dashboard::files();
        config.http_threads = limits.http_threads;
        config.connections_max = limits.max_connections;
        config.watches_max = limits.max_watches;
        config.cache_bytes = limits.cache_bytes;
        config.buffer_bytes_max = limits.max_buffer_bytes;
        config.client_timeout = Duration::from_secs(limits.client_timeout);
        config.idle_timeout = Duration::from_secs(limits.idle_timeout);
        config.shutdown_delay = Duration::from_secs(limits.shutdown_delay);
        config.shutdown_timeout = Duration::from_secs(limits.shutdown_timeout);
        Ok(config)
    }
}

impl Peers {
    fn into_config(self) -> Result<Option<Peering>> {
        let is_remote = |seed: &String| resolve(seed).is_ok_and(|seed| !seed.ip().is_loopback());
        let mut peering = Peering::new(match self.peer_listen {
            Some(address) => address,
            None if self.join.is_empty() => return Ok(None),
            None => {
                ensure!(
                    !self.join.iter().any(is_remote),
                    "other machines must be able to reach this node; add --peer-listen HOST:PORT"
                );
                (Ipv4Addr::LOCALHOST, 0).into()
            }
        });
        peering.join = self.join;
        peering.expect = self.expect;
        peering.advertise = self.advertise;
        peering.secret = self.cluster_secret;
        peering.standby = self.standby;
        Ok(Some(peering))
    }
}

async fn serve(config: Config) -> Result<()> {
    // With a handler, exceeding `ulimit -f` fails the write instead of killing the process.
    let _file_size = signal(SignalKind::from_raw(Signal::XFSZ.as_raw()))?;
    let hangups = signal(SignalKind::hangup())?;
    let (mut graceful, forced) = (pin!(stop_signals(1)?), stop_signals(2)?);
    let server = tokio::select! {
        // The error's message already includes its sources.
        server = Server::start_for_command(config) => server.map_err(|error| anyhow!("{error}"))?,
        () = &mut graceful => return Ok(()),
    };
    tokio::spawn(reload_on(hangups, server.certificate()));
    // Scripts read this line to learn the port. The server runs even if nobody does.
    let url = server.url();
    thread::Builder::new().spawn(move || writeln!(io::stdout(), "listening on {url}"))?;
    tokio::select! {
        () = server.run(graceful) => Ok(()),
        () = forced => bail!("stopped by a second signal; acknowledged writes are on disk"),
    }
}

async fn reload_on(mut hangups: unix::Signal, certificate: Option<Certificate>) {
    while hangups.recv().await.is_some() {
        match certificate.as_ref().map(Certificate::reload) {
            Some(Ok(())) => tracing::info!("reloaded the TLS certificate"),
            Some(Err(error)) => tracing::error!("{error}; the old certificate stays in use"),
            None => tracing::info!("ignoring SIGHUP: there is no TLS certificate to reload"),
        }
    }
}

fn assignment(text: &str) -> Result<(String, String)> {
    let (name, value) = text.split_once('=').context("expected NAME=VALUE")?;
    Ok((name.to_owned(), value.to_owned()))
}
