//! The status document.

use std::collections::BTreeMap;

use ringlab::ring::{NodeId, NodeSpec};
use ringlab::store::protocol::layout::{Change, Layout, Step};
use ringlab::store::protocol::message::NodeState;
use ringlab_wire::Counters;
use serde::Serialize;
use utoipa::ToSchema;

use super::admin::check_unblocked;
use super::node_dir::NodeDir;
use super::view::{owners, share};
use super::{Cluster, Peers, Plan, View};
use crate::driver::Report;

#[derive(Serialize, ToSchema)]
pub(crate) struct Status {
    /// The cluster's id.
    cluster: String,
    /// The server's release.
    version: &'static str,
    /// Whether every key has a read and a write quorum.
    pub(crate) ready: bool,
    /// The version of the last settled membership.
    pub(crate) layout: u64,
    /// Replicas per key. Like `r` and `w`, it is in effect capped at the number of nodes.
    n: u32,
    r: u32,
    w: u32,
    pub(crate) nodes: Vec<NodeStatus>,
    pub(crate) change: Option<ChangeStatus>,
    /// The layout version of the latest change that was cancelled since the server started.
    last_cancelled: Option<u64>,
    /// The node of the process that answered, or null if it runs all nodes.
    local_node: Option<u32>,
    /// The addresses of the processes that wait to be added.
    standby: Vec<String>,
}

#[derive(Serialize, ToSchema)]
pub(crate) struct NodeStatus {
    pub(crate) id: u32,
    name: String,
    weight: f64,
    zone: String,
    pub(crate) state: NodeCondition,
    /// The share of the ring that the node replicates, from 0 to 1.
    share: f64,
    pub(crate) keys: u64,
    /// The size of the keys and values.
    pub(crate) bytes: u64,
    /// Writes held for other nodes.
    pub(crate) hints: u64,
    /// The path on the node's machine, or empty if that has not been reached.
    directory: String,
    /// The address that peers dial, or null if one process runs all nodes.
    address: Option<String>,
    pub(crate) problem: Option<String>,
    #[serde(skip)]
    pub(crate) counters: Counters,
}

#[derive(Clone, Copy, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub(crate) enum NodeCondition {
    Live,
    Joining,
    Leaving,
    Recovering,
    Down,
}

#[derive(Serialize, ToSchema)]
pub(crate) struct ChangeStatus {
    /// The layout version that the change produces.
    layout: u64,
    /// One of `announce`, `transfer`, `commit`, `retire` and `cancel`.
    phase: &'static str,
    keys_copied: u64,
    keys_estimated: u64,
    /// The nodes that are behind in the current phase or cannot continue.
    waiting_for: Vec<u32>,
    /// The way out, if the change is blocked.
    remedy: Option<String>,
}

impl Cluster {
    pub(crate) fn status(&self) -> Status {
        let view = self.view();
        let placement = view.layout.placement();
        let owned: BTreeMap<_, _> = owners(placement).collect();
        let nodes = view.members().into_iter().map(|(id, spec)| {
            self.node_status(
                spec,
                view.reports.get(&id),
                owned.get(&id).map_or(0.0, share),
            )
        });
        Status {
            cluster: format!("{:016x}", self.id.0),
            version: env!("CARGO_PKG_VERSION"),
            ready: view.is_ready(),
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
            change: view.change().map(|change| change_status(&view, change)),
        }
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

    fn node_status(&self, spec: &NodeSpec, report: Option<&Report>, share: f64) -> NodeStatus {
        NodeStatus {
            id: spec.id.0,
            name: spec.name.to_string(),
            weight: f64::from(spec.weight.thousandths()) / 1000.0,
            zone: spec.zone.to_string(),
            state: report.map_or(NodeCondition::Down, condition),
            share,
            keys: report.map_or(0, |report| report.load.keys),
            bytes: report.map_or(0, |report| report.load.bytes),
            hints: report.map_or(0, |report| report.hints as u64),
            directory: self.directory(spec.id),
            address: self.peers.as_ref().and_then(|peers| peers.address(spec.id)),
            problem: report.and_then(|report| problem(spec.id, report)),
            counters: report.map(|report| report.counters).unwrap_or_default(),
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

pub(super) fn problem(NodeId(id): NodeId, report: &Report) -> Option<String> {
    let problem = if let Some(outage) = report.outage() {
        outage
    } else if report.is_disk_full {
        "out of disk space or file descriptors; writes resume once some are free"
    } else if !report.unrecoverable.is_empty() {
        &format!(
            "damaged data has no intact replica; restore the node's directory, or give that data \
             up (POST /v1/admin/nodes/{id}/accept-loss)"
        )
    } else if !report.incomplete.is_empty() {
        "restoring damaged or missing data, which needs all other replicas to be up"
    } else {
        return None;
    };
    Some(problem.to_owned())
}

fn change_status(view: &View, change: &Change) -> ChangeStatus {
    let stage = view.layout.stage();
    let has_reached = |report: &Report| report.layout.as_ref().map(Layout::stage) >= Some(stage);
    let keeps_up = |report: &Report| {
        report.is_running()
            && !report.is_disk_full
            && report.incomplete.is_empty()
            && has_reached(report)
    };
    let participants = change.nodes.iter().filter(|&&id| !view.layout.has_lost(id));
    let waiting: Vec<_> = participants
        .filter(|id| !view.reports.get(id).is_some_and(keeps_up))
        .collect();
    let damage = waiting.iter().find_map(|&&id| {
        Some(format!(
            "waiting for node {}: {}",
            id.0,
            problem(id, view.reports.get(&id)?)?
        ))
    });
    let keys_copied = view
        .reports
        .values()
        .filter(|report| report.unsynced_version == change.version)
        .map(|report| report.keys_copied)
        .sum();
    ChangeStatus {
        layout: change.version,
        phase: match stage.step {
            Step::Announced if keys_copied == 0 && !waiting.is_empty() => "announce",
            Step::Announced => "transfer",
            Step::Withdrawn => "cancel",
            Step::Committed => "commit",
            Step::Retired | Step::Released => "retire",
        },
        keys_copied,
        keys_estimated: if stage.step == Step::Announced {
            Plan::new(change, view.estimated_keys())
                .keys_estimated
                .max(keys_copied)
        } else {
            keys_copied
        },
        waiting_for: waiting.iter().map(|id| id.0).collect(),
        remedy: check_unblocked(view, &[])
            .err()
            .map(|error| error.message)
            .or(damage),
    }
}
