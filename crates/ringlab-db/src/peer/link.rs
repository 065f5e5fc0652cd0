//! The connections to one run of a peer, and its latest report.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use ringlab_core::store::{Input, PeerMessage};
use ringlab_wire::{Call, Contact, Frame, Packet, PeerReport, Reply, Request, Response};
use tokio::time::sleep;

use super::outbound::{Session, into_response, unreachable_peer};
use super::{Network, lock};
use crate::api_error::ApiResult;
use crate::clock;

const POLL_INTERVAL: Duration = Duration::from_millis(500);
const REDIAL_MIN: Duration = Duration::from_millis(50);
const REDIAL_MAX: Duration = Duration::from_secs(1);
/// How long a node that is not a member is dialled in any case. It may be about to become one.
const LIFETIME_MIN: Duration = Duration::from_secs(60);
/// How many seconds two clocks may differ by without a warning.
const SKEW_MAX: u64 = 30;

pub(crate) struct Link {
    pub(crate) contact: Contact,
    /// Whether the link only stands in for a peer that must not be dialled.
    pub(super) is_withheld: bool,
    created: Instant,
    /// Carries requests and probes.
    urgent: Lane,
    /// Carries transfers and listings, which would delay them.
    bulk: Lane,
    report: Mutex<Option<Arc<PeerReport>>>,
    /// Whether the peer is stopping. Held while messages are queued, so that none follows `close`.
    is_closed: Mutex<bool>,
    /// The least number of seconds by which the two clocks differed at the last poll.
    skew: Mutex<u64>,
    /// Held during a poll, so that an older report never replaces a newer one.
    polling: tokio::sync::Mutex<()>,
}

#[derive(Default)]
struct Lane {
    session: Mutex<Option<Arc<Session>>>,
    /// Why there is no session, once dialling has been tried.
    error: Mutex<Option<String>>,
    has_had_session: AtomicBool,
}

impl Link {
    pub(super) fn new(contact: Contact) -> Self {
        Self {
            contact,
            is_withheld: false,
            created: Instant::now(),
            urgent: Lane::default(),
            bulk: Lane::default(),
            report: Mutex::default(),
            is_closed: Mutex::default(),
            skew: Mutex::default(),
            polling: tokio::sync::Mutex::default(),
        }
    }

    pub(super) fn withheld(contact: Contact) -> Self {
        let mut link = Self::new(contact);
        link.is_withheld = true;
        *lock(&link.urgent.error) = Some(
            "it is not dialled, because this process has a new address and may be a copy; to move \
             the node here, list a member in --join"
                .to_owned(),
        );
        link
    }

    pub(super) async fn run(self: Arc<Self>, network: Arc<Network>) {
        tokio::join!(
            self.urgent.stay_connected(&self.contact, &network),
            self.bulk.stay_connected(&self.contact, &network),
            self.monitor(&network),
        );
    }

    /// Polls the peer, and logs changes in its reachability.
    async fn monitor(&self, network: &Arc<Network>) {
        let (peer, address) = (self.contact.id.0, &self.contact.address);
        let mut logged = None;
        loop {
            self.refresh(network).await;
            let error = self.error();
            match &error {
                _ if error == logged => {}
                Some(error) => tracing::warn!(peer, address, error, "cannot reach a peer"),
                None => tracing::info!(peer, address, "connected to a peer"),
            }
            logged = error;
            sleep(POLL_INTERVAL).await;
        }
    }

    /// Polls the peer, and passes on the addresses and the time that it reports.
    pub(crate) async fn refresh(&self, network: &Arc<Network>) {
        if let Some(report) = self.poll().await {
            network.learn_all(&report.contacts);
            network.tell_node(Input::PeerClock {
                peer: self.contact.id,
                unix_time: report.unix_seconds.map(Duration::from_secs),
            });
        }
    }

    /// Fetches the peer's current report.
    pub(crate) async fn poll(&self) -> Option<Arc<PeerReport>> {
        let _polling = self.polling.lock().await;
        let layout = self.report().and_then(|report| report.node.layout.clone());
        let known = layout
            .as_ref()
            .map(|layout| (layout.stage(), layout.lead().cloned()));
        let asked = unix_seconds();
        let Reply::Report(mut report) = self.ask(Call::Report(known)).await.ok()? else {
            return None;
        };
        if let Some(time) = report.unix_seconds {
            let (behind, ahead) = (
                asked.saturating_sub(time),
                time.saturating_sub(unix_seconds()),
            );
            let previous = std::mem::replace(&mut *lock(&self.skew), behind.max(ahead));
            if let Some(warning) = self.clock_warning().filter(|_| previous <= SKEW_MAX) {
                tracing::warn!("{warning}");
            }
        }
        if report.is_layout_unchanged {
            report.node.layout = layout;
        }
        Some(lock(&self.report).insert(report.into()).clone())
    }

    /// Sends no more messages, and waits until the peer has all earlier ones.
    pub(crate) async fn close(&self) {
        *lock(&self.is_closed) = true;
        self.poll().await;
    }

    pub(crate) fn clock_warning(&self) -> Option<String> {
        let skew = *lock(&self.skew);
        (skew > SKEW_MAX && self.is_connected()).then(|| {
            format!(
                "the clocks of node {} and this node differ by {skew} s, which can delay the removal of \
                 expired values and make last-writer-wins keep the older value; synchronize them",
                self.contact.id.0
            )
        })
    }

    pub(crate) fn report(&self) -> Option<Arc<PeerReport>> {
        lock(&self.report).clone()
    }

    /// Returns whether the peer is connected, or has been.
    pub(super) fn was_reached(&self) -> bool {
        self.urgent.has_had_session.load(Ordering::SeqCst)
    }

    pub(crate) fn is_connected(&self) -> bool {
        self.urgent.session().is_some() && self.bulk.session().is_some()
    }

    /// Returns whether the first attempt to connect is still under way.
    pub(super) fn is_dialling(&self) -> bool {
        !self.is_connected() && self.error().is_none()
    }

    /// Returns why the peer is unreachable, once that is known.
    pub(crate) fn error(&self) -> Option<String> {
        [&self.urgent, &self.bulk]
            .into_iter()
            .find_map(|lane| lock(&lane.error).clone())
            .or_else(|| lock(&self.is_closed).then(|| "it is shutting down".to_owned()))
    }

    pub(super) fn is_gone(&self) -> bool {
        !self.is_connected() && self.created.elapsed() > LIFETIME_MIN
    }

    pub(crate) async fn call(&self, request: Request) -> ApiResult<Response> {
        into_response(self.ask(Call::Request(request)).await?)
    }

    /// Like [`Self::call`], for any [`Call`].
    pub(crate) async fn ask(&self, call: Call) -> ApiResult<Reply> {
        let lane = match call {
            Call::Request(Request::Slice(_)) | Call::Index(_) => &self.bulk,
            _ => &self.urgent,
        };
        match lane.session() {
            Some(session) => session.call(call).await,
            None => Err(unreachable_peer(&self.contact.address)),
        }
    }

    /// Returns whether any message was queued.
    pub(super) fn send(&self, mut messages: Vec<PeerMessage>) -> bool {
        let bulk = messages
            .extract_if(.., |message| message.is_bulk())
            .collect();
        let is_closed = lock(&self.is_closed);
        // Bulk data that went alone would hide the loss of the requests beside it.
        let is_open = !*is_closed && self.urgent.session().is_some();
        is_open && (self.urgent.send(messages) | self.bulk.send(bulk))
    }
}

pub(crate) fn unix_seconds() -> u64 {
    // Peers compare their uncorrected clocks, to find the wrong one.
    clock::local_time().as_secs()
}

impl Lane {
    async fn stay_connected(&self, peer: &Contact, network: &Arc<Network>) {
        let mut pause = REDIAL_MIN;
        loop {
            let error = match network.dial(&peer.address, Some(peer.id)).await {
                Ok(connection) => {
                    let session = Arc::new(Session::new(&peer.address));
                    *lock(&self.session) = Some(session.clone());
                    *lock(&self.error) = None;
                    self.has_had_session.store(true, Ordering::SeqCst);
                    network.tell_node(Input::PeerConnected(peer.id));
                    pause = REDIAL_MIN;
                    session.run(connection).await
                }
                Err(error) => error,
            };
            *lock(&self.session) = None;
            *lock(&self.error) = Some(error.to_string());
            sleep(pause).await;
            pause = (2 * pause).min(REDIAL_MAX);
        }
    }

    fn session(&self) -> Option<Arc<Session>> {
        lock(&self.session).clone()
    }

    fn send(&self, messages: Vec<PeerMessage>) -> bool {
        let frames = messages.into_iter().map(Frame::Message).map(Packet::Frame);
        self.session()
            .is_some_and(|session| session.queue.push(frames))
    }
}
