//! The state of the cluster, pieced together from its nodes' reports.

use std::collections::BTreeMap;
use std::ops::{Deref, DerefMut};

use ringlab_core::internal::node::{Health, held_ranges};
use ringlab_core::internal::protocol::Placement;
pub(super) use ringlab_core::internal::supervision::no_node;
use ringlab_core::internal::supervision::{ClusterState, NodeReport};
use ringlab_core::ring::{NodeId, TokenRange};
use ringlab_core::store::model::settings::Settings;
use ringlab_core::store::protocol::layout::Layout;
use ringlab_core::store::storage::RangeSet;

/// The core's [`ClusterState`], with the settings and figures that only the server's reports have.
pub(super) struct View(ClusterState);

impl Deref for View {
    type Target = ClusterState;

    fn deref(&self) -> &Self::Target {
        &self.0
    }
}

impl DerefMut for View {
    fn deref_mut(&mut self) -> &mut Self::Target {
        &mut self.0
    }
}

impl View {
    pub(super) fn new(known: &Layout, reports: BTreeMap<NodeId, NodeReport>) -> Self {
        Self(ClusterState::new(known, reports))
    }

    pub(super) fn settings(&self) -> Settings {
        let members = self
            .reports
            .values()
            .filter(|report| report.layout.is_some());
        let latest = members
            .map(|report| report.settings)
            .max_by_key(|settings| settings.epoch);
        let latest = latest.map_or(Settings::DEFAULT, |latest| latest.settings);
        latest.with_quorum_config(self.layout.placement().sizes)
    }

    /// Extrapolates from the nodes that have all their data.
    pub(super) fn estimated_keys(&self) -> u64 {
        let (mut total, mut shares) = (0, 0.0);
        for (id, ranges) in owners(self.layout.last_settled().1) {
            let is_complete =
                |report: &&NodeReport| report.is_serving() && report.incomplete.is_empty();
            if let Some(report) = self.reports.get(&id).filter(is_complete) {
                total += report.settled_keys;
                shares += share(&ranges);
            }
        }
        if total == 0 {
            0
        } else {
            (total as f64 / shares).round() as u64
        }
    }

    pub(super) fn health(&self) -> Health {
        self.assess(&self.settings())
    }
}

/// Returns each storage node with the ranges that it replicates.
pub(super) fn owners(placement: &Placement) -> impl Iterator<Item = (NodeId, RangeSet)> + use<> {
    held_ranges(&placement.ring, placement.sizes.replication).into_iter()
}

pub(super) fn share(ranges: &RangeSet) -> f64 {
    TokenRange::share_of(ranges.width())
}
