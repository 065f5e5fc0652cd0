//! Sets and deletes keys.
//!
//! Puts and conditional deletes run `write.lua`, and plain writes fall back to ordinary commands if
//! the server runs no scripts.

use std::sync::LazyLock;

use redis::{ErrorKind, Pipeline, RedisError, Value, pipe};
use ringlab_core::internal::api::{Object, Precondition, Write};

use super::expiry::{ExpiryCommand, deadline};
use super::failure::Failure;
use super::routing::Access;
use super::script::{Replies, Script, Session, needs_scripts};
use super::stamp::{plain_etag, sha1_hex};
use super::{Gateway, api_error, parse, stamp};
use crate::api_error::{ApiResult, Code, Remedy};

static SCRIPT: LazyLock<Script> = LazyLock::new(|| Script::new(include_str!("write.lua")));
/// Result codes of `write.lua`. The remaining code, 1, means that it wrote without storing an ETag.
const CONDITION_FAILED: u8 = 0;
const WRITTEN_WITH_STAMP: u8 = 2;

/// One write in progress.
struct Writer<'a> {
    session: Session<'a>,
    write: &'a Write,
    report: ExpiryCommand,
}

impl Gateway {
    /// Applies a write, and returns the new value's ETag.
    pub(super) async fn apply(&self, write: &Write) -> ApiResult<Option<String>> {
        let value = write.object.as_ref().map(Object::encode).transpose()?;
        let mut session = Session::for_write(self, &write.key, write.quorum.w).await?;
        // A conditional write would fail its condition because of its own first run.
        session.request.is_repeatable = write.condition.is_none();
        let mut writer = Writer {
            session,
            write,
            report: self.topology().expiry_command(),
        };
        let result = match (&value, &write.condition) {
            (None, None) => writer.delete().await.map(|()| None),
            (value, _) => {
                writer
                    .script(value.as_ref().map(|value| value.bytes()))
                    .await
            }
        };
        result.map_err(|error| error.uncertain_if(writer.session.request.may_have_written))
    }
}

impl Writer<'_> {
    /// Stores `value`, or deletes the key, if the condition holds. Returns the value's ETag.
    async fn script(&mut self, value: Option<&[u8]>) -> ApiResult<Option<String>> {
        let checked = self.session.check_min_replicas(value.is_none()).await;
        checked.map_err(api_error)?;
        let (replies, stamp) = match self.evaluate(value).await {
            Err(failure) if failure.lacks_scripts() => {
                return match (&self.write.condition, value) {
                    (None, Some(value)) => self.put_without_script(value).await.map(Some),
                    (None, None) => self.delete_without_script().await.map(|()| None),
                    (Some(_), _) => Err(needs_scripts(&failure)),
                };
            }
            result => result.map_err(api_error)?,
        };
        let (code, millis): (u8, i64) = parse(replies.last)?;
        if code == CONDITION_FAILED {
            // A conditional write runs only once, so this run was the only one.
            self.session.request.may_have_written = false;
            let error = Code::PreconditionFailed.error(match self.write.condition {
                Some(Precondition::Absent) => "the key already has a value",
                Some(Precondition::Exists) => "the key has no value",
                _ => "the key does not meet the condition",
            });
            return Err(error.advise(Remedy::ReadAgain));
        }
        replies.confirmation?;
        Ok(match code {
            WRITTEN_WITH_STAMP => Some(stamp),
            _ => value.map(|value| plain_etag(sha1_hex(value), deadline(millis))),
        })
    }

    /// Runs the script, and returns the stamp that it was given.
    async fn evaluate(&mut self, value: Option<&[u8]>) -> Result<(Replies, String), Failure> {
        let write = self.write;
        let (condition, etags) = match &write.condition {
            None => ("none", &[][..]),
            Some(Precondition::Exists) => ("exists", &[][..]),
            Some(Precondition::Absent) => ("absent", &[][..]),
            Some(Precondition::Matches(etags)) => ("matches", etags.as_slice()),
            Some(Precondition::NoneMatch(etags)) => ("none-match", etags.as_slice()),
            Some(Precondition::ExistsExcept(etags)) => ("exists-except", etags.as_slice()),
            Some(_) => {
                let problem = "the gateway cannot check this condition";
                return Err(RedisError::from((ErrorKind::Client, problem)).into());
            }
        };
        let mut stamp = String::new();
        let arguments = |command: &mut Pipeline| {
            // A write that is applied twice must not restore an ETag, so each attempt has its own.
            stamp = value.map(|_| stamp::generate()).unwrap_or_default();
            command.arg((condition, &stamp, value.unwrap_or_default()));
            command.arg(expiry(write).unwrap_or(("", 0)));
            command.arg(self.report.name()).arg(etags);
        };
        let replies = self.session.evaluate(&SCRIPT, arguments).await?;
        Ok((replies, stamp))
    }

    /// Stores a value on a server that runs no scripts. Such a write unpins the key.
    async fn put_without_script(&mut self, value: &[u8]) -> ApiResult<String> {
        let (write, has_content) = (self.write, self.has_content().await?);
        let mut stamp = None;
        let commands = || {
            let stored;
            (stored, stamp) = stamp::attach(value);
            let mut commands = pipe();
            commands.cmd("SET").arg((&write.key, stored, expiry(write)));
            commands.arg((!has_content).then_some("GET"));
            commands
        };
        self.session
            .send(commands)
            .await
            .map_err(api_error)?
            .confirmation?;
        match stamp {
            Some(stamp) => Ok(stamp),
            None => Ok(plain_etag(sha1_hex(value), self.read_deadline().await)),
        }
    }

    /// Reads the deadline that a put has just set. The put has succeeded even if this fails.
    async fn read_deadline(&mut self) -> Option<u64> {
        expiry(self.write)?;
        let mut commands = pipe();
        self.report.add_to(&mut commands, &self.write.key);
        loop {
            let request = &mut self.session.request;
            let replies = request.execute(|| commands.clone(), Access::Read).await;
            if let Some(millis) = self.report.parse(&mut replies.ok()?.into_iter()).ok()? {
                return deadline(millis);
            }
        }
    }

    async fn delete(&mut self) -> ApiResult<()> {
        let key = &self.write.key;
        if self.has_content().await? && self.store(pipe().unlink(key)).await? == Some(Value::Int(1))
        {
            return Ok(());
        }
        if !self.session.request.waits_for_copies() {
            return self.store(pipe().get_del(key)).await.map(drop);
        }
        // Deleting a missing key replicates nothing. Without a write to wait for, repeating a
        // failed delete would succeed while the replicas still hold the value.
        self.script(None).await.map(drop)
    }

    /// Deletes a key with a write that replicates even if the key is missing.
    async fn delete_without_script(&mut self) -> ApiResult<()> {
        // If `MULTI` were refused below, the rest would still run, and expose the empty value.
        let empty = || pipe().cmd("MULTI").cmd("EXEC").clone();
        let checked = self
            .session
            .request
            .execute(empty, Access::ReadTransaction)
            .await;
        checked.map_err(api_error)?;
        let (key, mut commands) = (&self.write.key, pipe());
        commands.cmd("MULTI").set(key, "").arg("NX");
        self.store(commands.get_del(key).cmd("EXEC"))
            .await
            .map(drop)
    }

    /// Returns whether the key holds a string that is not empty, and fails if it has another type.
    ///
    /// The commands that check the type as they write also return the old value, so they are used
    /// only when this finds none.
    async fn has_content(&mut self) -> ApiResult<bool> {
        let key = &self.write.key;
        let commands = || pipe().getrange(key, 0, 0).clone();
        let mut replies = self
            .session
            .request
            .execute(commands, Access::Read)
            .await
            .map_err(api_error)?;
        Ok(!parse::<Vec<u8>>(replies.pop())?.is_empty())
    }

    /// Runs a write and requires its copies. Returns the write's last reply.
    async fn store(&mut self, commands: &Pipeline) -> ApiResult<Option<Value>> {
        let Replies { last, confirmation } = self
            .session
            .send(|| commands.clone())
            .await
            .map_err(api_error)?;
        confirmation.map(|()| last)
    }
}

/// Returns the option of `SET` that gives the value its deadline. Without one, `SET` clears it.
fn expiry(write: &Write) -> Option<(&'static str, i64)> {
    if write.keeps_deadline {
        return Some(("KEEPTTL", 0));
    }
    let relative = write.ttl.map(|ttl| ("PX", ttl.as_millis()));
    let absolute = || Some(("PXAT", write.object.as_ref()?.expires_at?.into()));
    let (option, millis) = relative.or_else(absolute)?;
    // Valkey takes only a positive 64-bit number.
    Some((option, i64::try_from(millis).unwrap_or(i64::MAX).max(1)))
}
