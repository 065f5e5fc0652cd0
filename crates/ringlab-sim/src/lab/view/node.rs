//! Describes one node's hints, logs, storage and view of its peers.

use ringlab_core::internal::protocol::NodeState;
use ringlab_core::internal::sorted::SortedMap;
use ringlab_core::ring::NodeId;
use ringlab_core::store::Event;

use super::members;
use crate::engine::Engine;
use crate::lab::protocol::{HintBacklog, LogLine, NodeDetails, StorageDetails, TableDetails};
use crate::lab::run::{Append, Run, count, shorten};
use crate::world::cluster::Node;

const HINT_KEYS_MAX: usize = 5;

/// Returns everything but the Merkle differences, or `None` if the node does not exist.
pub(super) fn details(run: &Run, id: NodeId) -> Option<NodeDetails> {
    let (engine, cluster) = (&run.engine, run.engine.cluster());
    cluster.node(id)?;
    let peers = || members(engine).filter(|&peer| peer != id);
    let running = peers()
        .filter(|&peer| cluster.is_up(peer))
        .filter_map(|peer| cluster.node(peer));
    let all_hints = engine.hint_holders().flat_map(Node::hinted_keys);
    let mut details = NodeDetails {
        node: id,
        hints_waiting: all_hints.filter(|&(_, target)| target == id).count() as u64,
        seen_by: running.map(|peer| (peer.id(), peer.health(id))).collect(),
        ..NodeDetails::default()
    };
    if let Some(node) = engine.intact_node(id) {
        details.hints = hints(node);
        details.storage = storage(engine, node);
        details.peers = peers().map(|peer| (peer, node.health(peer))).collect();
    }
    if let Some(log) = run.logs.get(id) {
        details.exchanges = log.exchanges.iter().rev().copied().collect();
        for &(at, ref event) in log.events.iter().rev() {
            details
                .events
                .extend(event_text(event, id, engine).map(|text| LogLine { at, text }));
        }
        for &(at, ref append) in log.appends.iter().rev() {
            details.log.push(LogLine {
                at,
                text: append_text(append, engine),
            });
        }
    }
    Some(details)
}

fn hints(node: &Node) -> Vec<HintBacklog> {
    let mut backlogs = SortedMap::new();
    for (key, target) in node.hinted_keys() {
        let backlog = backlogs.entry(target).or_insert(HintBacklog {
            target,
            ..HintBacklog::default()
        });
        backlog.count += 1;
        if backlog.keys.len() < HINT_KEYS_MAX {
            backlog.keys.push(key.bytes().to_vec());
        }
    }
    backlogs.into_values().collect()
}

fn storage(engine: &Engine, node: &Node) -> StorageDetails {
    let lsm = node.storage().engine();
    let memtable = lsm.memtable_stats();
    let disk = engine.cluster().disk(node.id()).map(|disk| disk.borrow());
    let logs = disk
        .iter()
        .flat_map(|disk| disk.files())
        .filter(|(name, _)| name.ends_with(".log") || name.ends_with(".wal"));
    let tables = lsm.table_stats().map(|(number, stats)| TableDetails {
        number,
        records: stats.records,
        bytes: stats.bytes,
    });
    StorageDetails {
        memtable_records: memtable.records,
        memtable_bytes: memtable.bytes,
        memtable_limit: lsm.settings().memtable_bytes,
        log_segments: logs
            .map(|(name, bytes)| (name.to_owned(), bytes as u64))
            .collect(),
        tables: tables.collect(),
    }
}

fn event_text(event: &Event, local: NodeId, engine: &Engine) -> Option<String> {
    let verdict = |node, by, health| {
        let name = engine.name_of(node);
        if by == local || by == node {
            format!("Marked {name} {health}")
        } else {
            format!("Heard from {} that {name} is {health}", engine.name_of(by))
        }
    };
    Some(match *event {
        Event::Suspected { node, by } => verdict(node, by, "suspect"),
        Event::Down { node, by } => verdict(node, by, "down"),
        Event::Cleared { node, by } => verdict(node, by, "up"),
        Event::State(NodeState::Joining) => "Started joining".to_owned(),
        Event::State(NodeState::Live) => "Started serving".to_owned(),
        Event::State(NodeState::Leaving) => "Started leaving".to_owned(),
        Event::State(NodeState::Removed) => "Left the cluster".to_owned(),
        Event::SettingsAdopted { .. } => "Adopted new settings".to_owned(),
        Event::Released { load, .. } if load.keys > 0 => {
            format!("Deleted {} that moved away", count(load.keys, "key"))
        }
        Event::HintStored { intended, .. } => {
            format!("Holding hints for {}", engine.name_of(intended))
        }
        Event::HintRemoved { .. } => "Delivered its last hint".to_owned(),
        Event::HintsExpired { expired } => format!("Dropped {}", count(expired, "expired hint")),
        Event::DataLost { .. } => "Started fetching lost data from its peers".to_owned(),
        Event::Resynced => "Finished fetching lost data".to_owned(),
        _ => return None,
    })
}

fn append_text(append: &Append, engine: &Engine) -> String {
    match append {
        Append::Write { key, values: 0 } => format!("Delete {}", shorten(key.bytes())),
        Append::Write { key, values: 1 } => format!("Put {}", shorten(key.bytes())),
        Append::Write { key, values } => {
            format!("Put {} ({values} siblings)", shorten(key.bytes()))
        }
        Append::Hint(key, target) => format!(
            "Hint for {}: {}",
            engine.name_of(*target),
            shorten(key.bytes())
        ),
        Append::HintRemoved(key, target) => format!(
            "Remove hint for {}: {}",
            engine.name_of(*target),
            shorten(key.bytes())
        ),
        Append::Purged(keys) => format!("Purge {}", count(*keys, "tombstone")),
        Append::Repaired(keys) => format!("Repair {}", count(*keys, "key")),
        Append::Received(keys) => format!("Receive {}", count(*keys, "key")),
        Append::LayoutStep => "Enter the next phase of a membership change".to_owned(),
        Append::Released => "Delete any keys that moved away".to_owned(),
    }
}
