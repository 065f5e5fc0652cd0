//! A blocking client for the server's HTTP API.
//!
//! ```no_run
//! use ringlab_client::http::{Client, Condition, Options, Quorum, WriteOptions};
//! use ringlab_client::{ApiError, Batch, Operation};
//!
//! let client = Client::new(Options::new("http://127.0.0.1:3000".parse()?))?;
//! let mut options = WriteOptions::default();
//! options.ttl = Some(1800);
//! client.put("session:7", "ada", &options)?;
//!
//! // Replace the value unless someone else has changed it since the read.
//! let read = client.get("session:7", Quorum::default())?;
//! options.condition = Some(read.etag.map_or(Condition::Absent, Condition::Matches));
//! match client.put("session:7", "grace", &options) {
//!     Err(error) if error.code == ApiError::PRECONDITION_FAILED => println!("changed meanwhile"),
//!     result => println!("the new ETag is {:?}", result?.etag),
//! }
//!
//! let mut batch = Batch::default();
//! for key in client.list("session:", Quorum::default()).take(Batch::OPERATIONS_MAX) {
//!     batch.operations.push(Operation::delete(key?));
//! }
//! for result in client.batch(&batch, Quorum::default())? {
//!     result.error.map_or(Ok(()), Err)?;
//! }
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```

mod keys;
mod listing;
mod batch;
mod increment;
mod watch;
mod pinning;

use std::ffi::OsStr;
use std::fmt::Display;
use std::hash::{BuildHasher, RandomState};
use std::io::{BufReader, ErrorKind};
use std::net::IpAddr;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, percent_decode, percent_encode};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
pub use ureq::http::{Method, StatusCode, Uri};
use ureq::tls::TlsConfig;
use ureq::{Agent, Body, http};

pub use self::increment::IncrementOptions;
pub use self::keys::{Condition, Quorum, Value, Versions, WriteOptions, Written};
pub use self::listing::{Entries, Keys, ListOptions, ListedKey};
pub use self::watch::Watch;
use crate::ApiError;

/// Larger bodies wait for `100 Continue`, so that a refusal is not hidden by a broken pipe.
const EAGER_BODY_BYTES_MAX: usize = 16 << 10;
/// Below the server's shortest idle timeout, so that no request is sent on a closing connection.
const IDLE_MAX: Duration = Duration::from_millis(500);
/// The code of a response that is not Ringlab's.
const UNEXPECTED_RESPONSE: &str = "unexpected_response";
const ESCAPED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'_').remove(b'.');

/// A response whose body has yet to be read.
pub type Response = http::Response<Body>;

/// How to reach a server.
pub struct Options {
    /// The base URL.
    pub url: Uri,
    /// The bearer token.
    pub token: Option<String>,
    /// The bearer token for administration, if the server has a separate one.
    pub admin_token: Option<String>,
    /// A PEM file to trust instead of the public authorities: either authorities, or the server's
    /// own certificate.
    pub ca_certificate: Option<PathBuf>,
    /// How long the server may stay silent.
    pub timeout: Duration,
}

impl Options {
    /// Uses no token, the public authorities and a timeout of 60 seconds.
    pub fn new(url: Uri) -> Self {
        Self {
            url,
            token: None,
            admin_token: None,
            ca_certificate: None,
            timeout: Duration::from_secs(60),
        }
    }
}

/// A client of one server.
pub struct Client {
    agent: Agent,
    url: String,
    token: Option<String>,
    admin_token: Option<String>,
    timeout: Duration,
}

impl Client {
    /// Creates a client, without connecting.
    ///
    /// # Errors
    ///
    /// Fails if the file of certificates is unusable.
    pub fn new(options: Options) -> Result<Self, ApiError> {
        #[allow(deprecated, reason = "the server uses ring, so it is already linked")]
        let provider = Arc::new(rustls::crypto::ring::default_provider());
        let tls = TlsConfig::builder().unversioned_rustls_crypto_provider(provider.clone());
        let timeout = Some(options.timeout);
        let mut config = Agent::config_builder()
            .tls_config(tls.build())
            .http_status_as_error(false)
            .max_redirects(0)
            .max_idle_age(IDLE_MAX)
            .timeout_connect(timeout)
            .timeout_per_read(timeout)
            .timeout_per_write(timeout);
        if is_loopback(&options.url) {
            config = config.proxy(None);
        }
        let agent = match &options.ca_certificate {
            Some(path) => pinning::agent(config.build(), provider, path).map_err(|error| {
                failure(&format!("the CA certificate {}", path.display()), error)
            })?,
            None => config.build().new_agent(),
        };
        Ok(Self {
            agent,
            url: options.url.to_string().trim_end_matches('/').to_owned(),
            token: options.token,
            admin_token: options.admin_token,
            timeout: options.timeout,
        })
    }

    /// Starts a request for `path`, which must already be percent-encoded.
    pub fn request(&self, method: Method, path: &str) -> Request<'_> {
        let (data, admin) = (self.token.as_ref(), self.admin_token.as_ref());
        let token = if path.starts_with("/v1/admin/") {
            admin.or(data)
        } else {
            data.or(admin)
        };
        let request = Request {
            client: self,
            url: format!("{}{path}", self.url),
            is_write: !method.is_safe(),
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
                ("start it with `ringlab serve`, or correct the URL", false)
            }
            ureq::Error::Io(error) if error.kind() == ErrorKind::InvalidData => (
                "check the CA certificate, the URL's scheme and this machine's clock",
                true,
            ),
            ureq::Error::Timeout(_) => ("check the server's log, or raise the timeout", true),
            _ => ("check the URL and the server's log", true),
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
#[must_use]
pub struct Request<'a> {
    client: &'a Client,
    url: String,
    is_write: bool,
    builder: http::request::Builder,
    body: Vec<u8>,
}

impl Request<'_> {
    /// Adds a query parameter, which must already be percent-encoded.
    pub fn query(mut self, name: &str, value: Option<impl Display>) -> Self {
        if let Some(value) = value {
            let separator = if self.url.contains('?') { '&' } else { '?' };
            self.url += &format!("{separator}{name}={value}");
        }
        self
    }

    /// Adds a header.
    pub fn header(mut self, name: &str, value: Option<String>) -> Self {
        if let Some(value) = value {
            self.builder = self.builder.header(name, value);
        }
        self
    }

    /// Marks a `POST` as one that changes nothing.
    const fn read_only(mut self) -> Self {
        self.is_write = false;
        self
    }

    /// Sets the body.
    pub fn body(mut self, content_type: &str, body: Vec<u8>) -> Self {
        if body.len() > EAGER_BODY_BYTES_MAX {
            self.builder = self.builder.header("expect", "100-continue");
        }
        self.builder = self.builder.header("content-type", content_type);
        self.body = body;
        self
    }

    /// Sets a JSON body.
    pub fn json(self, body: &impl Serialize) -> Self {
        let body = serde_json::to_vec(body).expect("request types have only string keys");
        self.body("application/json", body)
    }

    /// Sends the request and returns the response, whatever its status.
    ///
    /// # Errors
    ///
    /// Fails if the request is not valid HTTP, or gets no answer.
    pub fn send_unchecked(self) -> Result<Response, ApiError> {
        let (is_write, mut builder) = (self.is_write, self.builder);
        if is_write {
            builder = builder.header("ringlab-request-id", request_id());
        }
        let request = builder.uri(self.url).body(self.body);
        let invalid = "the key, token, context, ETag or content type is not valid in HTTP";
        let request = request.map_err(|error| failure(invalid, error))?;
        let response = match *request.method() {
            Method::GET | Method::DELETE => self.client.agent.run(request.map(drop)),
            _ => self.client.agent.run(request),
        };
        response.map_err(|error| self.client.transport_error(&error, is_write))
    }

    /// Sends the request and returns a successful response.
    ///
    /// # Errors
    ///
    /// Fails unless the server answers with a 2xx status.
    pub fn send(self) -> Result<Response, ApiError> {
        let is_write = self.is_write;
        let response = self.send_unchecked()?;
        if response.status().is_success() {
            return Ok(response);
        }
        let status = response.status().as_u16();
        let mut error = ApiError::from(response);
        if !is_write && error.code == UNEXPECTED_RESPONSE && matches!(status, 502..=504) {
            error = ApiError::new(
                "unavailable",
                format!("a proxy answered {status}; check that the server behind it is running"),
            );
        }
        Err(error)
    }

    /// Sends the request and parses the JSON of a successful response.
    ///
    /// # Errors
    ///
    /// Fails unless the server answers with a 2xx status and a `T`.
    pub fn fetch<T: DeserializeOwned>(self) -> Result<T, ApiError> {
        let may_be_stored = self.is_write;
        read_json(self.send()?).map_err(|error| ApiError {
            may_be_stored,
            ..error
        })
    }
}

impl From<Response> for ApiError {
    fn from(response: Response) -> Self {
        let status = response.status();
        let document: serde_json::Value = read_json(response).unwrap_or_default();
        Self::deserialize(&document["error"]).unwrap_or_else(|_| {
            if status == StatusCode::PAYLOAD_TOO_LARGE {
                let message = "a proxy refused the request as too large; raise its limit, such as \
                               nginx's client_max_body_size";
                return Self::new("too_large", message);
            }
            let message = format!("unexpected response {status}; check the URL");
            Self {
                // A proxy can fail after it has forwarded the request.
                may_be_stored: status.is_server_error(),
                ..Self::new(UNEXPECTED_RESPONSE, message)
            }
        })
    }
}

/// Returns a unique id, by which the server recognizes a write that a proxy has sent twice.
fn request_id() -> String {
    let random = RandomState::new();
    format!("{:016x}{:016x}", random.hash_one(0), random.hash_one(1))
}

/// Explains the 404 of a server that is too old to have a route.
fn unsupported_if_unknown(error: ApiError) -> ApiError {
    match error.code.as_str() {
        "not_found" => ApiError::new(
            "unsupported",
            "the server has no such route; upgrade it, or check the URL",
        ),
        _ => error,
    }
}

/// Parses a response's body.
///
/// # Errors
///
/// Fails if the connection does, or if the body is not a `T`.
pub fn read_json<T: DeserializeOwned>(response: Response) -> Result<T, ApiError> {
    let unreadable = "cannot read the response; check that the URL is that of a Ringlab server";
    serde_json::from_reader(BufReader::new(response.into_body().into_reader()))
        .map_err(|error| failure(unreadable, error))
}

/// Percent-encodes a path segment or query parameter.
pub fn encode(text: impl AsRef<OsStr>) -> String {
    encode_key(text.as_ref().as_encoded_bytes())
}

fn encode_key(key: &[u8]) -> String {
    percent_encode(key, ESCAPED).to_string()
}

/// Decodes a percent-encoded key, as in a listing or an export.
///
/// # Errors
///
/// Fails if a `%` does not start an escape.
pub fn decode_key(text: &[u8]) -> Result<Vec<u8>, ApiError> {
    let is_escape = |rest: &[u8]| {
        rest.iter()
            .take(2)
            .filter(|c| c.is_ascii_hexdigit())
            .count()
            == 2
    };
    if !text.split(|&byte| byte == b'%').skip(1).all(is_escape) {
        let problem = "in an encoded key, `%` must precede two hex digits";
        return Err(failure(problem, "write a percent sign as %25"));
    }
    Ok(percent_decode(text).collect())
}

fn failure(context: &str, cause: impl Display) -> ApiError {
    ApiError::new(ApiError::FAILED, format!("{context}: {cause}"))
}

fn is_loopback(url: &Uri) -> bool {
    let host = url.host().unwrap_or_default().trim_matches(['[', ']']);
    host == "localhost" || host.parse().is_ok_and(|ip: IpAddr| ip.is_loopback())
}
