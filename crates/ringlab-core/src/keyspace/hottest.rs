//! Top-k selection of the most requested rows. Per-block maxima let the search skip blocks that
//! cannot contribute.

#[cfg(test)]
mod tests;

use std::cmp::Reverse;
use std::collections::BinaryHeap;
use std::ops::Range;

/// Rows per block.
const BLOCK: u32 = 128;

/// The highest request count in each block.
pub(super) struct BlockMaxima {
    blocks: Vec<u64>,
}

/// The most requested rows seen so far.
pub(super) struct Hottest {
    limit: usize,
    /// A min-heap with the next row to evict on top. On equal counts the earlier row ranks higher.
    rows: BinaryHeap<Reverse<(u64, Reverse<u32>)>>,
}

impl BlockMaxima {
    pub(super) const fn new() -> Self {
        Self { blocks: Vec::new() }
    }

    /// Records a row's request count. Rows must be recorded in order.
    pub(super) fn record(&mut self, row: u32, requests: u64) {
        match self.blocks.get_mut((row / BLOCK) as usize) {
            Some(maximum) => *maximum = requests.max(*maximum),
            None => self.blocks.push(requests),
        }
    }

    fn block_max(&self, row: u32) -> u64 {
        self.blocks[(row / BLOCK) as usize]
    }
}

impl Hottest {
    pub(super) const fn new(limit: usize) -> Self {
        Self {
            limit,
            rows: BinaryHeap::new(),
        }
    }

    /// Scans a contiguous run of rows for candidates.
    pub(super) fn scan(
        &mut self,
        run: Range<u32>,
        maxima: &BlockMaxima,
        requests_of: impl Fn(u32) -> u64,
    ) {
        let mut row = run.start;
        while row < run.end {
            let block_end = (row / BLOCK + 1).saturating_mul(BLOCK).min(run.end);
            if self.qualifies(maxima.block_max(row), row) {
                for row in row..block_end {
                    self.offer(requests_of(row), row);
                }
            }
            row = block_end;
        }
    }

    /// Returns the selected rows, most requested first.
    pub(super) fn into_rows(self) -> Vec<u32> {
        let coolest_last = self.rows.into_sorted_vec();
        coolest_last
            .into_iter()
            .map(|Reverse((_, Reverse(row)))| row)
            .collect()
    }

    fn qualifies(&self, requests: u64, row: u32) -> bool {
        if self.rows.len() < self.limit {
            return true;
        }
        self.rows
            .peek()
            .is_some_and(|Reverse(coolest)| (requests, Reverse(row)) > *coolest)
    }

    fn offer(&mut self, requests: u64, row: u32) {
        if self.qualifies(requests, row) {
            self.rows.push(Reverse((requests, Reverse(row))));
            if self.rows.len() > self.limit {
                self.rows.pop();
            }
        }
    }
}
