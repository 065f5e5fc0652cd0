//! Limits how many requests run at once.

/// Maximum number of requests in the nodes at once, which bounds the records they hold in memory.
/// It leaves room for single requests beside those of batches and imports.
pub const REQUESTS_MAX: usize = 384;

/// Returns how many writes of a batch count as one request towards [`REQUESTS_MAX`], if no record that
/// they read or write exceeds `record_bytes`.
#[must_use]
pub const fn writes_per_slot(record_bytes: u64) -> usize {
    const SMALL_RECORD_BYTES: u64 = 16 << 10;
    if record_bytes <= SMALL_RECORD_BYTES {
        8
    } else {
        1
    }
}
