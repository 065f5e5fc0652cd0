//! Addresses, credentials and TLS settings. Nothing here prints the URL, which may hold a password.

use std::net::{IpAddr, SocketAddr};
use std::path::PathBuf;
use std::time::Duration;
use std::{fmt, fs, iter};

use redis::aio::MultiplexedConnection;
use redis::io::AsyncDNSResolver;
use redis::io::tcp::TcpSettings;
use redis::io::tcp::socket2::TcpKeepalive;
use redis::{
    AsyncConnectionConfig, Client, ClientTlsConfig, ConnectionAddr, ConnectionInfo, InfoDict,
    IntoConnectionInfo, RedisFuture, RedisResult, TlsCertificates, cmd,
};

use super::{Options, rejection};
use crate::Error;

/// How long a node may take to accept a connection or to answer a read.
pub(super) const NODE_TIMEOUT: Duration = Duration::from_secs(3);
/// How long a write with a given `w` waits for replicas that are connected.
pub(super) const WAIT_TIME: Duration = Duration::from_millis(2500);
/// How long a connection is idle before a TCP keepalive, which keeps a NAT from forgetting it.
const KEEPALIVE_TIME: Duration = Duration::from_secs(15);

#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Address {
    pub(super) host: String,
    pub(super) port: u16,
}

impl Address {
    /// Parses `host:port`. Valkey may leave the host empty, and writes an IPv6 address without brackets.
    pub(super) fn parse(text: &str) -> Option<Self> {
        let (host, port) = match text.parse::<SocketAddr>() {
            Ok(address) => (address.ip().to_string(), address.port()),
            Err(_) => {
                let (host, port) = text.rsplit_once(':')?;
                (host.to_owned(), port.parse().ok()?)
            }
        };
        Some(Self { host, port })
    }
}

impl fmt::Display for Address {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.host.parse() {
            Ok(ip) => SocketAddr::new(ip, self.port).fmt(f),
            Err(_) => write!(f, "{}:{}", self.host, self.port),
        }
    }
}

/// Validated options, which connect to any node.
#[derive(Clone)]
pub(super) struct Endpoint {
    /// The node that the URL names.
    pub(super) seed: Address,
    info: ConnectionInfo,
    pub(super) options: Options,
    tls: Option<TlsCertificates>,
}

impl Endpoint {
    pub(super) fn new(options: &Options) -> Result<Self, Error> {
        let info = parse_url(&options.url).ok_or_else(invalid_url)?;
        let has_certificates = options.ca_certificate.is_some() || options.identity.is_some();
        let (host, port, tls) = match info.addr().clone() {
            ConnectionAddr::Tcp(..) if has_certificates => {
                let problem = "certificates need TLS; start the Valkey URL with rediss://";
                return Err(Error::Config(problem.into()));
            }
            ConnectionAddr::Tcp(host, port) => (host, port, None),
            ConnectionAddr::TcpTls { host, port, .. } => (host, port, Some(certificates(options)?)),
            _ => return Err(invalid_url()),
        };
        // `CLIENT SETINFO` would need a permission of its own, and fill `ACL LOG` without it.
        let settings = info.redis_settings().clone().set_skip_set_lib_name();
        let info = info.set_redis_settings(settings);
        Ok(Self {
            seed: Address { host, port },
            info: info.set_tcp_settings(tcp_settings()),
            options: options.clone(),
            tls,
        })
    }

    pub(super) fn uses_tls(&self) -> bool {
        self.tls.is_some()
    }

    pub(super) fn database(&self) -> i64 {
        self.info.redis_settings().db()
    }

    /// Opens a connection, and returns it with the server's reply to `INFO`.
    pub(super) async fn connect(
        &self,
        address: &Address,
    ) -> RedisResult<(MultiplexedConnection, InfoDict)> {
        let connect = async {
            let mut connection = self.dial(address).await?;
            let info = cmd("INFO").query_async(&mut connection).await?;
            RedisResult::Ok((connection, info))
        };
        match connect.await {
            Err(error) if rejection::is_rejection(&error) => {
                Err(rejection::explain(address, self.uses_tls()).await.into())
            }
            result => result,
        }
    }

    async fn dial(&self, address: &Address) -> RedisResult<MultiplexedConnection> {
        let config = AsyncConnectionConfig::new()
            .set_connection_timeout(Some(NODE_TIMEOUT))
            .set_response_timeout(Some(NODE_TIMEOUT));
        let result = self.open(address, &config).await;
        // Nodes that announce only IP addresses may share a certificate for the name in the URL.
        if let (Err(error), Ok(ip)) = (&result, address.host.parse())
            && self.uses_tls()
            && !error.is_timeout()
            && self.seed.host.parse::<IpAddr>().is_err()
        {
            let named = Address {
                port: address.port,
                ..self.seed.clone()
            };
            return self
                .open(&named, &config.set_dns_resolver(FixedIp(ip)))
                .await;
        }
        result
    }

    async fn open(
        &self,
        address: &Address,
        config: &AsyncConnectionConfig,
    ) -> RedisResult<MultiplexedConnection> {
        let info = self.info_for(address);
        let client = match &self.tls {
            // Reading the files each time picks up renewed certificates.
            Some(initial) => {
                let current = certificates(&self.options).unwrap_or_else(|_| initial.clone());
                Client::build_with_tls(info, current)?
            }
            None => Client::open(info)?,
        };
        client
            .get_multiplexed_async_connection_with_config(config)
            .await
    }

    pub(super) fn error(&self, problem: impl ToString) -> Error {
        Error::Backend {
            address: self.seed.to_string(),
            problem: problem.to_string(),
        }
    }

    fn info_for(&self, address: &Address) -> ConnectionInfo {
        let mut target = self.info.addr().clone();
        if let ConnectionAddr::Tcp(host, port) | ConnectionAddr::TcpTls { host, port, .. } =
            &mut target
        {
            (*host, *port) = (address.host.clone(), address.port);
        }
        self.info.clone().set_addr(target)
    }
}

/// Resolves every name to one address.
struct FixedIp(IpAddr);

impl AsyncDNSResolver for FixedIp {
    fn resolve<'a, 'b: 'a>(
        &'a self,
        _: &'b str,
        port: u16,
    ) -> RedisFuture<'a, Box<dyn Iterator<Item = SocketAddr> + Send + 'a>> {
        let addresses: Box<dyn Iterator<Item = _> + Send> =
            Box::new(iter::once(SocketAddr::new(self.0, port)));
        Box::pin(std::future::ready(Ok(addresses)))
    }
}

fn tcp_settings() -> TcpSettings {
    TcpSettings::default()
        .set_nodelay(true)
        .set_keepalive(TcpKeepalive::new().with_time(KEEPALIVE_TIME))
        // Otherwise the kernel keeps retransmitting after the close, and a write that has failed can
        // arrive long afterwards.
        .set_linger_time(Duration::ZERO)
}

fn parse_url(url: &str) -> Option<ConnectionInfo> {
    let (_, rest) = url.split_once("://")?;
    // These end the authority early, so part of the password would be printed as the address.
    let (credentials, _) = rest.rsplit_once('@').unwrap_or_default();
    if credentials.contains(['/', '?', '#']) {
        return None;
    }
    url.into_connection_info().ok()
}

fn invalid_url() -> Error {
    Error::Config(
        "the Valkey URL is invalid; write redis://[[user]:password@]host[:port], or rediss:// for \
         TLS, and percent-encode any / ? # in the password"
            .into(),
    )
}

fn certificates(options: &Options) -> Result<TlsCertificates, Error> {
    let read = |path: &PathBuf| fs::read(path).map_err(|error| Error::tls(path, error));
    let client_tls = match &options.identity {
        Some(identity) => Some(ClientTlsConfig {
            client_cert: read(&identity.certificate)?,
            client_key: read(&identity.key)?,
        }),
        None => None,
    };
    Ok(TlsCertificates {
        client_tls,
        root_cert: options.ca_certificate.as_ref().map(read).transpose()?,
    })
}
