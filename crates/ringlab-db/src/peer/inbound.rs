//! The accepting side of a connection.

use std::collections::VecDeque;
use std::convert::Infallible;
use std::io;
use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use ringlab_core::store::PeerMessage;
use ringlab_wire::{Call, Contact, Frame, Hello, Packet, Reply, Response};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::oneshot;
use tokio::task::{AbortHandle, JoinSet};

use super::connection::{
    Connection, Reader, SendQueue, check_level, invalid, promptly, unexpected_frame,
};
use super::{CALLS_MAX, Founding, Network, lock};
use crate::api_error::{self, ApiResult, Code};
use crate::config::NODES_MAX;
use crate::driver::Job;

/// Maximum number of unauthenticated connections. A further one displaces the oldest, so that idle
/// connections cannot keep peers out.
const HANDSHAKES_MAX: usize = 128;
/// Maximum number of authenticated connections.
const CONNECTIONS_MAX: usize = 512;
const DIAL_POLL: Duration = Duration::from_millis(5);
const ACCEPT_RETRY: Duration = Duration::from_millis(100);
const BUSY: &str = "a peer is busy; try again later";

impl Network {
    pub(super) async fn accept(self: Arc<Self>, socket: TcpListener) {
        let (mut handshakes, mut connections) = (JoinSet::new(), JoinSet::new());
        let mut by_age = VecDeque::<AbortHandle>::new();
        loop {
            tokio::select! {
                accepted = socket.accept() => {
                    let Ok((stream, from)) = accepted else {
                        tokio::time::sleep(ACCEPT_RETRY).await;
                        continue;
                    };
                    by_age.retain(|handshake| !handshake.is_finished());
                    if by_age.len() >= HANDSHAKES_MAX && let Some(oldest) = by_age.pop_front() {
                        oldest.abort();
                    }
                    let handshake = self.clone().handshake(stream, from.ip());
                    by_age.push_back(handshakes.spawn(promptly(handshake)));
                }
                Some(finished) = handshakes.join_next() => match finished {
                    Ok(Ok((connection, from))) if connections.len() < CONNECTIONS_MAX => {
                        connections.spawn(self.clone().serve(connection, from));
                    }
                    // The dialling side reports this, and strangers must not fill the log.
                    Ok(Err(error)) => tracing::debug!(%error, "refused a peer connection"),
                    _ => {}
                },
                Some(_) = connections.join_next() => {}
            }
        }
    }

    async fn handshake(
        self: Arc<Self>,
        socket: TcpStream,
        from: IpAddr,
    ) -> io::Result<(Connection, Option<Contact>)> {
        let on_stranger = |node| lock(&self.strangers).observe(node, from);
        let (stream, protocols) = self.credentials.accept(socket, on_stranger).await?;
        let founding = protocols
            .iter()
            .find_map(|name| Founding::from_protocol_name(name));
        let mut connection = Connection::open(stream).await?;
        let Packet::Frame(Frame::Hello(hello)) = connection.reader.next().await? else {
            return Err(unexpected_frame());
        };
        if let Err(reason) = self.check(&hello, connection.level, founding) {
            connection
                .writer
                .send(&Frame::Refused(reason.clone()))
                .await?;
            return Err(invalid(reason));
        }
        let welcome = Frame::Welcome(self.local.get().cloned());
        connection.writer.send(&welcome).await?;
        Ok((connection, hello.from))
    }

    /// Words a refusal for the log of the side that dialled.
    fn check(
        self: &Arc<Self>,
        hello: &Hello,
        level: u8,
        founding: Option<Founding>,
    ) -> Result<(), String> {
        if hello.cluster != self.cluster.0 {
            return Err(format!("it belongs to cluster {:016x}", self.cluster.0));
        }
        self.check_founding(hello, founding)?;
        // Even a member that is too old shows that this process must not found a cluster.
        if hello.to.is_some() && self.local.get().is_none() {
            let mut callers = lock(&self.callers);
            if callers.len() < NODES_MAX as usize {
                callers.extend(hello.from.iter().map(|from| from.address.clone()));
            }
        }
        check_level(level, "this process")?;
        match (hello.to, self.local.get()) {
            (Some(_), None) => Err("it is starting, or waiting to join".to_owned()),
            (Some(to), Some(local)) if to != local.id => {
                Err(format!("it is node {}, not node {}", local.id.0, to.0))
            }
            _ => hello.from.iter().try_for_each(|from| {
                self.check_vouched_for(from)?;
                self.learn(from)
            }),
        }
    }

    async fn serve(
        self: Arc<Self>,
        Connection { reader, writer, .. }: Connection,
        from: Option<Contact>,
    ) {
        let queue = Arc::new(SendQueue::default());
        let Err(error) = tokio::try_join!(writer.drain(&queue), self.receive(reader, from, &queue));
        tracing::debug!(%error, "a peer disconnected");
    }

    async fn receive(
        self: &Arc<Self>,
        mut reader: Reader,
        from: Option<Contact>,
        queue: &Arc<SendQueue>,
    ) -> io::Result<Infallible> {
        // Replies travel on this side's connection, and would be dropped until that is open.
        let link = || self.link(from.as_ref()?.id);
        while link().is_some_and(|link| link.is_dialling()) {
            tokio::time::sleep(DIAL_POLL).await;
        }
        let mut calls = JoinSet::new();
        loop {
            while calls.try_join_next().is_some() {}
            let mut messages = Vec::new();
            while let Some(packet) = reader.next_buffered()? {
                match packet {
                    Packet::Frame(Frame::Heartbeat) => {}
                    Packet::Frame(Frame::Message(message)) => messages.push(message),
                    Packet::Call(number, _) if calls.len() >= CALLS_MAX => {
                        respond(queue, number, Err(self.refused_calls.refuse(BUSY)));
                    }
                    Packet::Call(number, call) => {
                        // A response shows that the node has all earlier messages.
                        self.deliver(from.as_ref(), std::mem::take(&mut messages))?;
                        let (network, queue) = (self.clone(), queue.clone());
                        calls.spawn(async move {
                            respond(&queue, number, network.dispatch(*call).await);
                        });
                    }
                    _ => return Err(unexpected_frame()),
                }
            }
            self.deliver(from.as_ref(), messages)?;
            reader.fill().await?;
        }
    }

    /// Fails once another run of the sender has taken its place.
    fn deliver(
        self: &Arc<Self>,
        from: Option<&Contact>,
        messages: Vec<PeerMessage>,
    ) -> io::Result<()> {
        let Some(from) = from else {
            return Ok(());
        };
        self.learn_hearsay(from).map_err(invalid)?;
        if !messages.is_empty()
            && let Some(mailbox) = &*lock(&self.mailbox)
        {
            // The protocols tolerate the loss if the node is overloaded or has stopped.
            let _ = mailbox.send(Job::Messages {
                from: from.id,
                messages,
            });
        }
        Ok(())
    }

    async fn dispatch(&self, call: Call) -> ApiResult<Reply> {
        let (reply, response) = oneshot::channel();
        let queued = self.calls.try_send((call, reply));
        queued.map_err(|_| self.refused_calls.refuse(BUSY))?;
        let stopped = |_| Err(Code::Unavailable.error("a peer stopped").uncertain_if(true));
        response.await.unwrap_or_else(stopped)
    }
}

fn respond(queue: &SendQueue, number: u64, result: ApiResult<Reply>) {
    let failed = |error| Reply::Response(Response::Failed(api_error::to_json(&error)));
    let reply = result.unwrap_or_else(failed);
    queue.push([Packet::Reply(number, reply.into())]);
}
