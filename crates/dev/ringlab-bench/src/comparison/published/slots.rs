//! A two-way map between node indices and buckets, for algorithms that can remove any node.

#[derive(Clone, Default)]
pub(super) struct Slots {
    node_of: Vec<u32>,
    bucket_of: Vec<u32>,
}

impl Slots {
    /// Returns the number of nodes.
    pub(super) fn nodes(&self) -> u32 {
        self.bucket_of.len() as u32
    }

    /// Returns the index of the node in `bucket`.
    pub(super) fn node(&self, bucket: u32) -> usize {
        self.node_of[bucket as usize] as usize
    }

    /// Appends a node that occupies `bucket`.
    pub(super) fn add(&mut self, bucket: u32) {
        let slot = bucket as usize;
        if slot >= self.node_of.len() {
            self.node_of.resize(slot + 1, 0);
        }
        self.node_of[slot] = self.bucket_of.len() as u32;
        self.bucket_of.push(bucket);
    }

    /// Removes the node at `index` and returns its bucket.
    pub(super) fn remove(&mut self, index: usize) -> u32 {
        let bucket = self.bucket_of.remove(index);
        for later in &self.bucket_of[index..] {
            self.node_of[*later as usize] -= 1;
        }
        bucket
    }
}
