//! The part of each shared limit that one key, or the read token, may use.

use ringlab_core::ring::hash::token;
use ringlab_core::store::api::REQUESTS_MAX;

use super::scheduler::Scheduler;
use crate::Config;
use crate::access::Permission;
use crate::api_error::ApiResult;
use crate::backend::{KeyLimit, Limit, Permit, Usage, share_of};

/// The read token's single reads in progress, and again the slots of its batches.
const READ_TOKEN_READS: usize = REQUESTS_MAX / 4;
/// Its pages in progress, and the reads of its watches. Each is below the limit for all tokens.
const READ_TOKEN_SCANS: usize = 3;
const READ_TOKEN_WATCH_READS: usize = 48;
/// Watches have this part of `buffer_bytes_max` again for their keys, and at least the minimum.
const WATCH_BYTES_DIVISOR: usize = 4;
const WATCH_BYTES_MIN: usize = 4 << 20;

const BUSY_KEY: &str = "too many requests for this key are in progress; try again later";
const BUSY_READ_TOKEN: &str = "the read token has too many requests in progress; try again later";
const READ_TOKEN_WATCHES: &str =
    "the read token has too many watches; try again later, or raise --max-watches";
const WATCH_BYTES: &str =
    "the watched keys take too much memory; use shorter keys, or raise --max-buffer-bytes";

pub(super) struct Limits {
    /// Each request in progress holds a connection.
    key_requests: KeyLimit,
    pub(super) watch_bytes: Limit,
    pub(super) read_token: ReadToken,
}

/// What a request with the read token takes before it takes from the limits for all.
pub(super) struct ReadToken {
    pub(super) reads: Limit,
    pub(super) scans: Limit,
    pub(super) scheduler: Scheduler,
    pub(super) watches: Limit,
    pub(super) watch_bytes: Limit,
    pub(super) watch_reads: Limit,
}

impl Limits {
    pub(super) fn new(config: &Config) -> Self {
        let watch_bytes = WATCH_BYTES_MIN.max(config.buffer_bytes_max / WATCH_BYTES_DIVISOR);
        let busy = |name, capacity| Limit::new(name, capacity, BUSY_READ_TOKEN);
        let watches = share_of(config.watches_max);
        Self {
            key_requests: KeyLimit::new("key_requests", share_of(config.connections_max), BUSY_KEY),
            watch_bytes: Limit::new("watch_bytes", watch_bytes, WATCH_BYTES),
            read_token: ReadToken {
                reads: busy("read_token_reads", READ_TOKEN_READS),
                scans: busy("read_token_scans", READ_TOKEN_SCANS),
                scheduler: Scheduler::new(READ_TOKEN_READS),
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

    /// Counts a request for `key` for as long as the result is kept.
    pub(super) fn admit(&self, key: &[u8]) -> ApiResult<Permit> {
        self.key_requests.try_take(token(key), 1)
    }

    pub(super) fn usage(&self) -> [Usage; 8] {
        let read_token = &self.read_token;
        [
            self.key_requests.usage(),
            self.watch_bytes.usage(),
            read_token.reads.usage(),
            read_token.scans.usage(),
            read_token.scheduler.usage("read_token_batch_slots"),
            read_token.watches.usage(),
            read_token.watch_bytes.usage(),
            read_token.watch_reads.usage(),
        ]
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
