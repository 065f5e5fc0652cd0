//! Serves HTTP/1.1 on one connection.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use futures_util::TryFutureExt;
use hyper::body::Incoming;
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper_util::rt::TokioIo;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::sync::{OwnedSemaphorePermit, watch};
use tokio::time::timeout;
use tokio_rustls::TlsAcceptor;

use super::timeouts::{HeadTimer, Socket, Timeouts};
use crate::api_error::{ApiError, Code, ErrorBody, status_code};
use crate::gate::Gate;

/// Maximum size of a request line and its headers. The longest key fits when fully escaped.
const HEAD_BYTES_MAX: usize = 64 << 10;
/// How long a closing connection waits for more input. Closing with unread input resets the
/// connection, which can discard the response before the client has read it.
const LINGER: Duration = Duration::from_millis(250);

pub(super) struct Connection {
    pub(super) gate: Gate,
    /// `None` if the connection is over the limit.
    pub(super) slot: Option<OwnedSemaphorePermit>,
    pub(super) timeouts: Arc<Timeouts>,
    /// Closed at shutdown.
    pub(super) stopping: watch::Receiver<()>,
}

/// A plain or encrypted socket.
trait Stream: AsyncRead + AsyncWrite + Send + Unpin {}

impl<S: AsyncRead + AsyncWrite + Send + Unpin> Stream for S {}

impl Connection {
    pub(super) async fn run(mut self, socket: TcpStream, tls: Option<TlsAcceptor>) {
        if let Err(error) = self.try_run(socket, tls).await {
            tracing::debug!(%error, "connection failed");
        }
    }

    async fn try_run(&mut self, socket: TcpStream, tls: Option<TlsAcceptor>) -> io::Result<()> {
        socket.set_nodelay(true)?;
        let socket = Socket::new(socket, self.timeouts.clone());
        let mut stream: Box<dyn Stream> = match tls {
            Some(tls) => Box::new(timeout(self.timeouts.client, tls.accept(socket)).await??),
            None => Box::new(socket),
        };
        if self.slot.is_some() {
            stream = self.serve(stream).await?;
        } else {
            // Some clients discard a response that arrives before they have sent a request.
            discard_input(&mut stream).await;
            let error = Code::Overloaded.error("too many open connections; try again later");
            write_error(&mut stream, error).await?;
        }
        stream.shutdown().await?;
        let linger = async { while discard_input(&mut stream).await {} };
        Ok(timeout(self.timeouts.client, linger).await?)
    }

    async fn serve(&mut self, stream: Box<dyn Stream>) -> io::Result<Box<dyn Stream>> {
        let (gate, timeouts) = (self.gate.clone(), self.timeouts.clone());
        let service = service_fn(move |request: hyper::Request<Incoming>| {
            let timeouts = timeouts.clone();
            gate.clone()
                .call(request)
                .inspect_ok(move |response| timeouts.on_response(response))
        });
        let mut http = http1::Builder::new()
            .timer(HeadTimer(self.timeouts.clone()))
            .header_read_timeout(self.timeouts.client)
            .max_buf_size(HEAD_BYTES_MAX)
            .half_close(true)
            .serve_connection(TokioIo::new(stream), service);
        let result = tokio::select! {
            result = &mut http => result,
            _ = self.stopping.changed() => {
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

/// Reads and drops some input. Returns whether any arrived within [`LINGER`].
async fn discard_input(stream: &mut impl Stream) -> bool {
    let mut buffer = Vec::with_capacity(HEAD_BYTES_MAX);
    matches!(
        timeout(LINGER, stream.read_buf(&mut buffer)).await,
        Ok(Ok(1..))
    )
}

/// Responds on a connection that has no parsed request.
async fn write_error(stream: &mut impl Stream, error: ApiError) -> io::Result<()> {
    let status = status_code(error.code.status());
    let body = ErrorBody::from(error).to_json();
    let response = format!(
        "HTTP/1.1 {status}\r\ncontent-type: application/json\r\ncontent-length: {}\r\n\
         retry-after: 1\r\nconnection: close\r\n\r\n{body}",
        body.len()
    );
    stream.write_all(response.as_bytes()).await
}
