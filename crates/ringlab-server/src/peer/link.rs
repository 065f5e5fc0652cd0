//! The connections to one run of a peer, and its latest report.

use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use ringlab::store::{Level, PeerMessage};
use ringlab_wire::{Contact, Frame, PeerReport, Request, Response};
use tokio::time::sleep;

use super::outbound::{Session, unreachable_peer};
use super::{Network, lock};
use crate::api_error::ApiResult;

const POLL_INTERVAL: Duration = Duration::from_millis(500);
const REDIAL_MIN: Duration = Duration::from_millis(50);
const REDIAL_MAX: Duration = Duration::from_secs(1);
/// How long a node that is not a member is dialled in any case. It may be about to become one.
const LIFETIME_MIN: Duration = Duration::from_secs(60);

pub(crate) struct Link {
    pub(crate) contact: Contact,
    created: Instant,
    /// Carries requests and probes.
    urgent: Lane,
    /// Carries transfers and listings, which would delay them.
    bulk: Lane,
    report: Mutex<Option<Arc<PeerReport>>>,
    /// Held during a poll, so that an older report never replaces a newer one.
    polling: tokio::sync::Mutex<()>,
}

#[derive(Default)]
struct Lane {
    session: Mutex<Option<Arc<Session>>>,
    /// Why there is no session, once dialling has been tried.
    error: Mutex<Option<String>>,
    /// The level of the latest session.
    level: Mutex<Option<Level>>,
}

impl Link {
    pub(super) fn new(contact: Contact) -> Self {
        Self {
            contact,
            created: Instant::now(),
            urgent: Lane::default(),
            bulk: Lane::default(),
            report: Mutex::default(),
            polling: tokio::sync::Mutex::default(),
        }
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
            if let Some(report) = self.poll().await {
                network.learn_all(&report.contacts);
            }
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

    /// Fetches the peer's current report.
    pub(crate) async fn poll(&self) -> Option<Arc<PeerReport>> {
        let _polling = self.polling.lock().await;
        let layout = self.report().and_then(|report| report.node.layout.clone());
        let known = layout
            .as_ref()
            .map(|layout| (layout.stage(), layout.lead().cloned()));
        let mut report = match self.call(Request::Report(known)).await.ok()? {
            Response::Report(report) => report,
            Response::DetailedReport(mut report, details) => {
                report.node.details = details;
                report
            }
            _ => return None,
        };
        if report.is_layout_unchanged {
            report.node.layout = layout;
        }
        Some(lock(&self.report).insert(report.into()).clone())
    }

    pub(crate) fn report(&self) -> Option<Arc<PeerReport>> {
        lock(&self.report).clone()
    }

    /// Returns the level agreed with the peer, or the lowest if it has not been reached.
    pub(super) fn level(&self) -> Level {
        lock(&self.urgent.level).unwrap_or(Level::V1)
    }

    pub(crate) fn is_connected(&self) -> bool {
        self.urgent.session().is_some() && self.bulk.session().is_some()
    }

    /// Returns why the peer is unreachable, once that is known.
    pub(crate) fn error(&self) -> Option<String> {
        [&self.urgent, &self.bulk]
            .into_iter()
            .find_map(|lane| lock(&lane.error).clone())
    }

    pub(super) fn is_gone(&self) -> bool {
        !self.is_connected() && self.created.elapsed() > LIFETIME_MIN
    }

    pub(crate) async fn call(&self, request: Request) -> ApiResult<Response> {
        let lane = match request {
            Request::Slice(_) => &self.bulk,
            _ => &self.urgent,
        };
        match lane.session() {
            Some(session) => session.call(request).await,
            None => Err(unreachable_peer(&self.contact.address)),
        }
    }

    /// Returns whether any message was queued.
    pub(super) fn send(&self, mut messages: Vec<PeerMessage>) -> bool {
        let bulk = messages
            .extract_if(.., |message| message.is_bulk())
            .collect();
        self.urgent.send(messages) | self.bulk.send(bulk)
    }
}

impl Lane {
    async fn stay_connected(&self, peer: &Contact, network: &Arc<Network>) {
        let mut pause = REDIAL_MIN;
        loop {
            let error = match network.dial(&peer.address, Some(peer.id)).await {
                Ok(connection) => {
                    let session = Arc::new(Session::new(&peer.address, connection.level));
                    *lock(&self.session) = Some(session.clone());
                    *lock(&self.error) = None;
                    *lock(&self.level) = Some(connection.level);
                    network.report_level(peer.id, connection.level);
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
        let frames = messages.into_iter().map(Frame::Message);
        self.session()
            .is_some_and(|session| session.queue.push(frames))
    }
}
