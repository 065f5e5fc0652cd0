//! The status document, and the other descriptions of the cluster that an operator can ask for.

use std::collections::BTreeMap;
use std::time::Duration;

use ringlab_client::{
    ChangeStatus, NodeCondition, NodeRelease, NodeStatus, RepairStatus, RingOverview, SettingList,
    Status,
};
use ringlab_core::internal::api::Surface;
use ringlab_core::internal::protocol::NodeState;
use ringlab_core::internal::supervision::{Counters, NodeReport, Problem};
use ringlab_core::ring::{NodeId, NodeSpec};
use ringlab_core::store::model::settings::{Setting, Settings};
use ringlab_core::store::protocol::layout::{Change, Step};

use super::settings::entry;
use super::view::{owners, share};
use super::warnings::warnings;
use super::{Nodes, Peers, View, plan};
use crate::terms::Terms;

/// Describes the cluster from the nodes' latest reports.
pub struct Monitor<'a> {
    nodes: &'a Nodes,
}

impl<'a> Monitor<'a> {
    pub(super) const fn new(nodes: &'a Nodes) -> Self {
        Self { nodes }
    }

    pub fn status(&self) -> Status {
        let view = self.nodes.view();
        let placement = view.layout.placement();
        let owned: BTreeMap<_, _> = owners(placement).collect();
        let nodes = view
            .members()
            .into_iter()
            .map(|(id, spec)| self.node_status(spec, &view, owned.get(&id).map_or(0.0, share)));
        Status {
            cluster: format!("{:016x}", self.nodes.cluster().0),
            version: env!("CARGO_PKG_VERSION").to_owned(),
            ready: view.health().has_quorums(),
            layout: view.layout.last_settled().0,
            n: placement.sizes.replication.n,
            r: placement.sizes.r,
            w: placement.sizes.w,
            nodes: nodes.collect(),
            last_cancelled: view
                .reports
                .values()
                .filter_map(|report| report.last_cancelled)
                .max(),
            local_node: self.nodes.local_node().map(|id| id.0),
            standby: self
                .nodes
                .peers()
                .into_iter()
                .flat_map(Peers::standby)
                .collect(),
            departing: self.nodes.departing(&view).iter().map(|id| id.0).collect(),
            warnings: warnings(self.nodes, &view),
            change: view.change().map(|change| change_status(&view, change)),
            releases: Vec::new(),
        }
    }

    /// Returns the release of each member that has been reached.
    pub fn releases(&self) -> Vec<NodeRelease> {
        let view = self.nodes.view();
        let releases = view.members().into_keys().filter_map(|id| {
            let report = view.reports.get(&id)?;
            let is_reached = report.is_running() || report.layout.is_some();
            is_reached.then(|| NodeRelease::new(id.0, report.release.clone(), report.level))
        });
        releases.collect()
    }

    /// Returns the counters of each member, which are zero if it has not been reached.
    pub fn counters(&self) -> Vec<(u32, Counters)> {
        let view = self.nodes.view();
        let of = |id| view.reports.get(&id).map(|report| report.counters);
        let members = view.members().into_keys();
        members
            .map(|id| (id.0, of(id).unwrap_or_default()))
            .collect()
    }

    /// Returns the ring and its transfers, for the dashboard.
    pub fn overview(&self) -> RingOverview {
        let view = self.nodes.view();
        let ring = &view.layout.placement().ring;
        let plan = view
            .change()
            .map(|change| plan::describe(change, view.estimated_keys()));
        RingOverview {
            members: ring.nodes().map(|node| node.id.0).collect(),
            virtual_nodes: ring.virtual_nodes(),
            transfers: plan.unwrap_or_default().transfers,
        }
    }

    pub(crate) fn current_settings(&self) -> Settings {
        self.nodes.view().settings()
    }

    pub fn settings(&self) -> SettingList {
        let current = self.nodes.view().settings();
        let entries = Setting::ALL.map(|setting| entry(setting, &current));
        SettingList {
            settings: entries.into(),
        }
    }

    fn node_status(&self, spec: &NodeSpec, view: &View, share: f64) -> NodeStatus {
        let unknown = NodeReport::failed("it has not been heard of".to_owned());
        let report = view.reports.get(&spec.id).unwrap_or(&unknown);
        let millis = |time: Duration| time.as_millis() as u64;
        NodeStatus {
            id: spec.id.0,
            name: spec.name.to_string(),
            weight: f64::from(spec.weight.thousandths()) / 1000.0,
            zone: spec.zone.to_string(),
            state: condition(report),
            share,
            keys: report.load.keys,
            bytes: report.load.bytes,
            live_bytes: report.usage.live_bytes,
            disk_bytes: report.usage.disk_bytes,
            available_bytes: report.usage.available_bytes,
            low_on_space: report.refuses_puts(),
            compacting: report.is_running() && report.is_compacting,
            repair: report.repair.as_ref().map(|repair| RepairStatus {
                requested_at_ms: repair.requested_at.map(millis),
                completed_at_ms: repair.completed_through.map(millis),
                peers: repair.peers as u64,
                remaining: repair.remaining.iter().map(|peer| peer.0).collect(),
            }),
            hints: report.hints as u64,
            directory: self.nodes.directory(spec.id),
            address: self.nodes.peers().and_then(|peers| peers.address(spec.id)),
            problem: problem(view, spec.id, Surface::Http),
        }
    }
}

fn condition(report: &NodeReport) -> NodeCondition {
    match report.state {
        _ if !report.is_running() => NodeCondition::Down,
        _ if !report.incomplete.is_empty() => NodeCondition::Recovering,
        NodeState::Joining => NodeCondition::Joining,
        NodeState::Live => NodeCondition::Live,
        NodeState::Leaving | NodeState::Removed => NodeCondition::Leaving,
    }
}

/// Describes what is wrong with a node that has been heard of.
pub(super) fn problem(view: &View, id: NodeId, surface: Surface) -> Option<String> {
    let report = view.reports.get(&id)?;
    if let Some(outage) = report.outage() {
        let remedy = match outage.contains("is corrupt") {
            true => {
                "; if the other replicas are intact, move the node's directory away, and it refills"
            }
            false => "",
        };
        return Some(format!("{outage}{remedy}"));
    }
    let problem = view.problem(id)?;
    let description = problem.describe_on(surface, id);
    Some(match &report.read_failure {
        Some((cause, _)) if problem == Problem::Unreadable => {
            format!("{cause}; {description}")
        }
        _ if problem == Problem::Unrecoverable => format!(
            "{description}; before that, stop the nodes and run {}, which may save every key for an \
             import afterwards, but also keys that have been deleted",
            Terms::of(surface).salvaging_export
        ),
        _ => description,
    })
}

fn change_status(view: &View, change: &Change) -> ChangeStatus {
    let stage = view.layout.stage();
    let keys_sent: u64 = view
        .reports
        .values()
        .filter(|report| report.unsynced_version == change.version)
        .map(|report| report.keys_copied)
        .sum();
    let plan = plan::describe(change, view.estimated_keys());
    // The nodes count what they send, and several may send the same key.
    let sent_share: f64 = plan.transfers.iter().map(|transfer| transfer.share).sum();
    let keys_copied = (keys_sent as f64 * plan::copied_share(change) / sent_share).round() as u64;
    ChangeStatus {
        layout: change.version,
        phase: match stage.step {
            Step::Announced if keys_sent == 0 && !view.stragglers().is_empty() => "announce",
            Step::Announced => "transfer",
            Step::Committed => "commit",
            _ if view.is_rolled_back(change) => "cancel",
            _ => "retire",
        }
        .to_owned(),
        keys_copied,
        keys_estimated: if stage.step == Step::Announced {
            plan.keys_estimated.max(keys_copied)
        } else {
            keys_copied
        },
        waiting_for: view.waiting_for().iter().map(|id| id.0).collect(),
        remedy: view.remedy(),
    }
}
