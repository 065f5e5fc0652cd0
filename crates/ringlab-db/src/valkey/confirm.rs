//! Reads a state that no failover can undo, for an update that has nothing to write.
//!
//! An ordinary read may find what a failed write has left on the primary alone.

use std::sync::LazyLock;

use redis::Pipeline;

use super::expiry::MISSING;
use super::read::{Found, within_limit};
use super::script::{Script, Session, needs_scripts};
use super::stamp::Stored;
use super::wait::Copies;
use super::{Gateway, api_error, parse};
use crate::api_error::ApiResult;

static SCRIPT: LazyLock<Script> = LazyLock::new(|| Script::new(include_str!("confirm.lua")));

impl Gateway {
    /// Like [`get`](Self::get), but answers only once the replicas that a write needs have that state.
    pub(super) async fn get_confirmed(&self, key: &[u8]) -> ApiResult<Option<Found>> {
        let topology = self.topology();
        let counts = self.monitor.counts(&topology.route(key));
        if Copies::of(self.options.w).needed(counts) == 0 {
            return self.get(key).await;
        }
        let mut session = Session::for_write(self, key, None).await?;
        session.request.is_repeatable = true;
        let arguments = |command: &mut Pipeline| {
            command.arg(topology.expiry_command().name());
        };
        let replies = match session.evaluate(&SCRIPT, arguments).await {
            Err(failure) if failure.lacks_scripts() => return Err(needs_scripts(&failure)),
            result => result.map_err(api_error)?,
        };
        replies.confirmation?;
        let (stored, millis): (Vec<u8>, i64) = parse(replies.last)?;
        within_limit((millis != MISSING).then(|| Found::new(Stored::parse(stored.into()), millis)))
    }
}
