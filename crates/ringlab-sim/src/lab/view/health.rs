//! Summarizes availability, and finds out what a stalled change needs.

use std::sync::Arc;

use ringlab_core::internal::node::{Health, NodeHealth};
use ringlab_core::internal::protocol::Stage;
use ringlab_core::internal::sorted;
use ringlab_core::ring::{NodeId, Ring};
use ringlab_core::store::model::settings::Strictness;
use ringlab_core::store::storage::RangeSet;

use super::members;
use crate::engine::Engine;
use crate::engine::protocol::{Condition, Fault, Impact, TransferProgress};
use crate::lab::protocol::{Action, Blocker, ClusterHealth};
use crate::lab::run::{Run, describe};

/// Number of samples that count as recent.
const RECENT_SECONDS: usize = 5;

/// The latest assessment. The view drops it when the settings or the keys change.
#[derive(Debug, Default)]
pub(super) struct HealthCache(Option<Assessment>);

#[derive(Debug)]
struct Assessment {
    ring: Arc<Ring>,
    stage: Stage,
    nodes: Vec<(NodeId, NodeHealth)>,
    health: Health,
    /// `health` as numbers of keys.
    key_counts: ClusterHealth,
}

impl HealthCache {
    pub(super) fn assess(&mut self, engine: &Engine) -> &Health {
        &self.update(engine).health
    }

    pub(super) fn summarize(&mut self, run: &Run) -> ClusterHealth {
        let engine = &run.engine;
        let recent = || run.metrics.recording().samples().rev().take(RECENT_SECONDS);
        let conditions = || members(engine).map(|node| (node, engine.condition(node)));
        let is_starting = |&(id, condition): &_| {
            let node = engine.cluster().node(id);
            condition == Condition::Well && node.is_some_and(|node| node.is_verifying())
        };
        let (lost_keys, lost_writes) = engine.unaccepted_loss();
        ClusterHealth {
            lost_keys,
            lost_writes,
            recent_reads: recent().map(|sample| sample.reads).sum(),
            recent_wrong_reads: recent()
                .map(|sample| sample.stale_reads + sample.missing_reads)
                .sum(),
            nodes: members(engine).count() as u32,
            down: conditions()
                .filter(|&(_, condition)| condition != Condition::Well)
                .collect(),
            starting: conditions().filter(is_starting).map(|(id, _)| id).collect(),
            dead: dead_replicas(engine),
            hints: engine.hint_holders().map(|node| node.hints() as u64).sum(),
            recent_requests: recent().map(|sample| sample.ok + sample.errors).sum(),
            recent_errors: recent().map(|sample| sample.errors).sum(),
            last_failure: run.last_failure.clone(),
            ..self.update(engine).key_counts.clone()
        }
    }

    fn update(&mut self, engine: &Engine) -> &Assessment {
        let layout = engine.layout();
        let nodes = members(engine).map(|id| (id, engine.node_health(id)));
        let nodes: Vec<_> = nodes.collect();
        self.0.take_if(|old| {
            !Arc::ptr_eq(&old.ring, layout.reads())
                || old.stage != layout.stage()
                || old.nodes != nodes
        });
        self.0.get_or_insert_with(|| {
            let health = engine.health();
            Assessment {
                ring: layout.reads().clone(),
                stage: layout.stage(),
                nodes,
                key_counts: count_keys(engine, &health),
                health,
            }
        })
    }
}

fn dead_replicas(engine: &Engine) -> Vec<(NodeId, String)> {
    let members = engine.layout().reads().nodes();
    let dead = members.filter(|node| engine.cluster().node(node.id).is_none());
    dead.map(|node| (node.id, node.name.to_string())).collect()
}

fn count_keys(engine: &Engine, health: &Health) -> ClusterHealth {
    let keys = |ranges: &RangeSet| {
        ranges
            .ranges()
            .map(|range| engine.load_in(range).keys)
            .sum()
    };
    let replicas = health.quorum.replication.n;
    let wanted = engine.layout().placement().sizes.replication.n;
    let impact = Impact::of(health, engine);
    ClusterHealth {
        keys: keys(&RangeSet::default().complement()),
        impact,
        under_replicated: impact.under_replicated,
        below_read_quorum: keys(&health.no_read_quorum),
        below_write_quorum: keys(&health.no_write_quorum),
        without_replica: keys(&health.no_replica),
        unavailable: keys(&health.unreadable.union(&health.unwritable)),
        is_sloppy: engine.settings().strictness == Strictness::Sloppy,
        replicas_limit: (replicas < wanted).then_some(replicas),
        ..ClusterHealth::default()
    }
}

/// Lists the nodes that the change in progress waits for because of a fault.
pub(super) fn blockers(run: &Run, transfer: Option<&TransferProgress>) -> Vec<Blocker> {
    let engine = &run.engine;
    let blocker = |&node: &NodeId| {
        let condition = engine.condition(node);
        let is_cut = |&(from, to): &_| from == node || to == node;
        let remedy = match condition {
            Condition::Crashed | Condition::Wiped => Fault::Restart(node).into(),
            Condition::Paused => Fault::Resume(node).into(),
            _ if engine.is_partitioned(node) => Fault::Partition(Vec::new()).into(),
            _ if run.degradation.cuts.iter().any(is_cut) => Fault::Heal.into(),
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
    sorted::sort(&mut nodes);
    nodes.dedup();
    nodes.iter().filter_map(blocker).collect()
}
