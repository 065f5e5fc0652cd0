//! Whole numbers as spreadsheets and data frames save them, such as `6379.0` or `6,379`.

/// The marks that a spreadsheet may put between thousands.
const THOUSANDS_MARKS: [char; 7] = [',', '.', ' ', '\'', '’', '\u{a0}', '\u{202f}'];

/// Drops a whole number's fraction of zeros, and returns any other text as it is. The zeros of
/// `7.000` stay, because they could be thousands.
pub(super) fn without_zero_fraction(text: &str) -> &str {
    let Some((whole, fraction)) = text.rsplit_once(['.', ',']) else {
        return text;
    };
    let could_be_thousands = fraction.len() == 3 && whole.len() <= 3;
    let is_zero = !fraction.is_empty() && fraction.bytes().all(|digit| digit == b'0');
    if is_zero && !could_be_thousands && digits(whole).is_some() {
        whole
    } else {
        text
    }
}

pub(super) fn parse_port(text: &str) -> Result<u16, String> {
    let number = without_zero_fraction(text);
    let invalid = || format!("expected a port from 0 to 65535, found {text:?}");
    let port = number.parse().ok().or_else(|| digits(number)?.parse().ok());
    let port = port.ok_or_else(invalid)?;
    match text.split_once(['.', ',']) {
        Some((whole, "000")) if whole.len() <= 3 => Err(format!(
            "the port {text:?} could have decimals or thousands: write {whole} or {whole}000"
        )),
        _ => Ok(port),
    }
}

/// Returns the digits of a number below a million, which may have a mark before its last three.
fn digits(text: &str) -> Option<String> {
    let digits = match text.split_once(THOUSANDS_MARKS) {
        Some((thousands, rest)) if (1..=3).contains(&thousands.len()) && rest.len() == 3 => {
            [thousands, rest].concat()
        }
        _ => text.to_owned(),
    };
    (!digits.is_empty() && digits.bytes().all(|byte| byte.is_ascii_digit())).then_some(digits)
}
