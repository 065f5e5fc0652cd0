//! Calls the HTTP API of the server that the page came from.

use std::fmt;

use gloo::net::http::{Method, RequestBuilder, Response};
use ringlab_client::ApiError;
use serde::Deserialize;
use serde::de::DeserializeOwned;
use web_sys::AbortSignal;
use yew::AttrValue;

use crate::route::server_url;

/// Longer than any of the server's own deadlines.
const TIMEOUT_MS: u32 = 90_000;

/// A client. Its token stays in memory, and out of links and storage.
#[derive(Clone, Default, PartialEq)]
pub(super) struct Api {
    token: AttrValue,
    timeout_ms: Option<u32>,
}

#[derive(Clone, Debug, Default, PartialEq, Deserialize)]
pub(super) struct Error {
    pub code: String,
    message: String,
    may_be_stored: bool,
}

#[derive(Deserialize)]
struct ErrorBody {
    error: Error,
}

impl Api {
    pub(super) fn with_token(token: &str) -> Self {
        // A header cannot hold other characters, and no valid token has them.
        let token = token.replace(|char: char| !char.is_ascii_graphic(), "?");
        Self {
            token: token.into(),
            timeout_ms: None,
        }
    }

    pub(super) fn with_timeout(&self, millis: u32) -> Self {
        Self {
            timeout_ms: Some(millis),
            ..self.clone()
        }
    }

    pub(super) fn has_token(&self) -> bool {
        !self.token.is_empty()
    }

    pub(super) async fn get<T: DeserializeOwned>(&self, path: &str) -> Result<T, Error> {
        Ok(self.send(Method::GET, path, None).await?.json().await?)
    }

    /// Sends a request for `path`, which is relative to `/v1/`.
    pub(super) async fn send(
        &self,
        method: Method,
        path: &str,
        body: Option<&str>,
    ) -> Result<Response, Error> {
        let may_be_stored = method != Method::GET;
        let timeout = AbortSignal::timeout_with_u32(self.timeout_ms.unwrap_or(TIMEOUT_MS));
        let mut request =
            RequestBuilder::new(&format!("{}v1/{path}", server_url().unwrap_or_default()))
                .method(method)
                .abort_signal(Some(&timeout));
        if self.has_token() {
            request = request.header("Authorization", &format!("Bearer {}", self.token));
        }
        let request = match body {
            Some(body) => request
                .header("Content-Type", "text/plain; charset=utf-8")
                .body(body),
            None => request.build(),
        };
        let uncertain = |error| Error {
            may_be_stored,
            ..Error::from(error)
        };
        let response = request?.send().await.map_err(uncertain)?;
        if response.status() >= 400 {
            return Err(response.json::<ErrorBody>().await.map_err(uncertain)?.error);
        }
        Ok(response)
    }
}

impl Error {
    pub(super) fn new(message: impl ToString) -> Self {
        Self {
            message: message.to_string(),
            ..Self::default()
        }
    }

    /// Withdraws the warning that the request may take effect, unless it was a write.
    pub(super) fn uncertain_only_if(mut self, is_write: bool) -> Self {
        self.may_be_stored &= is_write;
        self
    }

    pub(super) fn needs_token(&self) -> bool {
        matches!(self.code.as_str(), "unauthorized" | "forbidden")
    }
}

impl From<ApiError> for Error {
    fn from(error: ApiError) -> Self {
        Self {
            code: error.code,
            message: error.message,
            may_be_stored: error.may_be_stored,
        }
    }
}

impl From<gloo::net::Error> for Error {
    fn from(error: gloo::net::Error) -> Self {
        Self::new(format!(
            "no usable answer from the server ({error}); check that it is running"
        ))
    }
}

impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.code.as_str() {
            "unauthorized" => f.write_str("the token is missing or wrong"),
            _ if self.may_be_stored => write!(f, "{}. It may still take effect", self.message),
            _ => f.write_str(&self.message),
        }
    }
}
