//! The key operations of a gateway.

use std::sync::atomic::Ordering;
use std::time::Duration;

use futures_util::future::BoxFuture;
use ringlab_core::internal::api::{Increment, Page, Quorum, Scan, Touch, Versions, Write, Written};
use ringlab_core::ring::hash::token;
use tokio::time::sleep;

use super::Gateway;
use super::address_check::check_not_left_behind;
use super::read::versions;
use super::required::DELAY;
use super::script::NEEDS_SCRIPTS;
use super::topology::Node;
use super::wait::Copies;
use crate::api_error::{ApiError, ApiResult, Code, Remedy};
use crate::backend::{
    Backend, Counts, KeySizes, KeyState, Shard, Usage, WHOLE_STORE, WriteReport, Writes,
};

/// The context of every read. A client that relies on siblings sends it back and gets an error,
/// instead of silently overwriting a concurrent write.
pub(super) const CONTEXT: &str = "unsupported";
/// The interval at which watched keys are reread to detect writes by other gateways and clients.
const POLL_INTERVAL: Duration = Duration::from_millis(250);

impl Gateway {
    /// Describes why the gateway holds back or refuses writes that `primary` would take.
    pub(super) fn obstacle(&self, primary: &Node) -> Option<String> {
        let (address, copies) = (&primary.address, Copies::of(self.options.w));
        let counts = self.monitor.counts(address);
        let is_starting = copies == Copies::All && counts.expects_unseen;
        let lack = copies.lack(address, counts).map(|lack| {
            if is_starting && counts.online + 1 == counts.required {
                return format!(
                    "writes wait for {DELAY:?} after the gateway's start, in case a replica of \
                     {address} has just been promoted"
                );
            }
            format!("writes wait or fail: {lack}")
        });
        self.eviction(primary).or(lack).filter(|_| primary.is_up())
    }

    /// Fails if the primary of `key` would make room for a value by deleting others.
    pub(super) fn check_keeps_keys(&self, key: &[u8]) -> ApiResult<()> {
        let topology = self.topology();
        match topology.primary_of(key).and_then(|it| self.eviction(it)) {
            Some(problem) => Err(Code::Unavailable.error(problem)),
            None => Ok(()),
        }
    }

    fn eviction(&self, primary: &Node) -> Option<String> {
        (primary.evicts && !self.options.volatile).then(|| {
            format!(
                "puts and increments are refused, because {} evicts keys when it is full; set \
                 `maxmemory-policy noeviction` there",
                primary.address
            )
        })
    }

    fn refuse_context(&self) -> ApiError {
        let cause = "the Valkey backend keeps no siblings, so it cannot honour a causal context";
        // Clients fall back to a context after a condition has been refused.
        if self.lacks_scripts.load(Ordering::Relaxed) {
            return Code::Unsupported.error(format!("{cause}, and {NEEDS_SCRIPTS}"));
        }
        Code::Unsupported.error(cause).advise(Remedy::UseCondition)
    }
}

impl Backend for Gateway {
    fn read<'a>(&'a self, key: &'a [u8], quorum: Quorum) -> BoxFuture<'a, ApiResult<Versions>> {
        Box::pin(async move {
            check_read_quorum(quorum)?;
            versions(self.get(key).await?)
        })
    }

    fn read_monotonic<'a>(&'a self, key: &'a [u8]) -> BoxFuture<'a, ApiResult<Versions>> {
        // Every read goes to the key's primary.
        self.read(key, Quorum::default())
    }

    fn read_confirmed<'a>(&'a self, key: &'a [u8]) -> BoxFuture<'a, ApiResult<Versions>> {
        Box::pin(async move { versions(self.get_confirmed(key).await?) })
    }

    fn read_state<'a>(&'a self, key: &'a [u8]) -> BoxFuture<'a, ApiResult<KeyState>> {
        Box::pin(self.state(key))
    }

    fn follow_writes<'a>(&'a self, report: WriteReport<'a>) -> BoxFuture<'a, ()> {
        let own = async move {
            let mut position = None;
            loop {
                let (writes, end) = self.write_log.read(position).await;
                report(writes);
                position = Some(end);
            }
        };
        let others = async move {
            loop {
                sleep(POLL_INTERVAL).await;
                report(Writes::Unknown);
            }
        };
        Box::pin(async { tokio::join!(own, others).0 })
    }

    fn write<'a>(&'a self, write: &'a Write) -> BoxFuture<'a, ApiResult<Written>> {
        Box::pin(async move {
            check_read_quorum(write.quorum)?;
            if write.context.is_some() {
                return Err(self.refuse_context());
            }
            if write.object.is_some() {
                self.check_keeps_keys(&write.key)?;
            }
            let etag = self.apply(write).await;
            self.write_log.append(&[token(&write.key)]);
            Ok(Written {
                etag: etag.map_err(|error| self.explain_failed_write(error))?,
                ..Written::default()
            })
        })
    }

    fn increment_all<'a>(&'a self, increments: &'a [Increment]) -> BoxFuture<'a, Counts> {
        Box::pin(async move {
            check_read_quorum(increments[0].quorum())?;
            self.check_keeps_keys(increments[0].key())?;
            let counts = self.add(increments).await;
            self.write_log.append(&[token(increments[0].key())]);
            counts.map_err(|error| self.explain_failed_write(error))
        })
    }

    fn renew<'a>(&'a self, touch: &'a Touch) -> BoxFuture<'a, ApiResult<Option<u64>>> {
        Box::pin(async move {
            check_read_quorum(touch.quorum())?;
            let deadline = self.move_deadline(touch).await;
            self.write_log.append(&[token(touch.key())]);
            deadline.map_err(|error| self.explain_failed_write(error))
        })
    }

    fn scan<'a>(&'a self, scan: &'a Scan) -> BoxFuture<'a, ApiResult<Page>> {
        Box::pin(async move {
            check_read_quorum(scan.quorum)?;
            if scan.requires_order() {
                return self.sorted_page(scan).await;
            }
            self.scan_page(scan).await
        })
    }

    fn sample(&self, limit: u64) -> BoxFuture<'_, ApiResult<KeySizes>> {
        Box::pin(self.sample_keys(limit))
    }

    fn unix_millis(&self, key: &[u8]) -> u64 {
        self.topology().clock_of(key).unix_millis()
    }

    fn keeps_siblings(&self) -> bool {
        false
    }

    fn may_pause_writes(&self) -> bool {
        true
    }

    fn shard_of(&self, key: &[u8]) -> Shard {
        let topology = self.topology();
        if topology.primaries().nth(1).is_none() {
            return WHOLE_STORE;
        }
        // A new primary is a new shard, because requests may still be waiting for the former one.
        let id = topology.primary_of(key).map(|node| node.id.as_bytes());
        token(id.unwrap_or_default())
    }

    fn estimated_keys(&self) -> u64 {
        self.topology().keys()
    }

    fn check_ready(&self) -> ApiResult<()> {
        let topology = self.topology();
        check_not_left_behind(&topology)?;
        let takes_writes = |node| self.obstacle(node).is_none();
        if topology.serves_all_keys() && topology.primaries().all(takes_writes) {
            return Ok(());
        }
        Err(Code::Unavailable
            .error("some slots lack replicas, or a primary that works and keeps its keys")
            .advise(Remedy::SeeStatus))
    }

    fn usage(&self) -> Vec<Usage> {
        vec![self.listings.usage()]
    }
}

fn check_read_quorum(quorum: Quorum) -> ApiResult<()> {
    match quorum.r {
        None | Some(1) => Ok(()),
        Some(_) => {
            Err(Code::Unsupported.error("the Valkey backend reads only the primary; omit r"))
        }
    }
}
