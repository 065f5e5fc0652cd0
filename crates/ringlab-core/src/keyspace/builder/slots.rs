//! A hash table from token to row, with linear probing.
//!
//! Each slot stores the upper half of its token's [`spread`], whose high bits select the home slot.
//! The table can thus grow in one sequential pass, without reading any key.

use crate::keyspace::spread;
use crate::ring::hash::Token;

/// The upper half of a 64-bit value, followed by a 32-bit row number.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(in crate::keyspace) struct Slot(u64);

/// An empty slot.
const FREE: Slot = Slot(u64::MAX);

/// Base-2 logarithm of the initial table size.
const BITS_MIN: u32 = 10;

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
    pub(in crate::keyspace) fn new(value: u64, row: u32) -> Self {
        Self(value >> 32 << 32 | u64::from(row))
    }

    pub(in crate::keyspace) fn row(self) -> u32 {
        u32::try_from(self.0 & u64::from(u32::MAX)).expect("masked to 32 bits")
    }

    /// Returns whether the upper halves are equal, in which case the full rows must be compared.
    pub(in crate::keyspace) fn ties_with(self, other: Self) -> bool {
        self.0 >> 32 == other.0 >> 32
    }

    /// Returns the highest `bits` bits, of which there must be at least one.
    pub(in crate::keyspace) fn prefix(self, bits: u32) -> usize {
        usize::try_from(self.0 >> (u64::BITS - bits)).expect("indices fit in usize")
    }
}

impl Slots {
    pub(super) fn new() -> Self {
        Self::with_bits(BITS_MIN)
    }

    /// Probes for a key, growing the table first if needed. `is_same` checks whether a row holds
    /// the key.
    pub(super) fn find(&mut self, token: Token, is_same: impl Fn(u32) -> bool) -> Probe {
        if self.taken >= self.slots.len() / 8 * 5 {
            self.grow();
        }
        let target = Slot::new(spread(token.0), 0);
        let at = self.probe(target, |slot| slot.ties_with(target) && is_same(slot.row()));
        match self.slots[at] {
            FREE => Probe::Free(at),
            slot => Probe::Taken(slot.row()),
        }
    }

    /// Assigns a free slot returned by `find` to `row`.
    pub(super) fn occupy(&mut self, slot: usize, token: Token, row: u32) {
        self.slots[slot] = Slot::new(spread(token.0), row);
        self.taken += 1;
    }

    /// Gives up the table's memory, which has room for more slots than there are rows.
    pub(super) fn into_buffer(self) -> Vec<Slot> {
        self.slots
    }

    fn with_bits(bits: u32) -> Self {
        Self {
            bits,
            taken: 0,
            slots: vec![FREE; 1 << bits],
        }
    }

    /// Returns the first slot from the home of `target` on that is free or matches.
    fn probe(&self, target: Slot, matches: impl Fn(Slot) -> bool) -> usize {
        let mut at = target.prefix(self.bits);
        while self.slots[at] != FREE && !matches(self.slots[at]) {
            at = (at + 1) & (self.slots.len() - 1);
        }
        at
    }

    fn grow(&mut self) {
        // Row numbers are 32 bits too, so the stored half is enough to find the new home slot.
        let mut wider = Self::with_bits(self.bits + 1);
        for &slot in self.slots.iter().filter(|&&slot| slot != FREE) {
            let at = wider.probe(slot, |_| false);
            wider.slots[at] = slot;
        }
        wider.taken = self.taken;
        *self = wider;
    }
}

#[cfg(test)]
impl Slots {
    /// Returns the mean distance of the rows from their home slots.
    pub(super) fn mean_displacement(&self) -> f64 {
        let taken = self
            .slots
            .iter()
            .enumerate()
            .filter(|(_, slot)| **slot != FREE);
        let distance =
            |(at, slot): (usize, &Slot)| at.wrapping_sub(slot.prefix(self.bits)) % self.slots.len();
        taken.map(distance).sum::<usize>() as f64 / self.taken as f64
    }
}
