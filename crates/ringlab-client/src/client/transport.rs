//! Sends one request to one address, on a pool of connections.

use std::iter;
use std::time::Duration;

use http_body_util::{BodyExt, Full};
use hyper::Method;
use hyper::header::{AUTHORIZATION, CONTENT_LENGTH, HeaderValue};
use hyper_rustls::{HttpsConnector, HttpsConnectorBuilder};
use hyper_util::client::legacy::connect::HttpConnector;
use hyper_util::client::legacy::{self, Client};
use hyper_util::rt::{TokioExecutor, TokioTimer};
use ringlab_core::kv::{Bytes, Code, Error, Result};
use rustls::ClientConfig;

use crate::exchange::{Request, Response};
use crate::request_id;

/// Below the default timeout, so that a write to a silent address is known not to have been sent.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(10);
/// Below the idle timeouts of servers and proxies, so that no request is sent on a closing connection.
const IDLE_MAX: Duration = Duration::from_secs(4);

pub(super) struct Transport {
    /// It follows no redirect, and resends only a request of which it has written nothing.
    pool: Client<HttpsConnector<HttpConnector>, Full<Bytes>>,
    urls: Vec<String>,
    authorization: Option<HeaderValue>,
}

impl Transport {
    pub(super) fn new(
        urls: Vec<String>,
        authorization: Option<HeaderValue>,
        tls: ClientConfig,
    ) -> Self {
        let mut tcp = HttpConnector::new();
        tcp.enforce_http(false);
        tcp.set_nodelay(true);
        tcp.set_connect_timeout(Some(CONNECT_TIMEOUT));
        let connector = HttpsConnectorBuilder::new()
            .with_tls_config(tls)
            .https_or_http()
            .enable_http1()
            .wrap_connector(tcp);
        let pool = Client::builder(TokioExecutor::new())
            .pool_timer(TokioTimer::new())
            .pool_idle_timeout(IDLE_MAX)
            .build(connector);
        Self {
            pool,
            urls,
            authorization,
        }
    }

    pub(super) fn urls(&self) -> &[String] {
        &self.urls
    }

    /// Returns the whole response, whatever its status. A write has an `id`.
    pub(super) async fn send(
        &self,
        url: &str,
        request: &Request,
        id: Option<&str>,
        timeout: Duration,
    ) -> Result<Response> {
        let request = self.build(url, request, id).map_err(|error| {
            Error::new(
                Code::BadRequest,
                format!("HTTP cannot carry the request ({error}); shorten its keys"),
            )
        })?;
        let sent = tokio::time::timeout(timeout, self.round_trip(url, request)).await;
        sent.unwrap_or_else(|_| {
            let message = format!("{url} did not answer within {timeout:.1?}; check the server's log, or raise the timeout");
            Err(Error::new(Code::Timeout, message).with_may_be_stored(true))
        })
    }

    fn build(
        &self,
        url: &str,
        request: &Request,
        id: Option<&str>,
    ) -> hyper::http::Result<hyper::Request<Full<Bytes>>> {
        let mut builder = hyper::Request::builder().uri([url, &request.path].concat());
        if let Some(body) = &request.body {
            // Some proxies refuse an empty `POST` without its length.
            builder = builder
                .method(Method::POST)
                .header(CONTENT_LENGTH, body.len());
        }
        if let Some(authorization) = &self.authorization {
            builder = builder.header(AUTHORIZATION, authorization);
        }
        if let Some(id) = id {
            builder = builder.header(request_id::HEADER, id);
        }
        for (name, value) in &request.headers {
            builder = builder.header(*name, value);
        }
        builder.body(Full::new(request.body.clone().unwrap_or_default()))
    }

    async fn round_trip(
        &self,
        url: &str,
        request: hyper::Request<Full<Bytes>>,
    ) -> Result<Response> {
        let response = self
            .pool
            .request(request)
            .await
            .map_err(|error| unanswered(url, &error))?;
        let (head, body) = response.into_parts();
        let body = body.collect().await.map_err(|error| broken(url, &error))?;
        let header = |name: &str| {
            Some(String::from_utf8_lossy(head.headers.get(name)?.as_bytes()).into_owned())
        };
        Ok(Response::new(head.status.as_u16(), header, body.to_bytes()))
    }
}

fn unanswered(url: &str, error: &legacy::Error) -> Error {
    if !error.is_connect() {
        return broken(url, error);
    }
    let message = format!(
        "could not connect to {url} ({}); check the URL, that the server is running, and with TLS the CA certificate",
        root_cause(error)
    );
    Error::new(Code::Network, message)
}

fn broken(url: &str, error: &dyn std::error::Error) -> Error {
    let message = format!(
        "the request to {url} got no complete response ({}); check the URL's scheme and the server's log",
        root_cause(error)
    );
    Error::new(Code::Network, message).with_may_be_stored(true)
}

fn root_cause(error: &dyn std::error::Error) -> String {
    let causes = iter::successors(error.source(), |&cause| cause.source());
    causes
        .last()
        .map_or_else(|| error.to_string(), ToString::to_string)
}
