//! What a process knows about the other processes of its cluster.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use ringlab_core::internal::supervision::NodeReport;
use ringlab_core::ring::NodeId;
use ringlab_wire::Contact;

use crate::config::NODES_MAX;
use crate::peer::{Link, Network, Tasks, lock};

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
