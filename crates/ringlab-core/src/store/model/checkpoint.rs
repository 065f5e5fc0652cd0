//! Checkpoints, by which a node recognizes that its disk was rolled back.
//!
//! A node numbers its checkpoints and tells some peers about each. A disk that was restored from an
//! older copy reissues those numbers, but in another run. So, like an index and a term in Raft's
//! log, a number and a run together identify one history.

/// The number of runs that a history keeps.
const RUNS_MAX: usize = 32;

/// A durable point in a node's history.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "wire", derive(serde::Serialize, serde::Deserialize))]
pub struct Checkpoint {
    pub(crate) number: u64,
    /// The random ID of the run that took it.
    pub(crate) run: u64,
    /// How many times the node had agreed to purge tombstones.
    pub(crate) gc_checks: u64,
}

/// The checkpoints that a node remembers taking.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct CheckpointHistory {
    /// Checkpoints with lower numbers are too old to check, or were lost in a known rollback.
    floor: u64,
    /// The last checkpoint of each recent run, oldest first.
    runs: Vec<Checkpoint>,
}

impl CheckpointHistory {
    pub(crate) const fn floor(&self) -> u64 {
        self.floor
    }

    pub(crate) fn runs(&self) -> &[Checkpoint] {
        &self.runs
    }

    pub(crate) fn latest(&self) -> Option<Checkpoint> {
        self.runs.last().copied()
    }

    pub(crate) fn next_number(&self) -> u64 {
        let latest = self.latest().map_or(0, |latest| latest.number);
        latest.max(self.floor).saturating_add(1)
    }

    /// Returns whether `checkpoint` shows a rollback that the node has not dealt with.
    pub(crate) fn has_lost(&self, checkpoint: Checkpoint) -> bool {
        let includes =
            |last: &Checkpoint| last.run == checkpoint.run && last.number >= checkpoint.number;
        checkpoint.number >= self.floor && !self.runs.iter().any(includes)
    }

    pub(crate) fn push(&mut self, checkpoint: Checkpoint) {
        self.runs.pop_if(|last| last.run == checkpoint.run);
        self.runs.push(checkpoint);
        if self.runs.len() > RUNS_MAX {
            let oldest = self.runs.remove(0);
            self.raise_floor(oldest.number.saturating_add(1));
        }
    }

    pub(crate) fn raise_floor(&mut self, floor: u64) {
        self.floor = self.floor.max(floor);
    }
}
