//! Reads every copy of a key straight from the nodes, without a request or a read repair, and
//! numbers the writes to the keys that users ask for.

use std::collections::VecDeque;

use ringlab_core::internal::protocol::Record;
use ringlab_core::ring::NodeId;
use ringlab_core::store::model::pair::Key;
use ringlab_core::store::model::version::{Dot, Siblings};

use super::activity::push_bounded;
use super::tracer::versions;
use crate::engine::Engine;
use crate::engine::protocol::User;
use crate::lab::protocol::{KeyReplicas, KeyWrite, ReplicaVersions};
use crate::world::cluster::Observed;

/// The number of keys whose writes are numbered.
const KEYS_MAX: usize = 8;
/// The number of a key's latest writes whose numbers are kept.
const WRITES_MAX: usize = 32;

#[derive(Clone, Debug, Default)]
pub(crate) struct Copies {
    /// The keys of the users' latest requests, the latest first.
    keys: VecDeque<Writes>,
    /// The copies of the first of those keys just before its latest request.
    pub(crate) before: Vec<ReplicaVersions>,
    /// Its copies on the nodes that this request has reached, as the request left them.
    pub(crate) stored: Vec<ReplicaVersions>,
}

/// The latest writes to a key, each with its number.
#[derive(Clone, Debug)]
struct Writes {
    key: Key,
    recent: VecDeque<(Dot, KeyWrite)>,
}

impl Writes {
    fn number_of(&self, dot: Dot) -> Option<u32> {
        self.recent
            .iter()
            .find(|known| known.0 == dot)?
            .1
            .version
            .number
    }

    /// Adds the write of `record` that has `dot`, if there is one and it is new.
    fn add(&mut self, record: &Siblings, dot: Dot, user: Option<User>) {
        let mut all = record.versions().iter().zip(versions(record));
        if let Some((stored, mut version)) = all.find(|(stored, _)| stored.dot == dot)
            && self.number_of(dot).is_none()
        {
            let last = self
                .recent
                .back()
                .and_then(|(_, write)| write.version.number);
            version.number = Some(last.unwrap_or(0) + 1);
            let superseded = stored.superseded();
            let seen = self
                .recent
                .iter()
                .filter(|(earlier, _)| superseded.includes(*earlier));
            let seen = seen.filter_map(|(_, write)| write.version.number).collect();
            push_bounded(
                &mut self.recent,
                (
                    dot,
                    KeyWrite {
                        version,
                        user,
                        seen,
                    },
                ),
                WRITES_MAX,
            );
        }
    }
}

impl Copies {
    /// Follows `key`, for which a user has just sent a request.
    pub(super) fn follow(&mut self, key: Key, engine: &Engine) {
        let known = self.keys.iter().position(|writes| writes.key == key);
        let writes = known.and_then(|index| self.keys.remove(index));
        let writes = writes.unwrap_or_else(|| {
            let record = merge(&read(engine, &key));
            let mut writes = Writes {
                key,
                recent: VecDeque::new(),
            };
            for version in record.versions() {
                writes.add(&record, version.dot, None);
            }
            writes
        });
        self.keys.push_front(writes);
        self.keys.truncate(KEYS_MAX);
        self.before = (self.followed(engine)).map_or_else(Vec::new, |key| key.replicas);
        self.stored.clear();
    }

    /// Notes what `node` holds, now that it has handled a message of the latest request.
    pub(super) fn record_visit(&mut self, node: NodeId, engine: &Engine) {
        let copies = self.followed(engine).into_iter().flat_map(|it| it.replicas);
        self.stored.retain(|copy| copy.node != node);
        self.stored.extend(copies.filter(|copy| copy.node == node));
    }

    /// Numbers the write that has just been given `dot`, if `observed` shows it to be for a known key.
    pub(super) fn record_write(&mut self, dot: Dot, user: Option<User>, observed: &[Observed]) {
        for entry in observed {
            if let Observed::Appended(
                _,
                _,
                Record::Write(key, record) | Record::Hint((key, _), record),
            ) = entry
                && let Some(writes) = self.keys.iter_mut().find(|writes| writes.key == *key)
            {
                writes.add(record, dot, user);
            }
        }
    }

    /// Returns the copies of the key of the users' latest request.
    pub(crate) fn followed(&self, engine: &Engine) -> Option<KeyReplicas> {
        Some(self.of(&self.keys.front()?.key, engine))
    }

    /// Returns the latest writes to that key, oldest first.
    pub(crate) fn writes(&self) -> Vec<KeyWrite> {
        let recent = self.keys.front().into_iter().flat_map(|it| &it.recent);
        recent.map(|(_, write)| write.clone()).collect()
    }

    pub(crate) fn of(&self, key: &Key, engine: &Engine) -> KeyReplicas {
        let copies = read(engine, key);
        let merged = merge(&copies);
        let writes = self.keys.iter().find(|writes| writes.key == *key);
        let describe = |(node, role, record): (NodeId, Role, Siblings)| {
            let mut described = versions(&record);
            for (described, version) in described.iter_mut().zip(record.versions()) {
                described.number = writes.and_then(|writes| writes.number_of(version.dot));
            }
            ReplicaVersions {
                node,
                condition: engine.condition(node),
                is_hint: matches!(role, Role::Hint(_)),
                is_stale: record != merged,
                versions: described,
                is_moving: matches!(role, Role::Moving),
                hint_for: match role {
                    Role::Hint(replicas) => replicas,
                    Role::Replica | Role::Moving => Vec::new(),
                },
            }
        };
        KeyReplicas {
            key: key.bytes().to_vec(),
            replicas: copies.into_iter().map(describe).collect(),
        }
    }
}

/// Why a node has a copy, or should have one.
enum Role {
    Replica,
    /// A change is about to give it the key, or has yet to delete it there.
    Moving,
    /// It keeps the copy for these replicas.
    Hint(Vec<NodeId>),
}

fn read(engine: &Engine, key: &Key) -> Vec<(NodeId, Role, Siblings)> {
    let stored = |id| (engine.intact_node(id)).and_then(|node| node.cell(key));
    let replicas = engine.layout().placement().replicas(key.token());
    let mut copies: Vec<_> = (replicas.iter())
        .map(|&id| (id, Role::Replica, stored(id).unwrap_or_default()))
        .collect();
    for node in engine.hint_holders() {
        let record = node.hinted_versions(key);
        if !record.is_empty() {
            let hints = node.hinted_keys().filter(|(hinted, _)| *hinted == key);
            let role = Role::Hint(hints.map(|(_, replica)| replica).collect());
            copies.push((node.id(), role, record));
        }
    }
    if engine.is_changing() {
        let nodes = engine.cluster().nodes().map(|node| node.id());
        for id in nodes.filter(|id| !replicas.contains(id)) {
            let record = stored(id).filter(|record| !record.is_empty());
            copies.extend(record.map(|record| (id, Role::Moving, record)));
        }
    }
    copies
}

fn merge(copies: &[(NodeId, Role, Siblings)]) -> Siblings {
    let mut merged = Siblings::default();
    for (.., record) in copies {
        merged.join(record);
    }
    merged
}
