//! Scans keys in token order. Every node reads a slice of its ranges from the cursor on, and the
//! page is the merge of those slices up to the end of the shortest.

use std::collections::BTreeMap;
use std::time::UNIX_EPOCH;

use futures_util::future::join_all;
use ringlab::ring::hash::Token;
use ringlab::ring::{NodeId, TokenRange};
use ringlab::store::model::pair::Key;
use ringlab::store::model::settings::Merge;
use ringlab::store::model::version::Siblings;
use ringlab::store::storage::RangeSet;
use ringlab_wire::{Request, Response, Slice, SliceRequest};
use tokio::sync::oneshot;
use tokio::time::timeout;

use super::keys::{QUEUE_TIME_MAX, acquire, options};
use super::view::{covered, owners};
use super::{Cluster, View};
use crate::api_error::{ApiError, ApiResult, Code};
use crate::backend::{Entry, Page, Scan, envelope};
use crate::driver::{Job, Node};

/// Maximum number of pages read at once, so that scans cannot crowd out other requests.
pub(super) const SCANS_MAX: usize = 4;
/// How much a node reads for one page.
const SLICE_BYTES: u64 = 256 << 10;
/// How often a page is read if ranges keep changing owners under it.
const ATTEMPTS_MAX: u32 = 3;

impl Cluster {
    pub(super) async fn scan_page(&self, scan: &Scan) -> ApiResult<Page> {
        let start = u64::from_str_radix(scan.cursor.as_deref().unwrap_or("0"), 16)
            .map_err(|_| ApiError::bad_request("invalid cursor; use the one from the last page"))?;
        let remaining = tokens_from(Token(start));
        let _slot = acquire(&self.scan_slots).await?;
        for _ in 0..ATTEMPTS_MAX {
            let view = self.view();
            let placement = view.layout.placement();
            let quorum = options(scan.quorum)
                .quorum_config(placement.sizes)
                .map_err(ApiError::bad_request)?;
            let needed = quorum.limited_to(placement.ring.storage_nodes()).r;
            let requests: Vec<_> = owners(placement)
                .map(|(id, owned)| {
                    self.request_slice(id, &view, owned.intersection(&remaining), scan)
                })
                .collect();
            let slices: Vec<Slice> = join_all(requests).await.into_iter().flatten().collect();

            let next = slices.iter().filter_map(|slice| slice.next).min();
            let tokens = remaining.difference(&next.map(tokens_from).unwrap_or_default());
            let complete = slices.iter().map(|slice| slice.complete.clone());
            if tokens.difference(&covered(complete, needed)).is_empty() {
                return merge(slices, next, scan.limit, view.settings().merge);
            }
            self.refresh().await;
            let latest = self.view();
            if latest.layout.stage() == view.layout.stage() && latest.down() == view.down() {
                break;
            }
        }
        let message = "too few replicas answered for some keys; see /v1/admin/status";
        Err(Code::QuorumUnreachable.error(message))
    }

    async fn request_slice(
        &self,
        id: NodeId,
        view: &View,
        tokens: RangeSet,
        scan: &Scan,
    ) -> Option<Slice> {
        view.reports.get(&id).filter(|report| report.is_serving())?;
        let request = SliceRequest {
            version: view.layout.stage().version,
            placement: view.layout.placement().clone(),
            tokens,
            prefix: scan.prefix.clone(),
        };
        let slice = async {
            let Some(link) = self.link(id) else {
                return self.local_slice(id, request).await;
            };
            match link.call(Request::Slice(request)).await {
                Ok(Response::Slice(slice)) => slice,
                _ => None,
            }
        };
        timeout(view.settings().request_deadline + QUEUE_TIME_MAX, slice)
            .await
            .ok()?
    }

    pub(super) async fn local_slice(&self, id: NodeId, request: SliceRequest) -> Option<Slice> {
        let (reply, slice) = oneshot::channel();
        let read = move |node: &Node| {
            // The client may have gone.
            let _ = reply.send(read_slice(node, &request));
        };
        self.send(id, Job::Inspect(Box::new(read))).ok()?;
        slice.await.ok()?
    }
}

/// Returns `None` if the node cannot read the tokens, or if its own layout means that it may not
/// have them.
fn read_slice(node: &Node, request: &SliceRequest) -> Option<Slice> {
    let SliceRequest {
        version,
        placement,
        tokens,
        prefix,
    } = request;
    let layout = node.layout()?;
    let is_same_change = layout.change().is_some() && layout.stage().version == *version;
    if !is_same_change && layout.last_settled().1 != placement {
        return None;
    }
    let intact = tokens.difference(node.corrupt_ranges());
    let (mut unread, mut budget, mut records) = (intact.clone(), SLICE_BYTES, Vec::new());
    node.storage()
        .try_scan(&mut unread, &mut budget, &mut |key, record| {
            if key.bytes().starts_with(prefix) {
                records.push((key.clone(), record.clone()));
            }
        })
        .inspect_err(|error| tracing::warn!(%error, "cannot scan"))
        .ok()?;
    Some(Slice {
        records,
        complete: intact.difference(&unread),
        next: unread.first(),
    })
}

fn merge(
    slices: Vec<Slice>,
    mut next: Option<Token>,
    limit: usize,
    policy: Merge,
) -> ApiResult<Page> {
    let mut records = BTreeMap::<Key, Siblings>::new();
    for (key, record) in slices.into_iter().flat_map(|slice| slice.records) {
        if next.is_none_or(|next| key.token() < next) {
            records.entry(key).or_default().join(&record);
        }
    }
    let (mut entries, mut last_token) = (Vec::new(), None);
    let unix_millis = UNIX_EPOCH.elapsed().unwrap_or_default().as_millis() as u64;
    for (key, mut record) in records {
        record.expire(unix_millis);
        if policy == Merge::LastWriterWins {
            record = record.last_writer_wins();
        }
        let objects = envelope::decode_all(&record)?;
        if objects.is_empty() {
            continue;
        }
        if entries.len() >= limit && last_token != Some(key.token()) {
            next = Some(key.token());
            break;
        }
        last_token = Some(key.token());
        entries.push(Entry {
            key: key.bytes().to_vec(),
            objects,
        });
    }
    let cursor = next.map(|token| format!("{:016x}", token.0));
    Ok(Page { entries, cursor })
}

/// Returns `first` and all higher tokens.
fn tokens_from(first: Token) -> RangeSet {
    RangeSet::from(TokenRange {
        after: Token(first.0.wrapping_sub(1)),
        to: Token(u64::MAX),
    })
}
