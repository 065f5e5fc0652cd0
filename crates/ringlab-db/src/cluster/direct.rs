//! Answers gets on their callers' threads, by the core's direct path.

mod sampling;

use std::iter;
use std::sync::atomic::{AtomicUsize, Ordering};

use ringlab_core::store::model::version::Siblings;
use ringlab_core::store::{Client, Fitness, Request};

use self::sampling::RepairSampling;
use super::Nodes;
use super::ordering::WriteOrder;

pub(super) struct DirectPath {
    /// The number of a server's HTTP threads, or `usize::MAX` for a `Database`. Gets take the direct path only
    /// while this is at least the number of nodes.
    caller_threads: AtomicUsize,
    repair_sampling: RepairSampling,
}

impl DirectPath {
    pub(super) fn new() -> Self {
        Self {
            caller_threads: AtomicUsize::new(usize::MAX),
            repair_sampling: RepairSampling::new(),
        }
    }

    pub(super) fn set_caller_threads(&self, count: usize) {
        self.caller_threads.store(count, Ordering::Relaxed);
    }

    /// Answers a get, or returns `None` if it must be sent as usual. It never waits for a node.
    ///
    /// All locks here are read locks, so gets do not exclude each other. A get locks one node at a time, and
    /// holds no lock while it compares records.
    pub(super) fn read(
        &self,
        nodes: &Nodes,
        order: &WriteOrder,
        request: Request,
    ) -> Option<Siblings> {
        let state = nodes.state();
        // Each node has a thread. Fewer callers than that would be overloaded by the reads of all replicas,
        // while the nodes' cores stood idle.
        if self.caller_threads.load(Ordering::Relaxed) < state.nodes.len() {
            return None;
        }
        let placement = state.layout.placement();
        let mut client = Client::new(request, placement.sizes.r);
        // No report is needed, because the direct path checks each replica itself.
        let coordinator = client.pick_coordinator(placement, iter::empty(), |_| Fitness::Fit)?;
        let round = client.start_read(&order.shared_sequencer())?;
        let read = state
            .nodes
            .get(&coordinator)?
            .idle()
            .read_directly(&round)?;
        drop(state);
        let compares_all = self.repair_sampling.compares_all();
        let read = if compares_all { read } else { read.of_quorum() };
        let answer = read.finish(|id, stage| {
            let state = nodes.state();
            state
                .nodes
                .get(&id)?
                .idle()
                .record_at_once(client.key(), stage)
        });
        let Some(answer) = answer else {
            self.repair_sampling.suspect_stale_replica();
            return None;
        };
        let may_answer = client.may_answer(&order.shared_sequencer(), &answer.siblings);
        may_answer.then_some(answer.siblings)
    }
}

#[cfg(test)]
mod tests;
