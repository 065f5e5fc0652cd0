//! Gets, puts and deletes without options. The package writes their arguments to the [`scratch`] buffer,
//! which saves an allocation and a copy for each: first the key, and for a put its content type and value.

use wasm_bindgen::prelude::*;

use super::reply::failure;
use super::{Store, headroom, versions};
use crate::scratch;

#[wasm_bindgen]
#[allow(
    clippy::missing_errors_doc,
    reason = "each method fails like that of `Cluster`"
)]
impl Store {
    /// Like [`Self::read`], for a key of this length.
    #[wasm_bindgen(js_name = readPlain)]
    pub fn read_plain(&mut self, key: usize) -> Result<usize, JsValue> {
        let address = scratch::with_bytes(key, |key| {
            let record = self.0.read_plain(key)?;
            Ok(match record.only_value() {
                None if !record.is_missing() => versions::found(&record.to_versions(key)?),
                value => versions::plain(Some(&record), value),
            })
        });
        address.map_err(failure)
    }

    /// Like [`Self::write`], for a key, a content type and a value of these lengths. Without a content type,
    /// it deletes the key.
    #[wasm_bindgen(js_name = writePlain)]
    pub fn write_plain(
        &mut self,
        key: usize,
        content_type: usize,
        value: usize,
    ) -> Result<usize, JsValue> {
        headroom::reserve();
        let written = scratch::with_bytes(key + content_type + value, |bytes| {
            let (key, rest) = bytes.split_at(key);
            let (content_type, value) = rest.split_at(content_type);
            let content_type = String::from_utf8_lossy(content_type);
            let value = (!content_type.is_empty()).then_some((&*content_type, value));
            self.0.write_plain(key, value)
        });
        Ok(versions::plain(written.map_err(failure)?.as_ref(), None))
    }
}
