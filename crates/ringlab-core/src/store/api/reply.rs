//! What a store answers to a read or a write, and the response that a client gets for it.

use super::Object;
use crate::store::model::condition::ETag;

/// The result of a read.
#[derive(Debug)]
pub struct Versions {
    /// The key's distinct current values.
    pub objects: Vec<Object>,
    /// The context of a write that replaces them.
    pub context: String,
    /// The entity tag of all of `objects`, without quotes. `None` if there are no objects.
    pub etag: Option<String>,
    /// Of several `objects`, the one whose writer had seen more than each of the others' writers.
    pub newest: Option<Object>,
}

/// The result of a write. It has no context and no entity tag if siblings remain, which a further
/// write would replace without the writer having seen them.
#[derive(Debug, Default)]
pub struct Written {
    /// The causal context that a later write sends to replace this one.
    pub context: Option<String>,
    /// Without quotes. `None` after a delete.
    pub etag: Option<String>,
    /// The stored value's deadline in Unix milliseconds, if it has one and the store reports it.
    pub expires_at: Option<u64>,
}

/// The response to an operation that did not fail.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Reply {
    /// The HTTP status. A read of a missing key has 404.
    pub status: u16,
    /// The values that a read found.
    pub objects: Vec<Object>,
    /// The context for the next write.
    pub context: Option<String>,
    /// The entity tag, with its quotes.
    pub etag: Option<String>,
}

impl From<Versions> for Reply {
    fn from(versions: Versions) -> Self {
        Self {
            status: match versions.objects.len() {
                0 => 404,
                1 => 200,
                _ => 300,
            },
            objects: versions.objects,
            context: Some(versions.context),
            etag: versions.etag.map(quote),
        }
    }
}

impl From<Written> for Reply {
    fn from(written: Written) -> Self {
        Self {
            status: 204,
            objects: Vec::new(),
            context: written.context,
            etag: written.etag.map(quote),
        }
    }
}

fn quote(etag: String) -> String {
    ["\"", &etag, "\""].concat()
}

/// Returns a tag with its quotes, in ASCII.
pub(crate) fn quoted(etag: ETag) -> [u8; 18] {
    let mut text = [b'"'; _];
    text[1..17].copy_from_slice(&etag.digits());
    text
}

pub(crate) fn quoted_text(etag: ETag) -> String {
    String::from_utf8(quoted(etag).into()).expect("a tag is ASCII")
}
