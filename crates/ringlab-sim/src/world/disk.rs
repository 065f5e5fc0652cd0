//! The disk model: latency parameters and an in-memory disk with fault injection.

mod simulated;

use std::time::Duration;

use ringlab_core::internal::protocol::Record;
use ringlab_core::store::model::pair::Key;
use ringlab_core::store::model::version::Siblings;

pub(crate) use simulated::IDENTITY_FILE;
pub use simulated::{DiskFaultCounts, DiskFaults, MILLION, SimulatedDisk};
pub use simulated::{LogLoss, ReadOutage};

/// Latency and throughput of a healthy disk.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct DiskOptions {
    /// The base latency of a sync.
    pub sync: Duration,
    /// The base latency of a buffered write.
    pub write: Duration,
    /// The write throughput.
    pub bytes_per_second: u64,
}

impl DiskOptions {
    /// A solid-state disk in a data centre: 100 us to sync, 10 us to write, 1 GB/s.
    pub const SOLID_STATE: Self = Self {
        sync: Duration::from_micros(100),
        write: Duration::from_micros(10),
        bytes_per_second: 1_000_000_000,
    };

    /// Estimates the size of a record on disk in bytes.
    #[must_use]
    pub fn bytes_of(record: &Record) -> u64 {
        match record {
            Record::Write(key, siblings) | Record::Hint((key, _), siblings) => {
                key.bytes().len() as u64 + siblings.bytes()
            }
            Record::HintGone((key, _)) => key.bytes().len() as u64,
            Record::Forgotten(records) | Record::Merge(records) => {
                let bytes =
                    |(key, record): &(Key, Siblings)| key.bytes().len() as u64 + record.bytes();
                records.iter().map(bytes).sum()
            }
            Record::Batch(batch) => batch.load.bytes,
            Record::Step(_) | Record::Released(_) => 0,
        }
    }

    /// Returns the time to transfer `bytes`, rounded down to microseconds.
    fn transfer_time(&self, bytes: u64) -> Duration {
        let micros = bytes.saturating_mul(1_000_000) / self.bytes_per_second.max(1);
        Duration::from_micros(micros)
    }
}
