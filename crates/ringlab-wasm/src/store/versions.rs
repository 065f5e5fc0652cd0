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

use ringlab_core::internal::cluster::Record;
use ringlab_core::kv::{Value, Versions, Written};

use super::reply::unix_millis;

const HEADER_BYTES: usize = 16;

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

/// Like [`found`], for a record with at most one value. The result of a write has no `value`, and no
/// `record` if siblings remain.
pub(super) fn plain(record: Option<&Record>, value: Option<(&str, &[u8], Option<u64>)>) -> usize {
    BUFFER.with_borrow_mut(|out| {
        out.resize(HEADER_BYTES, 0);
        record.inspect(|record| record.append_context(out));
        let context = out.len() - HEADER_BYTES;
        record.inspect(|record| record.append_etag(out));
        let etag = out.len() - HEADER_BYTES - context;
        value.inspect(|(content_type, ..)| out.extend_from_slice(content_type.as_bytes()));
        set_header(out, value.iter().len(), context, etag);
        if let Some((content_type, bytes, deadline)) = value {
            append_value(out, content_type, bytes, deadline.unwrap_or(0) as f64);
        }
        out.as_ptr() as usize
    })
}

fn encode(values: &[Value], context: &str, etag: &str) -> usize {
    BUFFER.with_borrow_mut(|out| {
        out.resize(HEADER_BYTES, 0);
        out.extend_from_slice(context.as_bytes());
        out.extend_from_slice(etag.as_bytes());
        for value in values {
            out.extend_from_slice(value.content_type.as_bytes());
        }
        set_header(out, values.len(), context.len(), etag.len());
        for value in values {
            let deadline = value.expires_at.map_or(0.0, unix_millis);
            append_value(out, &value.content_type, &value.bytes, deadline);
        }
        out.as_ptr() as usize
    })
}

/// Fills in the header of a result that ends with its text.
fn set_header(out: &mut [u8], values: usize, context: usize, etag: usize) {
    let header = [values, out.len() - HEADER_BYTES, context, etag];
    out[..HEADER_BYTES].copy_from_slice(header.map(word).as_flattened());
}

fn append_value(out: &mut Vec<u8>, content_type: &str, bytes: &[u8], deadline: f64) {
    out.extend_from_slice(&deadline.to_le_bytes());
    out.extend_from_slice([content_type.len(), bytes.len()].map(word).as_flattened());
    out.extend_from_slice(bytes);
}

const fn word(number: usize) -> [u8; 4] {
    (number as u32).to_le_bytes()
}
