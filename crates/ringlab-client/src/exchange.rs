//! The requests for keys, and how to read their responses. It does no I/O, so that the async client, the
//! blocking one and the dashboard can share it.

mod batch;
mod failure;
mod key;
mod listing;
mod text;
mod watch;

use std::fmt::{Display, Write};

use ringlab_core::kv::{Bytes, Result};
use serde::Serialize;
use serde::de::DeserializeOwned;

pub use self::batch::{batch, in_batch, repeatable, split};
pub use self::failure::{server_error, unexpected};
pub use self::key::{operation, write};
pub use self::listing::{Shape, page};
pub use self::text::{decode_key, encode_key};
pub use self::watch::{Changes, watch, watched};

/// A request's overrides of the cluster's R and W.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Quorum {
    /// Replicas that must answer a read.
    pub r: Option<u32>,
    /// Replicas that must store a write.
    pub w: Option<u32>,
}

impl Quorum {
    /// Uses the cluster's setting for each size that is `None`.
    #[must_use]
    pub const fn new(r: Option<u32>, w: Option<u32>) -> Self {
        Self { r, w }
    }
}

/// Returns `None` unless the response is Ringlab's answer to the request.
type Parser<T> = Box<dyn Fn(&mut Response) -> Option<Result<T>> + Send + Sync>;

/// A request, and how to read its response.
pub struct Exchange<T> {
    /// What to send.
    pub request: Request,
    parse: Parser<T>,
}

impl<T> Exchange<T> {
    fn new(
        request: Request,
        parse: impl Fn(&mut Response) -> Option<Result<T>> + Send + Sync + 'static,
    ) -> Self {
        let parse = Box::new(parse);
        Self { request, parse }
    }

    /// Reads what came back from the server at `url`.
    ///
    /// # Errors
    ///
    /// Fails if there is no response, or it reports an error, or it is not Ringlab's.
    pub fn finish(&self, url: &str, response: Result<Response>) -> Result<T> {
        let result = response.and_then(|mut response| {
            (self.parse)(&mut response).unwrap_or_else(|| Err(failure::of(url, &response)))
        });
        result.map_err(|error| failure::of_call(error, self.request.is_write))
    }
}

/// An HTTP request, without its server and token.
#[derive(Clone, Debug, Default)]
pub struct Request {
    /// The path and the query.
    pub path: String,
    /// The names are in lower case.
    pub headers: Vec<(&'static str, String)>,
    /// A request with a body is a `POST`, and any other a `GET`.
    pub body: Option<Bytes>,
    /// Whether it can change a key.
    pub is_write: bool,
}

impl Request {
    fn get(path: impl Into<String>) -> Self {
        Self {
            path: path.into(),
            ..Self::default()
        }
    }

    fn json(path: &str, body: &impl Serialize, is_write: bool) -> Self {
        let body = serde_json::to_vec(body).expect("request types have only string keys");
        Self {
            path: path.to_owned(),
            headers: vec![("content-type", "application/json".to_owned())],
            body: Some(body.into()),
            is_write,
        }
    }

    /// Adds a parameter, which must already be percent-encoded.
    fn query(mut self, name: &str, value: Option<impl Display>) -> Self {
        if let Some(value) = value {
            let separator = if self.path.contains('?') { '&' } else { '?' };
            write!(self.path, "{separator}{name}={value}").expect("a string accepts any text");
        }
        self
    }

    fn quorum(self, quorum: Quorum) -> Self {
        self.query("r", quorum.r).query("w", quorum.w)
    }
}

/// An HTTP response that has arrived whole.
#[derive(Debug, Default)]
pub struct Response {
    status: u16,
    context: Option<String>,
    etag: Option<String>,
    content_type: Option<String>,
    expires_at: Option<String>,
    retry_after: Option<String>,
    body: Bytes,
}

impl Response {
    /// `header` looks up a header by its name in lower case.
    pub fn new(status: u16, header: impl Fn(&str) -> Option<String>, body: Bytes) -> Self {
        Self {
            status,
            context: header("ringlab-context"),
            // A proxy that compresses a response changes `ETag`, but not this copy.
            etag: header("ringlab-etag").or_else(|| header("etag")),
            content_type: header("content-type"),
            expires_at: header("ringlab-expires-at"),
            retry_after: header("retry-after"),
            body,
        }
    }

    /// Parses the body of a response with this `status`.
    fn json<T: DeserializeOwned>(&self, status: u16) -> Option<T> {
        (self.status == status).then(|| serde_json::from_slice(&self.body).ok())?
    }
}
