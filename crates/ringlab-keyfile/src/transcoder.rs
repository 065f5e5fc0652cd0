//! Decodes other encodings to UTF-8. The decoder can be replaced, so that a program in a browser
//! can use the browser's and need not download the tables of every encoding.

use std::panic::{RefUnwindSafe, UnwindSafe};

use encoding_rs::{Decoder, Encoding};

/// A streaming decoder from one encoding to UTF-8.
pub trait Transcoder: Send + Sync + UnwindSafe + RefUnwindSafe {
    /// Decodes the next bytes into `text`, replacing its contents, and drops a leading byte order
    /// mark. Returns `false` if the bytes are malformed, or are the last and end within a character.
    fn decode(&mut self, bytes: &[u8], is_last: bool, text: &mut Vec<u8>) -> bool;
}

/// Creates a [`Transcoder`] for an encoding, given its name in the WHATWG Encoding Standard.
pub type NewTranscoder = fn(&str) -> Box<dyn Transcoder>;

pub(super) fn built_in(name: &str) -> Box<dyn Transcoder> {
    let encoding = Encoding::for_label(name.as_bytes()).expect("every name is a label");
    Box::new(BuiltIn(encoding.new_decoder_with_bom_removal()))
}

struct BuiltIn(Decoder);

impl Transcoder for BuiltIn {
    fn decode(&mut self, bytes: &[u8], is_last: bool, text: &mut Vec<u8>) -> bool {
        let room = self.0.max_utf8_buffer_length(bytes.len());
        text.resize(room.expect("a chunk is far smaller than memory"), 0);
        let (_, _, written, is_malformed) = self.0.decode_to_utf8(bytes, text, is_last);
        text.truncate(written);
        !is_malformed
    }
}
