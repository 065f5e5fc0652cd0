//! The dialling side of a connection.

use std::collections::HashMap;
use std::convert::Infallible;
use std::io;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use ringlab_core::ring::NodeId;
use ringlab_wire::{Call, Frame, Hello, Packet, Reply, Request, Response};
use tokio::net::TcpStream;
use tokio::sync::oneshot;
use tokio::time::timeout;

use super::connection::{
    Connection, Reader, SendQueue, check_level, invalid, promptly, unexpected_frame,
};
use super::founding::OTHER_FOUNDING;
use super::{Founding, Network, lock};
use crate::api_error::{self, ApiError, ApiResult, Code, Remedy};

/// Outlasts the deadlines that the receiver applies to an operator's request.
const CALL_TIME_MAX: Duration = Duration::from_secs(50);

/// What senders share with the task that runs a connection.
pub(super) struct Session {
    pub(super) queue: SendQueue,
    address: String,
    next_call: AtomicU64,
    /// `None` once the connection has ended.
    pending: Mutex<Option<HashMap<u64, oneshot::Sender<Reply>>>>,
}

/// Fails a session's calls when it is dropped.
struct Closer<'a>(&'a Session);

impl Network {
    /// Connects to `address`, which must be node `to` if that is given.
    pub(super) async fn dial(
        self: &Arc<Self>,
        address: &str,
        to: Option<NodeId>,
    ) -> io::Result<Connection> {
        let from = self.local.get().cloned();
        let id = from.as_ref().map(|from| from.id);
        let hello = Frame::Hello(Hello {
            cluster: self.cluster.0,
            from,
            to,
        });
        let founding = self.founding().map(Founding::protocol_name);
        promptly(async {
            let socket = TcpStream::connect(address).await?;
            let stream = self.credentials.connect(socket, id, founding).await?;
            let mut connection = Connection::open(stream).await?;
            check_level(connection.level, "it").map_err(invalid)?;
            connection.writer.send(&hello).await?;
            match connection.reader.next().await? {
                Packet::Frame(Frame::Welcome(Some(peer))) => {
                    self.check_vouched_for(&peer).map_err(invalid)?;
                    self.learn(&peer).map_err(invalid)?;
                }
                Packet::Frame(Frame::Welcome(None)) => {}
                Packet::Frame(Frame::Refused(reason)) if reason == OTHER_FOUNDING => {
                    self.note_other_founding(address);
                    return Err(invalid("it belongs to a separately created cluster"));
                }
                Packet::Frame(Frame::Refused(reason)) => return Err(invalid(reason)),
                _ => return Err(unexpected_frame()),
            }
            Ok(connection)
        })
        .await
    }

    /// Exchanges addresses with whichever node is at `address`.
    pub(crate) async fn greet(self: &Arc<Self>, address: &str) -> io::Result<()> {
        self.dial(address, None).await.map(drop)
    }

    /// Sends one request on a connection of its own. The outer error is that of the connection.
    pub(crate) async fn call_once(
        self: &Arc<Self>,
        address: &str,
        request: Request,
    ) -> io::Result<ApiResult<Response>> {
        let connection = self.dial(address, None).await?;
        let session = Session::new(address);
        tokio::select! {
            reply = session.call(Call::Request(request)) => Ok(reply.and_then(into_response)),
            error = session.run(connection) => Err(error),
        }
    }
}

impl Session {
    pub(super) fn new(address: &str) -> Self {
        Self {
            queue: SendQueue::default(),
            address: address.to_owned(),
            next_call: AtomicU64::default(),
            pending: Mutex::new(Some(HashMap::new())),
        }
    }

    /// Runs the connection until it fails.
    pub(super) async fn run(&self, Connection { reader, writer, .. }: Connection) -> io::Error {
        let _closer = Closer(self);
        let Err(error) = tokio::try_join!(writer.drain(&self.queue), self.receive(reader));
        error
    }

    pub(super) async fn call(&self, call: Call) -> ApiResult<Reply> {
        let number = self.next_call.fetch_add(1, Ordering::Relaxed);
        let (reply, response) = oneshot::channel();
        let is_queued = lock(&self.pending).as_mut().is_some_and(|pending| {
            pending.retain(|_, caller| !caller.is_closed());
            pending.insert(number, reply);
            self.queue.push([Packet::Call(number, call.into())])
        });
        if !is_queued {
            return Err(unreachable_peer(&self.address));
        }
        match timeout(CALL_TIME_MAX, response).await {
            Ok(Ok(Reply::Response(Response::Failed(error)))) => {
                Err(api_error::from_json(&error).unwrap_or_else(unexpected_response))
            }
            Ok(Ok(response)) => Ok(response),
            _ => {
                let message = format!("{} did not answer", self.address);
                Err(Code::Timeout
                    .error(message)
                    .advise(Remedy::SeeStatus)
                    .uncertain_if(true))
            }
        }
    }

    async fn receive(&self, mut reader: Reader) -> io::Result<Infallible> {
        loop {
            match reader.next().await? {
                Packet::Frame(Frame::Heartbeat) => {}
                Packet::Reply(number, reply) => {
                    if let Some(pending) = &mut *lock(&self.pending)
                        && let Some(caller) = pending.remove(&number)
                    {
                        // The caller may have given up.
                        let _ = caller.send(*reply);
                    }
                }
                _ => return Err(unexpected_frame()),
            }
        }
    }
}

impl Drop for Closer<'_> {
    fn drop(&mut self) {
        *lock(&self.0.pending) = None;
    }
}

/// Unwraps the reply to a [`Call::Request`].
pub(super) fn into_response(reply: Reply) -> ApiResult<Response> {
    match reply {
        Reply::Response(response) => Ok(response),
        _ => Err(unexpected_response()),
    }
}

pub(super) fn unreachable_peer(address: &str) -> ApiError {
    Code::Unavailable
        .error(format!("cannot reach {address}"))
        .advise(Remedy::SeeStatus)
}

pub(crate) fn unexpected_response() -> ApiError {
    let message = "a peer sent an unexpected response; run the same release on every node";
    Code::Internal.error(message).uncertain_if(true)
}
