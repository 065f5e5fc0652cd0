//! Lists keys by running `SCAN` on each primary in turn.
//!
//! A scan would miss a key that moves to a node it has finished, and a `SCAN` cursor means nothing
//! to another process. So resharding, a failover or a restart makes it fail instead.

use std::sync::Arc;

use futures_util::future::try_join_all;
use redis::{Cmd, cmd};
use ringlab_core::internal::api::{Content, Entry, Page, Scan};
use ringlab_core::ring::hash::token;

use super::address_check::check_not_left_behind;
use super::claim::is_claim;
use super::keys::CONTEXT;
use super::monitor::Monitor;
use super::topology::{Node, Topology};
use super::{Gateway, api_error};
use crate::api_error::{ApiError, ApiResult, Code};

/// Keys to examine per page. It bounds the values held in memory.
pub(super) const BATCH_KEYS: usize = 64;

/// A position in a scan. Any gateway can continue from it.
#[derive(Clone, Copy, Default)]
struct Cursor {
    fingerprint: u64,
    /// An index into the primaries.
    node: u64,
    /// The `SCAN` cursor on that node.
    start: u64,
    /// If a page ended within a batch: the `SCAN` cursor after it, and the next key's hash.
    end: u64,
    next_hash: u64,
}

impl Gateway {
    pub(super) async fn scan_page(&self, scan: &Scan) -> ApiResult<Page> {
        let cursor = scan.cursor.as_deref().map(Cursor::decode).transpose()?;
        let (topology, fingerprint) =
            resume(&self.monitor, cursor.map(|at| at.fingerprint)).await?;
        let cursor = Cursor {
            fingerprint,
            ..cursor.unwrap_or_default()
        };
        let node = topology.primaries().nth(cursor.node as usize);
        let address = &node.ok_or_else(invalid_cursor)?.address;
        let command = scan_command(scan, cursor.start, BATCH_KEYS);
        let (end, mut keys) = self
            .monitor
            .connections
            .query(address, &command)
            .await
            .map_err(api_error)?;
        let mut next = Some(cursor.advance(&mut keys, end, scan.limit));
        if next.is_some_and(|next| next.node == topology.primaries().count() as u64) {
            check_unchanged(&self.monitor, &topology).await?;
            next = None;
        }
        keys.retain(|key| !is_claim(key));
        let entries = try_join_all(keys.into_iter().map(|key| self.entry(key, scan))).await?;
        Ok(Page {
            entries: entries.into_iter().flatten().collect(),
            cursor: next.map(Cursor::encode),
        })
    }

    /// Returns `None` if the key has been deleted since it was scanned.
    pub(super) async fn entry(&self, key: Vec<u8>, scan: &Scan) -> ApiResult<Option<Entry>> {
        if scan.content == Content::Keys {
            return Ok(Some(Entry {
                key,
                ..Entry::default()
            }));
        }
        let found = self.get(&key).await.map_err(|error| match error.code {
            Code::Conflict => Code::Conflict.error(format!(
                "cannot read \"{}\", so {}: {error}",
                key.escape_ascii(),
                scan.exclusion
            )),
            _ => error,
        })?;
        let Some(found) = found else {
            return Ok(None);
        };
        let has_version = scan.content == Content::Entries;
        Ok(Some(Entry {
            key,
            context: has_version.then(|| CONTEXT.to_owned()),
            etag: has_version.then(|| format!("\"{}\"", found.etag())),
            objects: vec![found.decode()?],
        }))
    }
}

/// Returns the topology that has the `expected` fingerprint, or for a new scan the latest, and its
/// fingerprint.
pub(super) async fn resume(
    monitor: &Monitor,
    expected: Option<u64>,
) -> ApiResult<(Arc<Topology>, u64)> {
    let mut topology = monitor.topology();
    if expected != Some(fingerprint(&topology)) {
        topology = monitor.refresh().await;
    }
    check_ready(&topology)?;
    let found = fingerprint(&topology);
    if expected.is_some_and(|expected| expected != found) {
        return Err(topology_changed());
    }
    Ok((topology, found))
}

/// Checks that the primaries and their slots are still those of `topology`, with none migrating.
pub(super) async fn check_unchanged(monitor: &Monitor, topology: &Topology) -> ApiResult<()> {
    let sources = topology.primaries().filter(|_| topology.clustered);
    let migrations = try_join_all(sources.map(|node| monitor.migrations(&node.address)))
        .await
        .map_err(api_error)?;
    let current = monitor.refresh().await;
    check_ready(&current)?;
    if migrations.iter().all(Vec::is_empty) && fingerprint(&current) == fingerprint(topology) {
        return Ok(());
    }
    Err(topology_changed())
}

pub(super) fn check_ready(topology: &Topology) -> ApiResult<()> {
    check_not_left_behind(topology)?;
    if topology.ready {
        return Ok(());
    }
    let problem = "some slots have no working primary, so keys would be missed";
    let cause = |node: &Node| Some(format!("{}: {}", node.address, node.problem.as_ref()?));
    Err(
        Code::Unavailable.error(match topology.primaries().find_map(cause) {
            Some(cause) => format!("{problem} ({cause})"),
            None => problem.to_owned(),
        }),
    )
}

fn fingerprint(topology: &Topology) -> u64 {
    let mut bytes = Vec::new();
    for node in topology.primaries() {
        bytes.extend(node.run_id.bytes());
        bytes.extend(
            node.slots
                .iter()
                .flatten()
                .flat_map(|slot| slot.to_le_bytes()),
        );
    }
    token(&bytes).0
}

pub(super) fn scan_command(scan: &Scan, cursor: u64, count: usize) -> Cmd {
    let mut command = cmd("SCAN");
    command.arg((cursor, "MATCH", pattern(&scan.prefix), "COUNT", count));
    if scan.content != Content::Values {
        command.arg(("TYPE", "string"));
    }
    command
}

/// Returns the glob pattern for keys that start with `prefix`.
fn pattern(prefix: &[u8]) -> Vec<u8> {
    let escaped = prefix.iter().flat_map(|&byte| [b'\\', byte]);
    escaped.chain(*b"*").collect()
}

impl Cursor {
    /// Cuts a batch, which `SCAN` cannot limit exactly, to one page. Returns the position after it.
    fn advance(self, keys: &mut Vec<Vec<u8>>, end: u64, limit: usize) -> Self {
        let hash = |key: &Vec<u8>| token(key).0;
        // If writes have moved the end of the batch, repeat some keys rather than skip any.
        if end == self.end {
            keys.retain(|key| hash(key) >= self.next_hash);
        }
        keys.sort_by_cached_key(hash);
        let last = keys.get(limit.saturating_sub(1)).map_or(u64::MAX, hash);
        let rest = keys.split_off(keys.partition_point(|key| hash(key) <= last));
        match rest.first() {
            Some(key) => Self {
                end,
                next_hash: hash(key),
                ..self
            },
            None => Self {
                node: self.node + u64::from(end == 0),
                start: end,
                next_hash: 0,
                ..self
            },
        }
    }

    fn encode(self) -> String {
        [
            self.fingerprint,
            self.node,
            self.start,
            self.end,
            self.next_hash,
        ]
        .map(|field| format!("{field:x}"))
        .join("-")
    }

    fn decode(text: &str) -> ApiResult<Self> {
        let fields = text.split('-').map(|field| u64::from_str_radix(field, 16));
        match fields.collect::<Result<Vec<_>, _>>().as_deref() {
            Ok(&[fingerprint, node, start, end, next_hash]) => Ok(Self {
                fingerprint,
                node,
                start,
                end,
                next_hash,
            }),
            _ => Err(invalid_cursor()),
        }
    }
}

fn invalid_cursor() -> ApiError {
    ApiError::bad_request("the cursor is invalid; pass the one from the previous page")
}

fn topology_changed() -> ApiError {
    Code::Conflict.error(
        "slots are moving or a primary has changed, so keys could be missed; start again once the \
         cluster is stable",
    )
}
