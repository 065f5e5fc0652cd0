//! An HTTP server that answers every request with nothing. It is the ceiling for any server on hyper.

use anyhow::Result;
use http::{Request, Response};
use http_body_util::BodyExt;
use hyper::body::Incoming;
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper_util::rt::TokioIo;
use tokio::net::TcpListener;
use tokio::runtime::Builder;

use crate::load::System;
use crate::protocol::Endpoint;

#[derive(Clone, Copy)]
pub(crate) enum Threads {
    One,
    /// One for each core, with work stealing.
    PerCore,
}

/// Serves until this process exits.
pub(crate) fn start(threads: Threads) -> Result<System> {
    let socket = std::net::TcpListener::bind("127.0.0.1:0")?;
    socket.set_nonblocking(true)?;
    let address = socket.local_addr()?;
    let mut runtime = match threads {
        Threads::One => Builder::new_current_thread(),
        Threads::PerCore => Builder::new_multi_thread(),
    };
    let runtime = runtime.enable_io().build()?;
    std::thread::spawn(move || runtime.block_on(accept(socket)));
    Ok(System {
        endpoints: vec![Endpoint::Empty(address)],
        processes: vec![std::process::id()],
    })
}

async fn accept(socket: std::net::TcpListener) -> Result<()> {
    let listener = TcpListener::from_std(socket)?;
    loop {
        let (stream, _) = listener.accept().await?;
        stream.set_nodelay(true)?;
        let (stream, service) = (TokioIo::new(stream), service_fn(respond));
        tokio::spawn(http1::Builder::new().serve_connection(stream, service));
    }
}

async fn respond(request: Request<Incoming>) -> hyper::Result<Response<String>> {
    // Reading the body keeps the connection reusable.
    request.into_body().collect().await?;
    Ok(Response::default())
}
