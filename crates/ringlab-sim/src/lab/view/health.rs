//! Summarizes availability, and finds out what a stalled change needs.

use std::sync::Arc;

use ringlab::ring::hash::Token;
use ringlab::ring::{NodeId, TokenRange};
use ringlab::store::model::settings::Strictness;
use ringlab::store::protocol::layout::Placement;

use super::{hint_holders, members};
use crate::engine::protocol::{Condition, Fault, TransferProgress};
use crate::engine::{COORDINATOR, Engine};
use crate::lab::protocol::{Action, Blocker, ClusterHealth};
use crate::lab::run::{Run, describe};

/// Number of samples that count as recent.
const RECENT_SECONDS: usize = 5;

/// The key counts for one placement and set of unavailable nodes.
#[derive(Debug, Default)]
pub(super) struct HealthCache(Option<(Placement, Vec<NodeId>, ClusterHealth)>);

impl HealthCache {
    pub(super) fn summarize(&mut self, run: &Run) -> ClusterHealth {
        let engine = &run.engine;
        let recent = || run.metrics.recording().samples().rev().take(RECENT_SECONDS);
        let conditions = members(engine).map(|node| (node, engine.condition(node)));
        let coordinator = engine.cluster().node(COORDINATOR);
        let (lost_keys, lost_writes) = engine.unaccepted_loss();
        ClusterHealth {
            lost_keys,
            lost_writes,
            recent_reads: recent().map(|sample| sample.reads).sum(),
            recent_wrong_reads: recent()
                .map(|sample| sample.stale_reads + sample.missing_reads)
                .sum(),
            nodes: members(engine).count() as u32,
            down: conditions
                .filter(|&(_, condition)| condition != Condition::Well)
                .collect(),
            is_sloppy: coordinator
                .is_some_and(|node| node.settings().strictness == Strictness::Sloppy),
            hints: hint_holders(engine).map(|node| node.hints() as u64).sum(),
            recent_requests: recent().map(|sample| sample.ok + sample.errors).sum(),
            recent_errors: recent().map(|sample| sample.errors).sum(),
            ..self.key_counts(engine)
        }
    }

    fn key_counts(&mut self, engine: &Engine) -> ClusterHealth {
        let placement = engine.layout().placement();
        // A node that was declared lost has no condition, but is a replica until the change commits.
        let is_down = |&node: &NodeId| {
            !engine.cluster().is_up(node) || engine.condition(node) != Condition::Well
        };
        let mut down: Vec<_> = placement
            .ring
            .nodes()
            .map(|node| node.id)
            .filter(is_down)
            .collect();
        down.sort_unstable();
        self.0.take_if(|(old, was_down, _)| {
            !Arc::ptr_eq(&old.ring, &placement.ring)
                || old.sizes != placement.sizes
                || *was_down != down
        });
        let (.., counts) = self.0.get_or_insert_with(|| {
            let counts = count_keys(engine, placement, &down);
            (placement.clone(), down, counts)
        });
        counts.clone()
    }
}

/// Counts keys by how many of their replicas are up. O(virtual nodes) if any node is down.
fn count_keys(engine: &Engine, placement: &Placement, down: &[NodeId]) -> ClusterHealth {
    let mut health = ClusterHealth {
        keys: engine.load_in(TokenRange::whole(Token(0))).keys,
        ..ClusterHealth::default()
    };
    if down.is_empty() {
        return health;
    }
    let quorum = placement.effective_quorum();
    for (range, _) in placement.ring.ranges() {
        let replicas = placement.replicas(range.to);
        let up = replicas
            .iter()
            .filter(|node| down.binary_search(node).is_err())
            .count();
        if up < replicas.len() {
            let keys = engine.load_in(range).keys;
            let below = |needed: u32| if up < needed as usize { keys } else { 0 };
            health.under_replicated += keys;
            health.below_read_quorum += below(quorum.r);
            health.below_write_quorum += below(quorum.w);
            health.without_replica += below(1);
        }
    }
    health
}

/// Lists the nodes that the change in progress waits for because of a fault.
pub(super) fn blockers(run: &Run, transfer: Option<&TransferProgress>) -> Vec<Blocker> {
    let engine = &run.engine;
    let blocker = |&node: &NodeId| {
        let condition = engine.condition(node);
        let remedy = match condition {
            Condition::Crashed | Condition::Wiped => Fault::Restart(node).into(),
            Condition::Paused => Fault::Resume(node).into(),
            _ if engine.is_partitioned(node) => Fault::Partition(Vec::new()).into(),
            _ if run.degradation.loss_percent > 0 => Action::PacketLoss(0),
            // The node has recovered, and the next retry will reach it.
            _ => return None,
        };
        Some(Blocker {
            node,
            condition,
            remedy_label: describe(&remedy, engine).0,
            remedy,
        })
    };
    let mut nodes = engine.blocking_nodes();
    nodes.extend(
        transfer
            .into_iter()
            .flat_map(|transfer| &transfer.waits_for),
    );
    nodes.sort_unstable();
    nodes.dedup();
    nodes.iter().filter_map(blocker).collect()
}
