//! The sorted keys of a gateway's ordered listings, within one budget.
//!
//! When that is used up, listings that nobody reads are dropped, and then the largest are shortened.
//! Either costs only another scan, and no listing can take the memory of a smaller one that is in use.

use std::collections::BTreeMap;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use ringlab_core::internal::api::{Scan, SortedKeys};

use crate::api_error::ApiResult;
use crate::backend::{Refusals, Usage};

const BYTES_MAX: usize = 4 * SortedKeys::BYTES_MAX;
const LISTINGS_MAX: usize = 1024;
/// How long a listing is kept after the last step of its scan. Its pages lack the keys created since.
const LIFETIME: Duration = Duration::from_secs(60);
/// The pause after which a listing makes room for others. A scan in progress has longer, because its
/// client may be visiting other gateways, for a second each.
const IDLE_MIN: Duration = Duration::from_secs(2);
const SCANNING_IDLE_MIN: Duration = Duration::from_secs(15);

/// Identifies one scan's keys.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct ListingId {
    /// Drawn for a listing's first page, and passed on in its cursors through any gateway. So a listing
    /// never gets the keys of a scan that began before it did.
    listing: u64,
    /// Tells apart the scans that one listing has caused.
    scan: u64,
}

/// How far a scan has come.
#[derive(Clone, PartialEq, Eq)]
pub(super) struct Progress {
    /// That of the topology.
    pub(super) fingerprint: u64,
    /// The `SCAN` cursor of each primary, or `None` after its last batch.
    pub(super) cursors: Vec<Option<u64>>,
}

/// What to do for a page.
pub(super) enum Step {
    /// Continue the scan, or else begin it.
    Scan(Option<Progress>),
    /// Return these keys, and this cursor.
    Serve(Vec<Vec<u8>>, Option<String>),
}

#[derive(Default)]
pub(super) struct Listings {
    all: Mutex<BTreeMap<ListingId, Listing>>,
    /// The listings that had too many keys to sort.
    refusals: Refusals,
}

struct Listing {
    keys: SortedKeys,
    progress: Option<Progress>,
    scanned: Instant,
    used: Instant,
}

impl ListingId {
    pub(super) fn append_to(self, cursor: &mut String) {
        *cursor += &format!(".{:x}", self.listing);
    }
}

impl Progress {
    pub(super) fn has_ended(&self) -> bool {
        self.cursors.iter().all(Option::is_none)
    }
}

impl Listing {
    fn is_sorted(&self) -> bool {
        self.progress.as_ref().is_some_and(Progress::has_ended)
    }

    fn is_idle(&self) -> bool {
        let pause = if self.is_sorted() {
            IDLE_MIN
        } else {
            SCANNING_IDLE_MIN
        };
        self.used.elapsed() >= pause
    }
}

impl Listings {
    /// Finds or starts the scan that has the next page, which holds up to `count` keys.
    pub(super) fn next_step(&self, scan: &Scan, count: usize) -> ApiResult<(ListingId, Step)> {
        let given = scan.cursor.as_ref().and_then(|at| at.split('.').nth(2));
        let listing = given.and_then(|text| u64::from_str_radix(text, 16).ok());
        let listing = listing.unwrap_or_else(random);
        let id = |scan| ListingId { listing, scan };
        let (mut all, now) = (self.all(), Instant::now());
        for (&id, known) in all.range_mut(id(0)..=id(u64::MAX)) {
            if known.keys.serves(scan)? {
                known.used = now;
                if !known.is_sorted() {
                    return Ok((id, Step::Scan(known.progress.clone())));
                }
                let (keys, cursor) = known.keys.page(scan, count)?;
                return Ok((id, Step::Serve(keys, cursor)));
            }
        }
        let new = Listing {
            keys: SortedKeys::new(scan)?,
            progress: None,
            scanned: now,
            used: now,
        };
        if all.len() >= LISTINGS_MAX
            && let Some(oldest) = least_recently_used(&all, |_| true)
        {
            all.remove(&oldest);
        }
        let id = id(random());
        all.insert(id, new);
        Ok((id, Step::Scan(None)))
    }

    /// Adds the `keys` of one step of a scan, unless another request has taken that step meanwhile.
    pub(super) fn add(
        &self,
        id: ListingId,
        from: Option<&Progress>,
        to: Progress,
        keys: impl Iterator<Item = Vec<u8>>,
    ) -> ApiResult<()> {
        let mut all = self.all();
        let Some(listing) = all.get_mut(&id).filter(|at| at.progress.as_ref() == from) else {
            return Ok(());
        };
        for key in keys {
            listing
                .keys
                .offer(key)
                .inspect_err(|_| self.refusals.count())?;
        }
        let now = Instant::now();
        (listing.progress, listing.scanned, listing.used) = (Some(to), now, now);
        make_room(&mut all, BYTES_MAX);
        Ok(())
    }

    pub(super) fn remove(&self, id: ListingId) {
        self.all().remove(&id);
    }

    /// Drops the listings that have outlived their [`LIFETIME`].
    pub(super) fn sweep(&self) {
        self.all()
            .retain(|_, listing| listing.scanned.elapsed() < LIFETIME);
    }

    pub(super) fn usage(&self) -> Usage {
        let used = Some(total_bytes(&self.all()));
        self.refusals.usage("sorted_bytes", used, BYTES_MAX)
    }

    fn all(&self) -> MutexGuard<'_, BTreeMap<ListingId, Listing>> {
        self.all.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// `budget` must hold two of the longest keys for each listing, so that the largest can shrink.
fn make_room(all: &mut BTreeMap<ListingId, Listing>, budget: usize) {
    while total_bytes(all) > budget {
        if let Some(idle) = least_recently_used(all, Listing::is_idle) {
            all.remove(&idle);
        } else if let Some(largest) = all.values_mut().max_by_key(|one| one.keys.bytes()) {
            largest.keys.shrink_to(largest.keys.bytes() / 4 * 3);
        }
    }
}

fn least_recently_used(
    all: &BTreeMap<ListingId, Listing>,
    is_candidate: impl Fn(&Listing) -> bool,
) -> Option<ListingId> {
    let candidates = all.iter().filter(|(_, listing)| is_candidate(listing));
    candidates
        .min_by_key(|(_, listing)| listing.used)
        .map(|(&id, _)| id)
}

fn total_bytes(all: &BTreeMap<ListingId, Listing>) -> usize {
    all.values().map(|listing| listing.keys.bytes()).sum()
}

fn random() -> u64 {
    getrandom::u64().expect("the operating system provides random numbers")
}

#[cfg(test)]
mod tests {
    use ringlab_core::internal::api::Quorum;

    use super::*;

    #[test]
    fn idle_listings_go_first_and_then_the_largest_shrinks() {
        let (listings, scan) = (
            Listings::default(),
            Scan::new(Vec::new(), Quorum::default()),
        );
        let [idle, small, large] = [10, 10, 1000_u32].map(|count| {
            let (id, _) = listings.next_step(&scan, 1).unwrap();
            let (fingerprint, cursors) = (0, vec![None]);
            let keys = (0..count).map(|index| index.to_be_bytes().to_vec());
            listings
                .add(
                    id,
                    None,
                    Progress {
                        fingerprint,
                        cursors,
                    },
                    keys,
                )
                .unwrap();
            id
        });
        let all = &mut *listings.all();
        let (bytes, now) = (all[&small].keys.bytes(), Instant::now());
        for (&id, listing) in all.iter_mut() {
            listing.used = if id == idle {
                now - IDLE_MIN
            } else {
                now + LIFETIME
            };
        }
        make_room(all, 10 * bytes);
        assert!(!all.contains_key(&idle));
        assert_eq!(all[&small].keys.bytes(), bytes);
        assert!((6 * bytes..=9 * bytes).contains(&all[&large].keys.bytes()));
    }
}
