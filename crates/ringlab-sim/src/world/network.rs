//! The network model, which decides from a message's endpoints and size when it arrives, if at all.

mod degradation;
mod fault;

use std::time::Duration;

use ringlab_core::internal::sorted::SortedMap;
use ringlab_core::internal::time::micros;
use ringlab_core::time::Instant;

use crate::world::random::SimRng;

pub(crate) use degradation::Degradation;
pub use fault::{Endpoint, LinkSelector, NetworkFault};

#[cfg(test)]
mod tests;

/// Latency and bandwidth of every link in a healthy network.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct NetworkOptions {
    /// The minimum one-way delay.
    pub delay_least: Duration,
    /// The upper bound of a uniformly distributed additional delay.
    pub delay_jitter: Duration,
    /// One message in this many is slow.
    pub slow_one_in: u32,
    /// The additional delay of a slow message.
    pub slow_extra: Duration,
    /// The bandwidth of a link.
    pub bytes_per_second: u64,
}

/// The links between all endpoints and their active faults.
#[derive(Clone, Debug)]
pub struct Network {
    link: Link,
    /// Active faults by the id that the caller assigned.
    faults: SortedMap<u32, NetworkFault>,
    degradation: Degradation,
    counts: NetworkFaultCounts,
}

/// Counts of the messages affected by network faults.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct NetworkFaultCounts {
    /// Messages lost at random or by a connection reset.
    pub lost: u64,
    /// Messages sent over a cut link.
    pub cut: u64,
    /// Messages dropped as corrupt.
    pub spoilt: u64,
    /// Messages duplicated.
    pub doubled: u64,
    /// Messages delayed.
    pub late: u64,
}

/// [`NetworkOptions`] converted to microseconds once, because every message needs them.
#[derive(Clone, Copy, Debug)]
struct Link {
    delay_least: u64,
    delay_jitter: u32,
    slow_one_in: u32,
    slow_extra: u64,
    bytes_per_second: u64,
}

/// The arrival times of the zero, one or two delivered copies of a message.
pub(crate) type Arrivals = [Option<Instant>; 2];

impl NetworkOptions {
    /// A data centre: 250 to 750 us one way, one message in 200 delayed by 5 ms, 10 Gbit/s.
    pub const DATA_CENTRE: Self = Self {
        delay_least: Duration::from_micros(250),
        delay_jitter: Duration::from_micros(500),
        slow_one_in: 200,
        slow_extra: Duration::from_millis(5),
        bytes_per_second: 1_250_000_000,
    };

    /// A constant delay of one millisecond, for tests that depend on exact timing.
    pub const STEADY: Self = Self {
        delay_least: Duration::from_millis(1),
        delay_jitter: Duration::ZERO,
        slow_one_in: u32::MAX,
        slow_extra: Duration::ZERO,
        bytes_per_second: u64::MAX,
    };
}

impl Link {
    /// Samples the delay of a message in microseconds.
    fn delay(&self, bytes: u64, rng: &mut SimRng) -> u64 {
        let jitter = rng.up_to(self.delay_jitter);
        let is_slow = rng.up_to(self.slow_one_in.saturating_sub(1)) == 0;
        let extra = if is_slow { self.slow_extra } else { 0 };
        let wire = bytes.saturating_mul(1_000_000) / self.bytes_per_second;
        self.delay_least + u64::from(jitter) + wire + extra
    }
}

impl From<NetworkOptions> for Link {
    fn from(options: NetworkOptions) -> Self {
        Self {
            delay_least: micros(options.delay_least),
            delay_jitter: u32::try_from(micros(options.delay_jitter)).unwrap_or(u32::MAX),
            slow_one_in: options.slow_one_in,
            slow_extra: micros(options.slow_extra),
            bytes_per_second: options.bytes_per_second.max(1),
        }
    }
}

impl Network {
    /// Creates a network without faults.
    #[must_use]
    pub fn new(options: NetworkOptions) -> Self {
        Self {
            link: options.into(),
            faults: SortedMap::new(),
            degradation: Degradation::default(),
            counts: NetworkFaultCounts::default(),
        }
    }

    /// Activates a fault until [`Network::remove_fault`] is called with the same `id`.
    pub fn add_fault(&mut self, id: u32, fault: NetworkFault) {
        self.faults.insert(id, fault);
    }

    /// Removes the fault with this id.
    pub fn remove_fault(&mut self, id: u32) {
        self.faults.remove(&id);
    }

    /// Removes all faults.
    pub fn heal(&mut self) {
        self.faults.clear();
    }

    /// Sets the loss and delays that apply in addition to the faults.
    pub(crate) fn degrade(&mut self, degradation: Degradation) {
        self.degradation = degradation;
    }

    /// Counts messages that were dropped while in flight.
    pub(crate) const fn record_lost(&mut self, messages: u64) {
        self.counts.lost += messages;
    }

    /// Returns the counts of affected messages so far.
    #[must_use]
    pub const fn fault_counts(&self) -> NetworkFaultCounts {
        self.counts
    }

    /// Samples the arrival times of a message sent at `now`. Draws the base delay first, then the
    /// effect of each fault in id order. O(faults).
    pub fn arrivals(
        &mut self,
        (from, to): (Endpoint, Endpoint),
        bytes: u64,
        now: Instant,
        rng: &mut SimRng,
    ) -> Arrivals {
        let base_delay = self.link.delay(bytes, rng);
        let mut delay = base_delay;
        let mut copies = 1;
        let counts = &mut self.counts;
        if let (Endpoint::Node(from), Endpoint::Node(to)) = (from, to) {
            match self.degradation.sample(from, to, rng) {
                Some(extra) => delay += micros(extra),
                None => copies = 0,
            }
        }
        for fault in self.faults.values() {
            let hits = |ways: &LinkSelector, one_in: u32, rng: &mut SimRng| {
                ways.matches(from, to) && rng.up_to(one_in.saturating_sub(1)) == 0
            };
            match fault {
                NetworkFault::Loses { ways, one_in } if hits(ways, *one_in, rng) => {
                    counts.lost += 1;
                    copies = 0;
                }
                NetworkFault::Corrupts { ways, one_in } if hits(ways, *one_in, rng) => {
                    counts.spoilt += 1;
                    copies = 0;
                }
                NetworkFault::Doubles { ways, one_in } if hits(ways, *one_in, rng) => {
                    counts.doubled += 1;
                    copies *= 2;
                }
                NetworkFault::Delays {
                    ways,
                    one_in,
                    extra,
                } if hits(ways, *one_in, rng) => {
                    counts.late += 1;
                    delay += u64::from(rng.micros_up_to(*extra));
                }
                NetworkFault::Slows { ways, times } if ways.matches(from, to) => {
                    counts.late += 1;
                    delay += base_delay * u64::from(times.saturating_sub(1));
                }
                NetworkFault::Clogs { ways, until } if ways.matches(from, to) => {
                    counts.late += 1;
                    delay = delay.saturating_add(until.0.saturating_sub(now.0));
                }
                NetworkFault::Cuts(cut) => {
                    if let (Endpoint::Node(from), Endpoint::Node(to)) = (from, to)
                        && cut.contains(&(from, to))
                    {
                        counts.cut += 1;
                        copies = 0;
                    }
                }
                _ => {}
            }
        }
        let after = |delay| Some(Instant(now.0.saturating_add(delay)));
        match copies {
            0 => [None, None],
            1 => [after(delay), None],
            _ => {
                let duplicate_delay = self.link.delay(bytes, rng);
                [after(delay), after(delay.saturating_add(duplicate_delay))]
            }
        }
    }
}
