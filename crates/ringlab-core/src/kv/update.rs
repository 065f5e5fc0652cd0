//! The attempts of [`Store::update`]: read the key, and write it on the condition that it is unchanged.

use std::time::Duration;

use super::operation::copy;
use super::session::turns;
use super::store::check_sizes;
use super::{
    Bytes, Code, Error, Operation, ReadOptions, Result, Store, Value, Versions, WriteOptions,
};
use crate::limits::UPDATE_ATTEMPTS;
use crate::time::durations::doubled;

/// The longest pause after the first attempt. It doubles with each further one.
const BACKOFF_FIRST: Duration = Duration::from_millis(10);
pub(super) const BACKOFF_MAX: Duration = Duration::from_secs(2);
pub(super) const JSON_TYPE: &str = "application/json";

/// The options of an update. By default, the new value keeps the deadline and the content type of the old
/// one, and a value that replaces none never expires.
#[derive(Clone, Debug, Default)]
#[must_use]
pub struct UpdateOptions {
    lifetime: Lifetime,
    content_type: Option<String>,
    attempts: Option<u32>,
    r: Option<u32>,
    w: Option<u32>,
    /// Whether the new value is a typed one.
    pub(super) is_json: bool,
}

/// When the value of an update expires.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Lifetime {
    /// When the old value would have.
    #[default]
    Kept,
    /// After this time.
    Limited(Duration),
    /// Never.
    Unlimited,
}

impl UpdateOptions {
    /// Returns the defaults.
    pub fn new() -> Self {
        Self::default()
    }

    /// Makes the new value expire after `ttl`, rounded up to whole seconds, even if it equals the old one.
    pub const fn ttl(mut self, ttl: Duration) -> Self {
        self.lifetime = Lifetime::Limited(ttl);
        self
    }

    /// Makes the new value last for ever, even if the old one had a deadline.
    pub const fn without_ttl(mut self) -> Self {
        self.lifetime = Lifetime::Unlimited;
        self
    }

    /// Gives the new value this content type.
    pub fn content_type(mut self, content_type: impl Into<String>) -> Self {
        self.content_type = Some(content_type.into());
        self
    }

    /// Sets how many times the update may lose against other writers: at least 1, and by default 100.
    pub const fn attempts(mut self, attempts: u32) -> Self {
        self.attempts = Some(attempts);
        self
    }

    /// Waits for this many replicas in each read, instead of the store's R.
    pub const fn r(mut self, r: u32) -> Self {
        self.r = Some(r);
        self
    }

    /// Waits for this many replicas in the write, instead of the store's W. R + W must exceed N.
    pub const fn w(mut self, w: u32) -> Self {
        self.w = Some(w);
        self
    }

    /// Returns what [`Self::ttl`] or [`Self::without_ttl`] has set.
    #[must_use]
    pub const fn get_lifetime(&self) -> Lifetime {
        self.lifetime
    }

    /// Returns what [`Self::attempts`] has set.
    #[must_use]
    pub const fn get_attempts(&self) -> Option<u32> {
        self.attempts
    }

    /// Returns what [`Self::r`] has set.
    #[must_use]
    pub const fn get_r(&self) -> Option<u32> {
        self.r
    }

    /// Returns what [`Self::w`] has set.
    #[must_use]
    pub const fn get_w(&self) -> Option<u32> {
        self.w
    }

    /// Returns the content type of a value that replaces `old`, unless that is the default.
    #[must_use]
    pub fn content_type_after<'a>(&'a self, old: Option<&'a Value>) -> Option<&'a str> {
        let suits = |name: &&str| !self.is_json || name.to_ascii_lowercase().contains("json");
        let kept = old.map(|old| &*old.content_type).filter(suits);
        (self.content_type.as_deref().or(kept)).or(self.is_json.then_some(JSON_TYPE))
    }

    /// Returns whether an update from `old` to `new` changes nothing, and so must write nothing.
    #[must_use]
    pub fn changes_nothing(&self, old: Option<&Value>, new: Option<&[u8]>) -> bool {
        old.map(|old| &*old.bytes) == new && old.is_none_or(|old| self.keeps_metadata_of(old))
    }

    fn read(&self, key: &Bytes, is_confirmed: bool) -> Operation {
        let (key, r) = (key.clone(), self.r);
        let options = ReadOptions { r, is_confirmed };
        Operation::Get { key, options }
    }

    /// Returns the write that replaces what a read has `found`, unless that would change nothing.
    fn write(&self, key: &Bytes, found: &Versions, new: Option<Bytes>) -> Option<Operation> {
        let (key, old) = (key.clone(), found.values.first());
        if self.changes_nothing(old, new.as_deref()) {
            return None;
        }
        let mut options = WriteOptions::new().condition(found.unchanged());
        (options.r, options.w) = (self.r, self.w);
        let Some(value) = new else {
            return Some(Operation::Delete { key, options });
        };
        options.content_type = self.content_type_after(old).map(str::to_owned);
        match self.lifetime {
            Lifetime::Kept => options.expires_at = old.and_then(|old| old.expires_at),
            Lifetime::Limited(ttl) => options.ttl = Some(ttl),
            Lifetime::Unlimited => {}
        }
        Some(Operation::Put {
            key,
            value,
            options,
        })
    }

    fn keeps_metadata_of(&self, old: &Value) -> bool {
        let keeps_deadline = match self.lifetime {
            Lifetime::Kept => true,
            Lifetime::Limited(_) => false,
            Lifetime::Unlimited => old.expires_at.is_none(),
        };
        keeps_deadline && (self.content_type.as_ref()).is_none_or(|new| *new == old.content_type)
    }
}

/// Waits for the key's turn, and then makes the attempts.
pub(super) async fn run<V: AsRef<[u8]>, E: From<Error>>(
    store: &impl Store,
    key: impl AsRef<[u8]>,
    mut change: impl FnMut(Option<Bytes>) -> Result<Option<V>, E>,
    options: UpdateOptions,
) -> Result<Option<Bytes>, E> {
    check_sizes(store, key.as_ref(), &[]).await?;
    let key = copy(key);
    let mut writing = store.session().begin_update(&key);
    let change = |old| {
        let new = change(old)?.map(copy);
        writing.expect(new.clone());
        Ok(new)
    };
    let updated = turns::run(store, &key, attempt(store, &key, change, options)).await;
    writing.is_stored = updated.is_ok();
    updated
}

pub(crate) async fn attempt<E: From<Error>>(
    store: &impl Store,
    key: &Bytes,
    mut change: impl FnMut(Option<Bytes>) -> Result<Option<Bytes>, E>,
    options: UpdateOptions,
) -> Result<Option<Bytes>, E> {
    let attempts = options.attempts.unwrap_or(UPDATE_ATTEMPTS);
    for attempt in 0..attempts {
        if attempt > 0 {
            let limit = doubled(BACKOFF_FIRST, attempt - 1).min(BACKOFF_MAX);
            store.back_off(limit).await;
        }
        let found = store.execute(options.read(key, false)).await?;
        let found = found.into_versions()?;
        let new = change(found.value()?)?;
        if commit(store, key, &found, new.clone(), &options).await? {
            return Ok(new);
        }
    }
    Err(out_of_attempts(attempts).into())
}

/// Makes sure that a quorum has the `new` value. Returns `false` if the key is no longer as it was `found`.
async fn commit(
    store: &impl Store,
    key: &Bytes,
    found: &Versions,
    new: Option<Bytes>,
    options: &UpdateOptions,
) -> Result<bool> {
    let Some(write) = options.write(key, found, new) else {
        // What the read has found may be a failed write that only one replica has.
        let confirmed = store.execute(options.read(key, true)).await?;
        return Ok(confirmed.into_versions()?.etag == found.etag);
    };
    write.check()?;
    match store.execute(write).await {
        Ok(_) => Ok(true),
        Err(error) if error.code() == Code::PreconditionFailed && !error.may_be_stored() => {
            Ok(false)
        }
        Err(error) => Err(error),
    }
}

fn out_of_attempts(attempts: u32) -> Error {
    if attempts == 0 {
        return Error::new(Code::BadRequest, "`attempts` must be at least 1");
    }
    let message = format!(
        "another writer changed the key first in each of {attempts} attempts; raise `attempts`, or \
         spread the writes over more keys"
    );
    Error::new(Code::Contention, message)
}
