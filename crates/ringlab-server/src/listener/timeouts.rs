//! Limits how long a client may stay idle, take over its headers, or leave a response unread.
//!
//! hyper has one timeout for the wait between requests and the reading of a head. To tell them
//! apart, its timer watches the socket for the next request's first byte.

use std::io::{self, ErrorKind, IoSlice};
use std::pin::Pin;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::{Arc, Mutex};
use std::task::{Context, Poll, ready};
use std::time::{Duration, Instant};

use hyper::rt;
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::net::TcpStream;
use tokio::time::{Sleep, sleep, sleep_until};

use super::pool::{Activity, lock};
use crate::http::Download;

/// How long the reader of a [`Download`] may pause.
const DOWNLOAD_PAUSE_MAX: Duration = Duration::from_secs(60 * 60);
/// Up to this size, copying the parts of a write for `send` costs less than `writev` does.
const JOINED_BYTES_MAX: usize = 2 << 10;

/// One connection's limits, and what its socket, timer and service know of each other.
pub(super) struct Timeouts {
    pub(super) client: Duration,
    idle: Duration,
    has_responded: AtomicBool,
    /// Whether the latest response is a [`Download`].
    is_downloading: AtomicBool,
    /// Whether input has arrived since the wait for a request began.
    has_input: AtomicBool,
    activity: Arc<Activity>,
}

impl Timeouts {
    pub(super) fn new(client: Duration, idle: Duration, activity: Arc<Activity>) -> Arc<Self> {
        Arc::new(Self {
            client,
            idle,
            has_responded: false.into(),
            is_downloading: false.into(),
            has_input: false.into(),
            activity,
        })
    }

    pub(super) fn on_response<B>(&self, response: &hyper::Response<B>) {
        self.has_responded.store(true, Relaxed);
        let is_download = response.extensions().get::<Download>().is_some();
        self.is_downloading.store(is_download, Relaxed);
    }

    fn write_timeout(&self) -> Duration {
        if self.is_downloading.load(Relaxed) {
            self.client.max(DOWNLOAD_PAUSE_MAX)
        } else {
            self.client
        }
    }
}

/// The timer behind hyper's `header_read_timeout`. It sets its own durations.
pub(super) struct HeadTimer(pub(super) Arc<Timeouts>);

struct HeadTimeout {
    timeouts: Arc<Timeouts>,
    is_idle: bool,
    expiry: Pin<Box<Sleep>>,
}

impl rt::Timer for HeadTimer {
    fn sleep(&self, duration: Duration) -> Pin<Box<dyn rt::Sleep>> {
        self.sleep_until(Instant::now() + duration)
    }

    fn sleep_until(&self, deadline: Instant) -> Pin<Box<dyn rt::Sleep>> {
        let mut timeout: Pin<Box<dyn rt::Sleep>> = Box::pin(HeadTimeout {
            timeouts: self.0.clone(),
            is_idle: false,
            expiry: Box::pin(sleep_until(deadline.into())),
        });
        self.reset(&mut timeout, deadline);
        timeout
    }

    /// Begins the wait for a request. Moving a Tokio timer to a later time takes no lock.
    fn reset(&self, timeout: &mut Pin<Box<dyn rt::Sleep>>, deadline: Instant) {
        let Some(mut timeout) = timeout.as_mut().downcast_mut_pin::<HeadTimeout>() else {
            return;
        };
        let timeouts = &self.0;
        // hyper has just read the clock, and added the client timeout.
        let now = deadline - timeouts.client;
        timeouts.has_input.store(false, Relaxed);
        timeout.is_idle = timeouts.has_responded.load(Relaxed);
        timeouts
            .activity
            .set_idle_since(timeout.is_idle.then_some(now));
        let limit = if timeout.is_idle {
            // The end of a download may still be in the kernel's buffer.
            timeouts.idle.max(timeouts.write_timeout())
        } else {
            timeouts.client
        };
        timeout.expiry.as_mut().reset((now + limit).into());
    }
}

impl rt::Sleep for HeadTimeout {}

impl Future for HeadTimeout {
    type Output = ();

    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<()> {
        if self.is_idle && self.timeouts.has_input.load(Relaxed) {
            self.is_idle = false;
            self.timeouts.activity.set_idle_since(None);
            self.expiry = Box::pin(sleep(self.timeouts.client));
        }
        self.expiry.as_mut().poll(cx)
    }
}

/// A socket that notes the arrival of input, and fails a write that stays blocked.
pub(super) struct Socket {
    stream: Arc<Mutex<TcpStream>>,
    timeouts: Arc<Timeouts>,
    blocked: Option<Pin<Box<Sleep>>>,
    /// The parts of a small write, joined.
    joined: Vec<u8>,
}

impl Socket {
    pub(super) fn new(stream: Arc<Mutex<TcpStream>>, timeouts: Arc<Timeouts>) -> Self {
        Self {
            stream,
            timeouts,
            blocked: None,
            joined: Vec::new(),
        }
    }

    fn poll_send(
        &mut self,
        cx: &mut Context<'_>,
        slices: &[IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        let mut stream = lock(&self.stream);
        let stream = Pin::new(&mut *stream);
        if let [bytes] = slices {
            return stream.poll_write(cx, bytes);
        }
        if slices.iter().map(|slice| slice.len()).sum::<usize>() > JOINED_BYTES_MAX {
            return stream.poll_write_vectored(cx, slices);
        }
        self.joined.clear();
        for slice in slices {
            self.joined.extend_from_slice(slice);
        }
        stream.poll_write(cx, &self.joined)
    }
}

impl AsyncRead for Socket {
    fn poll_read(
        self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        let result = ready!(Pin::new(&mut *lock(&self.stream)).poll_read(cx, buffer));
        self.timeouts.has_input.store(true, Relaxed);
        Poll::Ready(result)
    }
}

impl AsyncWrite for Socket {
    fn poll_write(
        self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        self.poll_write_vectored(cx, &[IoSlice::new(bytes)])
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        slices: &[IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        if let Poll::Ready(result) = self.poll_send(cx, slices) {
            self.blocked = None;
            return Poll::Ready(result);
        }
        let limit = self.timeouts.write_timeout();
        let expiry = self.blocked.get_or_insert_with(|| Box::pin(sleep(limit)));
        ready!(expiry.as_mut().poll(cx));
        Poll::Ready(Err(ErrorKind::TimedOut.into()))
    }

    fn is_write_vectored(&self) -> bool {
        lock(&self.stream).is_write_vectored()
    }

    /// A TCP socket has nothing to flush.
    fn poll_flush(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        Poll::Ready(Ok(()))
    }

    fn poll_shutdown(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut *lock(&self.stream)).poll_shutdown(cx)
    }
}
