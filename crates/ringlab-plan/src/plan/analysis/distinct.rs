//! Recognizes repeated keys by their 64-bit hashes.

use hashbrown::HashTable;

use ringlab_core::internal::ring::spread;

/// Each shard grows by itself, so memory never has to hold two copies of the whole table.
const SHARDS: usize = 64;

#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Seen {
    Never,
    Before,
    /// The key is not in the set, which is full.
    Unknown,
}

#[derive(Debug)]
pub(crate) struct Distinct {
    shards: Vec<HashTable<u64>>,
    room: usize,
}

impl Distinct {
    pub(crate) fn new(limit: usize) -> Self {
        Self {
            shards: vec![HashTable::new(); SHARDS],
            room: limit,
        }
    }

    pub(crate) fn insert(&mut self, token: u64) -> Seen {
        let hash = spread(token);
        // The table itself uses the lowest and highest bits.
        let shard = &mut self.shards[(hash >> 32) as usize % SHARDS];
        if shard.find(hash, |&other| other == hash).is_some() {
            Seen::Before
        } else if self.room == 0 {
            Seen::Unknown
        } else {
            shard.insert_unique(hash, hash, |&hash| hash);
            self.room -= 1;
            Seen::Never
        }
    }
}
