//! The TLS handshakes between peers.

use std::io;
use std::sync::Arc;

use ringlab_core::ring::NodeId;
use ringlab_wire::negotiated_level;
use tokio::net::TcpStream;
use tokio_rustls::rustls::server::Acceptor;
use tokio_rustls::rustls::{self, AlertDescription, ServerConfig};
use tokio_rustls::{LazyConfigAcceptor, TlsConnector, TlsStream};

use super::connection::invalid;
use super::mismatch::Mismatch;

/// Every certificate is valid for the names in this domain, whatever its host's address.
pub(super) const DOMAIN: &str = "ringlab.invalid";

pub(super) type Stream = TlsStream<TcpStream>;

pub(super) struct Credentials {
    pub(super) server: Arc<ServerConfig>,
    pub(super) connector: TlsConnector,
}

impl Credentials {
    /// Shakes hands as the node `from`, and offers `extra_protocol` besides the protocol levels.
    pub(super) async fn connect(
        &self,
        socket: TcpStream,
        from: Option<NodeId>,
        extra_protocol: Option<Vec<u8>>,
    ) -> io::Result<Stream> {
        let name = server_name(from).try_into().map_err(invalid)?;
        let mut protocols = self.connector.config().alpn_protocols.clone();
        protocols.extend(extra_protocol);
        let stream = self.connector.with_alpn(protocols).connect(name, socket);
        Ok(stream.await.map_err(explain)?.into())
    }

    /// Answers a handshake, and also returns the protocols that the caller offered. If the caller is a
    /// node with another secret, `on_stranger` gets its id.
    pub(super) async fn accept(
        &self,
        socket: TcpStream,
        on_stranger: impl FnOnce(NodeId),
    ) -> io::Result<(Stream, Vec<Vec<u8>>)> {
        let start = LazyConfigAcceptor::new(Acceptor::default(), socket).await?;
        let caller = start.client_hello().server_name().and_then(dialling_node);
        let offered = start.client_hello().alpn().into_iter().flatten();
        let protocols = offered.map(<[u8]>::to_vec).collect();
        let stream = start.into_stream(self.server.clone()).await;
        if let (Err(error), Some(caller)) = (&stream, caller)
            && has_other_secret(error)
        {
            on_stranger(caller);
        }
        Ok((stream?.into(), protocols))
    }
}

/// Turns Nagle's algorithm off, and returns the level that the handshake agreed on.
pub(super) fn prepare(stream: &Stream) -> io::Result<u8> {
    let (socket, session) = stream.get_ref();
    socket.set_nodelay(true)?;
    Ok(negotiated_level(session.alpn_protocol()))
}

/// Returns the name that a process asks for. It is not encrypted, so proxies and packet captures can
/// tell who is dialling.
fn server_name(from: Option<NodeId>) -> String {
    format!("from-{}.{DOMAIN}", from.map_or(0, |id| id.0))
}

/// Inverts [`server_name`].
fn dialling_node(name: &str) -> Option<NodeId> {
    let id = name.strip_prefix("from-")?.strip_suffix(DOMAIN)?;
    let id = id.strip_suffix('.')?.parse().ok()?;
    (id != 0).then_some(NodeId(id))
}

fn has_other_secret(error: &io::Error) -> bool {
    matches!(
        error.get_ref().and_then(|cause| cause.downcast_ref()),
        Some(
            rustls::Error::InvalidCertificate(_)
                | rustls::Error::AlertReceived(
                    AlertDescription::DecryptError
                        | AlertDescription::BadCertificate
                        | AlertDescription::UnknownCA
                )
        )
    )
}

fn explain(error: io::Error) -> io::Error {
    let mismatch = match error.get_ref().and_then(|cause| cause.downcast_ref()) {
        Some(rustls::Error::InvalidCertificate(_)) => Mismatch::OtherSecret,
        Some(rustls::Error::InvalidMessage(_)) => Mismatch::NoPeerPort,
        _ => return error,
    };
    io::Error::new(io::ErrorKind::InvalidData, mismatch)
}
