//! A Valkey node's wall clock, by which its keys expire.

use std::time::{Duration, Instant};

use redis::InfoDict;

use crate::clock::local_millis;

/// A reading is late by its time in transit, so a local clock this close to it is the better guess.
const TOLERANCE_MILLIS: u64 = 1000;

/// The latest reading, if any, and when it arrived.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Clock(Option<(u64, Instant)>);

impl Clock {
    /// Reads a reply to `INFO` that has just arrived.
    pub(super) fn from_info(info: &InfoDict) -> Self {
        let micros = info.get::<u64>("server_time_usec");
        Self(micros.map(|micros| (micros / 1000, Instant::now())))
    }

    /// Converts a time by the node's clock. The result is late by the reading's time in transit.
    pub(super) fn instant_of(self, unix_millis: u64) -> Option<Instant> {
        let (millis, at) = self.0?;
        at.checked_sub(Duration::from_millis(millis.saturating_sub(unix_millis)))
    }

    pub(super) fn unix_millis(self) -> u64 {
        let local = local_millis();
        let remote = self
            .0
            .map(|(millis, at)| millis + at.elapsed().as_millis() as u64);
        remote
            .filter(|remote| remote.abs_diff(local) > TOLERANCE_MILLIS)
            .unwrap_or(local)
    }
}
