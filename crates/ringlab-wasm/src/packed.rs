//! Decodes key batches, which JavaScript passes as concatenated bytes plus each key's end offset.

/// Iterates over the keys of a batch. Out-of-range offsets are clamped.
pub(crate) fn keys<'a>(bytes: &'a [u8], ends: &'a [u32]) -> impl Iterator<Item = &'a [u8]> {
    let mut start = 0;
    ends.iter().map(move |&end| {
        let end = (end as usize).clamp(start, bytes.len());
        let key = &bytes[start..end];
        start = end;
        key
    })
}
