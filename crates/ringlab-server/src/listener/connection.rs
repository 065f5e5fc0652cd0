//! Serves HTTP/1.1 on one connection.

use std::io::{self, ErrorKind};
use std::sync::Arc;
use std::time::Duration;

use futures_util::StreamExt;
use futures_util::stream::FuturesUnordered;
use hyper::body::Incoming;
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper_util::rt::TokioIo;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
use tokio::runtime::Handle;
use tokio::time::timeout;
use tokio_rustls::TlsAcceptor;

use super::client_connection::{ClientConnection, Shared};
use super::pool::lock;
use super::timeouts::{HeadTimer, Socket, Timeouts};
use crate::gate::Gate;
use crate::http_error::{ApiError, Code, ErrorBody, status_code};
use crate::workers::offload;

/// Maximum size of a request line and its headers. The longest key fits when fully escaped.
const HEAD_BYTES_MAX: usize = 64 << 10;
/// How long a closing connection waits for more input. Closing with unread input resets the
/// connection, which can discard the response before the client has read it.
const LINGER: Duration = Duration::from_millis(250);

pub(super) struct Connection {
    /// Counts the connection towards its worker's load.
    pub(super) _worker: Arc<Handle>,
    pub(super) gate: Gate,
    pub(super) timeouts: Arc<Timeouts>,
    pub(super) shared: Arc<Shared>,
}

/// A plain or encrypted socket.
trait Stream: AsyncRead + AsyncWrite + Send + Unpin {}

impl<S: AsyncRead + AsyncWrite + Send + Unpin> Stream for S {}

impl Connection {
    pub(super) async fn run(self, tls: Option<TlsAcceptor>) {
        if let Err(error) = self.try_run(tls).await {
            tracing::debug!(%error, "connection failed");
        }
    }

    async fn try_run(&self, tls: Option<TlsAcceptor>) -> io::Result<()> {
        lock(&self.shared.socket).set_nodelay(true)?;
        let socket = Socket::new(self.shared.socket.clone(), self.timeouts.clone());
        let mut stream: Box<dyn Stream> = match tls {
            Some(tls) => {
                // The state of a handshake is large, and a connection would otherwise keep room for it.
                let handshake = Box::pin(offload(tls.accept(socket)));
                let mut stopping = self.shared.stopping.clone();
                tokio::select! {
                    biased;
                    stream = timeout(self.timeouts.client, handshake) => Box::new(stream??),
                    // Like an idle connection, this one has no request to finish.
                    _ = stopping.changed() => return Ok(()),
                }
            }
            None => Box::new(socket),
        };
        if self.find_slot().await {
            stream = self.serve(stream).await?;
        } else {
            refuse(&mut stream).await?;
        }
        stream.shutdown().await?;
        let linger = async { while !read_input(&mut stream).await.is_empty() {} };
        Ok(timeout(self.timeouts.client, linger).await?)
    }

    /// Returns whether the connection has a slot, or could get one.
    async fn find_slot(&self) -> bool {
        let Shared {
            place,
            activity,
            pools,
            ..
        } = &*self.shared;
        if lock(place).slot.is_none() {
            let slot = pools.ordinary.all.enter(activity).await;
            lock(place).slot = slot;
        }
        lock(place).slot.is_some()
    }

    async fn serve(&self, stream: Box<dyn Stream>) -> io::Result<Box<dyn Stream>> {
        let service = service_fn(|mut request: hyper::Request<Incoming>| {
            self.shared.activity.set_idle_since(None);
            let admission = self.shared.admit(self.gate.has_read_token(&request));
            if matches!(request.uri().path(), "/v1/watch" | "/metrics") {
                let connection = ClientConnection(self.shared.clone());
                request.extensions_mut().insert(connection);
            }
            let may_hold_back = self.gate.may_hold_back(&request);
            async move {
                let response = tokio::select! {
                    biased;
                    // Sent later, such a write could undo the next one of its client.
                    () = self.shared.abandoned(), if may_hold_back => {
                        return Err(io::Error::from(ErrorKind::ConnectionAborted));
                    }
                    response = self.gate.call(request, admission) => response,
                };
                self.timeouts.on_response(&response);
                Ok(response)
            }
        });
        let mut http = http1::Builder::new()
            .timer(HeadTimer(self.timeouts.clone()))
            .header_read_timeout(self.timeouts.client)
            .max_buf_size(HEAD_BYTES_MAX)
            .half_close(true)
            .serve_connection(TokioIo::new(stream), service);
        let mut stopping = self.shared.stopping.clone();
        let must_close = async {
            tokio::select! {
                _ = stopping.changed() => {}
                () = self.shared.activity.evicted.notified() => {}
            }
        };
        // The set polls its future only when that has been woken, rather than for each request.
        let mut must_close = FuturesUnordered::from_iter([must_close]);
        let result = tokio::select! {
            // A request that has just arrived is still served.
            biased;
            result = &mut http => result,
            _ = must_close.next() => {
                std::pin::Pin::new(&mut http).graceful_shutdown();
                (&mut http).await
            }
        };
        let parts = http.into_parts();
        let mut stream = parts.io.into_inner();
        // An idle connection also times out, but has no request to answer.
        if result.is_err_and(|error| error.is_timeout()) && !parts.read_buf.is_empty() {
            let message = format!(
                "the headers did not arrive within {:?}",
                self.timeouts.client
            );
            write_error(&mut stream, Code::RequestTimeout.error(message)).await?;
        }
        Ok(stream)
    }
}

/// Answers a connection that is over the limit. A busy process is still alive, so a liveness check
/// succeeds.
async fn refuse(stream: &mut impl Stream) -> io::Result<()> {
    // Some clients discard a response that arrives before they have sent a request.
    let request = read_input(stream).await;
    if request.split(|&byte| byte == b' ').nth(1) == Some(b"/healthz") {
        return write_response(stream, 200, "content-type: text/plain", "ok").await;
    }
    let error = Code::Overloaded.error("too many open connections; try again later");
    write_error(stream, error).await
}

/// Returns some input, or nothing if none arrives within [`LINGER`].
async fn read_input(stream: &mut impl Stream) -> Vec<u8> {
    let mut input = Vec::with_capacity(HEAD_BYTES_MAX);
    drop(timeout(LINGER, stream.read_buf(&mut input)).await);
    input
}

async fn write_error(stream: &mut impl Stream, error: ApiError) -> io::Result<()> {
    let headers = "content-type: application/json\r\nretry-after: 1";
    let status = error.code.status();
    write_response(stream, status, headers, &ErrorBody::from(error).to_json()).await
}

/// Responds on a connection that has no parsed request.
async fn write_response(
    stream: &mut impl Stream,
    status: u16,
    headers: &str,
    body: &str,
) -> io::Result<()> {
    let response = format!(
        "HTTP/1.1 {}\r\n{headers}\r\ncontent-length: {}\r\ncache-control: no-store\r\n\
         connection: close\r\n\r\n{body}",
        status_code(status),
        body.len()
    );
    stream.write_all(response.as_bytes()).await
}
