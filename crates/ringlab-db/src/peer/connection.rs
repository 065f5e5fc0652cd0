//! Frames over one TLS connection.

use std::convert::Infallible;
use std::io::{self, ErrorKind};
use std::sync::Mutex;
use std::time::Duration;

use bytes::{Buf, BytesMut};
use ringlab_wire::{Frame, LEVEL_MIN, Packet, VERSION};
use tokio::io::{AsyncReadExt, AsyncWriteExt, ReadHalf, WriteHalf};
use tokio::sync::Notify;
use tokio::time::timeout;

use super::{lock, tls};

/// How long a handshake may take, and how long a peer may send nothing before it counts as down.
const SILENCE_MAX: Duration = Duration::from_secs(5);
const HEARTBEAT_INTERVAL: Duration = Duration::from_secs(1);
/// The backlog at which frames are dropped. It fits one full-size value per request in progress.
pub(super) const QUEUE_BYTES_MAX: usize = 128 << 20;
/// The size of the buffers that a connection keeps between bursts.
const BUFFER_BYTES: usize = 64 << 10;

pub(super) struct Connection {
    pub(super) reader: Reader,
    pub(super) writer: Writer,
    /// The protocol level that both sides have agreed on.
    pub(super) level: u8,
}

pub(super) struct Reader {
    stream: ReadHalf<tls::Stream>,
    buffer: BytesMut,
}

pub(super) struct Writer(WriteHalf<tls::Stream>);

/// The frames that wait for one connection. They are dropped with it, and so never sent twice.
#[derive(Default)]
pub(super) struct SendQueue {
    bytes: Mutex<Vec<u8>>,
    ready: Notify,
}

impl Connection {
    /// Checks that both sides use the same version of the wire format.
    pub(super) async fn open(mut stream: tls::Stream) -> io::Result<Self> {
        let level = tls::prepare(&stream)?;
        stream.write_u32_le(VERSION).await?;
        stream.flush().await?;
        let version = stream.read_u32_le().await?;
        if version != VERSION {
            return Err(invalid(format!(
                "it uses wire format {version}, not {VERSION}; run the same release on every node"
            )));
        }
        let (stream, writer) = tokio::io::split(stream);
        Ok(Self {
            reader: Reader {
                stream,
                buffer: BytesMut::new(),
            },
            writer: Writer(writer),
            level,
        })
    }
}

impl Reader {
    pub(super) async fn next(&mut self) -> io::Result<Packet> {
        loop {
            match self.next_buffered()? {
                Some(packet) => return Ok(packet),
                None => self.fill().await?,
            }
        }
    }

    pub(super) fn next_buffered(&mut self) -> io::Result<Option<Packet>> {
        let Some((packet, length)) = Packet::decode(&self.buffer).map_err(invalid)? else {
            return Ok(None);
        };
        self.buffer.advance(length);
        if length > BUFFER_BYTES {
            // Release the memory that the frame needed.
            self.buffer = BytesMut::from(&self.buffer[..]);
        }
        Ok(Some(packet))
    }

    pub(super) async fn fill(&mut self) -> io::Result<()> {
        self.buffer.reserve(BUFFER_BYTES);
        match promptly(self.stream.read_buf(&mut self.buffer)).await? {
            0 => Err(closed()),
            _ => Ok(()),
        }
    }
}

impl Writer {
    pub(super) async fn send(&mut self, frame: &Frame) -> io::Result<()> {
        let mut bytes = Vec::new();
        frame.encode(&mut bytes).map_err(invalid)?;
        self.write(&bytes).await
    }

    /// Sends what is queued, or else heartbeats, until the connection fails.
    pub(super) async fn drain(mut self, queue: &SendQueue) -> io::Result<Infallible> {
        let mut bytes = Vec::new();
        loop {
            if timeout(HEARTBEAT_INTERVAL, queue.ready.notified())
                .await
                .is_err()
            {
                self.send(&Frame::Heartbeat).await?;
            }
            std::mem::swap(&mut bytes, &mut lock(&queue.bytes));
            self.write(&bytes).await?;
            bytes.clear();
            bytes.shrink_to(BUFFER_BYTES);
        }
    }

    async fn write(&mut self, bytes: &[u8]) -> io::Result<()> {
        self.0.write_all(bytes).await?;
        self.0.flush().await
    }
}

impl SendQueue {
    /// Queues frames until the backlog reaches its limit. Returns whether it took any.
    pub(super) fn push(&self, frames: impl IntoIterator<Item = Packet>) -> bool {
        let mut bytes = lock(&self.bytes);
        let before = bytes.len();
        for frame in frames {
            if bytes.len() >= QUEUE_BYTES_MAX {
                break;
            }
            if let Err(error) = frame.encode(&mut bytes) {
                tracing::error!(%error, "cannot send to a peer; merge the largest keys' siblings");
            }
        }
        let has_grown = bytes.len() > before;
        drop(bytes);
        if has_grown {
            self.ready.notify_one();
        }
        has_grown
    }
}

/// Fails, with the upgrade step, if `level` is too low. `subject` names the side that has it.
pub(super) fn check_level(level: u8, subject: &str) -> Result<(), String> {
    if level >= LEVEL_MIN {
        return Ok(());
    }
    Err(format!(
        "{subject} runs a release before 0.6.0, with protocol level {level}, and release {} needs \
         level {LEVEL_MIN}; first upgrade every such node to 1.1.0, which works with both",
        env!("CARGO_PKG_VERSION")
    ))
}

/// Fails if the peer keeps `step` waiting.
pub(super) async fn promptly<T>(step: impl Future<Output = io::Result<T>>) -> io::Result<T> {
    match timeout(SILENCE_MAX, step).await {
        Err(_) => Err(io::Error::new(ErrorKind::TimedOut, "it does not respond")),
        Ok(Err(error)) if error.kind() == ErrorKind::UnexpectedEof => Err(closed()),
        Ok(result) => result,
    }
}

/// Creates an error that retrying will not fix.
pub(super) fn invalid(problem: impl ToString) -> io::Error {
    io::Error::new(ErrorKind::InvalidData, problem.to_string())
}

pub(super) fn unexpected_frame() -> io::Error {
    invalid("it sent an unexpected frame")
}

fn closed() -> io::Error {
    io::Error::new(ErrorKind::UnexpectedEof, "it closed the connection")
}
