//! What a request needs from its connection: a place in the right pool, and notice when to stop waiting.

use std::future::poll_fn;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use futures_util::FutureExt;
use ringlab_db::internal::backend::Usage;
use tokio::io::{Interest, ReadBuf};
use tokio::net::TcpStream;
use tokio::sync::{OwnedSemaphorePermit, watch};
use tokio::time::sleep;

use super::pool::{Activity, Pools, Slot, lock};
use crate::http_error::{ApiResult, Code};

/// How often a request in progress looks whether its client has closed the connection.
const CLOSE_CHECK_INTERVAL: Duration = Duration::from_millis(20);
/// How long a request may take whose client has closed its side together with the request.
const HALF_CLOSED_TIME_MAX: Duration = Duration::from_secs(1);

/// A connection. A watch, and a request for the metrics, carry theirs as an extension.
#[derive(Clone)]
pub(crate) struct ClientConnection(pub(super) Arc<Shared>);

pub(super) struct Shared {
    /// Only the connection's own task uses it.
    pub(super) socket: Arc<Mutex<TcpStream>>,
    pub(super) activity: Arc<Activity>,
    pub(super) place: Mutex<Place>,
    pub(super) pools: Arc<Pools>,
    /// Closed at shutdown.
    pub(super) stopping: watch::Receiver<()>,
}

/// How a connection is counted against the limits.
pub(super) struct Place {
    /// `None` while the connection is over the limit.
    pub(super) slot: Option<Slot>,
    /// Its place in the read token's share of that pool, if its latest request had that token.
    pub(super) share: Option<Slot>,
    /// Counts it among the accepted connections. `None` once `slot` is in the pool for watches.
    pub(super) admission: Option<OwnedSemaphorePermit>,
}

impl Shared {
    /// Counts the connection towards the read token's share, or no longer, as a request begins.
    pub(super) fn admit(&self, has_read_token: bool) -> ApiResult<()> {
        let mut place = lock(&self.place);
        if !has_read_token {
            place.share = None;
        } else if place.share.is_none() {
            let pool = match place.admission {
                Some(_) => &self.pools.ordinary,
                None => &self.pools.watching,
            };
            let full = || {
                Code::Overloaded.error(
                    "the read token has too many connections; try again later, or raise \
                     --max-connections",
                )
            };
            place.share = Some(pool.read_token.enter_now(&self.activity).ok_or_else(full)?);
        }
        Ok(())
    }

    /// Waits until the client of a request that has just begun has gone. Some clients, such as `nc -N`,
    /// close their side at once and still read the answer. They look the same, and so get a little time.
    pub(super) async fn abandoned(&self) {
        sleep(CLOSE_CHECK_INTERVAL).await;
        if self.is_closed() {
            return sleep(HALF_CLOSED_TIME_MAX).await;
        }
        // Unread input, such as TLS's farewell, keeps the socket ready, so this cannot wait for an event.
        while !self.is_closed() {
            sleep(CLOSE_CHECK_INTERVAL).await;
        }
    }

    fn is_closed(&self) -> bool {
        let readiness = lock(&self.socket).ready(Interest::READABLE).now_or_never();
        matches!(readiness, Some(Ok(ready)) if ready.is_read_closed())
    }
}

impl ClientConnection {
    /// Frees the connection's slot for others, so that watches cannot lock out ordinary requests.
    pub(crate) fn move_to_watch_pool(&self) -> ApiResult<()> {
        let mut place = lock(&self.0.place);
        if place.admission.is_some() {
            let (watching, activity) = (&self.0.pools.watching, &self.0.activity);
            let full = || {
                Code::Overloaded.error(
                    "too many connections are watching; try again later, or raise --max-watches \
                     and `ulimit -n`",
                )
            };
            let enter_share = |_| watching.read_token.enter_now(activity).ok_or_else(full);
            *place = Place {
                share: place.share.as_ref().map(enter_share).transpose()?,
                slot: Some(watching.all.enter_now(activity).ok_or_else(full)?),
                admission: None,
            };
        }
        Ok(())
    }

    /// Returns the state of the listener's pools.
    pub(crate) fn usage(&self) -> [Usage; 4] {
        let Pools { ordinary, watching } = &*self.0.pools;
        [
            &ordinary.all,
            &ordinary.read_token,
            &watching.all,
            &watching.read_token,
        ]
        .map(|pool| pool.usage())
    }

    /// Waits until the server shuts down, or the client closes the connection or sends more input.
    /// hyper reports none of these while a request is in progress.
    pub(crate) async fn interrupted(&self) {
        let input = poll_fn(|cx| lock(&self.0.socket).poll_peek(cx, &mut ReadBuf::new(&mut [0])));
        let mut stopping = self.0.stopping.clone();
        tokio::select! {
            _ = input => {}
            _ = stopping.changed() => {}
        }
    }
}
