//! Increments and touches, each of which is one script. Neither gives a plain value a stamp, so other
//! clients can go on using it. Neither is sent again once it may have run.

use std::sync::LazyLock;

use redis::{FromRedisValue, Pipeline};
use ringlab_core::internal::api::{Counted, Increment, Touch};

use super::expiry::{MISSING, deadline};
use super::read::{Found, versions};
use super::script::{Script, Session, needs_scripts};
use super::stamp::{self, Stored};
use super::{Gateway, api_error, parse};
use crate::api_error::{ApiError, ApiResult, Code};
use crate::backend::Counts;

static INCREMENT: LazyLock<Script> = LazyLock::new(|| Script::new(include_str!("increment.lua")));
static TOUCH: LazyLock<Script> = LazyLock::new(|| Script::new(include_str!("touch.lua")));

impl Gateway {
    pub(super) async fn add(&self, increments: &[Increment]) -> Counts {
        let first = &increments[0];
        let expiry = self.topology().expiry_command();
        let stamp = stamp::generate();
        let arguments = |command: &mut Pipeline| {
            command.arg((&stamp, expiry.name()));
            for increment in increments {
                let lifetime = increment.ttl().unwrap_or_default();
                command.arg((increment.by(), lifetime.as_millis() as u64));
            }
        };
        let session = Session::for_write(self, first.key(), first.quorum().w).await?;
        let (reply, confirmation) = update(session, &INCREMENT, false, arguments).await?;
        let (has_written, old, millis): (bool, Option<Vec<u8>>, i64) = reply;
        // The script has applied the core's rules, which give each increment's sum or error.
        let old = old.map(|bytes| Found::new(Stored::parse(bytes.into()), millis));
        let applied = versions(old).and_then(|old| Increment::apply_all(increments, &old));
        let (write, sums) = applied.map_err(|error| error.uncertain_if(has_written))?;
        if write.is_some() != has_written {
            let problem = "the value has an unknown format; put an integer, or delete the key";
            return Err(Code::Internal.error(problem).uncertain_if(has_written));
        }
        if has_written {
            confirmation?;
        }
        Ok(Counted::from_sums(sums, deadline(millis)))
    }

    pub(super) async fn move_deadline(&self, touch: &Touch) -> ApiResult<Option<u64>> {
        let expiry = self.topology().expiry_command();
        let arguments = |command: &mut Pipeline| {
            command.arg((
                expiry.name(),
                touch.ttl().as_millis() as u64,
                stamp::generate(),
            ));
        };
        let session = Session::for_write(self, touch.key(), touch.quorum().w).await?;
        match update(session, &TOUCH, true, arguments).await? {
            (MISSING, _) => Ok(None),
            (millis, confirmation) => confirmation.map(|()| deadline(millis)),
        }
    }
}

/// Returns the script's reply, and whether enough nodes have confirmed what it wrote.
async fn update<T: FromRedisValue>(
    mut session: Session<'_>,
    script: &Script,
    works_when_full: bool,
    arguments: impl FnMut(&mut Pipeline),
) -> ApiResult<(T, ApiResult<()>)> {
    session
        .check_min_replicas(works_when_full)
        .await
        .map_err(api_error)?;
    let replies = match session.evaluate(script, arguments).await {
        Ok(replies) => replies,
        Err(failure) if failure.lacks_scripts() => return Err(needs_scripts(&failure)),
        Err(failure) => {
            return Err(api_error(failure).uncertain_if(session.request.may_have_written));
        }
    };
    let uncertain = |error: ApiError| error.uncertain_if(true);
    let reply = parse(replies.last).map_err(uncertain)?;
    Ok((reply, replies.confirmation.map_err(uncertain)))
}
