//! A loopback proxy in front of one node's peer port, which can hold traffic back.

use std::collections::BTreeSet;
use std::io::{self, Read, Write};
use std::net::{Shutdown, SocketAddr, TcpListener, TcpStream};
use std::sync::{Arc, Mutex};
use std::thread;
use std::time::Duration;

pub(super) struct Proxy {
    pub(super) address: SocketAddr,
    pub(super) route: Arc<Mutex<Route>>,
}

#[derive(Default)]
pub(super) struct Route {
    pub(super) target: Option<SocketAddr>,
    /// The nodes whose connections stall. As with TCP, their bytes arrive once the network heals.
    pub(super) blocked: BTreeSet<u32>,
    /// The number of bytes, in either direction, after which a connection stalls.
    pub(super) bytes_max: Option<usize>,
    is_closed: bool,
}

impl Route {
    fn stalls(&self, caller: u32, bytes: usize) -> bool {
        self.blocked.contains(&caller) || self.bytes_max.is_some_and(|limit| bytes > limit)
    }
}

impl Proxy {
    pub(super) fn start() -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let proxy = Self {
            address: listener.local_addr().unwrap(),
            route: Arc::default(),
        };
        let route = proxy.route.clone();
        thread::spawn(move || {
            for client in listener.incoming().flatten() {
                if route.lock().unwrap().is_closed {
                    break;
                }
                let route = route.clone();
                thread::spawn(move || forward(&client, &route));
            }
        });
        proxy
    }
}

impl Drop for Proxy {
    fn drop(&mut self) {
        if let Ok(mut route) = self.route.lock() {
            *route = Route {
                is_closed: true,
                ..Route::default()
            };
        }
        // Wakes the accepting thread.
        TcpStream::connect(self.address).ok();
    }
}

fn forward(client: &TcpStream, route: &Mutex<Route>) -> io::Result<()> {
    let caller = caller(client).ok_or(io::ErrorKind::InvalidData)?;
    let target = route.lock().unwrap().target;
    let server = &TcpStream::connect(target.ok_or(io::ErrorKind::NotConnected)?)?;
    let copy = |mut from: &TcpStream, mut to: &TcpStream| {
        to.set_nodelay(true)?;
        let (mut buffer, mut total) = ([0; 16 << 10], 0);
        loop {
            let length = from.read(&mut buffer).unwrap_or(0);
            total += length;
            while route.lock().unwrap().stalls(caller, total) {
                thread::sleep(Duration::from_millis(50));
            }
            if length == 0 || to.write_all(&buffer[..length]).is_err() {
                return to.shutdown(Shutdown::Both);
            }
        }
    };
    thread::scope(|scope| {
        scope.spawn(|| copy(server, client));
        copy(client, server)
    })
}

/// Reads the dialling node's id from the server name in its TLS ClientHello.
fn caller(client: &TcpStream) -> Option<u32> {
    let mut hello = [0; 4096];
    client.peek(&mut hello).ok()?;
    let hello = String::from_utf8_lossy(&hello);
    hello.split_once("from-")?.1.split_once('.')?.0.parse().ok()
}
