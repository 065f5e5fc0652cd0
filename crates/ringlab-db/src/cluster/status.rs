//! The status document.

use std::collections::BTreeMap;

use ringlab_client::{ChangeStatus, NodeCondition, NodeRelease, NodeStatus, Status};
use ringlab_core::ring::{NodeId, NodeSpec};
use ringlab_core::store::protocol::NodeState;
use ringlab_core::store::protocol::layout::{Change, Step};
use ringlab_core::store::supervision::Problem;
use ringlab_wire::{Counters, Details};

use super::node_dir::NodeDir;
use super::view::{owners, share};
use super::{Cluster, Peers, View, plan, repair};
use crate::driver::Report;

impl Cluster {
    pub fn status(&self) -> Status {
        let view = self.view();
        let placement = view.layout.placement();
        let owned: BTreeMap<_, _> = owners(placement).collect();
        let nodes = view
            .members()
            .into_iter()
            .map(|(id, spec)| self.node_status(spec, &view, owned.get(&id).map_or(0.0, share)));
        Status {
            cluster: format!("{:016x}", self.id.0),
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
            local_node: self.local_node().map(|id| id.0),
            standby: self.peers.iter().flat_map(Peers::standby).collect(),
            departing: self.departing(&view).iter().map(|id| id.0).collect(),
            warnings: self.warnings(&view),
            change: view.change().map(|change| change_status(&view, change)),
            releases: Vec::new(),
        }
    }

    /// Returns the release of each member that has been reached.
    pub fn releases(&self) -> Vec<NodeRelease> {
        let view = self.view();
        let releases = view.members().into_keys().filter_map(|id| {
            let report = view.reports.get(&id)?;
            let is_reached = report.is_running() || report.layout.is_some();
            let (version, level) = (report.extended.release.clone(), report.details.level);
            is_reached.then(|| NodeRelease::new(id.0, version, level))
        });
        releases.collect()
    }

    /// Returns a node's counters and details, which are zero if it has not been reached.
    pub fn counters(&self) -> impl Fn(u32) -> (Counters, Details) + use<> {
        let view = self.view();
        move |id| {
            let report = view.reports.get(&NodeId(id));
            let counters = report.map(|report| (report.counters, report.details.clone()));
            counters.unwrap_or_default()
        }
    }

    /// Returns the total time of each node's syncs, in seconds.
    pub fn sync_seconds(&self) -> Vec<(u32, f64)> {
        let view = self.view();
        let members = view.members().into_keys();
        let totals = members.filter_map(|id| {
            Some((
                id.0,
                view.reports.get(&id)?.extended.sync_micros as f64 / 1e6,
            ))
        });
        totals.collect()
    }

    pub(super) fn directory(&self, id: NodeId) -> String {
        if self.local_node().is_none_or(|local| local == id) {
            return NodeDir::new(&self.path, self.id, id)
                .path()
                .display()
                .to_string();
        }
        let report = self.link(id).and_then(|link| link.report());
        report.map_or_else(String::new, |report| report.directory.clone())
    }

    fn node_status(&self, spec: &NodeSpec, view: &View, share: f64) -> NodeStatus {
        let report = view.reports.get(&spec.id);
        let details = report.map(|report| report.details.clone());
        let details = details.unwrap_or_default();
        NodeStatus {
            id: spec.id.0,
            name: spec.name.to_string(),
            weight: f64::from(spec.weight.thousandths()) / 1000.0,
            zone: spec.zone.to_string(),
            state: report.map_or(NodeCondition::Down, condition),
            share,
            keys: report.map_or(0, |report| report.load.keys),
            bytes: report.map_or(0, |report| report.load.bytes),
            live_bytes: details.live_bytes,
            disk_bytes: details.disk_bytes,
            available_bytes: details.available_bytes,
            low_on_space: report.is_some_and(Report::refuses_puts),
            compacting: report.is_some_and(Report::is_compacting),
            repair: report
                .and_then(|report| report.details.repair.as_ref())
                .map(repair::status),
            hints: report.map_or(0, |report| report.hints as u64),
            directory: self.directory(spec.id),
            address: self.peers.as_ref().and_then(|peers| peers.address(spec.id)),
            problem: problem(view, spec.id),
        }
    }
}

fn condition(report: &Report) -> NodeCondition {
    match report.state {
        _ if !report.is_running() => NodeCondition::Down,
        _ if !report.incomplete.is_empty() => NodeCondition::Recovering,
        NodeState::Joining => NodeCondition::Joining,
        NodeState::Live => NodeCondition::Live,
        NodeState::Leaving | NodeState::Removed => NodeCondition::Leaving,
    }
}

/// Describes what is wrong with a node that has been heard of.
pub(super) fn problem(view: &View, id: NodeId) -> Option<String> {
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
    Some(match &report.extended.read_failure {
        Some((cause, _)) if problem == Problem::Unreadable => {
            format!("{cause}; {}", problem.describe(id))
        }
        _ if problem == Problem::Unrecoverable => format!(
            "{}; before that, stop the nodes and run `ringlab export --data DIR --salvage`, which \
             may save every key for an import afterwards, but also keys that have been deleted",
            problem.describe(id)
        ),
        _ => problem.describe(id),
    })
}

fn change_status(view: &View, change: &Change) -> ChangeStatus {
    let stage = view.layout.stage();
    let keys_copied = view
        .reports
        .values()
        .filter(|report| report.unsynced_version == change.version)
        .map(|report| report.keys_copied)
        .sum();
    ChangeStatus {
        layout: change.version,
        phase: match stage.step {
            Step::Announced if keys_copied == 0 && !view.stragglers().is_empty() => "announce",
            Step::Announced => "transfer",
            Step::Committed => "commit",
            _ if view.is_rolled_back(change) => "cancel",
            _ => "retire",
        }
        .to_owned(),
        keys_copied,
        keys_estimated: if stage.step == Step::Announced {
            plan::describe(change, view.estimated_keys())
                .keys_estimated
                .max(keys_copied)
        } else {
            keys_copied
        },
        waiting_for: view.waiting_for().iter().map(|id| id.0).collect(),
        remedy: view.remedy(),
    }
}
