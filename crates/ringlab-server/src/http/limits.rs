//! The part of each shared limit that one key, one shard or the read token may use.

use std::sync::Arc;

use ringlab_core::internal::api::REQUESTS_MAX;
use ringlab_core::ring::hash::token;
use ringlab_db::internal::backend::{
    Backend, KeyLimit, Limit, Permit, Scheduler, Shard, Usage, WHOLE_STORE, share_of,
};

use super::body::UNCOUNTED_BYTES;
use crate::Config;
use crate::access::Permission;
use crate::http_error::ApiResult;

/// The read token's single reads in progress on one shard, and again the slots of its batches.
const READ_TOKEN_READS: usize = REQUESTS_MAX / 4;
/// Its pages in progress, and the reads of its watches. Each is below the limit for all tokens.
const READ_TOKEN_SCANS: usize = 3;
const READ_TOKEN_WATCH_READS: usize = 48;
/// Watches have this part of `buffer_bytes_max` again for their keys, and at least the minimum.
const WATCH_BYTES_DIVISOR: usize = 4;
const WATCH_BYTES_MIN: usize = 4 << 20;

const BUSY_KEY: &str = "too many requests for this key are in progress; try again later";
const BUSY_SHARD: &str =
    "too many requests for this key's Valkey primary are in progress; try again later";
const BUSY_READ_TOKEN: &str = "the read token has too many requests in progress; try again later";
const READ_TOKEN_WATCHES: &str =
    "the read token has too many watches; try again later, or raise --max-watches";
const WATCH_BYTES: &str =
    "the watched keys take too much memory; use shorter keys, or raise --max-buffer-bytes";

/// What a request takes of its shard's share: a connection, and the memory for its body.
type ShardPermits = [Option<Permit>; 2];

pub(super) struct Limits {
    backend: Arc<dyn Backend>,
    /// Each request in progress holds a connection.
    key_requests: KeyLimit,
    /// Present on a gateway, whose store may have several shards.
    shards: Option<ShardShares>,
    pub(super) watch_bytes: Limit,
    pub(super) read_token: ReadToken,
}

/// The connections and the memory that the requests for one shard may hold while they wait for it.
struct ShardShares {
    requests: KeyLimit,
    buffer_bytes: KeyLimit,
    /// The most that one body is charged, which is a whole share.
    charge_max: usize,
}

/// What a request with the read token takes before it takes from the limits for all.
pub(super) struct ReadToken {
    pub(super) reads: KeyLimit,
    pub(super) scans: Limit,
    pub(super) scheduler: Scheduler,
    pub(super) watches: Limit,
    pub(super) watch_bytes: Limit,
    pub(super) watch_reads: KeyLimit,
}

impl Limits {
    pub(super) fn new(config: &Config, backend: Arc<dyn Backend>) -> Self {
        let watch_bytes = WATCH_BYTES_MIN.max(config.buffer_bytes_max / WATCH_BYTES_DIVISOR);
        let busy = |name, capacity| KeyLimit::new(name, capacity, BUSY_READ_TOKEN);
        let watches = share_of(config.watches_max);
        let requests = share_of(config.connections_max);
        let buffer_bytes = share_of(config.buffer_bytes_max);
        Self {
            backend,
            key_requests: KeyLimit::new("key_requests", requests, BUSY_KEY),
            shards: config.backend.is_some().then(|| ShardShares {
                requests: KeyLimit::new("shard_requests", requests, BUSY_SHARD),
                buffer_bytes: KeyLimit::new("shard_buffer_bytes", buffer_bytes, BUSY_SHARD),
                charge_max: buffer_bytes,
            }),
            watch_bytes: Limit::new("watch_bytes", watch_bytes, WATCH_BYTES),
            read_token: ReadToken {
                reads: busy("read_token_reads", READ_TOKEN_READS),
                scans: Limit::new("read_token_scans", READ_TOKEN_SCANS, BUSY_READ_TOKEN),
                scheduler: Scheduler::new("read_token_batch_slots", READ_TOKEN_READS),
                watches: Limit::new("read_token_watches", watches, READ_TOKEN_WATCHES),
                watch_bytes: Limit::new(
                    "read_token_watch_bytes",
                    share_of(watch_bytes),
                    WATCH_BYTES,
                ),
                watch_reads: busy("read_token_watch_reads", READ_TOKEN_WATCH_READS),
            },
        }
    }

    /// Counts a request for `key`, whose body has `bytes`, for as long as the result is kept.
    pub(super) fn admit(&self, key: &[u8], bytes: usize) -> ApiResult<(Permit, ShardPermits)> {
        let request = self.key_requests.try_take(token(key), 1)?;
        let shard = self.backend.shard_of(key);
        Ok((request, self.admit_to_shard(shard, bytes)?))
    }

    /// Like [`admit`](Self::admit), for the part of a batch that goes to `shard`.
    pub(super) fn admit_to_shard(&self, shard: Shard, bytes: usize) -> ApiResult<ShardPermits> {
        let Some(shares) = self.shards.as_ref().filter(|_| shard != WHOLE_STORE) else {
            return Ok([None, None]);
        };
        let request = shares.requests.try_take(shard, 1)?;
        let charge = bytes.min(shares.charge_max);
        let memory = (bytes > UNCOUNTED_BYTES).then(|| shares.buffer_bytes.try_take(shard, charge));
        Ok([Some(request), memory.transpose()?])
    }

    /// Like [`wait_if`], for a limit that applies to the shard of `key`.
    pub(super) async fn wait_on_shard_if(
        &self,
        permission: Permission,
        limit: &KeyLimit,
        key: &[u8],
    ) -> ApiResult<Option<Permit>> {
        match permission {
            Permission::Full => Ok(None),
            Permission::ReadOnly => limit.wait(self.backend.shard_of(key)).await.map(Some),
        }
    }

    pub(super) fn usage(&self) -> Vec<Usage> {
        let read_token = &self.read_token;
        let mut usage = vec![
            self.key_requests.usage(),
            self.watch_bytes.usage(),
            read_token.reads.usage(),
            read_token.scans.usage(),
            read_token.scheduler.usage(),
            read_token.watches.usage(),
            read_token.watch_bytes.usage(),
            read_token.watch_reads.usage(),
        ];
        if let Some(shares) = &self.shards {
            usage.extend([shares.requests.usage(), shares.buffer_bytes.usage()]);
        }
        usage
    }
}

/// Waits for a unit of one of the read token's limits, if the request has that token.
pub(super) async fn wait_if(permission: Permission, limit: &Limit) -> ApiResult<Option<Permit>> {
    match permission {
        Permission::Full => Ok(None),
        Permission::ReadOnly => limit.wait().await.map(Some),
    }
}

/// Like [`wait_if`], but fails at once.
pub(super) fn take_if(
    permission: Permission,
    limit: &Limit,
    units: usize,
) -> ApiResult<Option<Permit>> {
    permission
        .is_read_only()
        .then(|| limit.try_take(units))
        .transpose()
}
