//! Redis Cluster placement: keys hash to slots, and a table maps slots to nodes.

use std::ops::RangeInclusive;

use crc::{CRC_16_XMODEM, Crc, Table};
use ringlab_core::ring::NodeName;

use super::distinct::first_distinct;
use super::error::PlacementError;
use super::nodes::{Nodes, WeightedNode};
use super::{CRC_TABLES, Placement};

/// The number of hash slots in a Redis cluster.
pub(crate) const REDIS_SLOTS: u16 = 16_384;

const NAME: &str = "Redis Cluster";
static CRC16: Crc<u16, Table<CRC_TABLES>> = Crc::<u16, Table<CRC_TABLES>>::new(&CRC_16_XMODEM);

/// Returns the hash slot of `key`. If the first pair of braces is not empty, only its contents are
/// hashed (see "Hash tags" in the Redis cluster specification). O(key length).
///
/// ```
/// # use ringlab_plan as ringlab;
/// use ringlab::placement::redis_slot;
/// // Matches `CLUSTER KEYSLOT foo`.
/// assert_eq!(redis_slot(b"foo"), 12_182);
/// assert_eq!(redis_slot(b"{user1000}.following"), redis_slot(b"{user1000}.followers"));
/// ```
#[must_use]
pub fn redis_slot(key: &[u8]) -> u16 {
    CRC16.checksum(hash_tag(key, *b"{}").unwrap_or(key)) % REDIS_SLOTS
}

/// Returns the bytes between the first pair of delimiters, unless there are none.
pub(super) fn hash_tag(key: &[u8], [open, close]: [u8; 2]) -> Option<&[u8]> {
    let opening = key.iter().position(|&byte| byte == open)?;
    let after = &key[opening + 1..];
    let closing = after.iter().position(|&byte| byte == close)?;
    (closing > 0).then(|| &after[..closing])
}

/// A shard: one master, its replicas and its slots. See [`RedisCluster`].
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct RedisGroup {
    /// The master followed by its replicas.
    pub nodes: Vec<NodeName>,
    /// The slot ranges that the shard owns.
    pub slots: Vec<RangeInclusive<u16>>,
}

/// The slot table of a Redis or Valkey cluster (see "Key distribution model" in the [Redis cluster
/// specification]).
///
/// Operators assign the 16,384 slots, so this placement cannot be changed. Build a new one after
/// resharding.
///
/// ```
/// # use ringlab_plan as ringlab;
/// use ringlab::placement::{Placement, PlacementError, RedisCluster, RedisGroup};
///
/// let group = |master: &str, copy: &str, slots| -> Result<_, PlacementError> {
///     Ok(RedisGroup { nodes: vec![master.parse()?, copy.parse()?], slots: vec![slots] })
/// };
/// let groups = [group("amber", "birch", 0..=8_191)?, group("cedar", "dogwood", 8_192..=16_383)?];
/// let cluster = RedisCluster::new(&groups)?;
/// // "foo" is in slot 12182.
/// let mut owners = [0; 3];
/// assert_eq!(cluster.first(b"foo", &mut owners), 2);
/// assert_eq!(cluster.nodes()[owners[0]].name.as_str(), "cedar");
/// # Ok::<(), PlacementError>(())
/// ```
///
/// [Redis cluster specification]: https://redis.io/docs/latest/operate/oss_and_stack/reference/cluster-spec/
#[derive(Clone, Debug)]
pub struct RedisCluster {
    nodes: Nodes,
    /// Node indices of each group, master first.
    groups: Vec<Vec<u16>>,
    /// Group index of each slot.
    by_slot: Vec<Option<u16>>,
}

impl RedisCluster {
    /// Builds the slot table. Nodes are indexed in group order. O(slots).
    ///
    /// # Errors
    ///
    /// Returns [`PlacementError::Topology`] if a slot is out of range, listed twice or in a group
    /// without nodes, and [`PlacementError::NameTaken`] for a duplicate name.
    pub fn new(groups: &[RedisGroup]) -> Result<Self, PlacementError> {
        let mut cluster = Self {
            nodes: Nodes::default(),
            groups: Vec::new(),
            by_slot: vec![None; REDIS_SLOTS.into()],
        };
        for (index, group) in groups.iter().enumerate() {
            // Each group has at least one node, and node indices fit in a u16.
            cluster.add_group(index as u16, group)?;
        }
        Ok(cluster)
    }

    fn add_group(&mut self, index: u16, group: &RedisGroup) -> Result<(), PlacementError> {
        let mut members = Vec::new();
        for name in &group.nodes {
            // `Nodes::add` ensures that node indices fit in a u16.
            members.push(self.nodes.len() as u16);
            let (weight, id) = (1, None);
            let name = name.clone();
            self.nodes.add(WeightedNode { name, weight, id })?;
        }
        let invalid = |message: String| Err(PlacementError::Topology(message));
        if members.is_empty() && !group.slots.is_empty() {
            return invalid(format!("slots {:?} have no master", group.slots[0]));
        }
        for slot in group.slots.iter().cloned().flatten() {
            match self.by_slot.get_mut(usize::from(slot)) {
                None => {
                    return invalid(format!(
                        "slot {slot} is out of range: the maximum is {}",
                        REDIS_SLOTS - 1
                    ));
                }
                Some(Some(_)) => return invalid(format!("slot {slot} has two masters")),
                Some(free) => *free = Some(index),
            }
        }
        self.groups.push(members);
        Ok(())
    }

    /// Counts the unassigned slots. Keys in those slots have no owner. O(slots).
    #[must_use]
    pub fn slots_without_master(&self) -> usize {
        self.by_slot.iter().filter(|slot| slot.is_none()).count()
    }

    fn group(&self, key: &[u8]) -> Option<&[u16]> {
        let group = self.by_slot[usize::from(redis_slot(key))]?;
        self.groups.get(usize::from(group)).map(Vec::as_slice)
    }
}

pub(super) const FIXED_TOPOLOGY: PlacementError = PlacementError::Unable {
    algorithm: NAME,
    what: "change nodes: operators assign the slots, so import the updated table instead",
};

impl Placement for RedisCluster {
    fn nodes(&self) -> &[WeightedNode] {
        self.nodes.as_slice()
    }

    /// O(key length).
    fn primary(&self, key: &[u8]) -> Option<usize> {
        self.group(key)?.first().map(|&node| node.into())
    }

    /// Selects only the master and its replicas. O(n).
    fn first(&self, key: &[u8], owners: &mut [usize]) -> usize {
        let group = self.group(key).unwrap_or_default();
        let candidates = group.iter().map(|&node| node.into());
        first_distinct(candidates, group.len(), owners)
    }

    fn add(&mut self, _: WeightedNode) -> Result<(), PlacementError> {
        Err(FIXED_TOPOLOGY)
    }

    fn remove(&mut self, _: &str) -> Result<(), PlacementError> {
        Err(FIXED_TOPOLOGY)
    }

    fn reweight(&mut self, _: &str, _: u32) -> Result<(), PlacementError> {
        Err(FIXED_TOPOLOGY)
    }

    fn boxed(&self) -> Box<dyn Placement> {
        Box::new(self.clone())
    }
}
