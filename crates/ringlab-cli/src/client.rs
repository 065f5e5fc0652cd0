//! A blocking client for the server's HTTP API.

use std::fmt::{self, Display};
use std::io::{BufReader, ErrorKind};
use std::net::IpAddr;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use clap::{Args, value_parser};
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, percent_encode};
use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::Value;
use ureq::http::{self, Method, Uri};
use ureq::tls::{PemItem, RootCerts, TlsConfig, parse_pem};
use ureq::{Agent, Body};

/// Larger bodies wait for `100 Continue`, so that a refusal is not hidden by a broken pipe.
const EAGER_BODY_BYTES_MAX: usize = 16 << 10;
/// Below the server's shortest idle timeout, so that no request is sent on a closing connection.
const IDLE_MAX: Duration = Duration::from_millis(500);
const ESCAPED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'_').remove(b'.');

pub(crate) type Response = http::Response<Body>;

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
    /// Trust these PEM certificates instead of the public authorities
    #[arg(long, global = true, env = "RINGLAB_CA_CERT", value_name = "FILE")]
    ca_cert: Option<PathBuf>,
    /// Give up when the server is silent for this long
    #[arg(long, global = true, env = "RINGLAB_TIMEOUT", value_name = "SECONDS")]
    #[arg(default_value_t = 60, value_parser = value_parser!(u64).range(1..=86_400))]
    timeout: u64,
}

pub(crate) struct Client {
    agent: Agent,
    url: String,
    token: Option<String>,
    admin_token: Option<String>,
}

impl Client {
    pub(crate) fn new(connection: Connection) -> Result<Self> {
        #[allow(deprecated, reason = "the server uses ring, so it is already linked")]
        let provider = Arc::new(rustls::crypto::ring::default_provider());
        let mut tls = TlsConfig::builder().unversioned_rustls_crypto_provider(provider);
        if let Some(path) = &connection.ca_cert {
            let roots =
                read_roots(path).with_context(|| format!("--ca-cert {}", path.display()))?;
            tls = tls.root_certs(roots);
        }
        let timeout = Some(Duration::from_secs(connection.timeout));
        let mut config = Agent::config_builder()
            .tls_config(tls.build())
            .http_status_as_error(false)
            .max_redirects(0)
            .max_idle_age(IDLE_MAX)
            .timeout_connect(timeout)
            .timeout_per_read(timeout)
            .timeout_per_write(timeout);
        if is_loopback(&connection.url) {
            config = config.proxy(None);
        }
        Ok(Self {
            agent: config.build().new_agent(),
            url: connection.url.to_string().trim_end_matches('/').to_owned(),
            token: connection.token,
            admin_token: connection.admin_token,
        })
    }

    /// Starts a request for `path`, which must already be percent-encoded.
    pub(crate) fn request(&self, method: Method, path: &str) -> Request<'_> {
        let (data, admin) = (self.token.as_ref(), self.admin_token.as_ref());
        let token = if path.starts_with("/v1/admin/") {
            admin.or(data)
        } else {
            data.or(admin)
        };
        let request = Request {
            client: self,
            url: format!("{}{path}", self.url),
            builder: http::Request::builder().method(method),
            body: Vec::new(),
        };
        request.header(
            "authorization",
            token.map(|token| format!("Bearer {token}")),
        )
    }

    fn transport_error(&self, error: &ureq::Error, is_write: bool) -> ApiError {
        let (remedy, may_have_arrived) = match error {
            ureq::Error::Io(error) if error.kind() == ErrorKind::ConnectionRefused => {
                ("start it with `ringlab serve`, or set --url", false)
            }
            ureq::Error::Io(error) if error.kind() == ErrorKind::InvalidData => {
                ("check --ca-cert and the scheme of --url", true)
            }
            ureq::Error::Timeout(_) => ("check the server's log, or raise --timeout", true),
            _ => ("check --url and the server's log", true),
        };
        ApiError {
            may_be_stored: is_write && may_have_arrived,
            ..ApiError::new(
                "connection_failed",
                format!("no answer from {} ({error}); {remedy}", self.url),
            )
        }
    }
}

/// A request under construction. Parameters and headers that are `None` are left out.
pub(crate) struct Request<'a> {
    client: &'a Client,
    url: String,
    builder: http::request::Builder,
    body: Vec<u8>,
}

impl Request<'_> {
    /// Adds a query parameter, which must already be percent-encoded.
    pub(crate) fn query(mut self, name: &str, value: Option<impl Display>) -> Self {
        if let Some(value) = value {
            let separator = if self.url.contains('?') { '&' } else { '?' };
            self.url += &format!("{separator}{name}={value}");
        }
        self
    }

    pub(crate) fn header(mut self, name: &str, value: Option<String>) -> Self {
        if let Some(value) = value {
            self.builder = self.builder.header(name, value);
        }
        self
    }

    pub(crate) fn body(mut self, content_type: &str, body: Vec<u8>) -> Self {
        if body.len() > EAGER_BODY_BYTES_MAX {
            self.builder = self.builder.header("expect", "100-continue");
        }
        self.builder = self.builder.header("content-type", content_type);
        self.body = body;
        self
    }

    pub(crate) fn json(self, body: &Value) -> Self {
        self.body("application/json", body.to_string().into_bytes())
    }

    /// Sends the request and returns the response, whatever its status.
    pub(crate) fn send_unchecked(self) -> Result<Response> {
        let request = self.builder.uri(self.url).body(self.body);
        let request =
            request.context("the key, token, context or content type is not valid in HTTP")?;
        let is_write = !request.method().is_safe();
        let response = match *request.method() {
            Method::GET | Method::DELETE => self.client.agent.run(request.map(drop)),
            _ => self.client.agent.run(request),
        };
        Ok(response.map_err(|error| self.client.transport_error(&error, is_write))?)
    }

    /// Sends the request and fails unless the status is 2xx.
    pub(crate) fn send(self) -> Result<Response> {
        let response = self.send_unchecked()?;
        ensure!(response.status().is_success(), ApiError::from(response));
        Ok(response)
    }

    /// Sends the request and parses the JSON of a successful response.
    pub(crate) fn fetch<T: DeserializeOwned>(self) -> Result<T> {
        read_json(self.send()?)
    }
}

/// A failure in the form that the server reports.
#[derive(Debug, Deserialize)]
pub(crate) struct ApiError {
    pub(crate) code: String,
    message: String,
    #[serde(default)]
    pub(crate) may_be_stored: bool,
}

impl ApiError {
    pub(crate) fn new(code: &str, message: String) -> Self {
        Self {
            code: code.to_owned(),
            message,
            may_be_stored: false,
        }
    }
}

impl From<Response> for ApiError {
    fn from(response: Response) -> Self {
        let status = response.status();
        let document: Value = read_json(response).unwrap_or_default();
        Self::deserialize(&document["error"]).unwrap_or_else(|_| Self {
            // A proxy can fail after it has forwarded the request.
            may_be_stored: status.is_server_error(),
            ..Self::new(
                "unexpected_response",
                format!("unexpected response {status}; check --url"),
            )
        })
    }
}

impl Display for ApiError {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(&self.message)
    }
}

impl std::error::Error for ApiError {}

pub(crate) fn read_json<T: DeserializeOwned>(response: Response) -> Result<T> {
    serde_json::from_reader(BufReader::new(response.into_body().into_reader()))
        .context("cannot read the response; check that --url is a Ringlab server")
}

/// Percent-encodes a path segment or query parameter.
pub(crate) fn encode(text: impl AsRef<std::ffi::OsStr>) -> String {
    percent_encode(text.as_ref().as_encoded_bytes(), ESCAPED).to_string()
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

fn is_loopback(url: &Uri) -> bool {
    let host = url.host().unwrap_or_default().trim_matches(['[', ']']);
    host == "localhost" || host.parse().is_ok_and(|ip: IpAddr| ip.is_loopback())
}

fn read_roots(path: &Path) -> Result<RootCerts> {
    let mut certificates = Vec::new();
    for item in parse_pem(&std::fs::read(path)?) {
        if let PemItem::Certificate(certificate) = item? {
            certificates.push(certificate);
        }
    }
    ensure!(!certificates.is_empty(), "the file has no PEM certificate");
    Ok(RootCerts::new_with_certs(&certificates))
}
