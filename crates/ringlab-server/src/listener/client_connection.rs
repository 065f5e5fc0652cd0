//! What a request that waits for a long time needs from its connection.

use std::future::poll_fn;
use std::sync::{Arc, Mutex};

use tokio::io::ReadBuf;
use tokio::net::TcpStream;
use tokio::sync::{OwnedSemaphorePermit, watch};

use super::pool::{Activity, Pool, Slot, lock};
use crate::api_error::{ApiResult, Code};

/// The connection of a watch, which the request carries as an extension.
#[derive(Clone)]
pub(crate) struct ClientConnection(pub(super) Arc<Shared>);

pub(super) struct Shared {
    /// Only the connection's own task uses it.
    pub(super) socket: Arc<Mutex<TcpStream>>,
    pub(super) activity: Arc<Activity>,
    pub(super) place: Mutex<Place>,
    pub(super) watch_pool: Arc<Pool>,
    /// Closed at shutdown.
    pub(super) stopping: watch::Receiver<()>,
}

/// How a connection is counted against the limits.
pub(super) struct Place {
    /// `None` while the connection is over the limit.
    pub(super) slot: Option<Slot>,
    /// Counts it among the accepted connections. `None` once `slot` is in the pool for watches.
    pub(super) admission: Option<OwnedSemaphorePermit>,
}

impl ClientConnection {
    /// Frees the connection's slot for others, so that watches cannot lock out ordinary requests.
    pub(crate) fn move_to_watch_pool(&self) -> ApiResult<()> {
        let mut place = lock(&self.0.place);
        if place.admission.is_some() {
            let slot = self.0.watch_pool.try_enter(&self.0.activity);
            place.slot = Some(slot.ok_or_else(|| {
                Code::Overloaded.error(
                    "too many connections are watching; try again later, or raise --max-watches \
                     and `ulimit -n`",
                )
            })?);
            place.admission = None;
        }
        Ok(())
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
