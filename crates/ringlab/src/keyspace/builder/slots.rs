//! An order-preserving hash table from token to row, with linear probing.
//!
//! A token's high bits select its home slot, so entries are out of order only within a probe
//! cluster. Probing does not wrap: the last cluster may extend past the nominal end. Each slot
//! stores the upper half of its token, so the table can grow without rehashing keys.

use crate::ring::hash::Token;

/// The upper 32 bits of a token, followed by a 32-bit row number.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(in crate::keyspace) struct Slot(u64);

/// An empty slot.
const FREE: Slot = Slot(u64::MAX);

/// Base-2 logarithm of the initial table size.
const BITS_MIN: u32 = 10;
/// Extra slots past the nominal end, for the last cluster.
const OVERRUN: usize = 64;

/// The hash table. Its load factor is at most 5/8.
pub(super) struct Slots {
    bits: u32,
    taken: usize,
    slots: Vec<Slot>,
}

/// The result of probing for a key.
pub(super) enum Probe {
    /// The key is in this row.
    Taken(u32),
    /// The key is absent and can be inserted at this slot.
    Free(usize),
}

impl Slot {
    pub(in crate::keyspace) fn row(self) -> u32 {
        u32::try_from(self.0 & u64::from(u32::MAX)).expect("masked to 32 bits")
    }

    pub(in crate::keyspace) fn is_free(self) -> bool {
        self == FREE
    }

    /// Returns whether the token prefixes are equal, in which case the full rows must be compared.
    pub(in crate::keyspace) fn ties_with(self, other: Self) -> bool {
        self.0 >> 32 == other.0 >> 32
    }

    fn new(token: Token, row: u32) -> Self {
        Self(token.0 >> 32 << 32 | u64::from(row))
    }

    fn home(self, bits: u32) -> usize {
        usize::try_from(self.0 >> (u64::BITS - bits)).expect("slot indices fit in usize")
    }
}

impl Slots {
    pub(super) fn new() -> Self {
        Self::with_bits(BITS_MIN)
    }

    /// Probes for a key, growing the table first if needed. `is_same` checks whether a row holds
    /// the key.
    pub(super) fn find(&mut self, token: Token, is_same: impl Fn(u32) -> bool) -> Probe {
        if self.taken >= (1 << self.bits) / 8 * 5 {
            self.grow();
        }
        let target = Slot::new(token, 0);
        let home = target.home(self.bits);
        let cluster = self.slots[home..].iter().enumerate();
        for (distance, slot) in cluster {
            if slot.is_free() {
                return Probe::Free(home + distance);
            }
            if slot.ties_with(target) && is_same(slot.row()) {
                return Probe::Taken(slot.row());
            }
        }
        Probe::Free(self.slots.len())
    }

    /// Assigns a free slot returned by `find` to `row`.
    pub(super) fn occupy(&mut self, slot: usize, token: Token, row: u32) {
        self.put(slot, Slot::new(token, row));
        self.taken += 1;
    }

    /// Returns all slots in order, including free ones.
    pub(super) fn into_vec(self) -> Vec<Slot> {
        self.slots
    }

    fn with_bits(bits: u32) -> Self {
        let slots = (1 << bits) + OVERRUN;
        Self {
            bits,
            taken: 0,
            slots: vec![FREE; slots],
        }
    }

    fn put(&mut self, at: usize, slot: Slot) {
        if at >= self.slots.len() {
            self.slots.resize(at + OVERRUN, FREE);
        }
        self.slots[at] = slot;
    }

    fn grow(&mut self) {
        // Row numbers are 32 bits too, so the stored token prefix is enough to find the new home
        // slot.
        let mut wider = Self::with_bits(self.bits + 1);
        for slot in self.slots.iter().filter(|slot| !slot.is_free()) {
            let mut at = slot.home(wider.bits);
            while wider.slots.get(at).is_some_and(|slot| !slot.is_free()) {
                at += 1;
            }
            wider.put(at, *slot);
        }
        wider.taken = self.taken;
        *self = wider;
    }
}
