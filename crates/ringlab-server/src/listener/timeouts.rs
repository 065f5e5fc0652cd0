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
use std::time::Duration;

use hyper::rt;
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::net::TcpStream;
use tokio::time::{Sleep, sleep};

use super::pool::{Activity, lock};
use crate::gate::Download;

/// How long the reader of a [`Download`] may pause.
const DOWNLOAD_PAUSE_MAX: Duration = Duration::from_secs(60 * 60);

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
    fn sleep(&self, _: Duration) -> Pin<Box<dyn rt::Sleep>> {
        let timeouts = self.0.clone();
        timeouts.has_input.store(false, Relaxed);
        let is_idle = timeouts.has_responded.load(Relaxed);
        timeouts.activity.set_idle(is_idle);
        let limit = if is_idle {
            // The end of a download may still be in the kernel's buffer.
            timeouts.idle.max(timeouts.write_timeout())
        } else {
            timeouts.client
        };
        Box::pin(HeadTimeout {
            timeouts,
            is_idle,
            expiry: Box::pin(sleep(limit)),
        })
    }

    fn sleep_until(&self, _: std::time::Instant) -> Pin<Box<dyn rt::Sleep>> {
        self.sleep(Duration::ZERO)
    }
}

impl rt::Sleep for HeadTimeout {}

impl Future for HeadTimeout {
    type Output = ();

    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<()> {
        if self.is_idle && self.timeouts.has_input.load(Relaxed) {
            self.is_idle = false;
            self.timeouts.activity.set_idle(false);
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
}

impl Socket {
    pub(super) fn new(stream: Arc<Mutex<TcpStream>>, timeouts: Arc<Timeouts>) -> Self {
        Self {
            stream,
            timeouts,
            blocked: None,
        }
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
        let written = Pin::new(&mut *lock(&self.stream)).poll_write_vectored(cx, slices);
        if let Poll::Ready(result) = written {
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

    fn poll_flush(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut *lock(&self.stream)).poll_flush(cx)
    }

    fn poll_shutdown(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut *lock(&self.stream)).poll_shutdown(cx)
    }
}
