//! Peak resident memory of this process. Reports 0 on systems other than Linux.

use std::fs;

/// Resets the recorded peak and returns the current resident size in bytes.
pub(crate) fn reset_peak() -> u64 {
    // If the reset is not permitted, the peak covers the whole run and can only be overestimated.
    fs::write("/proc/self/clear_refs", "5").unwrap_or_default();
    field("VmRSS:")
}

/// Returns the peak resident size in bytes since the last reset.
pub(crate) fn peak() -> u64 {
    field("VmHWM:")
}

fn field(name: &str) -> u64 {
    let status = fs::read_to_string("/proc/self/status").unwrap_or_default();
    let line = status.lines().find_map(|line| line.strip_prefix(name));
    let kilobytes = line.and_then(|line| line.split_whitespace().next());
    kilobytes
        .and_then(|number| number.parse::<u64>().ok())
        .unwrap_or(0)
        * 1_024
}
