//! Converts text to UTF-8. Input that needs no decoding passes through, so keys may be binary.

use std::borrow::Cow;

use encoding_rs::{Encoding, UTF_8, UTF_16BE, UTF_16LE, WINDOWS_1252};

use super::options::needs;
use super::{NewTranscoder, Options, ReadError, Report, Transcoder};
use crate::ImportError;

pub(super) struct Charset {
    encoding: &'static Encoding,
    transcoder: Option<Box<dyn Transcoder>>,
    buffer: Vec<u8>,
}

impl Charset {
    pub(super) fn detect(
        head: &[u8],
        options: &Options,
        new_transcoder: NewTranscoder,
        report: &mut Report,
    ) -> Result<Self, ReadError> {
        let encoding = match &options.encoding {
            Some(label) => {
                Encoding::for_label_no_replacement(label.as_bytes()).ok_or_else(|| {
                    needs(
                        "encoding",
                        format!("{label:?} is not an encoding, such as utf-8 or windows-1252"),
                    )
                })?
            }
            None if head.contains(&0) => match utf_16(head) {
                Some(encoding) => encoding,
                None if options.has_records() => binary_dump(head)?,
                None => return Err(ImportError::NotText.into()),
            },
            None => UTF_8,
        };
        report.encoding = encoding.name().to_owned();
        // A byte order mark overrides the option.
        let marked = Encoding::for_bom(head).map_or(encoding, |(marked, _)| marked);
        Ok(Self {
            encoding: marked,
            transcoder: (encoding != UTF_8).then(|| new_transcoder(marked.name())),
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

/// Accepts a dump of Kafka records whose values are binary, as long as its first key is text.
fn binary_dump(head: &[u8]) -> Result<&'static Encoding, ReadError> {
    let before_zero = head.split(|&byte| byte == 0).next().unwrap_or_default();
    if before_zero.contains(&b'\t') {
        return Ok(UTF_8);
    }
    Err(binary_keys())
}

pub(super) fn binary_keys() -> ReadError {
    ReadError::Invalid(
        "the file is not text; print binary keys with a key.deserializer or as hexadecimal, and \
         set the key type"
            .into(),
    )
}

/// Recognizes UTF-16 by its byte order mark, or by the zero half of each ASCII character.
fn utf_16(head: &[u8]) -> Option<&'static Encoding> {
    let units = head.as_chunks::<2>().0;
    let is_mostly_zero =
        |half: usize| units.iter().filter(|unit| unit[half] == 0).count() * 2 > units.len().max(2);
    match Encoding::for_bom(head) {
        _ if units.contains(&[0, 0]) => None,
        Some((encoding, 2)) => Some(encoding),
        _ if is_mostly_zero(1) => Some(UTF_16LE),
        _ => is_mostly_zero(0).then_some(UTF_16BE),
    }
}

/// Handles keys that are not UTF-8, of which the first may come anywhere in a file.
pub(super) struct Fallback {
    is_western: Option<bool>,
    has_reported: bool,
    western: Box<dyn Transcoder>,
}

impl Fallback {
    pub(super) fn new(head: &[u8], new_transcoder: NewTranscoder) -> Self {
        let is_invalid = str::from_utf8(head).is_err_and(|error| error.error_len().is_some());
        Self {
            is_western: is_invalid.then(|| looks_western(head)),
            has_reported: false,
            western: new_transcoder(WINDOWS_1252.name()),
        }
    }

    pub(super) fn decode<'a>(
        &mut self,
        key: &'a [u8],
        line: u64,
        report: &mut Report,
    ) -> Cow<'a, [u8]> {
        if key.is_ascii() || str::from_utf8(key).is_ok() {
            return key.into();
        }
        let is_western = *self.is_western.get_or_insert_with(|| looks_western(key));
        if !std::mem::replace(&mut self.has_reported, true) {
            report.encoding = if is_western {
                WINDOWS_1252.name()
            } else {
                "binary"
            }
            .to_owned();
            report.note(format!("Line {line} is not UTF-8, so such keys were read as {}. If that is wrong, set the encoding.", report.encoding));
        }
        if !is_western {
            return key.into();
        }
        // Every byte is a character in this encoding, so decoding cannot fail or carry over.
        let mut text = Vec::new();
        self.western.decode(key, false, &mut text);
        text.into()
    }
}

/// Western text has single accented letters among ASCII, unlike other scripts and binary data.
fn looks_western(text: &[u8]) -> bool {
    let is_binary = |byte: &u8| byte.is_ascii_control() && !byte.is_ascii_whitespace();
    !text.iter().any(is_binary) && text.split(u8::is_ascii).all(|run| run.len() <= 2)
}
