//! Refuses ids that a spreadsheet or a data frame has saved as floating-point numbers.

use crate::ReadError;
use crate::options::needs;
use crate::report::excerpt;

/// Checks the first keys of a file. One key such as `1.0` may be a version, so all must look like it.
pub(super) fn check_sample<'a>(keys: impl Iterator<Item = &'a str>) -> Result<(), ReadError> {
    let keys: Vec<_> = keys.map(str::as_bytes).collect();
    match keys.first() {
        Some(key) if keys.iter().all(|key| has_zero_fraction(key)) => {
            Err(refusal("added decimals to", key))
        }
        _ => Ok(()),
    }
}

/// Refuses a key such as `1.23E+11`, which has lost its last digits.
#[inline]
pub(crate) fn check_not_rounded(key: &[u8]) -> Result<(), ReadError> {
    match key {
        [mantissa @ .., b'E' | b'e', b'+', b'0'..=b'9', b'0'..=b'9']
            if matches!(
                after_digits(mantissa),
                Some([] | [b'.' | b',', b'0'..=b'9', ..])
            ) =>
        {
            Err(refusal("rounded", key))
        }
        _ => Ok(()),
    }
}

fn has_zero_fraction(key: &[u8]) -> bool {
    matches!(after_digits(key), Some(b".0" | b".00" | b",0" | b",00"))
}

/// Returns what follows the integer that `text` starts with, or `None` if it starts with none.
fn after_digits(text: &[u8]) -> Option<&[u8]> {
    let text = text.strip_prefix(b"-").unwrap_or(text);
    let digits = text.iter().take_while(|byte| byte.is_ascii_digit()).count();
    (digits > 0).then(|| &text[digits..])
}

#[cold]
fn refusal(damage: &str, key: &[u8]) -> ReadError {
    let message = format!(
        "a spreadsheet seems to have {damage} keys such as {:?}, so export that column as text, or \
         confirm that these are the real keys",
        excerpt(key)
    );
    needs("keepFloats", message)
}
