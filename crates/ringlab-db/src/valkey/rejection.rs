//! Finds out why a server has closed a new connection.
//!
//! A Valkey that has reached `maxclients` sends one error and closes the connection. redis-rs drops
//! that error, because it expects a reply to each command of its handshake.

use std::io;
use std::time::Duration;

use redis::RedisError;
use tokio::io::{AsyncBufReadExt, AsyncReadExt, BufReader};
use tokio::net::TcpStream;
use tokio::time::timeout;

use super::endpoint::Address;

pub(super) const AT_MAXCLIENTS: &str =
    "it has reached maxclients; raise that setting, or disconnect other clients";
const UNEXPLAINED: &str = "it closed a new connection without an answer, as a server at \
                           maxclients or a proxy without a server does";
/// How long to wait for Valkey's `maxclients` error on a new connection. A server that is below that
/// limit again sends nothing, so the wait must end by itself.
const WAIT_MAX: Duration = Duration::from_millis(300);
const ERROR_BYTES_MAX: u64 = 256;
const MAXCLIENTS_REPLY: &str = "max number of clients";

/// Returns whether `error`, which a new connection gave, means that the server accepted and closed it.
pub(super) fn is_rejection(error: &RedisError) -> bool {
    let was_closed = error.is_connection_dropped() && !error.is_connection_refusal();
    was_closed || error.to_string().contains(MAXCLIENTS_REPLY)
}

/// Connects to `address` without sending anything, and returns an error that explains its rejection.
pub(super) async fn explain(address: &Address, uses_tls: bool) -> io::Error {
    // Valkey then closes the connection before the handshake, so it cannot send its error.
    if uses_tls {
        return io::Error::other(UNEXPLAINED);
    }
    let greeting = timeout(WAIT_MAX, read_greeting(address)).await;
    io::Error::other(match greeting {
        Ok(Ok(line)) if line.contains(MAXCLIENTS_REPLY) => AT_MAXCLIENTS,
        _ => UNEXPLAINED,
    })
}

async fn read_greeting(address: &Address) -> io::Result<String> {
    let stream = TcpStream::connect((address.host.as_str(), address.port)).await?;
    let mut line = String::new();
    BufReader::new(stream.take(ERROR_BYTES_MAX))
        .read_line(&mut line)
        .await?;
    Ok(line)
}
