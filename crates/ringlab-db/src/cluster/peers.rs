//! What a process knows about the other processes of its cluster.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use futures_util::future::join_all;
use ringlab_core::internal::supervision::NodeReport;
use ringlab_core::ring::NodeId;
use ringlab_wire::{Contact, Request};
use tokio::time::timeout;

use super::{Cluster, DataDir};
use crate::config::NODES_MAX;
use crate::peer::{Link, Network, Tasks, lock};

/// How long to wait for current reports before making do with older ones.
const REFRESH_TIME_MAX: Duration = Duration::from_secs(1);
/// How long a stopping node waits for its peers to stop sending to it.
const ANNOUNCEMENT_TIME_MAX: Duration = Duration::from_secs(3);
/// How long a standby process is remembered after its last offer.
const STANDBY_LIFETIME: Duration = Duration::from_secs(5);

pub(super) struct Peers {
    pub(super) local: Contact,
    pub(super) network: Arc<Network>,
    /// When each standby address was last offered to this process.
    offers: Mutex<BTreeMap<String, Instant>>,
    _tasks: Tasks,
}

impl Peers {
    pub(super) fn new(local: Contact, network: Arc<Network>, tasks: Tasks) -> Self {
        Self {
            local,
            network,
            offers: Mutex::default(),
            _tasks: tasks,
        }
    }

    pub(super) fn reports(&self) -> impl Iterator<Item = (NodeId, NodeReport)> {
        let links = self.network.links().into_iter();
        links.map(|link| (link.contact.id, self.report(&link)))
    }

    /// Returns a peer's last report. It counts as down unless messages pass in both directions.
    fn report(&self, link: &Link) -> NodeReport {
        let address = &link.contact.address;
        let error = link
            .error()
            .map(|error| format!("cannot reach {address}: {error}"));
        let Some(last) = link.report() else {
            return NodeReport::failed(error.unwrap_or_else(|| format!("connecting to {address}")));
        };
        let one_way = (!last.reaches.contains(&self.local.id)).then(|| {
            let Contact { id, address, .. } = &self.local;
            format!(
                "it cannot reach node {} at {address}; check --advertise and firewalls",
                id.0
            )
        });
        let mut report = last.node.clone();
        report.failure = error.or(one_way).or(report.failure);
        report
    }

    pub(super) fn address(&self, id: NodeId) -> Option<String> {
        if id == self.local.id {
            return Some(self.local.address.clone());
        }
        Some(self.network.link(id)?.contact.address.clone())
    }

    pub(super) fn record_offer(&self, address: String) {
        let mut offers = lock(&self.offers);
        offers.retain(|_, at| at.elapsed() < STANDBY_LIFETIME);
        if offers.len() < NODES_MAX as usize {
            offers.insert(address, Instant::now());
        }
    }

    pub(super) fn offers(&self) -> Vec<String> {
        let offers = lock(&self.offers);
        let recent = offers
            .iter()
            .filter(|(_, at)| at.elapsed() < STANDBY_LIFETIME);
        recent.map(|(address, _)| address.clone()).collect()
    }

    /// Returns the addresses of the standby processes that any node knows.
    pub(super) fn standby(&self) -> BTreeSet<String> {
        let mut links = self.network.links();
        links.retain(|link| link.is_connected());
        let reports = links.iter().filter_map(|link| link.report());
        let remote = reports.flat_map(|report| report.standby.clone());
        let mut addresses: BTreeSet<_> = remote.chain(self.offers()).collect();
        // Offers outlive their acceptance.
        for contact in links.iter().map(|link| &link.contact).chain([&self.local]) {
            addresses.remove(&contact.address);
        }
        addresses
    }
}

impl Cluster {
    /// Updates the reports of other processes, which otherwise lag by up to half a second.
    pub async fn refresh(&self) {
        if let Some(peers) = &self.peers {
            let links = peers.network.links();
            join_all(
                links
                    .iter()
                    .map(|link| timeout(REFRESH_TIME_MAX, link.refresh(&peers.network))),
            )
            .await;
        }
    }

    /// Has the peers stop sending to this node, and waits for what they have sent. Their requests
    /// then turn to other replicas, instead of waiting for an answer that never comes.
    pub(super) async fn announce_stop(&self) {
        if let Some(peers) = &self.peers {
            let links = peers.network.links();
            let announcements = links.iter().map(|link| {
                let request = Request::Stopping(peers.local.clone());
                timeout(ANNOUNCEMENT_TIME_MAX, link.call(request))
            });
            join_all(announcements).await;
        }
    }

    /// Saves the peers' addresses now, instead of in the supervisor's next round. A failure is only
    /// logged, because a full disk must not block the change that would relieve it.
    pub(super) fn save_contacts(&self, data_dir: &mut DataDir) {
        if let Some(peers) = &self.peers
            && let Err(error) = data_dir.record_network(&peers.network, &self.view().layout)
        {
            tracing::warn!(%error, "cannot save the peers' addresses");
        }
    }

    pub(super) fn refresh_blocking(&self) {
        if let Some(peers) = &self.peers {
            peers.network.block_on(self.refresh());
        }
    }

    /// Returns a report that is no older than this call. Blocks.
    pub(super) fn current_report(&self, id: NodeId) -> Option<NodeReport> {
        let Some((peers, link)) = self.peers.as_ref().zip(self.link(id)) else {
            return Some(self.state().nodes.get(&id)?.report());
        };
        let poll = async { timeout(REFRESH_TIME_MAX, link.poll()).await.ok()? };
        Some(peers.network.block_on(poll)?.node.clone())
    }

    /// Returns the link to `id` if it runs in another process.
    pub(super) fn link(&self, id: NodeId) -> Option<Arc<Link>> {
        self.peers.as_ref()?.network.link(id)
    }

    /// Returns the only node of this process, unless the cluster is embedded.
    pub(super) fn local_node(&self) -> Option<NodeId> {
        self.peers.as_ref().map(|peers| peers.local.id)
    }
}
