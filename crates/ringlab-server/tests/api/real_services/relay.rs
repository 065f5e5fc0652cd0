//! A proxy between a gateway and Valkey, which can lose or hold what it is sent.

use std::io::{self, Read, Write};
use std::net::{Shutdown, TcpListener, TcpStream};
use std::sync::atomic::Ordering::SeqCst;
use std::sync::atomic::{AtomicBool, AtomicU16, AtomicU32};
use std::sync::{Arc, Mutex};
use std::thread;
use std::time::Duration;

use ringlab_testkit::{Node, wait_until};

use super::gateway;
use crate::harness::TestServer;

#[derive(Default)]
pub(super) struct Relay {
    /// The port that new connections lead to, or 0 to leave them unanswered.
    pub(super) target: AtomicU16,
    /// Unless this is 0, it changes places with `target` after each new connection.
    pub(super) alternate: AtomicU16,
    /// Raising this makes the open connections lose their data, without closing them.
    pub(super) epoch: AtomicU32,
    /// Set to deliver the next script but lose its connection's replies.
    pub(super) loses_next_reply: AtomicBool,
    /// How many milliseconds each `READONLY` error takes to reach the gateway.
    pub(super) refusal_delay: AtomicU32,
    /// The next command with this text is held back.
    trap: Mutex<Option<(&'static str, Hold)>>,
    /// That command, and its connection to the server.
    held: Mutex<Option<(Vec<u8>, TcpStream)>>,
    clients: Mutex<Vec<TcpStream>>,
}

/// What the gateway sees of a connection whose command is held back.
#[derive(Clone, Copy)]
pub(super) enum Hold {
    Closed,
    Silent,
    /// The relay answers with this error, and passes on later commands.
    Error(&'static str),
}

impl Relay {
    /// Returns a relay to `node`, and a gateway that goes through it.
    pub(super) fn start(node: &Node) -> (Arc<Self>, TestServer) {
        let (relay, url) = Self::listen(node);
        (relay, gateway(url))
    }

    /// Returns a relay to `node`, and its URL.
    pub(super) fn listen(node: &Node) -> (Arc<Self>, String) {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let address = listener.local_addr().unwrap().to_string();
        let relay = Arc::new(Self::default());
        relay.target.store(node.port, SeqCst);
        let shared = relay.clone();
        thread::spawn(move || {
            for client in listener.incoming().flatten() {
                let (relay, port) = (shared.clone(), shared.next_target());
                thread::spawn(move || relay.forward(&client, port));
            }
        });
        (relay, node.url().replace(&node.address(), &address))
    }

    pub(super) fn hold_next(&self, text: &'static str, hold: Hold) {
        *self.trap.lock().unwrap() = Some((text, hold));
    }

    /// Closes the open connections. The gateway notices at its next command on each.
    pub(super) fn close_connections(&self) {
        for client in self.clients.lock().unwrap().drain(..) {
            // This fails if the gateway has closed it already.
            client.shutdown(Shutdown::Both).ok();
        }
    }

    /// Sends the held command on to the server.
    pub(super) fn deliver(&self) {
        let (bytes, mut server) = self.held.lock().unwrap().take().expect("a command is held");
        server.write_all(&bytes).unwrap();
    }

    fn next_target(&self) -> u16 {
        let port = self.target.load(SeqCst);
        if self.alternate.load(SeqCst) != 0 {
            self.target.store(self.alternate.swap(port, SeqCst), SeqCst);
        }
        port
    }

    fn forward(&self, mut client: &TcpStream, port: u16) -> io::Result<()> {
        let epoch = self.epoch.load(SeqCst);
        let server = &match port {
            0 => return io::copy(&mut client, &mut io::sink()).map(drop),
            port => TcpStream::connect(("127.0.0.1", port))?,
        };
        self.clients.lock().unwrap().push(client.try_clone()?);
        let loses_replies = AtomicBool::new(false);
        let is_reply_due = Mutex::new(false);
        let copy = |is_reply: bool, mut from: &TcpStream, mut to: &TcpStream| {
            let mut buffer = [0; 4096];
            while let Ok(length @ 1..) = from.read(&mut buffer) {
                let bytes = &buffer[..length];
                let sends = |text| !is_reply && String::from_utf8_lossy(bytes).contains(text);
                let trap = self.trap.lock().unwrap().take_if(|(text, _)| sends(*text));
                if let Some((_, hold)) = trap {
                    *self.held.lock().unwrap() = Some((bytes.to_vec(), to.try_clone()?));
                    match hold {
                        Hold::Closed => return from.shutdown(Shutdown::Both),
                        Hold::Silent => return Ok(()),
                        Hold::Error(error) => {
                            // The gateway may test the connection just before a write, without waiting.
                            // If this error overtook that reply, each command would get the other's.
                            wait_until("the server replies", || !*is_reply_due.lock().unwrap());
                            let commands = 1 + usize::from(sends("INFO"));
                            from.write_all(format!("-{error}\r\n").repeat(commands).as_bytes())?;
                        }
                    }
                    continue;
                }
                if sends("EVAL") && self.loses_next_reply.swap(false, SeqCst) {
                    loses_replies.store(true, SeqCst);
                }
                if is_reply && bytes.starts_with(b"-READONLY") {
                    let millis = self.refusal_delay.load(SeqCst);
                    thread::sleep(Duration::from_millis(millis.into()));
                }
                let is_lost = is_reply && loses_replies.load(SeqCst);
                // The lock is held while a reply is written, because the next command can follow at once.
                let mut is_due = is_reply_due.lock().unwrap();
                *is_due = !is_reply;
                let _writing = is_reply.then_some(is_due);
                if self.epoch.load(SeqCst) == epoch && !is_lost {
                    to.write_all(bytes)?;
                }
            }
            to.shutdown(Shutdown::Both)
        };
        thread::scope(|scope| {
            scope.spawn(|| copy(true, server, client));
            copy(false, client, server)
        })
    }
}
