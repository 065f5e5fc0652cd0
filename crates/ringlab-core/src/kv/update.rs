//! The attempts of [`Store::update`]: read the key, and write it on the condition that it is unchanged.

use std::time::Duration;

use super::{Bytes, Code, Error, Result, Store, Versions, WriteOptions};
use crate::store::api::Update;
use crate::time::durations::doubled;

/// The longest pause after the first attempt. It doubles with each further one.
const BACKOFF_FIRST: Duration = Duration::from_millis(10);
const BACKOFF_MAX: Duration = Duration::from_secs(2);

pub(crate) async fn run<V: AsRef<[u8]>, E: From<Error>>(
    store: &impl Store,
    key: impl AsRef<[u8]>,
    mut change: impl FnMut(Option<Bytes>) -> Result<Option<V>, E>,
) -> Result<Option<Bytes>, E> {
    let key = key.as_ref();
    for attempt in 0..Update::ATTEMPTS_MAX {
        if attempt > 0 {
            let limit = doubled(BACKOFF_FIRST, attempt - 1).min(BACKOFF_MAX);
            store.back_off(limit).await;
        }
        let found = store.read(key).await?;
        let old = found.value()?;
        let new = change(old.clone())?.map(|value| Bytes::copy_from_slice(value.as_ref()));
        if new == old {
            return Ok(new);
        }
        let if_unchanged = WriteOptions::new().condition(found.unchanged());
        let written = match &new {
            Some(value) => {
                let options = keep_metadata(if_unchanged, found);
                store.put_with(key, value, options).await
            }
            None => store.delete_with(key, if_unchanged).await,
        };
        match written {
            Ok(_) => return Ok(new),
            Err(error) if error.code() == Code::PreconditionFailed && !error.may_be_stored() => {}
            Err(error) => return Err(error.into()),
        }
    }
    Err(Error::from(Update::contended()).into())
}

/// Gives a put the content type and the deadline of the value that it replaces.
fn keep_metadata(options: WriteOptions, mut found: Versions) -> WriteOptions {
    let Some(old) = found.values.pop() else {
        return options;
    };
    let options = options.content_type(old.content_type);
    match old.expires_at {
        Some(deadline) => options.expires_at(deadline),
        None => options,
    }
}
