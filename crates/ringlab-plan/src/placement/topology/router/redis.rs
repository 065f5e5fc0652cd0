//! A Redis or Valkey cluster whose slots can be reassigned.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::super::layout::entry_position;
use super::super::{Edit, Failover, Hashed, LayoutKind, Node, Profile, RangeLayout, Role, invalid};
use super::{Built, Router, Settings, fill};
use crate::placement::redis::FIXED_TOPOLOGY;
use crate::placement::{PlacementError, REDIS_SLOTS, redis_slot};

pub(crate) struct SlotRouter {
    /// The master of each slot.
    slots: Vec<Option<u16>>,
    /// For each node, its own index followed by its replicas'.
    shards: Vec<Vec<usize>>,
    largest_shard: usize,
    names: Vec<String>,
}

impl SlotRouter {
    /// Builds the table from the name of each slot's master.
    pub(crate) fn build(nodes: &[Node], owners: &[Option<&str>]) -> Built {
        let indices: BTreeMap<&str, usize> = nodes
            .iter()
            .map(|node| node.name.as_str())
            .zip(0..)
            .collect();
        let master = |name: &str| match indices.get(name) {
            Some(&index) if nodes[index].role == Role::Active => Ok(index),
            Some(_) => Err(invalid(format!("{name} is not a master"))),
            None => Err(invalid(format!(
                "{name} still has slots: move them to other masters"
            ))),
        };
        let mut shards: Vec<_> = (0..nodes.len()).map(|index| vec![index]).collect();
        for (index, node) in nodes.iter().enumerate() {
            if let Role::Replica { of } = &node.role {
                shards[master(of)?].push(index);
            }
        }
        let mut slots = Vec::new();
        for run in owners.chunk_by(|a, b| a == b) {
            let owner = run[0].map(master).transpose()?;
            slots.resize(slots.len() + run.len(), owner.map(|index| index as u16));
        }
        Ok(Arc::new(Self {
            slots,
            largest_shard: shards.iter().map(Vec::len).max().unwrap_or(1),
            shards,
            names: nodes.iter().map(|node| node.name.clone()).collect(),
        }))
    }

    fn master(&self, slot: usize) -> Option<usize> {
        self.slots[slot].map(usize::from)
    }
}

impl Router for SlotRouter {
    fn name(&self) -> &'static str {
        "redis"
    }

    fn description(&self) -> String {
        "Redis Cluster".to_owned()
    }

    fn profile(&self) -> Profile {
        Profile::WITHOUT_QUORUMS
    }

    fn failover(&self) -> Failover {
        Failover::Replicas
    }

    fn replicas(&self) -> Option<usize> {
        Some(self.largest_shard)
    }

    fn owner(&self, key: &[u8]) -> Option<usize> {
        self.master(redis_slot(key).into())
    }

    fn preference(&self, key: &[u8], nodes: &mut [usize]) -> usize {
        self.owner(key)
            .map_or(0, |master| fill(nodes, self.shards[master].iter().copied()))
    }

    fn hashed(&self) -> Hashed {
        Hashed::key(Some(*b"{}"))
    }

    fn layout(&self) -> Option<RangeLayout> {
        Some(RangeLayout::table(
            LayoutKind::Slots,
            self.slots.len(),
            |slot| self.master(slot),
        ))
    }

    fn position(&self, key: &[u8]) -> Option<u64> {
        Some(entry_position(redis_slot(key).into(), REDIS_SLOTS.into()))
    }

    fn slots(&self) -> Option<&[Option<u16>]> {
        Some(&self.slots)
    }

    fn settings(&self) -> Option<Settings> {
        let (mut ranges, mut first) = (Vec::new(), 0);
        for run in self.slots.chunk_by(|a, b| a == b) {
            let last = first + run.len() as u16 - 1;
            ranges.extend(
                run[0].map(|master| (first, last, self.names[usize::from(master)].clone())),
            );
            first = last + 1;
        }
        Some(Settings::Redis(ranges))
    }

    fn rebuilt(&self, nodes: &[Node], edits: &[Edit]) -> Built {
        let name = |slot| Some(self.names[self.master(slot)?].as_str());
        let mut owners: Vec<_> = (0..self.slots.len()).map(name).collect();
        for edit in edits {
            if let Edit::MoveSlots { slots, to } = edit {
                let (first, last) = (usize::from(*slots.start()), usize::from(*slots.end()));
                let malformed = || {
                    invalid(format!(
                        "expected slots within 0-16383, found {first}-{last}"
                    ))
                };
                let moved = owners
                    .get_mut(first..=last)
                    .filter(|moved| !moved.is_empty());
                moved.ok_or_else(malformed)?.fill(Some(to));
            }
        }
        Self::build(nodes, &owners)
    }

    fn parse_node(&self, description: &str) -> Result<Node, String> {
        let node = Node::parse(description, 1.0)?;
        match node.role {
            Role::Backup => {
                Err("Redis has no backup state: add a replica with replica-of=MASTER".into())
            }
            Role::Replica { .. } if node.weight != 1.0 && node.weight != 0.0 => {
                Err("a replica copies all of its master's slots: leave out the weight".into())
            }
            _ => Ok(node),
        }
    }

    fn check_automatic(&self) -> Result<(), PlacementError> {
        Err(FIXED_TOPOLOGY)
    }
}
