//! What has happened since the last snapshot, and is reported only once.

use ringlab_core::internal::sorted::SortedMap;
use ringlab_core::keyspace::Load;
use ringlab_core::ring::NodeId;

use crate::engine::protocol::{Flight, Refusal};

#[derive(Clone, Debug, Default)]
pub(super) struct Output {
    /// One flight for each source and target.
    flights: SortedMap<(NodeId, NodeId), Flight>,
    refusals: Vec<Refusal>,
}

impl Output {
    /// Adds a transferred batch to the flight between its two nodes.
    pub(super) fn add_batch(&mut self, batch: Flight) {
        let empty = Flight {
            load: Load::default(),
            ..batch
        };
        self.flights
            .entry((batch.from, batch.to))
            .or_insert(empty)
            .load += batch.load;
    }

    pub(super) fn add_refusal(&mut self, refusal: Refusal) {
        self.refusals.push(refusal);
    }

    pub(super) fn take_flights(&mut self) -> Vec<Flight> {
        std::mem::take(&mut self.flights).into_values().collect()
    }

    pub(super) fn take_refusals(&mut self) -> Vec<Refusal> {
        std::mem::take(&mut self.refusals)
    }

    pub(super) fn discard_flights(&mut self) {
        self.flights.clear();
    }
}
