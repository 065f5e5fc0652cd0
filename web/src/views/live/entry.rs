//! Reads a key of the real store, and writes it without overwriting a change made meanwhile.
//!
//! Batches carry these operations, because they can name every key, and a browser changes nothing in them.

use std::time::{Duration, UNIX_EPOCH};

use ringlab_client::internal::in_batch;
use ringlab_client::kv::{self, Bytes, Code, Operation, Versions, WriteOptions};

use super::api::{Api, Error};

const CHANGED: &str = "the key has changed since you opened it, so nothing was written; \
                       copy your text, and open the key again";
/// What the server reports for a value that was written without a type.
const UNTYPED: &str = "application/octet-stream";

/// A key as it was read.
#[derive(Clone, PartialEq)]
pub(super) struct Entry {
    pub key: Bytes,
    pub versions: Versions,
}

/// A value in the editor.
#[derive(Clone, PartialEq)]
pub(super) struct Value {
    pub bytes: Vec<u8>,
    pub content_type: String,
    pub lifetime: Lifetime,
}

#[derive(Clone, Copy, PartialEq)]
pub(super) enum Lifetime {
    Unlimited,
    /// A deadline, in milliseconds since 1970.
    Until(u64),
    /// Seconds from the write.
    Seconds(u64),
}

impl Entry {
    pub(super) async fn read(api: &Api, key: Bytes) -> Result<Self, Error> {
        let outcome = api.exchange(in_batch(&Operation::get(&key))).await?;
        let versions = outcome.into_versions().map_err(Error::new)?;
        Ok(Self { key, versions })
    }

    /// Returns none if the key is absent, and several if it has siblings.
    pub(super) fn values(&self) -> Vec<Value> {
        self.versions.values.iter().map(Value::from).collect()
    }

    /// Replaces the values that were read with `value`, or deletes them.
    pub(super) async fn write(&self, api: &Api, value: Option<Value>) -> Result<(), Error> {
        let write = async |options| {
            let operation = match &value {
                Some(value) => {
                    Operation::put_with(&self.key, &value.bytes, value.metadata(options))
                }
                None => Operation::delete_with(&self.key, options),
            };
            api.exchange(in_batch(&operation)).await.map(drop)
        };
        match write(WriteOptions::new().condition(self.versions.unchanged())).await {
            Err(error) if error.code() == Code::PreconditionFailed => Err(Error::new(CHANGED)),
            // Without conditions, the context makes a write that races this check a sibling.
            Err(error) if error.code() == Code::Unsupported => {
                if Self::read(api, self.key.clone()).await?.versions.etag != self.versions.etag {
                    return Err(Error::new(CHANGED));
                }
                write(WriteOptions::new().context(&self.versions.context)).await
            }
            result => result,
        }
    }
}

impl Value {
    /// Returns the value as text, unless a text field would alter it.
    pub(super) fn editable_text(&self) -> Option<&str> {
        let text = str::from_utf8(&self.bytes).ok()?;
        (!text.contains(['\r', '\0'])).then_some(text)
    }

    /// Adds the content type and the lifetime to the `options` of a put.
    fn metadata(&self, mut options: WriteOptions) -> WriteOptions {
        if self.content_type != UNTYPED {
            options = options.content_type(&self.content_type);
        }
        match self.lifetime {
            Lifetime::Unlimited => options,
            Lifetime::Until(millis) => {
                options.expires_at(UNIX_EPOCH + Duration::from_millis(millis))
            }
            Lifetime::Seconds(seconds) => options.ttl(Duration::from_secs(seconds)),
        }
    }
}

impl From<&kv::Value> for Value {
    fn from(value: &kv::Value) -> Self {
        let deadline = value.expires_at.map(kv::unix_millis);
        Self {
            bytes: value.bytes.to_vec(),
            content_type: value.content_type.clone(),
            lifetime: deadline.map_or(Lifetime::Unlimited, Lifetime::Until),
        }
    }
}
