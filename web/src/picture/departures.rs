//! Decides when each copy flies to its new column, which is once its data has arrived there.
//!
//! A batch of keys arrives in an instant, so its dots leave one after another and take a moment.

use ringlab_core::internal::sorted::SortedMap;
use ringlab_core::ring::NodeId;

use super::dots::Dots;

pub(super) const FLIGHT_MS: f64 = 1_000.0;
/// The time over which the dots of one batch leave.
const BATCH_SPREAD_MS: f64 = 600.0;
/// How long a replay shows the old columns.
const REPLAY_PAUSE_MS: f64 = 500.0;
/// The time over which a replay's dots then leave.
const REPLAY_SPREAD_MS: f64 = 1_500.0;
/// The departure of a copy whose data has not arrived.
const WAITING: f64 = f64::INFINITY;

/// Identifies a copy's flight from one frame to the next.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Flight {
    key: u64,
    from: Option<NodeId>,
    to: Option<NodeId>,
}

/// When each copy leaves.
#[derive(Debug, Default)]
pub(super) struct Departures {
    scheduled: SortedMap<Flight, f64>,
}

impl Departures {
    /// Returns the departure of each copy that flies. If a move is already over when it first appears,
    /// as after opening a link, its flight is still shown, after a pause on the old columns.
    pub(super) fn update(&mut self, dots: &Dots, now_ms: f64) -> Vec<Option<f64>> {
        let known = std::mem::take(&mut self.scheduled);
        let departures = dots.replicas.iter().map(|replica| {
            let flight = Flight {
                key: dots.all[replica.dot].id,
                from: replica.from.or(replica.to),
                to: replica.to,
            };
            // A fraction from 0 to 1, which spreads the departures evenly.
            let delay = f64::from((flight.key >> 8) as u8) / f64::from(u8::MAX);
            let waits = if replica.moves() {
                replica.is_pending
            } else {
                replica.is_missing
            };
            let departure = match known.get(&flight) {
                _ if waits => WAITING,
                Some(&WAITING) => now_ms + delay * BATCH_SPREAD_MS,
                Some(&scheduled) => scheduled,
                None if replica.moves() => now_ms + REPLAY_PAUSE_MS + delay * REPLAY_SPREAD_MS,
                None => return None,
            };
            self.scheduled.insert(flight, departure);
            Some(departure)
        });
        departures.collect()
    }
}

/// Returns how far a copy has got, from 0 to 1.
pub(super) fn progress(departure: Option<f64>, now_ms: f64) -> f64 {
    departure.map_or(1.0, |departure| {
        ((now_ms - departure) / FLIGHT_MS).clamp(0.0, 1.0)
    })
}
