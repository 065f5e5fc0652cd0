//! Samples the stored keys and their sizes, for the dashboard.

use ringlab_core::internal::api::{Quorum, Scan};
use ringlab_core::ring::TokenRange;
use ringlab_core::ring::hash::Token;
use ringlab_core::store::storage::RangeSet;

use super::{Nodes, Scans};
use crate::api_error::ApiResult;
use crate::backend::KeySizes;

/// The number of evenly spaced places on the ring that a sample is drawn from.
const SAMPLE_PLACES: u64 = 250;
/// The most that one attempt reads, as a multiple of the keys that it expects.
const SURPLUS_MAX: u64 = 8;

/// Reads narrow ranges all around the ring, which together should hold `limit` keys.
pub(super) async fn sample_keys(nodes: &Nodes, scans: &Scans, limit: u64) -> ApiResult<KeySizes> {
    let mut stored = nodes.view().estimated_keys();
    loop {
        let tokens = sampled_tokens(limit, stored);
        let found = key_sizes(scans, &tokens, SURPLUS_MAX * limit).await?;
        let count = found.len() as u64;
        if stored <= limit || 2 * count >= limit {
            // Drops any surplus evenly.
            let kept = (0..)
                .zip(found)
                .filter(|(at, _)| at * limit % count < limit);
            return Ok(kept.map(|(_, entry)| entry).collect());
        }
        // The estimate includes values that have expired.
        stored /= 4;
    }
}

async fn key_sizes(scans: &Scans, tokens: &RangeSet, limit: u64) -> ApiResult<Vec<(Vec<u8>, u64)>> {
    let mut scan = Scan::new(Vec::new(), Quorum::new(Some(1), None)?);
    scan.limit = limit as usize;
    let (mut sizes, mut has_more) = (Vec::new(), true);
    while has_more {
        let page = scans.page_within(&scan, tokens).await?;
        has_more = scan.advance(&page);
        for entry in page.entries {
            let values = entry.objects.iter().map(|object| object.bytes.len());
            let bytes = entry.key.len() + values.sum::<usize>();
            sizes.push((entry.key, bytes as u64));
        }
    }
    Ok(sizes)
}

/// Returns evenly spaced ranges that hold about `wanted` of the `stored` keys.
fn sampled_tokens(wanted: u64, stored: u64) -> RangeSet {
    if stored <= wanted {
        return RangeSet::default().complement();
    }
    let places = wanted.min(SAMPLE_PLACES);
    let spacing = u64::MAX / places;
    let range = |place| TokenRange {
        after: Token(place * spacing),
        to: Token(place * spacing + (spacing / stored * wanted).max(1)),
    };
    (0..places).map(range).collect()
}
