//! Calls the HTTP API of the server that the page came from.

use std::fmt;

use gloo::net::http::{Method, RequestBuilder, Response};
use js_sys::Uint8Array;
use ringlab_client::internal::{self as exchange, Exchange};
use ringlab_client::kv::{self, Code};
use serde::de::DeserializeOwned;
use web_sys::AbortSignal;
use yew::AttrValue;

use crate::route::server_url;

/// Longer than any of the server's own deadlines.
const TIMEOUT_MS: u32 = 90_000;
/// What errors call the server.
const SERVER: &str = "the server";

/// A client. Its token stays in memory, and out of links and storage.
#[derive(Clone, Default, PartialEq)]
pub(super) struct Api {
    token: AttrValue,
    timeout_ms: Option<u32>,
}

#[derive(Clone, Debug, PartialEq)]
pub(super) struct Error(kv::Error);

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
        let is_write = method != Method::GET;
        let uncertain = |error| Error(unanswered(error).with_may_be_stored(is_write));
        let request = self.request(method, &format!("v1/{path}"));
        let request = match body {
            Some(body) => request
                .header("Content-Type", "text/plain; charset=utf-8")
                .body(body),
            None => request.build(),
        };
        let response = request?.send().await.map_err(uncertain)?;
        if response.status() < 400 {
            return Ok(response);
        }
        let error = exchange::server_error(&response.binary().await.map_err(uncertain)?);
        let error = error.map_or_else(
            || exchange::unexpected(SERVER, response.status()),
            Into::into,
        );
        let may_be_stored = is_write && error.may_be_stored();
        Err(Error(error.with_may_be_stored(may_be_stored)))
    }

    /// Makes a request for keys.
    pub(super) async fn exchange<T>(&self, exchange: Exchange<T>) -> Result<T, Error> {
        let response = self.fetch(&exchange.request).await;
        let response = response.map_err(|error| unanswered(error).with_may_be_stored(true));
        exchange.finish(SERVER, response).map_err(Error)
    }

    async fn fetch(
        &self,
        request: &exchange::Request,
    ) -> Result<exchange::Response, gloo::net::Error> {
        let method = if request.body.is_some() {
            Method::POST
        } else {
            Method::GET
        };
        let mut builder = self.request(method, request.path.trim_start_matches('/'));
        for (name, value) in &request.headers {
            builder = builder.header(name, value);
        }
        let response = match &request.body {
            Some(body) => builder.body(Uint8Array::from(&body[..]))?.send().await?,
            None => builder.send().await?,
        };
        let (headers, body) = (response.headers(), response.binary().await?);
        Ok(exchange::Response::new(
            response.status(),
            |name| headers.get(name),
            body.into(),
        ))
    }

    fn request(&self, method: Method, path: &str) -> RequestBuilder {
        let timeout = AbortSignal::timeout_with_u32(self.timeout_ms.unwrap_or(TIMEOUT_MS));
        let request = RequestBuilder::new(&format!("{}{path}", server_url().unwrap_or_default()))
            .method(method)
            .abort_signal(Some(&timeout));
        match self.has_token() {
            true => request.header("Authorization", &format!("Bearer {}", self.token)),
            false => request,
        }
    }
}

fn unanswered(error: gloo::net::Error) -> kv::Error {
    let message = format!("no usable answer from the server ({error}); check that it is running");
    kv::Error::new(Code::Network, message)
}

impl Error {
    pub(super) fn new(message: impl ToString) -> Self {
        Self(kv::Error::new(Code::BadRequest, message.to_string()))
    }

    pub(super) fn code(&self) -> Code {
        self.0.code()
    }

    /// Returns the error of a request that only asked what a change would do.
    pub(super) fn of_preview(self) -> Self {
        if !self.0.may_be_stored() {
            return self;
        }
        let message = format!("{}. Nothing has changed", self.0);
        Self(kv::Error::new(self.code(), message).with_may_be_stored(false))
    }

    pub(super) fn needs_token(&self) -> bool {
        matches!(self.code(), Code::Unauthorized | Code::Forbidden)
    }
}

impl From<gloo::net::Error> for Error {
    fn from(error: gloo::net::Error) -> Self {
        Self(unanswered(error))
    }
}

impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.code() {
            Code::Unauthorized => f.write_str("the token is missing or wrong"),
            _ if self.0.may_be_stored() => write!(f, "{}. It may still take effect", self.0),
            _ => self.0.fmt(f),
        }
    }
}
