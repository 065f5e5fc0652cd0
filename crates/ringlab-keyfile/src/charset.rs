//! Converts text to UTF-8. A wrong guess would give keys other owners, so the encoding is that of the
//! byte order mark, or else the one that the user names, or else UTF-8.

use encoding_rs::{Encoding, UTF_8};

use super::options::needs;
use super::{BadRowReason, ImportError, NewTranscoder, Options, ReadError, Report, Transcoder};

/// The most bytes that a message shows on each side of one that is not UTF-8.
const CONTEXT_BYTES: usize = 16;

pub(super) struct Charset {
    encoding: &'static Encoding,
    /// `None` if the bytes pass through.
    transcoder: Option<Box<dyn Transcoder>>,
    buffer: Vec<u8>,
}

impl Charset {
    pub(super) fn new(
        head: &[u8],
        options: &Options,
        new_transcoder: NewTranscoder,
        report: &mut Report,
    ) -> Result<Self, ReadError> {
        let find = |label: &String| {
            Encoding::for_label_no_replacement(label.as_bytes()).ok_or_else(|| {
                needs(
                    "encoding",
                    format!("{label:?} is not an encoding, such as utf-8 or windows-1252"),
                )
            })
        };
        let named = options.encoding.as_ref().map(find).transpose()?;
        let marked = Encoding::for_bom(head).map(|(marked, _)| marked);
        // Naming UTF-8 asks for the exact bytes, of which the first may look like a mark.
        let is_raw = named.or(marked).is_none_or(|encoding| encoding == UTF_8);
        let encoding = marked.or(named).filter(|_| !is_raw).unwrap_or(UTF_8);
        report.encoding = encoding.name().to_owned();
        Ok(Self {
            encoding,
            transcoder: (!is_raw).then(|| new_transcoder(encoding.name())),
            buffer: Vec::new(),
        })
    }

    pub(super) fn decode<'a>(
        &'a mut self,
        bytes: &'a [u8],
        is_last: bool,
    ) -> Result<&'a [u8], ReadError> {
        let Some(transcoder) = &mut self.transcoder else {
            return Ok(bytes);
        };
        if !transcoder.decode(bytes, is_last, &mut self.buffer) {
            let message = format!("the file is cut off, or is not {}", self.encoding.name());
            return Err(needs("encoding", message));
        }
        if is_last {
            self.transcoder = None;
        }
        Ok(&self.buffer)
    }
}

/// Refuses a file whose decoded head has a zero byte, unless the user has named its encoding.
pub(super) fn check_is_text(head: &[u8], options: &Options) -> Result<(), ReadError> {
    let zero = head.iter().position(|&byte| byte == 0);
    let Some(zero) = zero.filter(|_| options.encoding.is_none()) else {
        return Ok(());
    };
    let before = &head[..zero];
    if !options.has_records() {
        let line = before.split(|&byte| byte == b'\n').count() as u64;
        return Err(ImportError::NotText { line }.into());
    }
    // The values of Kafka records may be binary, as long as the first key is text.
    if before.contains(&b'\t') {
        Ok(())
    } else {
        Err(binary_keys())
    }
}

pub(super) fn binary_keys() -> ReadError {
    ReadError::Invalid(
        "the file is not text; print binary keys with a key.deserializer or as hexadecimal, and \
         set the key type"
            .into(),
    )
}

pub(super) fn utf_8(bytes: &[u8]) -> Result<&str, BadRowReason> {
    str::from_utf8(bytes).map_err(|error| {
        let at = error.valid_up_to();
        let around = at.saturating_sub(CONTEXT_BYTES)..bytes.len().min(at + CONTEXT_BYTES);
        BadRowReason::NotUtf8 {
            text: bytes[around].escape_ascii().to_string(),
        }
    })
}
