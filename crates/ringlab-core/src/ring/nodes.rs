//! A ring's node table. Each node occupies a numbered slot, so a point can refer to its owner in
//! two bytes.

use std::cmp::Ordering;
use std::ops::Range;

use super::spec::{NodeId, NodeSpec, RingError, Weight, Zone};
use crate::ring::hash::{Token, token, virtual_token_of};
use crate::sorted::SortedMap;

/// Maximum number of nodes on a ring. One 16-bit value is reserved to mean "no slot".
pub const NODES_MAX: usize = u16::MAX as usize;

/// Maximum number of virtual nodes per node at any weight, so that their indices fit in 16 bits.
pub const NODE_POINTS_MAX: u32 = 1 << 16;

/// An index into the node table. Unlike an id, a slot is reused after its node is removed.
pub(super) type Slot = u16;

/// A sentinel that is never a valid slot.
pub(super) const NO_SLOT: Slot = Slot::MAX;

/// A virtual node, identified by its owner and its index among that owner's virtual nodes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Point {
    pub(super) slot: Slot,
    pub(super) index: u16,
}

/// Node data in columns indexed by slot, which keeps the data that lookups read compact.
#[derive(Clone, Debug, Default)]
pub(super) struct Nodes {
    ids: Vec<NodeId>,
    name_hashes: Vec<Token>,
    points: Vec<u32>,
    zones: Vec<u16>,
    specs: Vec<Option<NodeSpec>>,
    free: Vec<Slot>,
    /// Occupied slots, sorted by node id.
    by_id: Vec<Slot>,
    /// Occupied slots, sorted by name hash and then by name, so that a search rarely compares
    /// strings.
    by_name: Vec<Slot>,
    zone_numbers: SortedMap<Zone, ZoneUsage>,
    /// Zone numbers available for reuse.
    free_zones: Vec<u16>,
    /// The highest id ever used.
    highest: Option<NodeId>,
    storage_nodes: usize,
    /// Number of zones that contain a storage node.
    storage_zones: usize,
}

/// A zone's interned number and node counts.
#[derive(Clone, Copy, Debug, Default)]
struct ZoneUsage {
    number: u16,
    nodes: u32,
    storage_nodes: u32,
}

/// The values that determine a node's points.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct NodePoints {
    pub(crate) id: NodeId,
    /// The hash of the node's name.
    pub(crate) name: Token,
    /// The number of points.
    pub(crate) points: u32,
}

/// Returns `weight * virtual_nodes` rounded to the nearest integer, and at least 1 for a positive
/// weight.
pub(super) fn points_of(weight: Weight, virtual_nodes: u32) -> Result<u32, RingError> {
    let thousandths = u64::from(weight.thousandths());
    let rounded = (thousandths * u64::from(virtual_nodes) + 500) / 1_000;
    let points = rounded.max(u64::from(thousandths > 0));
    match u32::try_from(points) {
        Ok(points) if points <= NODE_POINTS_MAX => Ok(points),
        _ => Err(RingError::Full {
            what: "virtual nodes of one node".to_owned(),
            limit: u64::from(NODE_POINTS_MAX),
        }),
    }
}

impl Point {
    /// Iterates over a node's points with the given indices.
    pub(super) fn of(slot: Slot, indices: Range<u32>) -> impl Iterator<Item = Self> {
        // Indices are below NODE_POINTS_MAX, so they fit in 16 bits.
        indices.map(move |index| Self {
            slot,
            index: index as u16,
        })
    }
}

impl Nodes {
    /// Checks that the node's id is new, its name is free and the table has room. O(log nodes).
    pub(super) fn check(&self, node: &NodeSpec) -> Result<(), RingError> {
        if self.highest.is_some_and(|highest| node.id <= highest) {
            return Err(RingError::IdTaken(node.id));
        }
        if self.name_position(node.name.as_str()).is_ok() {
            return Err(RingError::NameTaken(node.name.clone()));
        }
        if self.len() == NODES_MAX {
            return Err(RingError::Full {
                what: "nodes".to_owned(),
                limit: NODES_MAX as u64,
            });
        }
        Ok(())
    }

    /// Returns the highest id ever used.
    pub(super) const fn highest(&self) -> Option<NodeId> {
        self.highest
    }

    /// Marks all ids up to `highest` as used, for a ring that succeeds an earlier one.
    pub(super) fn raise_highest(&mut self, highest: Option<NodeId>) {
        self.highest = self.highest.max(highest);
    }

    /// Assigns a slot to a node that has passed [`Self::check`]. O(nodes) two-byte moves.
    pub(super) fn insert(&mut self, node: NodeSpec, points: u32) -> Slot {
        let by_name = self
            .name_position(node.name.as_str())
            .expect_err("`check` rejects duplicate names");
        self.highest = Some(node.id);
        let slot = self.free.pop().unwrap_or_else(|| self.new_slot());
        let index = usize::from(slot);
        self.ids[index] = node.id;
        self.name_hashes[index] = token(node.name.as_str().as_bytes());
        self.points[index] = points;
        self.zones[index] = self.enter_zone(&node.zone, points > 0);
        self.storage_nodes += usize::from(points > 0);
        self.specs[index] = Some(node);
        self.by_name.insert(by_name, slot);
        // The new id is the highest, so appending keeps the list sorted.
        self.by_id.push(slot);
        slot
    }

    /// Frees a slot and returns its node. O(nodes) two-byte moves.
    pub(super) fn remove(&mut self, slot: Slot) -> NodeSpec {
        let index = usize::from(slot);
        let by_name = self
            .name_position(self.spec(slot).name.as_str())
            .expect("each node is listed by name");
        let node = self.specs[index].take().expect("the slot is occupied");
        self.by_name.remove(by_name);
        let by_id = self
            .by_id
            .binary_search_by_key(&node.id, |&other| self.ids[usize::from(other)])
            .expect("each node is listed by id");
        self.by_id.remove(by_id);
        let is_storage = self.points[index] > 0;
        self.leave_zone(&node.zone, is_storage);
        self.storage_nodes -= usize::from(is_storage);
        self.points[index] = 0;
        self.free.push(slot);
        node
    }

    /// Updates a node's weight and point count. O(log zones).
    pub(super) fn reweight(&mut self, slot: Slot, weight: Weight, points: u32) {
        let index = usize::from(slot);
        let zone = self.spec(slot).zone.clone();
        let was_storage = self.points[index] > 0;
        self.leave_zone(&zone, was_storage);
        self.zones[index] = self.enter_zone(&zone, points > 0);
        self.storage_nodes -= usize::from(was_storage);
        self.storage_nodes += usize::from(points > 0);
        self.points[index] = points;
        if let Some(node) = &mut self.specs[index] {
            node.weight = weight;
        }
    }

    /// Updates a node's zone. O(log zones).
    pub(super) fn rezone(&mut self, slot: Slot, zone: Zone) {
        let index = usize::from(slot);
        let is_storage = self.points[index] > 0;
        let old_zone = self.spec(slot).zone.clone();
        self.leave_zone(&old_zone, is_storage);
        self.zones[index] = self.enter_zone(&zone, is_storage);
        if let Some(node) = &mut self.specs[index] {
            node.zone = zone;
        }
    }

    /// Finds a node's slot. O(1) if ids are contiguous, otherwise O(log nodes).
    pub(super) fn slot(&self, id: NodeId) -> Option<Slot> {
        let id_at = |slot: Slot| self.ids[usize::from(slot)];
        let first = id_at(*self.by_id.first()?);
        // Ids are distinct and sorted, so `id` is at most `id - first` entries from the start.
        let max_index = id.0.checked_sub(first.0)? as usize;
        let candidates = match self.by_id.get(..=max_index) {
            Some([.., last]) if id_at(*last) == id => return Some(*last),
            Some(candidates) => candidates,
            None => &self.by_id,
        };
        let index = candidates.binary_search_by_key(&id, |&slot| id_at(slot));
        index.ok().map(|index| candidates[index])
    }

    /// Returns the id in `slot`, or `None` if the slot is out of range, as [`NO_SLOT`] is.
    #[inline]
    pub(super) fn id(&self, slot: Slot) -> Option<NodeId> {
        self.ids.get(usize::from(slot)).copied()
    }

    /// Returns the interned number of a node's zone.
    #[inline]
    pub(super) fn zone(&self, slot: Slot) -> u16 {
        self.zones[usize::from(slot)]
    }

    /// Returns a node's point count.
    pub(super) fn points(&self, slot: Slot) -> u32 {
        self.points[usize::from(slot)]
    }

    /// Recomputes a point's token, at the cost of one SplitMix64 round.
    #[inline]
    pub(super) fn token(&self, point: Point) -> Token {
        virtual_token_of(
            self.name_hashes[usize::from(point.slot)],
            u32::from(point.index),
        )
    }

    /// Orders two points by token, then by node name.
    pub(super) fn order(&self, a: Point, b: Point) -> Ordering {
        let by_name = || self.spec(a.slot).name.cmp(&self.spec(b.slot).name);
        self.token(a).cmp(&self.token(b)).then_with(by_name)
    }

    /// Looks up a node's id by name. O(log nodes).
    pub(super) fn id_of(&self, name: &str) -> Option<NodeId> {
        let index = self.name_position(name).ok()?;
        self.id(self.by_name[index])
    }

    /// Returns the node in `slot`, or `None` if the slot is free or out of range.
    #[inline]
    pub(super) fn get(&self, slot: Slot) -> Option<&NodeSpec> {
        self.specs.get(usize::from(slot))?.as_ref()
    }

    /// Returns the node in an occupied slot.
    pub(super) fn spec(&self, slot: Slot) -> &NodeSpec {
        self.specs[usize::from(slot)]
            .as_ref()
            .expect("the slot is occupied")
    }

    /// Returns the occupied slots in id order.
    pub(super) fn slots(&self) -> &[Slot] {
        &self.by_id
    }

    /// Iterates over each node's [`NodePoints`] in id order, skipping the first `skip` nodes.
    #[inline]
    pub(super) fn node_points(&self, skip: usize) -> impl Iterator<Item = NodePoints> + Clone {
        self.by_id[skip..].iter().map(|&slot| NodePoints {
            id: self.ids[usize::from(slot)],
            name: self.name_hashes[usize::from(slot)],
            points: self.points[usize::from(slot)],
        })
    }

    /// Returns a lower bound on the number of leading nodes, in id order, whose points are
    /// identical in both tables. If one table derives from the other, this normally reaches the
    /// first changed node.
    pub(super) fn unchanged_prefix(&self, other: &Self) -> usize {
        let slots = common_prefix_len(&self.ids, &other.ids)
            .min(common_prefix_len(&self.name_hashes, &other.name_hashes))
            .min(common_prefix_len(&self.points, &other.points));
        let listed = common_prefix_len(&self.by_id, &other.by_id);
        if slots == self.ids.len().min(other.ids.len()) {
            return listed;
        }
        let is_unchanged = |slot: &&Slot| usize::from(**slot) < slots;
        self.by_id[..listed].iter().take_while(is_unchanged).count()
    }

    pub(super) fn len(&self) -> usize {
        self.by_id.len()
    }

    pub(super) fn storage_nodes(&self) -> usize {
        self.storage_nodes
    }

    pub(super) fn storage_zones(&self) -> usize {
        self.storage_zones
    }

    /// Binary-searches `by_name` for `name`.
    fn name_position(&self, name: &str) -> Result<usize, usize> {
        let hash = token(name.as_bytes());
        self.by_name.binary_search_by(|&slot| {
            let by_hash = self.name_hashes[usize::from(slot)].cmp(&hash);
            by_hash.then_with(|| self.spec(slot).name.as_str().cmp(name))
        })
    }

    fn new_slot(&mut self) -> Slot {
        let slot = Slot::try_from(self.ids.len()).expect("nodes are limited to NODES_MAX");
        self.ids.push(NodeId::default());
        self.name_hashes.push(Token::default());
        self.points.push(0);
        self.zones.push(0);
        self.specs.push(None);
        slot
    }

    fn enter_zone(&mut self, zone: &Zone, is_storage: bool) -> u16 {
        if !self.zone_numbers.contains_key(zone) {
            // With an empty free list, the numbers in use are exactly `0..len`.
            let number = self.free_zones.pop().unwrap_or_else(|| {
                u16::try_from(self.zone_numbers.len()).expect("there are no more zones than nodes")
            });
            let unused = ZoneUsage {
                number,
                ..ZoneUsage::default()
            };
            self.zone_numbers.insert(zone.clone(), unused);
        }
        let usage = self
            .zone_numbers
            .get_mut(zone)
            .expect("the zone was inserted above");
        usage.nodes += 1;
        usage.storage_nodes += u32::from(is_storage);
        self.storage_zones += usize::from(is_storage && usage.storage_nodes == 1);
        usage.number
    }

    fn leave_zone(&mut self, zone: &Zone, was_storage: bool) {
        let usage = self
            .zone_numbers
            .get_mut(zone)
            .expect("a node's zone has a number");
        usage.nodes -= 1;
        usage.storage_nodes -= u32::from(was_storage);
        self.storage_zones -= usize::from(was_storage && usage.storage_nodes == 0);
        if usage.nodes == 0 {
            self.free_zones.push(usage.number);
            self.zone_numbers.remove(zone);
        }
    }
}

/// Returns the length of the common prefix of two slices.
fn common_prefix_len<T: Copy + PartialEq>(a: &[T], b: &[T]) -> usize {
    /// Elements compared per branch.
    const CHUNK: usize = 32;
    let (a_chunks, _) = a.as_chunks::<CHUNK>();
    let (b_chunks, _) = b.as_chunks::<CHUNK>();
    let equal = |(a, b): &(&[T; CHUNK], &[T; CHUNK])| {
        let pairs = a.iter().zip(*b);
        pairs.fold(true, |equal, (a, b)| equal & (a == b))
    };
    let matched = CHUNK * a_chunks.iter().zip(b_chunks).take_while(equal).count();
    let rest = a[matched..].iter().zip(&b[matched..]);
    matched + rest.take_while(|(a, b)| a == b).count()
}
