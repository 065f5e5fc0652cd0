//! Looks up the ranges, owners and hottest keys of a token or node.

use ringlab_core::keyspace::Keyspace;
use ringlab_core::ring::hash::Token;
use ringlab_core::ring::{NodeId, Replication, Ring, TokenRange};
use ringlab_core::store::storage::RangeSet;

use super::contents::Contents;
use crate::engine::protocol::{Inspect, Inspection, KEYS_SHOWN_MAX, KeyLoad, TOKENS_SHOWN_MAX};

/// Returns details about `target`.
pub(super) fn inspect(
    target: &Inspect,
    ring: &Ring,
    replication: Replication,
    contents: &Contents,
) -> Inspection {
    match target {
        Inspect::Nothing => Inspection::Nothing,
        Inspect::Token(token) => inspect_token(*token, ring, replication, contents),
        Inspect::Node(node) => inspect_node(*node, ring, contents),
    }
}

/// Returns the node's most requested preloaded keys, in O(ranges of the node x log keys).
pub(super) fn hottest_keys(ring: &Ring, node: NodeId, contents: &Contents) -> Vec<KeyLoad> {
    let tokens = ring.tokens_of(node);
    let ranges = tokens
        .iter()
        .filter_map(|token| ring.range_at(*token))
        .map(|(range, _)| range);
    hottest_in_ranges(contents, ranges, KEYS_SHOWN_MAX)
}

fn inspect_token(
    token: Token,
    ring: &Ring,
    replication: Replication,
    contents: &Contents,
) -> Inspection {
    let Some((range, _)) = ring.range_at(token) else {
        return Inspection::Nothing;
    };
    let at_token = TokenRange {
        after: Token(token.0.wrapping_sub(1)),
        to: token,
    };
    Inspection::Range {
        token,
        has_key: contents.load(at_token).keys > 0,
        range,
        share: range.share(),
        owners: ring.preference_list(token, replication).to_vec(),
        load: contents.load(range),
        hottest: hottest_in_ranges(contents, [range], KEYS_SHOWN_MAX),
    }
}

fn inspect_node(node: NodeId, ring: &Ring, contents: &Contents) -> Inspection {
    let mut tokens = ring.tokens_of(node);
    let tokens_left_out = tokens.len().saturating_sub(TOKENS_SHOWN_MAX) as u32;
    tokens.truncate(TOKENS_SHOWN_MAX);
    Inspection::Node {
        node,
        tokens,
        tokens_left_out,
        hottest: hottest_keys(ring, node, contents),
    }
}

/// Returns the most requested preloaded keys in `ranges`, skipping deleted and lost keys.
pub(super) fn hottest_in_ranges(
    contents: &Contents,
    ranges: impl IntoIterator<Item = TokenRange>,
    limit: usize,
) -> Vec<KeyLoad> {
    let keyspace = contents.keyspace();
    let ranges = RangeSet::from_iter(ranges).difference(contents.lost());
    let rows = keyspace.hottest(ranges.ranges(), limit + contents.deletes_max());
    let alive = |key: &KeyLoad| !contents.is_deleted(&key.key);
    let keys = rows.into_iter().map(|row| key_load(keyspace, row));
    let mut keys: Vec<_> = keys.filter(alive).collect();
    keys.truncate(limit);
    keys
}

fn key_load(keyspace: &Keyspace, row: u32) -> KeyLoad {
    let load = keyspace.load_of(row);
    KeyLoad {
        key: keyspace.key(row).to_vec(),
        token: keyspace.token(row),
        requests: load.requests,
        bytes: load.bytes,
    }
}
