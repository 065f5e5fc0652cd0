//! Reads of a key that another client writes between the gateway's commands.

use std::io::{self, BufRead, BufReader, Read, Write};
use std::net::{TcpListener, TcpStream};
use std::thread;

use redis::{Client, Cmd};
use ringlab_testkit::Node;

use super::gateway;
use crate::harness::TestServer;

/// The commands that the other client runs just before and just after each `GETRANGE` of `lock`.
type Interruption = [&'static [&'static str]; 2];

/// Starts a gateway whose commands reach `node` one at a time.
fn interrupted_gateway(node: &Node, interruption: Interruption) -> TestServer {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let relay = listener.local_addr().unwrap().to_string();
    let (other, address) = (Client::open(node.url()).unwrap(), node.address());
    thread::spawn(move || {
        for client in listener.incoming().flatten() {
            let (other, address) = (other.clone(), address.clone());
            thread::spawn(move || forward(&client, &address, other, interruption));
        }
    });
    gateway(node.url().replace(&node.address(), &relay))
}

fn forward(
    mut client: &TcpStream,
    address: &str,
    mut other: Client,
    [before, after]: Interruption,
) -> io::Result<()> {
    let mut server = &TcpStream::connect(address)?;
    let (mut commands, mut replies) = (BufReader::new(client), BufReader::new(server));
    loop {
        let command = read_message(&mut commands)?;
        let text = String::from_utf8_lossy(&command);
        let is_interrupted = text.contains("GETRANGE") && text.contains("lock");
        let mut interrupt = |words| {
            if is_interrupted {
                Cmd::new().arg(words).exec(&mut other).unwrap();
            }
        };
        interrupt(before);
        server.write_all(&command)?;
        let reply = read_message(&mut replies)?;
        interrupt(after);
        client.write_all(&reply)?;
    }
}

/// Returns the bytes of one command or reply.
fn read_message(reader: &mut impl BufRead) -> io::Result<Vec<u8>> {
    let mut line = String::new();
    reader.read_line(&mut line)?;
    let (kind, rest) = line
        .split_at_checked(1)
        .ok_or(io::ErrorKind::UnexpectedEof)?;
    let mut message = line.as_bytes().to_vec();
    match (kind, rest.trim_end().parse::<u64>()) {
        ("$", Ok(length)) => drop(reader.take(length + 2).read_to_end(&mut message)?),
        ("*", Ok(count)) => {
            for _ in 0..count {
                message.extend(read_message(reader)?);
            }
        }
        _ => {}
    }
    Ok(message)
}

#[test]
#[ignore = "needs other servers"]
fn a_key_that_is_missing_for_an_instant_is_not_read_as_empty() {
    for node in [Node::start(&[]), Node::start_oldest(&[])] {
        for rule in ["+@all", "-multi", "-exec"] {
            node.run(("ACL", "SETUSER", "default", "+@all", rule));
            node.run(("SET", "lock", "ada"));
            let server = interrupted_gateway(&node, [&["DEL", "lock"], &["SET", "lock", "ben"]]);
            assert_eq!(server.get("lock").assert(200).text(), "ben", "{rule}");
        }
    }
}

#[test]
#[ignore = "needs other servers"]
fn a_value_does_not_get_the_deadline_of_another() {
    let node = Node::start(&[]);
    node.run(("SET", "lock", "ada"));
    let writes: Interruption = [
        &["SET", "lock", "ben", "EX", "3600"],
        &["SET", "lock", "cyd"],
    ];
    let read = interrupted_gateway(&node, writes).get("lock");
    assert_eq!((read.text(), read.expires_at()), ("cyd".into(), None));
}

#[test]
#[ignore = "needs other servers"]
fn a_full_redis_takes_reads_although_it_refuses_transactions() {
    let node = Node::start_oldest(&[]);
    let server = gateway(node.url());
    server.put("empty", "").assert(204);
    server.put("a?ttl=3600", "tea").assert(204);
    node.run(("CONFIG", "SET", "maxmemory", 1));
    assert_eq!(server.get("empty").assert(200).text(), "");
    assert!(server.get("a").assert(200).expires_at().is_some());
    server.get("missing").assert(404);
}
