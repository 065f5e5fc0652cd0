//! Decodes key files with the browser's `TextDecoder`, which keeps the tables of the East Asian
//! encodings out of the download.

use ringlab_sim::internal::dataset::reader::Transcoder;
use web_sys::{TextDecodeOptions, TextDecoder, TextDecoderOptions};

/// `None` if the browser lacks the encoding, in which case nothing can be decoded.
struct Browser(Option<TextDecoder>);

pub(super) fn new(encoding: &str) -> Box<dyn Transcoder> {
    let options = TextDecoderOptions::new();
    options.set_fatal(true);
    Box::new(Browser(
        TextDecoder::new_with_label_and_options(encoding, &options).ok(),
    ))
}

impl Transcoder for Browser {
    fn decode(&mut self, bytes: &[u8], is_last: bool, text: &mut Vec<u8>) -> bool {
        let options = TextDecodeOptions::new();
        options.set_stream(!is_last);
        let decoder = self.0.as_ref();
        let decoded = decoder.and_then(|decoder| {
            decoder
                .decode_with_u8_array_and_options(bytes, &options)
                .ok()
        });
        decoded
            .map(|decoded| *text = decoded.into_bytes())
            .is_some()
    }
}
