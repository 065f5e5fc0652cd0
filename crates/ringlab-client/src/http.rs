//! A blocking client for the server's HTTP API, including its administration.
//!
//! ```no_run
//! use std::time::Duration;
//! use ringlab_client::http::{Client, Options};
//! use ringlab_client::kv::{Code, WriteOptions};
//!
//! let client = Client::new(Options::new("http://127.0.0.1:3000".parse()?))?;
//! let session = WriteOptions::new().ttl(Duration::from_secs(1800));
//! client.put_with("session:7", "ada", session.clone())?;
//!
//! // Replace the value unless someone else has changed it since the read.
//! let read = client.read("session:7")?;
//! match client.put_with("session:7", "grace", session.condition(read.unchanged())) {
//!     Err(error) if error.code() == Code::PreconditionFailed => println!("changed meanwhile"),
//!     result => println!("the new ETag is {:?}", result?.etag),
//! }
//!
//! for key in client.list("session:") {
//!     client.delete(key?)?;
//! }
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```
//!
//! The methods for keys use the types of [`kv`]. [`Client::batch`] and [`Client::request`] pass the API's
//! JSON documents as they are, and so fail with an [`ApiError`].

mod keys;
mod listing;
mod batch;
mod watch;
mod connector;

use std::ffi::OsStr;
use std::fmt::Display;
use std::io::{self, BufReader, ErrorKind, Read};
use std::net::IpAddr;
use std::path::PathBuf;
use std::time::Duration;

use ringlab_core::kv::{self, Code};
use serde::Serialize;
use serde::de::DeserializeOwned;
pub use ureq::http::{Method, StatusCode, Uri};
use ureq::{Agent, Body, http};

pub use self::watch::Watch;
use crate::exchange::{self, Exchange, encode_key};
pub use crate::exchange::{Quorum, decode_key};
use crate::{ApiError, request_id, tls};

/// Larger bodies wait for `100 Continue`, so that a refusal is not hidden by a broken pipe.
const EAGER_BODY_BYTES_MAX: usize = 16 << 10;
/// Below the server's shortest idle timeout, so that no request is sent on a closing connection.
const IDLE_MAX: Duration = Duration::from_millis(500);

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
    pub fn new(options: Options) -> kv::Result<Self> {
        let tls = tls::config(options.ca_certificate.as_deref())?;
        let timeout = Some(options.timeout);
        let mut config = Agent::config_builder()
            .http_status_as_error(false)
            .max_redirects(0)
            .max_idle_age(IDLE_MAX)
            .timeout_connect(timeout)
            .timeout_per_read(timeout)
            .timeout_per_write(timeout);
        if is_loopback(&options.url) {
            config = config.proxy(None);
        }
        Ok(Self {
            agent: connector::agent(config.build(), tls),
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

    fn exchange<T>(&self, exchange: &Exchange<T>) -> kv::Result<T> {
        let exchange::Request {
            path,
            headers,
            body,
            is_write,
        } = &exchange.request;
        let mut request = match body {
            Some(body) => self.request(Method::POST, path).bytes(body.to_vec()),
            None => self.request(Method::GET, path),
        };
        request.is_write = *is_write;
        for (name, value) in headers {
            request.builder = request.builder.header(*name, value);
        }
        let response = request.run().and_then(|response| {
            let (head, body) = response.into_parts();
            let body = read_all(body).map_err(|error| self.transport_error(&error.into()))?;
            let header = |name: &str| {
                Some(String::from_utf8_lossy(head.headers.get(name)?.as_bytes()).into_owned())
            };
            Ok(exchange::Response::new(
                head.status.as_u16(),
                header,
                body.into(),
            ))
        });
        exchange.finish(&self.url, response)
    }

    fn transport_error(&self, error: &ureq::Error) -> kv::Error {
        let (code, remedy, may_have_arrived) = match error {
            ureq::Error::Io(error) if error.kind() == ErrorKind::ConnectionRefused => (
                Code::Network,
                "start it with `ringlab serve`, or correct the URL",
                false,
            ),
            ureq::Error::Io(error) if error.kind() == ErrorKind::InvalidData => (
                Code::Network,
                "check the CA certificate, the URL's scheme and this machine's clock",
                true,
            ),
            ureq::Error::Timeout(_) => (
                Code::Timeout,
                "check the server's log, or raise the timeout",
                true,
            ),
            _ => (Code::Network, "check the URL and the server's log", true),
        };
        let message = format!("no answer from {} ({error}); {remedy}", self.url);
        kv::Error::new(code, message).with_may_be_stored(may_have_arrived)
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

    /// Sets the body.
    pub fn body(self, content_type: &str, body: Vec<u8>) -> Self {
        self.header("content-type", Some(content_type.to_owned()))
            .bytes(body)
    }

    fn bytes(mut self, body: Vec<u8>) -> Self {
        if body.len() > EAGER_BODY_BYTES_MAX {
            self.builder = self.builder.header("expect", "100-continue");
        }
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
        let is_write = self.is_write;
        self.run()
            .map_err(|error| ApiError::from(error).uncertain_only_if(is_write))
    }

    fn run(self) -> kv::Result<Response> {
        let id = self.is_write.then(request_id::generate);
        let Self {
            client,
            url,
            builder,
            body,
            ..
        } = self.header(request_id::HEADER, id);
        let request = builder.uri(url).body(body).map_err(|error| {
            kv::Error::new(
                Code::BadRequest,
                format!("the path, the token or a header is not valid in HTTP: {error}"),
            )
        })?;
        let response = match *request.method() {
            Method::GET | Method::DELETE => client.agent.run(request.map(drop)),
            _ => client.agent.run(request),
        };
        response.map_err(|error| client.transport_error(&error))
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
        Err(ApiError::from(response).uncertain_only_if(is_write))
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
        let status = response.status().as_u16();
        let body = read_all(response.into_body()).unwrap_or_default();
        exchange::server_error(&body)
            .unwrap_or_else(|| exchange::unexpected("the server", status).into())
    }
}

fn read_all(body: Body) -> io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    body.into_reader().read_to_end(&mut bytes)?;
    Ok(bytes)
}

/// Parses a response's body.
///
/// # Errors
///
/// Fails if the connection does, or if the body is not a `T`.
pub fn read_json<T: DeserializeOwned>(response: Response) -> Result<T, ApiError> {
    serde_json::from_reader(BufReader::new(response.into_body().into_reader())).map_err(unreadable)
}

/// Percent-encodes a path segment or query parameter.
pub fn encode(text: impl AsRef<OsStr>) -> String {
    encode_key(text.as_ref().as_encoded_bytes())
}

fn unreadable(cause: impl Display) -> ApiError {
    let message = format!(
        "cannot read the response; check that the URL is that of a Ringlab server: {cause}"
    );
    ApiError::new(Code::BadResponse.name(), message)
}

fn is_loopback(url: &Uri) -> bool {
    let host = url.host().unwrap_or_default().trim_matches(['[', ']']);
    host == "localhost" || host.parse().is_ok_and(|ip: IpAddr| ip.is_loopback())
}
