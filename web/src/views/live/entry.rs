//! Reads a key of the real store, and writes it without overwriting a change made meanwhile.
//!
//! Batches carry these operations, because they keep deadlines and can name every key.

use base64::prelude::{BASE64_STANDARD, Engine};
use gloo::net::http::Method;
use ringlab_client::{
    ApiError, Batch, BatchResults, Operation, OperationKind, OperationResult, Sibling,
};

use super::api::{Api, Error};

const CHANGED: &str = "the key has changed since you opened it, so nothing was written; \
                       copy your text, and open the key again";
/// What the server reports for a value that was written without a type.
const UNTYPED: &str = "application/octet-stream";

/// A key as it was read.
#[derive(Clone, PartialEq)]
pub(super) struct Entry {
    /// Percent-encoded.
    pub key: String,
    /// None if the key is absent, and several if it has siblings.
    pub values: Vec<Value>,
    context: Option<String>,
    etag: Option<String>,
}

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
    pub(super) async fn read(api: &Api, key: String) -> Result<Self, Error> {
        let get = Operation {
            key: key.clone(),
            ..Operation::default()
        };
        let result = execute(api, get).await?;
        let values = result.siblings.into_iter().map(Value::decode);
        Ok(Self {
            key,
            values: values.collect::<Result<_, _>>()?,
            context: result.context,
            etag: result.etag,
        })
    }

    /// Replaces the values that were read with `value`, or deletes them.
    pub(super) async fn write(&self, api: &Api, value: Option<Value>) -> Result<(), Error> {
        let write = Operation {
            key: self.key.clone(),
            ..value.map_or_else(delete, Value::into_put)
        };
        let conditional = Operation {
            if_match: self.etag.clone(),
            if_none_match: self.etag.is_none().then(|| "*".to_owned()),
            ..write.clone()
        };
        match execute(api, conditional).await {
            Err(error) if error.code == ApiError::PRECONDITION_FAILED => Err(Error::new(CHANGED)),
            // Without conditions, the context makes a write that races this check a sibling.
            Err(error) if error.code == "unsupported" => {
                if Self::read(api, self.key.clone()).await?.etag != self.etag {
                    return Err(Error::new(CHANGED));
                }
                let context = self.context.clone();
                execute(api, Operation { context, ..write }).await.map(drop)
            }
            result => result.map(drop),
        }
    }
}

impl Value {
    /// Returns the value as text, unless a text field would alter it.
    pub(super) fn editable_text(&self) -> Option<&str> {
        let text = str::from_utf8(&self.bytes).ok()?;
        (!text.contains(['\r', '\0'])).then_some(text)
    }

    fn decode(sibling: Sibling) -> Result<Self, Error> {
        Ok(Self {
            bytes: BASE64_STANDARD.decode(sibling.value).map_err(Error::new)?,
            content_type: sibling.content_type,
            lifetime: sibling
                .expires_at_ms
                .map_or(Lifetime::Unlimited, Lifetime::Until),
        })
    }

    fn into_put(self) -> Operation {
        let mut put = Operation {
            op: OperationKind::Put,
            value: Some(BASE64_STANDARD.encode(self.bytes)),
            content_type: Some(self.content_type).filter(|given| given != UNTYPED),
            ..Operation::default()
        };
        match self.lifetime {
            Lifetime::Unlimited => {}
            Lifetime::Until(deadline) => put.expires_at_ms = Some(deadline),
            Lifetime::Seconds(seconds) => put.ttl = Some(seconds),
        }
        put
    }
}

fn delete() -> Operation {
    Operation {
        op: OperationKind::Delete,
        ..Operation::default()
    }
}

async fn execute(api: &Api, operation: Operation) -> Result<OperationResult, Error> {
    let is_write = operation.op != OperationKind::Get;
    let operations = vec![operation];
    let body = serde_json::to_string(&Batch { operations }).map_err(Error::new)?;
    let sent = api.send(Method::POST, "batch", Some(&body)).await;
    let response = sent.map_err(|error| error.uncertain_only_if(is_write))?;
    let BatchResults { mut results } = response.json().await?;
    let mut result = results
        .pop()
        .ok_or_else(|| Error::new("the server's answer is empty"))?;
    result
        .error
        .take()
        .map_or(Ok(result), |error| Err(error.into()))
}
