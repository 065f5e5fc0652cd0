//! The state of the cluster, pieced together from its nodes' reports.

use std::collections::BTreeMap;
use std::sync::Arc;

use ringlab::ring::{NodeId, NodeSpec, TokenRange};
use ringlab::store::Config;
use ringlab::store::health::{Health, NodeHealth};
use ringlab::store::model::settings::Settings;
use ringlab::store::node::held_ranges;
use ringlab::store::protocol::NodeState;
use ringlab::store::protocol::layout::{Change, Layout, Placement, Step};
use ringlab::store::storage::RangeSet;

use super::settings;
use crate::api_error::{ApiError, ApiResult, Code};
use crate::driver::Report;

pub(super) struct View {
    /// The most advanced layout that any node has reported.
    pub(super) layout: Layout,
    pub(super) reports: BTreeMap<NodeId, Report>,
}

impl View {
    pub(super) fn new(known: &Layout, reports: BTreeMap<NodeId, Report>) -> Self {
        let reported = reports.values().filter_map(|report| report.layout.as_ref());
        let progress = |layout: &&Layout| (layout.stage(), layout.lead().map(|lead| lead.term));
        let latest = [known].into_iter().chain(reported).max_by_key(progress);
        Self {
            layout: latest.unwrap_or(known).clone(),
            reports,
        }
    }

    /// Returns the nodes on the ring, or on either ring during a change.
    pub(super) fn members(&self) -> BTreeMap<NodeId, &NodeSpec> {
        let before = self.layout.last_settled().1.ring.nodes();
        let after = self
            .layout
            .change()
            .into_iter()
            .flat_map(|change| change.after.ring.nodes());
        before.chain(after).map(|node| (node.id, node)).collect()
    }

    pub(super) fn serving(&self) -> impl Iterator<Item = (NodeId, &Report)> {
        let reports = self.reports.iter().map(|(&id, report)| (id, report));
        reports.filter(|(id, report)| report.is_serving() && self.layout.has(*id))
    }

    /// Returns the nodes that a change would wait for in vain.
    pub(super) fn down(&self) -> Vec<NodeId> {
        let is_down = |id: &NodeId| !self.reports.get(id).is_some_and(Report::is_running);
        self.members()
            .into_keys()
            .filter(|&id| self.layout.has(id))
            .filter(is_down)
            .collect()
    }

    /// Returns the latest change, until every running participant has finished it.
    pub(super) fn change(&self) -> Option<&Arc<Change>> {
        let running = self.reports.values().filter(|report| report.is_running());
        let mut changes = running.filter_map(|report| report.layout.as_ref()?.change());
        let version = self.layout.stage().version;
        self.layout
            .change()
            .or_else(|| changes.find(|change| change.version == version))
    }

    /// Returns whether `change`, which must be the latest, is being rolled back or has been.
    pub(super) fn is_rolled_back(&self, change: &Change) -> bool {
        match self.layout.stage().step {
            Step::Released => *self.layout.placement() != change.after,
            step => step == Step::Withdrawn,
        }
    }

    pub(super) fn is_settled(&self) -> bool {
        self.change().is_none() && !self.serving().any(|(_, report)| report.has_deferred_change)
    }

    /// Returns whether the change to `version` has finished or been rolled back.
    pub(super) fn has_ended(&self, version: u64) -> bool {
        let latest = self.layout.stage().version;
        latest > version || (latest == version && self.change().is_none())
    }

    /// Returns the node that decides on changes and settings, not counting `lost` nodes.
    pub(super) fn decider(&self, lost: &[NodeId]) -> ApiResult<NodeId> {
        let lowest = self.members().into_keys().find(|id| !lost.contains(id));
        self.layout
            .lead()
            .map(|lead| lead.leader)
            .or(lowest)
            .ok_or_else(no_node)
    }

    /// Returns a node that can take over the current change.
    pub(super) fn successor(&self) -> ApiResult<NodeId> {
        let knows_change = |report: &Report| {
            report
                .layout
                .as_ref()
                .and_then(Layout::change)
                .is_some_and(|change| change.version == self.layout.stage().version)
        };
        self.serving()
            .find_map(|(id, report)| knows_change(report).then_some(id))
            .ok_or_else(no_node)
    }

    pub(super) fn settings(&self) -> Settings {
        *self.config().settings()
    }

    pub(super) fn config(&self) -> Config {
        let members = self
            .reports
            .values()
            .filter(|report| report.layout.is_some());
        let latest = members
            .map(|report| report.settings)
            .max_by_key(|settings| settings.epoch);
        let config = latest.map_or(settings::DEFAULT.into(), |latest| latest.config);
        config.with_quorum_config(self.layout.placement().sizes)
    }

    /// Extrapolates the number of keys from the nodes that have all their data.
    pub(super) fn estimated_keys(&self) -> u64 {
        let (mut keys, mut shares) = (0, 0.0);
        for (id, ranges) in owners(self.layout.last_settled().1) {
            let is_complete =
                |report: &&Report| report.is_serving() && report.incomplete.is_empty();
            if let Some(report) = self.reports.get(&id).filter(is_complete) {
                keys += report.settled_keys;
                shares += share(&ranges);
            }
        }
        if keys == 0 {
            0
        } else {
            (keys as f64 / shares).round() as u64
        }
    }

    /// Returns the ranges in which a node is not known to have all that it acknowledged.
    pub(super) fn missing(&self, id: NodeId) -> RangeSet {
        match self.reports.get(&id).filter(|report| report.is_serving()) {
            Some(report) => report.incomplete.clone(),
            None => RangeSet::default().complement(),
        }
    }

    /// Returns the ranges in which giving up the `lost` nodes may lose an acknowledged write: those
    /// where they and the incomplete replicas may have been its only holders.
    pub(super) fn at_risk(&self, placement: &Placement, lost: &[NodeId]) -> RangeSet {
        let layout = Layout::settled(0, placement.ring.clone(), placement.sizes);
        let health = Health::assess(&layout, &self.config(), |id| {
            if lost.contains(&id) {
                NodeHealth::default()
            } else {
                self.node_health(id)
            }
        });
        let on_lost =
            owners(placement).filter_map(|(id, ranges)| lost.contains(&id).then_some(ranges));
        health
            .at_risk
            .intersection(&RangeSet::in_at_least(1, on_lost))
    }

    pub(super) fn health(&self) -> Health {
        Health::assess(&self.layout, &self.config(), |id| self.node_health(id))
    }

    fn node_health(&self, id: NodeId) -> NodeHealth {
        let mut health = NodeHealth::default();
        // A verifying node reports all its ranges as incomplete, but is not known to have lost any.
        if let Some(report) = self.reports.get(&id)
            && !report.details.is_verifying
        {
            health.is_up = report.is_running() && report.state != NodeState::Removed;
            health.has_layout = report.layout.is_some();
            health.is_full = report.is_disk_full;
            health.is_low_on_space = report.details.is_low_on_space;
            health.missing = report.incomplete.clone();
            health.possibly_lost = report.extended.possibly_lost.clone();
        }
        health
    }
}

pub(super) fn no_node() -> ApiError {
    Code::Unavailable.error("no node can take the request; see /v1/admin/status")
}

/// Returns each storage node with the ranges that it replicates.
pub(super) fn owners(placement: &Placement) -> impl Iterator<Item = (NodeId, RangeSet)> + use<> {
    held_ranges(&placement.ring, placement.sizes.replication).into_iter()
}

pub(super) fn share(ranges: &RangeSet) -> f64 {
    TokenRange::share_of(ranges.width())
}
