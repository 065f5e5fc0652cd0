//! Lists keys in byte order, by scanning the whole store and sorting what matches.
//!
//! A page is empty until the scan has ended, and each call takes it one step further. The gateway then
//! keeps the sorted keys for the next pages. Any other gateway can continue from the cursor too, with a
//! scan of its own. Keys may have gone since the scan, so each page checks that its keys still exist.

use std::collections::BTreeMap;

use futures_util::future::try_join_all;
use redis::{Pipeline, pipe};
use ringlab_core::internal::api::{Content, Entry, Page, Scan, SortedKeys};

use super::claim::is_claim;
use super::endpoint::Address;
use super::expiry::MISSING;
use super::listings::{ListingId, Progress, Step};
use super::routing::{Access, Request};
use super::scan::{BATCH_KEYS, check_unchanged, resume, scan_command};
use super::topology::Node;
use super::{Gateway, api_error, parse};
use crate::api_error::ApiResult;

/// Keys to examine on each primary in one step. Valkey serves nobody else meanwhile.
const STEP_KEYS: usize = 1000;

impl Gateway {
    pub(super) async fn sorted_page(&self, scan: &Scan) -> ApiResult<Page> {
        let count = match scan.content {
            Content::Keys => scan.window().min(STEP_KEYS),
            Content::Values | Content::Entries => scan.window().min(BATCH_KEYS),
        };
        let (id, step) = self.listings.next_step(scan, count)?;
        let mut page = match step {
            Step::Serve(keys, cursor) => Page {
                entries: self.entries(keys, scan).await?,
                cursor,
            },
            Step::Scan(progress) => {
                let scanned = self.scan_step(id, scan, progress).await;
                scanned.inspect_err(|_| self.listings.remove(id))?;
                Page {
                    entries: Vec::new(),
                    cursor: Some(SortedKeys::cursor_in_place(scan)?),
                }
            }
        };
        SortedKeys::cut_to_limit(scan, &mut page);
        match &mut page.cursor {
            Some(cursor) => id.append_to(cursor),
            None => self.listings.remove(id),
        }
        Ok(page)
    }

    /// Reads the next batch of every primary that has one.
    async fn scan_step(&self, id: ListingId, scan: &Scan, from: Option<Progress>) -> ApiResult<()> {
        let expected = from.as_ref().map(|from| from.fingerprint);
        let (topology, fingerprint) = resume(&self.monitor, expected).await?;
        let step = |(index, node): (usize, &Node)| {
            let cursor = from.as_ref().map_or(Some(0), |from| from.cursors[index]);
            let address = node.address.clone();
            async move {
                let Some(cursor) = cursor else {
                    return Ok((None, Vec::new()));
                };
                let command = scan_command(scan, cursor, STEP_KEYS);
                let reply = self.monitor.connections.query(&address, &command).await;
                let (next, mut keys): (u64, Vec<Vec<u8>>) = reply.map_err(api_error)?;
                keys.retain(|key| !is_claim(key));
                ApiResult::Ok(((next != 0).then_some(next), keys))
            }
        };
        let steps = Vec::from_iter(topology.primaries().enumerate().map(step));
        let (cursors, batches): (Vec<_>, Vec<_>) = try_join_all(steps).await?.into_iter().unzip();
        let to = Progress {
            fingerprint,
            cursors,
        };
        if to.has_ended() {
            check_unchanged(&self.monitor, &topology).await?;
        }
        self.listings
            .add(id, from.as_ref(), to, batches.into_iter().flatten())
    }

    /// Returns the entries of those `keys` that still exist, in the same order.
    async fn entries(&self, mut keys: Vec<Vec<u8>>, scan: &Scan) -> ApiResult<Vec<Entry>> {
        if scan.content != Content::Keys {
            let entries = try_join_all(keys.into_iter().map(|key| self.entry(key, scan))).await?;
            return Ok(entries.into_iter().flatten().collect());
        }
        let topology = self.topology();
        let mut by_node = BTreeMap::<Address, Vec<&[u8]>>::new();
        for key in &keys {
            by_node.entry(topology.route(key)).or_default().push(key);
        }
        let checks = Vec::from_iter(by_node.iter().map(|(node, keys)| self.missing(node, keys)));
        let mut missing = try_join_all(checks).await?.concat();
        missing.sort();
        keys.retain(|key| missing.binary_search(key).is_err());
        let entry = |key| Entry {
            key,
            ..Entry::default()
        };
        Ok(keys.into_iter().map(entry).collect())
    }

    /// Returns those `keys` that do not exist. They are probably all on the node at `address`.
    async fn missing(&self, address: &Address, keys: &[&[u8]]) -> ApiResult<Vec<Vec<u8>>> {
        let expiry = self.topology().expiry_command();
        let check = |keys: &[&[u8]]| -> Pipeline {
            let mut commands = pipe();
            for key in keys {
                commands.cmd(expiry.name()).arg(key);
            }
            commands
        };
        let replies: Vec<i64> = match self
            .monitor
            .connections
            .query_all(address, &check(keys))
            .await
        {
            Ok(replies) => replies,
            // One by one, they follow redirects and failovers.
            Err(_) => {
                let check = &check;
                let checks = Vec::from_iter(keys.iter().map(|&key| async move {
                    let mut request = Request::new(self, key);
                    let replies = request.execute(|| check(&[key]), Access::Read).await;
                    parse(replies.map_err(api_error)?.pop())
                }));
                try_join_all(checks).await?
            }
        };
        let missing = keys
            .iter()
            .zip(replies)
            .filter(|&(_, reply)| reply == MISSING);
        Ok(missing.map(|(key, _)| key.to_vec()).collect())
    }
}
