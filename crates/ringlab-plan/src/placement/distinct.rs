//! Allocation-free selection of distinct owners.

/// Copies up to `limit` distinct candidates into `owners`, in order, and returns the count.
#[inline]
pub(super) fn first_distinct(
    candidates: impl Iterator<Item = usize>,
    limit: usize,
    owners: &mut [usize],
) -> usize {
    let needed = owners.len().min(limit);
    let mut found = 0;
    if needed == 0 {
        return found;
    }
    for owner in candidates {
        if !owners[..found].contains(&owner) {
            owners[found] = owner;
            found += 1;
            if found == needed {
                break;
            }
        }
    }
    found
}
