//! The network between the processes of a cluster, each of which runs one node.
//!
//! A process dials every other, and sends its node's messages and its own requests over those
//! connections. Addresses spread through handshakes and reports.
//!
//! | Module | Job |
//! |---|---|
//! | `secret` | the cluster secret, and the TLS identities derived from it |
//! | `tls` | handshakes with those identities; `without_tls` replaces both if the feature `peers` is off |
//! | `mismatch` | the advice for a handshake with a wrong secret or port |
//! | `connection` | frames over TLS, heartbeats and the bounded send queue |
//! | `outbound` | dialling, and matching responses to requests |
//! | `inbound` | accepting, and passing on what arrives |
//! | `link` | staying connected to one peer, and polling its report |
//! | `founding` | refusing the nodes of another cluster that has the same secret |
//! | `strangers` | noticing that members of another cluster dial this process |

mod restore;
#[cfg(feature = "peers")]
mod secret;
#[cfg_attr(not(feature = "peers"), path = "peer/without_tls.rs")]
mod tls;
mod mismatch;
mod connection;
mod outbound;
mod inbound;
mod link;
mod founding;
mod strangers;

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError};

use ringlab_core::ring::NodeId;
use ringlab_core::store::model::version::ClusterId;
use ringlab_core::store::{Input, PeerMessage};
use ringlab_wire::{Call, Contact, Reply};
use tokio::net::TcpListener;
use tokio::runtime::Handle;
use tokio::sync::{mpsc, oneshot, watch};

pub(crate) use self::founding::Founding;
pub(crate) use self::link::{Link, unix_seconds};
pub(crate) use self::mismatch::describe_call_error;
pub(crate) use self::outbound::unexpected_response;
#[cfg(feature = "peers")]
pub(crate) use self::secret::Secret;
use self::strangers::Strangers;
use self::tls::Credentials;
#[cfg(not(feature = "peers"))]
pub(crate) use self::tls::Secret;
use crate::api_error::ApiResult;
use crate::backend::{Refusals, Usage};
use crate::driver::transport::Transport;
use crate::driver::{Job, Mailbox};
use crate::{Error, Peering};

/// Maximum number of requests that wait to be taken, and that one connection has in progress.
const CALLS_MAX: usize = 64;

pub(crate) type Calls = mpsc::Receiver<IncomingCall>;
/// A call from another process, and the channel for its reply.
pub(crate) type IncomingCall = (Call, oneshot::Sender<ApiResult<Reply>>);

pub(crate) struct Network {
    /// A random number, by which this process recognizes itself behind an address.
    pub(crate) process: u64,
    cluster: ClusterId,
    credentials: Credentials,
    /// Unset until this process runs a node.
    local: OnceLock<Contact>,
    /// The addresses of the members that dialled before that.
    callers: Mutex<BTreeSet<String>>,
    founding: OnceLock<Founding>,
    /// The address at which a node of another founding was met.
    other_founding: Mutex<Option<String>>,
    newest_in_snapshot: OnceLock<NodeId>,
    strangers: Mutex<Strangers>,
    mailbox: Mutex<Option<Mailbox>>,
    links: Mutex<BTreeMap<NodeId, (Arc<Link>, Tasks)>>,
    calls: mpsc::Sender<IncomingCall>,
    refused_calls: Refusals,
    runtime: Handle,
    stopping: watch::Receiver<()>,
}

/// Stops background tasks when it is dropped.
pub(crate) struct Tasks(watch::Sender<()>);

impl Peering {
    /// Creates the secret of a new cluster, readable only by its owner.
    ///
    /// # Errors
    ///
    /// Fails if the file exists or cannot be written, or without the feature `peers`.
    pub fn create_secret(path: &Path) -> Result<(), Error> {
        let id = getrandom::u64().map_err(|error| Error::data(path, error))?;
        Secret::generate(ClusterId(id)).create(path)
    }
}

impl Network {
    /// Starts accepting connections, until the returned `Tasks` is dropped.
    pub(crate) fn start(socket: TcpListener, secret: &Secret) -> (Arc<Self>, Calls, Tasks) {
        let (calls, receiver) = mpsc::channel(CALLS_MAX);
        let (stop, stopping) = watch::channel(());
        let network = Arc::new(Self {
            process: getrandom::u64().expect("the operating system provides random numbers"),
            cluster: secret.cluster,
            credentials: secret.credentials(),
            local: OnceLock::new(),
            callers: Mutex::default(),
            founding: OnceLock::new(),
            other_founding: Mutex::default(),
            newest_in_snapshot: OnceLock::new(),
            strangers: Mutex::default(),
            mailbox: Mutex::default(),
            links: Mutex::default(),
            calls,
            refused_calls: Refusals::default(),
            runtime: Handle::current(),
            stopping,
        });
        network.spawn(network.clone().accept(socket));
        (network, receiver, Tasks(stop))
    }

    pub(crate) fn usage(&self) -> Usage {
        self.refused_calls.usage("peer_calls", None, CALLS_MAX)
    }

    /// Takes on a node's identity, and connects to its peers.
    pub(crate) fn connect(self: &Arc<Self>, local: Contact, peers: &[Contact]) {
        self.local.get_or_init(|| local);
        self.learn_all(peers);
    }

    /// Lists a peer as unreachable, and does not dial it until some node names its address.
    pub(crate) fn withhold(&self, contact: Contact) {
        let link = Arc::new(Link::withheld(contact));
        self.introduce(&link);
        lock(&self.links).insert(link.contact.id, (link, Tasks(watch::Sender::new(()))));
    }

    /// Returns the peers that are not dialled. Their addresses must not be passed on either.
    pub(crate) fn withheld(&self) -> Vec<NodeId> {
        let links = self.links().into_iter().filter(|link| link.is_withheld);
        links.map(|link| link.contact.id).collect()
    }

    /// Runs `task` until the network stops.
    pub(crate) fn spawn(&self, task: impl Future<Output = ()> + Send + 'static) {
        self.runtime.spawn(until(self.stopping.clone(), task));
    }

    pub(crate) fn block_on<T>(&self, future: impl Future<Output = T>) -> T {
        self.runtime.block_on(future)
    }

    /// Connects to a process that has just introduced itself, as a node that is new or has restarted.
    /// Fails if another process has its id.
    ///
    /// The latest run of a node wins, unless nobody can reach it. It may have been a copy that was
    /// stopped again, or have started by a clock that was ahead.
    pub(crate) fn learn(self: &Arc<Self>, contact: &Contact) -> Result<(), String> {
        let is_abandoned = self
            .link(contact.id)
            .is_some_and(|link| link.error().is_some() && !self.is_reached_by_peer(&link.contact));
        self.replace_link(contact, |link| {
            link.contact.generation < contact.generation || is_abandoned
        })
    }

    /// Like [`Self::learn`], for a contact that may be out of date. It never displaces a link that
    /// works.
    fn learn_hearsay(self: &Arc<Self>, contact: &Contact) -> Result<(), String> {
        self.replace_link(contact, |link| {
            link.contact.generation < contact.generation && link.error().is_some()
        })
    }

    fn is_reached_by_peer(&self, contact: &Contact) -> bool {
        let links = self.links().into_iter().filter(|link| link.is_connected());
        let mut reports = links.filter_map(|link| link.report());
        reports
            .any(|report| report.reaches.contains(&contact.id) && report.contacts.contains(contact))
    }

    /// Creates a link to `contact`. An existing link to that node is replaced only if it has the same
    /// instance ID, and is withheld or `is_outdated`. Any other conflicting contact is an error.
    fn replace_link(
        self: &Arc<Self>,
        contact: &Contact,
        is_outdated: impl Fn(&Link) -> bool,
    ) -> Result<(), String> {
        let Some(local) = self.local.get() else {
            return Ok(());
        };
        let mut links = lock(&self.links);
        let current = links.get(&contact.id).map(|(link, _)| &**link);
        let known = match current {
            _ if contact.id == local.id => Some(local),
            link => link.map(|link| &link.contact),
        };
        if let Some(known) = known {
            let is_withheld = current.is_some_and(|link| link.is_withheld);
            if known == contact && !is_withheld {
                return Ok(());
            }
            let may_replace = is_withheld || current.is_some_and(is_outdated);
            if known.instance != contact.instance || !may_replace {
                return Err(format!(
                    "node {} is the process at {}; never run a copy of a data directory",
                    known.id.0, known.address
                ));
            }
        }
        let link = Arc::new(Link::new(contact.clone()));
        self.introduce(&link);
        let tasks = Tasks(watch::Sender::new(()));
        self.spawn(until(tasks.0.subscribe(), link.clone().run(self.clone())));
        links.insert(contact.id, (link, tasks));
        Ok(())
    }

    /// Tells the local node of a peer, whose clock the next poll will read.
    fn introduce(&self, link: &Link) {
        let (peer, unix_time) = (link.contact.id, None);
        self.tell_node(if link.was_reached() {
            Input::PeerConnected(peer)
        } else {
            Input::PeerUnreached(peer)
        });
        self.tell_node(Input::PeerClock { peer, unix_time });
    }

    fn tell_node(&self, input: Input) {
        if let Some(mailbox) = &*lock(&self.mailbox) {
            // If the node has stopped, its successor is told when it is attached.
            let _ = mailbox.send(Job::Input(input));
        }
    }

    fn learn_all(self: &Arc<Self>, contacts: &[Contact]) {
        for contact in contacts {
            // Second-hand addresses are often out of date.
            let _ = self.learn_hearsay(contact);
        }
    }

    /// Stops dialling former members that are gone. One that still runs may have hints to deliver.
    pub(crate) fn forget_unless(&self, is_member: impl Fn(NodeId) -> bool) {
        lock(&self.links).retain(|&id, (link, _)| is_member(id) || !link.is_gone());
    }

    pub(crate) fn link(&self, id: NodeId) -> Option<Arc<Link>> {
        lock(&self.links).get(&id).map(|(link, _)| link.clone())
    }

    pub(crate) fn links(&self) -> Vec<Arc<Link>> {
        let links = lock(&self.links);
        links.values().map(|(link, _)| link.clone()).collect()
    }

    pub(crate) fn callers(&self) -> BTreeSet<String> {
        lock(&self.callers).clone()
    }

    pub(crate) fn stranger_warning(&self) -> Option<String> {
        lock(&self.strangers).warning()
    }

    /// Returns the contacts of all known nodes, including the local one.
    pub(crate) fn contacts(&self) -> Vec<Contact> {
        let peers = self.links().into_iter().map(|link| link.contact.clone());
        self.local.get().cloned().into_iter().chain(peers).collect()
    }
}

impl Transport for Network {
    fn send(&self, _from: NodeId, to: NodeId, messages: Vec<PeerMessage>) -> bool {
        self.link(to).is_some_and(|link| link.send(messages))
    }

    fn attach(&self, _node: NodeId, mailbox: Mailbox) {
        *lock(&self.mailbox) = Some(mailbox);
        for link in self.links() {
            self.introduce(&link);
        }
    }

    fn detach(&self, _node: NodeId) {
        *lock(&self.mailbox) = None;
    }
}

async fn until(mut stopping: watch::Receiver<()>, task: impl Future<Output = ()>) {
    tokio::select! {
        _ = stopping.changed() => {}
        () = task => {}
    }
}

pub(crate) fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

#[cfg(test)]
#[cfg(feature = "peers")]
mod tests;
