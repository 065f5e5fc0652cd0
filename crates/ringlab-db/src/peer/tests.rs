use std::net::Ipv4Addr;
use std::time::Duration;

use ringlab_wire::{FRAME_BYTES_MAX, Frame, Hello, LEVEL, Packet};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio_rustls::rustls::pki_types::{ServerName, UnixTime};
use tokio_rustls::rustls::time_provider::TimeProvider;

use super::connection::{Connection, QUEUE_BYTES_MAX, SendQueue};
use super::*;

struct Process {
    network: Arc<Network>,
    contact: Contact,
    _tasks: Tasks,
}

impl Process {
    fn start(secret: &Secret, id: u32, instance: u64, generation: u64) -> Self {
        let socket = crate::socket::listen((Ipv4Addr::LOCALHOST, 0).into()).unwrap();
        let address = socket.local_addr().unwrap().to_string();
        let contact = Contact {
            id: NodeId(id),
            instance,
            generation,
            address,
        };
        let (network, _, tasks) = Network::start(socket, secret);
        network.connect(contact.clone(), &[]);
        Self {
            network,
            contact,
            _tasks: tasks,
        }
    }

    async fn dial(&self, other: &Self, id: u32) -> Result<(), String> {
        let dialled = self
            .network
            .dial(&other.contact.address, Some(NodeId(id)))
            .await;
        dialled.map(drop).map_err(|error| error.to_string())
    }

    /// Sends `bytes` over TLS, and returns all that arrives until the connection is closed.
    async fn exchange(&self, connector: &tokio_rustls::TlsConnector, bytes: &[u8]) -> Vec<u8> {
        let socket = TcpStream::connect(&self.contact.address).await.unwrap();
        let name = ServerName::try_from("from-0.ringlab.invalid").unwrap();
        let (mut stream, mut reply) = (connector.connect(name, socket).await.unwrap(), Vec::new());
        stream.write_all(bytes).await.ok();
        stream.read_to_end(&mut reply).await.ok();
        reply
    }
}

#[tokio::test]
async fn the_handshake_checks_the_cluster_and_both_node_ids() {
    let mut secret = Secret::generate(ClusterId(7));
    let (one, two) = (
        Process::start(&secret, 1, 10, 1),
        Process::start(&secret, 2, 20, 1),
    );
    assert_eq!(two.dial(&one, 1).await, Ok(()));
    assert_eq!(
        two.dial(&one, 3).await.unwrap_err(),
        "it is node 1, not node 3"
    );

    let namesake = Process::start(&secret, 2, 21, 9);
    assert!(
        namesake
            .dial(&one, 1)
            .await
            .unwrap_err()
            .contains(&two.contact.address)
    );
    let restarted = Process::start(&secret, 2, 20, 2);
    assert_eq!(restarted.dial(&one, 1).await, Ok(()));
    assert!(
        two.dial(&one, 1)
            .await
            .unwrap_err()
            .contains(&restarted.contact.address)
    );

    secret.cluster = ClusterId(8);
    let foreign = Process::start(&secret, 3, 30, 1);
    assert!(
        foreign
            .dial(&one, 1)
            .await
            .unwrap_err()
            .contains("belongs to cluster")
    );
}

#[tokio::test]
async fn a_founding_passes_only_to_a_node_that_knows_the_caller() {
    let secret = Secret::generate(ClusterId(7));
    let start = |id: u32, founding: Option<u64>| {
        let process = Process::start(&secret, id, id.into(), 1);
        founding.inspect(|&number| process.network.adopt_founding(Founding(number)));
        process
    };
    let (founder, other, legacy) = (start(1, Some(5)), start(4, Some(6)), start(8, None));
    // The node ids differ, so only the founding keeps these apart.
    assert!(other.network.greet(&founder.contact.address).await.is_err());
    assert!(
        founder
            .network
            .greet(&legacy.contact.address)
            .await
            .is_err()
    );
    assert!(legacy.network.greet(&other.contact.address).await.is_err());
    assert_eq!(legacy.network.other_founding(), None);
    assert!(founder.dial(&legacy, 2).await.is_err());
    for process in [&founder, &other, &legacy] {
        assert!(process.network.other_founding().is_some());
        assert_eq!(process.network.links().len(), 0);
    }

    let joiner = start(2, None);
    assert_eq!(joiner.dial(&founder, 1).await, Ok(()));
    assert_eq!(founder.dial(&joiner, 2).await, Ok(()));
    assert_eq!(joiner.network.founding(), Some(Founding(5)));
}

#[tokio::test]
async fn an_earlier_run_is_accepted_once_the_later_one_is_unreachable() {
    let secret = Secret::generate(ClusterId(7));
    let [one, earlier, later] = [(1, 1), (2, 1), (2, 9)]
        .map(|(id, generation)| Process::start(&secret, id, id.into(), generation));
    assert_eq!(later.dial(&one, 1).await, Ok(()));
    let stale = later.contact.clone();
    drop(later);
    let accepted = async {
        while earlier.dial(&one, 1).await.is_err() {
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
    };
    let patience = Duration::from_secs(60);
    tokio::time::timeout(patience, accepted).await.unwrap();
    // Other members may still report the later run.
    one.network.learn_all(&[stale]);
    assert_eq!(
        one.network.link(NodeId(2)).unwrap().contact,
        earlier.contact
    );
}

#[tokio::test]
async fn a_client_with_a_certificate_from_another_secret_receives_nothing() {
    let node = Process::start(&Secret::generate(ClusterId(7)), 1, 10, 1);
    let other = Secret::generate(ClusterId(7)).credentials().connector;
    let mut config = (**node.network.credentials.connector.config()).clone();
    config.client_auth_cert_resolver = other.config().client_auth_cert_resolver.clone();
    assert_eq!(
        node.exchange(&Arc::new(config).into(), b"\x01\0\0\0").await,
        b""
    );
}

#[tokio::test]
async fn certificates_are_valid_by_a_clock_that_was_reset() {
    #[derive(Debug)]
    struct Reset;

    impl TimeProvider for Reset {
        fn current_time(&self) -> Option<UnixTime> {
            Some(UnixTime::since_unix_epoch(Duration::ZERO))
        }
    }

    let node = Process::start(&Secret::generate(ClusterId(7)), 1, 10, 1);
    let mut config = (**node.network.credentials.connector.config()).clone();
    config.time_provider = Arc::new(Reset);
    let reply = node.exchange(&Arc::new(config).into(), b"\x02\0\0\0").await;
    assert_eq!(reply, 1_u32.to_le_bytes());
}

#[tokio::test]
async fn another_version_is_told_ours_and_disconnected() {
    let node = Process::start(&Secret::generate(ClusterId(7)), 1, 10, 1);
    let mut bytes = 2_u32.to_le_bytes().to_vec();
    let hello = Hello {
        cluster: 7,
        from: None,
        to: None,
    };
    Frame::Hello(hello).encode(&mut bytes).unwrap();
    let reply = node
        .exchange(&node.network.credentials.connector, &bytes)
        .await;
    assert_eq!(reply, 1_u32.to_le_bytes());
}

/// The ALPN identifiers of the releases at levels 1, 2 and 3.
const OLD_OFFERS: [&[&str]; 3] = [
    &[],
    &["ringlab/2", "ringlab/1"],
    &["ringlab/3", "ringlab/2", "ringlab/1"],
];

/// Returns the credentials of a release that offers `protocols`.
fn offering(secret: &Secret, protocols: &[&str]) -> Credentials {
    let own = secret.credentials();
    let (mut server, mut client) = ((*own.server).clone(), (**own.connector.config()).clone());
    server.alpn_protocols = protocols.iter().map(|&name| name.into()).collect();
    client.alpn_protocols.clone_from(&server.alpn_protocols);
    Credentials {
        server: Arc::new(server),
        connector: Arc::new(client).into(),
    }
}

/// Dials `node` as node 2, and returns the agreed level and the answer to its hello.
async fn call_with(caller: &Credentials, node: &Process) -> (u8, Packet) {
    let socket = TcpStream::connect(&node.contact.address).await.unwrap();
    let stream = caller.connect(socket, Some(NodeId(2)), None).await.unwrap();
    let mut connection = Connection::open(stream).await.unwrap();
    let hello = Frame::Hello(Hello {
        cluster: 7,
        from: None,
        to: Some(node.contact.id),
    });
    connection.writer.send(&hello).await.unwrap();
    (connection.level, connection.reader.next().await.unwrap())
}

/// Has `node` dial a process that welcomes everyone, and returns the agreed level.
async fn be_called_with(callee: &Credentials, node: &Process) -> Result<u8, String> {
    let listener = crate::socket::listen((Ipv4Addr::LOCALHOST, 0).into()).unwrap();
    let address = listener.local_addr().unwrap().to_string();
    let welcome = async {
        let (stream, _) = callee.accept(listener.accept().await?.0, drop).await?;
        let mut connection = Connection::open(stream).await?;
        connection.reader.next().await?;
        connection.writer.send(&Frame::Welcome(None)).await
    };
    let (dialled, _) = tokio::join!(node.network.dial(&address, None), welcome);
    let connection = dialled.map_err(|error| error.to_string())?;
    Ok(connection.level)
}

#[tokio::test]
async fn a_later_release_agrees_on_the_level_of_this_one() {
    let secret = Secret::generate(ClusterId(7));
    let node = Process::start(&secret, 1, 10, 1);
    let later = offering(&secret, &["ringlab/200", &format!("ringlab/{LEVEL}")]);
    let (level, answer) = call_with(&later, &node).await;
    assert!(matches!(answer, Packet::Frame(Frame::Welcome(Some(_)))));
    assert_eq!(level, LEVEL);
    assert_eq!(be_called_with(&later, &node).await, Ok(LEVEL));
}

#[tokio::test]
async fn an_older_peer_is_refused_with_the_upgrade_step_whichever_side_dials() {
    let secret = Secret::generate(ClusterId(7));
    let node = Process::start(&secret, 1, 10, 1);
    for (level, protocols) in (1..).zip(OLD_OFFERS) {
        let older = offering(&secret, protocols);
        let (_, Packet::Frame(Frame::Refused(told))) = call_with(&older, &node).await else {
            panic!("a caller of level {level} was not refused");
        };
        for reason in [told, be_called_with(&older, &node).await.unwrap_err()] {
            assert!(
                reason.contains(&format!("protocol level {level},")),
                "{reason}"
            );
            assert!(
                reason.contains("upgrade every such node to 1.1.0"),
                "{reason}"
            );
        }
    }
}

#[test]
fn the_send_queue_refuses_oversized_frames_and_a_backlog() {
    let queue = SendQueue::default();
    let push = |bytes| queue.push([Frame::Refused("x".repeat(bytes)).into()]);
    assert!(!push(FRAME_BYTES_MAX));
    assert!(push(QUEUE_BYTES_MAX / 2) && push(QUEUE_BYTES_MAX / 2));
    assert!(!push(1));
}

#[cfg(unix)]
#[test]
fn the_secret_is_private_never_overwritten_and_survives_an_editor() {
    use std::os::unix::fs::MetadataExt;

    let directory = tempfile::tempdir().unwrap();
    let (path, secret) = (
        directory.path().join("secret"),
        Secret::generate(ClusterId(7)),
    );
    secret.create(&path).unwrap();
    assert_eq!(path.metadata().unwrap().mode() & 0o777, 0o600);
    assert!(secret.create(&path).is_err());
    let text = std::fs::read_to_string(&path).unwrap();
    let edited = format!("\u{feff}{} \r\n\r\n", text.trim());
    assert_eq!(Secret::parse(&edited).unwrap().cluster, ClusterId(7));
    assert!(Secret::parse(&text[..text.len() - 5]).is_none());
}

#[test]
fn a_secret_in_utf_16_is_refused_with_that_cause() {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join("secret");
    Secret::generate(ClusterId(7)).create(&path).unwrap();
    let text = std::fs::read_to_string(&path).unwrap();
    for mark in ["", "\u{feff}"] {
        for to_bytes in [u16::to_le_bytes, u16::to_be_bytes] {
            let units = mark.encode_utf16().chain(text.encode_utf16());
            std::fs::write(&path, Vec::from_iter(units.flat_map(to_bytes))).unwrap();
            let error = Secret::read(&path).err().unwrap().to_string();
            assert!(error.contains("saved as UTF-16"), "{error}");
        }
    }
}
