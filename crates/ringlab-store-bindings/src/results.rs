//! Leaves the result of a call in the module's memory, where the package's `store/reply.mjs` reads it. That
//! saves a call into JavaScript for each field.
//!
//! JavaScript takes long to decode a string, but not to slice one. So the strings of a result form one
//! *text* in ASCII, and the other fields give their lengths. A result is a header and any number of the
//! other parts, all little-endian.
//!
//! | Part | Contents |
//! |---|---|
//! | header | three `u32`: the address and the length of the text, and the address of the result's end |
//! | key | two `u32`: its length, and 1 if it is in the text; otherwise 0, and then its bytes |
//! | record | three `u32`: the lengths of the context and the ETag, and the number of values; then each value |
//! | value | its deadline as an `f64`, the lengths of its content type and its bytes as `u32`, and the bytes |
//! | count | two `f64`: the counter and its deadline |
//!
//! A context, an ETag or a deadline that is absent has the length or the value 0.

use std::cell::RefCell;

use ringlab_core::internal::cluster::Record;
use ringlab_core::kv::{self, Count};
use wasm_bindgen::JsValue;

use super::reply::{failure, unix_millis};

const HEADER_BYTES: usize = 12;
/// The text is padded to a multiple of this, so that the package can reuse its view of the text.
const TEXT_STEP: usize = 128;
/// Only a list of all keys on a node needs more room than this.
const KEPT_BYTES_MAX: usize = 4 << 20;

thread_local! {
    static RESULT: RefCell<Writer> = const { RefCell::new(Writer { fields: Vec::new(), text: Vec::new() }) };
}

pub(crate) struct Writer {
    fields: Vec<u8>,
    text: Vec<u8>,
}

/// Returns the address of the result that `fill` writes, which is valid until the next result.
pub(crate) fn write(fill: impl FnOnce(&mut Writer) -> kv::Result<()>) -> Result<usize, JsValue> {
    RESULT.with_borrow_mut(|out| {
        out.clear();
        fill(out).map_err(failure)?;
        Ok(out.finish())
    })
}

impl Writer {
    /// Returns the size of the result so far.
    pub(crate) const fn len(&self) -> usize {
        self.fields.len() + self.text.len()
    }

    pub(crate) fn key(&mut self, key: &[u8]) {
        let is_text = key.is_ascii();
        self.words([key.len(), is_text.into()]);
        match is_text {
            true => self.text.extend_from_slice(key),
            false => self.fields.extend_from_slice(key),
        }
    }

    /// Adds a record with its values.
    pub(crate) fn found(&mut self, record: &Record) -> kv::Result<()> {
        self.written(Some(record));
        let count_at = self.fields.len() - size_of::<u32>();
        let mut count = 0;
        record.visit_values(|content_type, bytes, deadline| {
            count += 1;
            self.number(deadline.unwrap_or(0) as f64);
            self.words([content_type.len(), bytes.len()]);
            self.text.extend_from_slice(content_type.as_bytes());
            self.fields.extend_from_slice(bytes);
        })?;
        self.set_word(count_at, count);
        Ok(())
    }

    /// Adds a record without its values. A write that leaves siblings has none.
    pub(crate) fn written(&mut self, record: Option<&Record>) {
        let start = self.text.len();
        record.inspect(|record| record.append_context(&mut self.text));
        let middle = self.text.len();
        record.inspect(|record| record.append_etag(&mut self.text));
        self.words([middle - start, self.text.len() - middle, 0]);
    }

    pub(crate) fn count(&mut self, count: Count) {
        self.number(count.value as f64);
        self.number(count.expires_at.map_or(0.0, unix_millis));
    }

    fn clear(&mut self) {
        for buffer in [&mut self.fields, &mut self.text] {
            buffer.clear();
            buffer.shrink_to(KEPT_BYTES_MAX);
        }
        self.fields.extend_from_slice(&[0; HEADER_BYTES]);
    }

    fn finish(&mut self) -> usize {
        self.text
            .resize(self.text.len().next_multiple_of(TEXT_STEP), 0);
        let address = self.fields.as_ptr() as usize;
        self.set_word(0, self.text.as_ptr() as usize);
        self.set_word(4, self.text.len());
        self.set_word(8, address + self.fields.len());
        address
    }

    fn number(&mut self, number: f64) {
        self.fields.extend(number.to_le_bytes());
    }

    fn words<const N: usize>(&mut self, numbers: [usize; N]) {
        for number in numbers {
            self.fields.extend((number as u32).to_le_bytes());
        }
    }

    fn set_word(&mut self, offset: usize, number: usize) {
        self.fields[offset..][..4].copy_from_slice(&(number as u32).to_le_bytes());
    }
}
