//! The last few events, appends and anti-entropy exchanges of every node.

use std::collections::VecDeque;

use ringlab_core::internal::protocol::{ExchangeEnd, Record};
use ringlab_core::internal::sorted::SortedMap;
use ringlab_core::ring::NodeId;
use ringlab_core::store::Event;
use ringlab_core::store::model::pair::Key;
use ringlab_core::time::Instant;

use super::activity::push_bounded;
use crate::lab::protocol::Exchange;

/// Maximum length of each list of a node.
const ENTRIES_MAX: usize = 16;

#[derive(Clone, Debug, Default)]
pub(crate) struct NodeLogs(SortedMap<NodeId, NodeLog>);

/// One node's entries, oldest first. They are put into words only when someone looks.
#[derive(Clone, Debug, Default)]
pub(crate) struct NodeLog {
    pub(crate) events: VecDeque<(Instant, Event)>,
    pub(crate) appends: VecDeque<(Instant, Append)>,
    pub(crate) exchanges: VecDeque<Exchange>,
}

/// A [`Record`] without its values, which would otherwise stay in memory.
#[derive(Clone, Debug)]
pub(crate) enum Append {
    Write { key: Key, values: u64 },
    Hint(Key, NodeId),
    HintRemoved(Key, NodeId),
    Purged(u64),
    Repaired(u64),
    Received(u64),
    LayoutStep,
    Released,
}

impl NodeLogs {
    pub(crate) fn get(&self, node: NodeId) -> Option<&NodeLog> {
        self.0.get(&node)
    }

    pub(super) fn retain(&mut self, keep: impl Fn(NodeId) -> bool) {
        self.0.retain(|&node, _| keep(node));
    }

    /// Returns the size that the logs have when they are full.
    pub(super) fn memory_bytes(&self) -> u64 {
        (self.0.len() * ENTRIES_MAX * size_of::<(Event, Append, Exchange)>()) as u64
    }

    pub(super) fn record_append(&mut self, node: NodeId, at: Instant, record: Record) {
        let append = match record {
            Record::Write(key, record) => Append::Write {
                key,
                values: record.values().count() as u64,
            },
            Record::Hint((key, target), _) => Append::Hint(key, target),
            Record::HintGone((key, target)) => Append::HintRemoved(key, target),
            Record::Forgotten(records) => Append::Purged(records.len() as u64),
            Record::Merge(records) => Append::Repaired(records.len() as u64),
            // A transfer of ranges without keys is not worth a line.
            Record::Batch(batch) if batch.load.keys == 0 => return,
            Record::Batch(batch) => Append::Received(batch.load.keys),
            Record::Step(_) => Append::LayoutStep,
            Record::Released(_) => Append::Released,
        };
        push_bounded(&mut self.of(node).appends, (at, append), ENTRIES_MAX);
    }

    pub(super) fn record_event(&mut self, node: NodeId, at: Instant, event: Event) {
        match event {
            Event::ExchangeEnded {
                with, end, stats, ..
            } => {
                let exchange = Exchange {
                    at,
                    peer: with,
                    completed: end == ExchangeEnd::Done,
                    digests: stats.digests,
                    differing: stats.differing,
                    received: stats.received,
                    sent: stats.sent,
                };
                push_bounded(&mut self.of(node).exchanges, exchange, ENTRIES_MAX);
                if exchange.completed {
                    let mirrored = Exchange {
                        peer: node,
                        received: stats.sent,
                        sent: stats.received,
                        ..exchange
                    };
                    push_bounded(&mut self.of(with).exchanges, mirrored, ENTRIES_MAX);
                }
            }
            Event::Suspected { .. }
            | Event::Down { .. }
            | Event::Cleared { .. }
            | Event::State(_)
            | Event::SettingsAdopted { .. }
            | Event::Released { .. }
            | Event::HintRemoved { hints: 0, .. }
            | Event::HintStored { hints: 1, .. }
            | Event::HintsExpired { .. }
            | Event::DataLost { .. }
            | Event::Resynced => push_bounded(&mut self.of(node).events, (at, event), ENTRIES_MAX),
            _ => {}
        }
    }

    fn of(&mut self, node: NodeId) -> &mut NodeLog {
        self.0.entry_near(node, node.index()).or_default()
    }
}
