//! Has Valkey hash a long value, so that a watch need not fetch it.

use std::time::Duration;

use redis::pipe;
use ringlab_core::store::model::pair::VALUE_BYTES_MAX;
use tokio::time::timeout;

use super::routing::{Access, Request};
use super::{Gateway, api_error, parse, stamp};
use crate::api_error::ApiResult;

const SCRIPT: &str = include_str!("digest.lua");
const READ_ONLY_SCRIPT: &str = concat!("#!lua flags=no-writes\n", include_str!("digest.lua"));
/// How long to wait for a server that pauses every script along with the writes.
const PAUSE_MAX: Duration = Duration::from_millis(250);

impl Gateway {
    /// Returns a plain value's SHA-1 and length, or `None` if the caller must fetch the value.
    pub(super) async fn digest(&self, key: &[u8]) -> ApiResult<Option<(String, usize)>> {
        if self.topology().has_read_only_scripts() {
            return self.run_digest(key, READ_ONLY_SCRIPT, Access::Read).await;
        }
        let digest = self.run_digest(key, SCRIPT, Access::PausableRead);
        timeout(PAUSE_MAX, digest).await.unwrap_or(Ok(None))
    }

    async fn run_digest(
        &self,
        key: &[u8],
        script: &str,
        access: Access,
    ) -> ApiResult<Option<(String, usize)>> {
        // This always sends the text. Valkey would pause `EVALSHA` of a script that it has not cached,
        // because it cannot see the flags.
        let arguments = (script, 1, key, VALUE_BYTES_MAX, stamp::PREFIX);
        let commands = || pipe().cmd("EVAL").arg(arguments).clone();
        match Request::new(self, key).execute(commands, access).await {
            Ok(mut replies) => parse(replies.pop()),
            // The server lacks scripts, or a command that a read does not need.
            Err(failure) if failure.has_code("ERR") || failure.has_code("NOPERM") => Ok(None),
            Err(failure) => Err(api_error(failure)),
        }
    }
}
