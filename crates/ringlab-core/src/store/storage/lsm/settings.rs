//! Settings of the LSM engine and their valid ranges.

use std::ops::RangeInclusive;

/// Tuning parameters of the LSM engine. All can be changed while it is open; existing files keep
/// the values they were written with.
///
/// ```
/// # use ringlab_core as ringlab;
/// use ringlab::internal::storage::LsmSettings;
/// let error = LsmSettings { merge_width: 1, ..LsmSettings::DEFAULT }.check().unwrap_err();
/// assert_eq!((error.setting, error.least, error.most), ("merge_width", 2, 16));
/// ```
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LsmSettings {
    /// Size at which the memtable is flushed, in bytes. A second memtable of this size may be
    /// waiting for its flush.
    pub memtable_bytes: u64,
    /// Size at which the log starts a new segment, in bytes.
    pub log_segment_bytes: u64,
    /// Target block size in bytes. A block is the unit of reading, checksumming and caching.
    pub block_bytes: u64,
    /// Inverse of the Bloom filter false positive rate: 100 means 1%.
    pub filter_one_in: u32,
    /// Number of similar-sized tables that triggers a compaction, and the size ratio between tiers.
    pub merge_width: u32,
    /// Capacity of the block cache, in bytes.
    pub cache_bytes: u64,
}

/// Bounds of [`LsmSettings::memtable_bytes`].
pub(crate) const MEMTABLE_BYTES: RangeInclusive<u64> = 1 << 10..=1 << 30;
/// Bounds of [`LsmSettings::log_segment_bytes`].
pub(crate) const LOG_SEGMENT_BYTES: RangeInclusive<u64> = 1 << 10..=1 << 30;
/// Bounds of [`LsmSettings::block_bytes`].
pub(crate) const BLOCK_BYTES: RangeInclusive<u64> = 1 << 7..=1 << 20;
/// Bounds of [`LsmSettings::filter_one_in`].
pub(crate) const FILTER_ONE_IN: RangeInclusive<u32> = 2..=1_000_000;
/// Bounds of [`LsmSettings::merge_width`].
pub(crate) const MERGE_WIDTH: RangeInclusive<u32> = 2..=16;
/// Bounds of [`LsmSettings::cache_bytes`].
pub const CACHE_BYTES: RangeInclusive<u64> = 0..=1 << 40;

impl LsmSettings {
    /// The defaults: a 16 MiB memtable, a 64 MiB cache and 4 KiB blocks.
    pub const DEFAULT: Self = Self {
        memtable_bytes: 16 << 20,
        log_segment_bytes: 16 << 20,
        block_bytes: 4 << 10,
        filter_one_in: 100,
        merge_width: 4,
        cache_bytes: 64 << 20,
    };

    /// Settings for running a thousand nodes in one process: a 256 KiB memtable and cache.
    pub const SMALL: Self = Self {
        memtable_bytes: 256 << 10,
        log_segment_bytes: 256 << 10,
        cache_bytes: 256 << 10,
        ..Self::DEFAULT
    };

    /// Checks that every setting is in range.
    ///
    /// # Errors
    ///
    /// Returns [`OutOfBounds`] for the first invalid setting.
    pub fn check(&self) -> Result<(), OutOfBounds> {
        let one_in = u64::from(self.filter_one_in);
        let width = u64::from(self.merge_width);
        let widen = |bounds: RangeInclusive<u32>| (*bounds.start()).into()..=(*bounds.end()).into();
        for (setting, value, bounds) in [
            ("memtable_bytes", self.memtable_bytes, MEMTABLE_BYTES),
            (
                "log_segment_bytes",
                self.log_segment_bytes,
                LOG_SEGMENT_BYTES,
            ),
            ("block_bytes", self.block_bytes, BLOCK_BYTES),
            ("filter_one_in", one_in, widen(FILTER_ONE_IN)),
            ("merge_width", width, widen(MERGE_WIDTH)),
            ("cache_bytes", self.cache_bytes, CACHE_BYTES),
        ] {
            if !bounds.contains(&value) {
                let (least, most) = bounds.into_inner();
                return Err(OutOfBounds {
                    setting,
                    value,
                    least,
                    most,
                });
            }
        }
        Ok(())
    }
}

impl Default for LsmSettings {
    fn default() -> Self {
        Self::DEFAULT
    }
}

/// The error for an out-of-range engine setting.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{setting} is {value}; it must be from {least} to {most}")]
pub struct OutOfBounds {
    /// The name of the field in [`LsmSettings`].
    pub setting: &'static str,
    /// The rejected value.
    pub value: u64,
    /// The minimum value.
    pub least: u64,
    /// The maximum value.
    pub most: u64,
}
