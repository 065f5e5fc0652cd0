//! Leaves the result of a read or a write in the module's memory, where `decodeVersions` in the
//! package's `store/reply.mjs` reads it. That saves a call into JavaScript for each field.
//!
//! | Part | Contents, little-endian |
//! |---|---|
//! | header | four `u32`: the number of values, and the lengths of the text, the context and the ETag |
//! | text | the context, the ETag and each content type, all in ASCII |
//! | each value | its deadline as an `f64`, the lengths of its content type and its bytes as `u32`, and the bytes |
//!
//! A context, an ETag or a deadline that is absent has the length or the value 0.

use std::cell::RefCell;

use ringlab_core::kv::{Value, Versions, Written};

use super::reply::unix_millis;

thread_local! {
    static BUFFER: RefCell<Vec<u8>> = const { RefCell::new(Vec::new()) };
}

/// Returns the address of a read's result, which is valid until the next result.
pub(super) fn found(versions: &Versions) -> usize {
    let etag = versions.etag.as_deref().unwrap_or_default();
    encode(&versions.values, &versions.context, etag)
}

/// Like [`found`], for a write.
pub(super) fn written(written: &Written) -> usize {
    let context = written.context.as_deref().unwrap_or_default();
    encode(&[], context, written.etag.as_deref().unwrap_or_default())
}

fn encode(values: &[Value], context: &str, etag: &str) -> usize {
    let word = |number: usize| (number as u32).to_le_bytes();
    let types: usize = values.iter().map(|value| value.content_type.len()).sum();
    let text = context.len() + etag.len() + types;
    let header = [values.len(), text, context.len(), etag.len()];
    BUFFER.with_borrow_mut(|out| {
        out.clear();
        out.extend_from_slice(header.map(word).as_flattened());
        out.extend_from_slice(context.as_bytes());
        out.extend_from_slice(etag.as_bytes());
        for value in values {
            out.extend_from_slice(value.content_type.as_bytes());
        }
        for value in values {
            let lengths = [value.content_type.len(), value.bytes.len()];
            out.extend_from_slice(&value.expires_at.map_or(0.0, unix_millis).to_le_bytes());
            out.extend_from_slice(lengths.map(word).as_flattened());
            out.extend_from_slice(&value.bytes);
        }
        out.as_ptr() as usize
    })
}
