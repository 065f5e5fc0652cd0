//! Minimal clients for the three protocols. The generator shares its cores with the servers, so
//! the work that a full client library does would narrow the differences between them.

mod grpc;
pub(crate) mod http;
mod resp;

use std::net::SocketAddr;

use anyhow::{Context, Result, bail};
use tokio::net::TcpStream;

use crate::load::Pair;

#[derive(Clone, Copy)]
pub(crate) enum Endpoint {
    Ringlab(SocketAddr),
    /// An HTTP server that stores nothing.
    Empty(SocketAddr),
    Etcd(SocketAddr),
    Valkey(SocketAddr),
}

impl Endpoint {
    pub(crate) async fn connect(self) -> Result<Connection> {
        let (Self::Ringlab(address)
        | Self::Empty(address)
        | Self::Etcd(address)
        | Self::Valkey(address)) = self;
        let stream = TcpStream::connect(address).await;
        let stream = stream.with_context(|| format!("cannot connect to {address}"))?;
        stream.set_nodelay(true)?;
        Ok(match self {
            Self::Ringlab(_) => Connection::Http(http::Client::new(stream)),
            Self::Empty(_) => Connection::Empty(http::Client::new(stream)),
            Self::Etcd(_) => Connection::Grpc(grpc::Client::new(stream).await?),
            Self::Valkey(_) => Connection::Resp(resp::Client::new(stream)),
        })
    }
}

pub(crate) enum Connection {
    Http(http::Client),
    Empty(http::Client),
    Grpc(grpc::Client),
    Resp(resp::Client),
}

impl Connection {
    pub(crate) async fn put(&mut self, key: &str, value: &[u8]) -> Result<()> {
        match self {
            Self::Http(client) | Self::Empty(client) => client.put(key, value).await,
            Self::Grpc(client) => client.put(key, value).await,
            Self::Resp(client) => client.put(key, value).await,
        }
    }

    /// Stores all of `pairs` with one request.
    pub(crate) async fn put_all(&mut self, pairs: &[Pair]) -> Result<()> {
        match self {
            Self::Http(client) => client.put_all(pairs).await,
            _ => bail!("batches are measured only on Ringlab"),
        }
    }

    /// Reads `key` and fails unless it has `value`.
    pub(crate) async fn verify(&mut self, key: &str, value: &[u8]) -> Result<()> {
        match self {
            Self::Http(client) => client.verify(key, value).await,
            Self::Empty(client) => client.verify(key, &[]).await,
            Self::Grpc(client) => client.verify(key, value).await,
            Self::Resp(client) => client.verify(key, value).await,
        }
    }
}
