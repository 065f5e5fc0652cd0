//! The types of Cassandra's partition keys and Kafka's record keys. Both systems hash a key's
//! serialized bytes, not its text.

use std::borrow::Cow;
use std::fmt;
use std::net::{IpAddr, Ipv4Addr};
use std::str::FromStr;

use time::{Date, Time, UtcDateTime};

use super::invalid;
use crate::placement::PlacementError;

/// The most columns of a composite key.
const COLUMNS_MAX: usize = 64;

type Encode = fn(&str) -> Option<Vec<u8>>;

static TYPES: [(&str, Encode); 17] = [
    ("text", text),
    ("varchar", text),
    ("ascii", text),
    ("uuid", uuid),
    ("timeuuid", uuid),
    ("tinyint", |text| {
        Some(text.parse::<i8>().ok()?.to_be_bytes().into())
    }),
    ("smallint", |text| {
        Some(text.parse::<i16>().ok()?.to_be_bytes().into())
    }),
    ("int", |text| {
        Some(text.parse::<i32>().ok()?.to_be_bytes().into())
    }),
    ("bigint", |text| {
        Some(text.parse::<i64>().ok()?.to_be_bytes().into())
    }),
    ("varint", varint),
    ("float", |text| {
        Some(text.parse::<f32>().ok()?.to_be_bytes().into())
    }),
    ("double", |text| {
        Some(text.parse::<f64>().ok()?.to_be_bytes().into())
    }),
    ("boolean", |text| {
        Some(vec![text.to_ascii_lowercase().parse::<bool>().ok()?.into()])
    }),
    ("blob", |text| hex(text.strip_prefix("0x").unwrap_or(text))),
    ("inet", inet),
    ("date", |text| {
        Some(
            u32::try_from(days(text)? + (1 << 31))
                .ok()?
                .to_be_bytes()
                .into(),
        )
    }),
    ("timestamp", |text| {
        Some(
            text.parse()
                .ok()
                .or_else(|| milliseconds(text))?
                .to_be_bytes()
                .into(),
        )
    }),
];

/// The names that Kafka's serializers give to some of [`TYPES`].
const ALIASES: [(&str, &str); 6] = [
    ("string", "text"),
    ("short", "smallint"),
    ("integer", "int"),
    ("long", "bigint"),
    ("bytes", "blob"),
    ("hex", "blob"),
];

/// The types of a key's columns. Parse one from CQL, as in `uuid` or `text,int`, or from the name
/// of a Kafka serializer, such as `long`.
///
/// Keys are written as cqlsh prints them. As for `nodetool getendpoints`, a colon separates the
/// columns of a composite key, and `\:` is a colon within one.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct KeyType {
    /// Indices into [`TYPES`].
    columns: Vec<usize>,
}

impl KeyType {
    /// Returns the number of columns.
    #[must_use]
    pub const fn width(&self) -> usize {
        self.columns.len()
    }

    /// Returns whether `key` is a value of this type.
    #[must_use]
    pub fn accepts(&self, key: &[u8]) -> bool {
        self.encode(key).is_some()
    }

    /// Returns the stored bytes, or `None` if the key is not of this type.
    pub(crate) fn encode<'a>(&self, key: &'a [u8]) -> Option<Cow<'a, [u8]>> {
        if self.columns == [0] {
            return Some(key.into());
        }
        let mut rest = str::from_utf8(key).ok()?;
        if let [only] = self.columns[..] {
            return TYPES[only].1(rest).map(Cow::Owned);
        }
        let mut stored = Vec::new();
        for (position, &column) in (1..).zip(&self.columns) {
            // The last column takes the remainder, so a final timestamp needs no escapes.
            let mut value = rest;
            if position < self.columns.len() {
                let (colon, _) = rest
                    .match_indices(':')
                    .find(|&(at, _)| !rest[..at].ends_with('\\'))?;
                (value, rest) = (&rest[..colon], &rest[colon + 1..]);
            }
            let bytes = TYPES[column].1(&value.replace("\\:", ":"))?;
            stored.extend(u16::try_from(bytes.len()).ok()?.to_be_bytes());
            stored.extend(bytes);
            stored.push(0);
        }
        Some(stored.into())
    }

    /// Returns a key of this type whose values follow from `random`.
    pub(super) fn random_key(&self, random: u64) -> String {
        let value = |(position, &column): (u32, &usize)| {
            let bits = random.rotate_right(16 * position);
            match TYPES[column].0 {
                "uuid" | "timeuuid" => {
                    format!("{:08x}-0000-4000-8000-{:012x}", bits >> 32, bits as u32)
                }
                "tinyint" => (bits as i8).to_string(),
                "smallint" => (bits as i16).to_string(),
                "boolean" => bits.is_multiple_of(2).to_string(),
                "blob" => format!("{bits:016x}"),
                "inet" => Ipv4Addr::from(bits as u32).to_string(),
                "date" => {
                    let (year, month, day) = (bits % 9_000, (bits >> 32) % 12, (bits >> 48) % 28);
                    format!("{}-{:02}-{:02}", year + 1_000, month + 1, day + 1)
                }
                _ => (bits as i32).to_string(),
            }
        };
        let values: Vec<_> = (0..).zip(&self.columns).map(value).collect();
        values.join(":")
    }

    /// Names the types that a key seems to have, unless it looks like text.
    pub(crate) fn guess(key: &[u8]) -> Option<&'static str> {
        let key = str::from_utf8(key).ok()?;
        if uuid(key).is_some() {
            Some("uuid")
        } else if key.parse::<i64>().is_ok() {
            Some("int or bigint")
        } else if key.contains('.') && key.parse::<f64>().is_ok() {
            Some("float or double")
        } else if key.strip_prefix("0x").and_then(hex).is_some() {
            Some("blob")
        } else if days(key).is_some() {
            Some("date")
        } else {
            milliseconds(key).map(|_| "timestamp")
        }
    }
}

/// Returns whether `key` looks like a number, a UUID, a date or another value that is not text.
#[must_use]
pub fn looks_typed(key: &[u8]) -> bool {
    KeyType::guess(key).is_some()
}

impl FromStr for KeyType {
    type Err = PlacementError;

    fn from_str(text: &str) -> Result<Self, PlacementError> {
        let find = |name: &str| {
            let mut aliases = ALIASES.iter();
            let alias = aliases.find(|(alias, _)| alias.eq_ignore_ascii_case(name.trim()));
            let name = alias.map_or(name, |(_, known)| known);
            let found = TYPES
                .iter()
                .position(|(known, _)| known.eq_ignore_ascii_case(name.trim()));
            found.ok_or_else(|| {
                let names = TYPES.map(|(name, _)| name).join(", ");
                invalid(format!("unknown key type {:?}: expected one of {names}, or several with commas between them", name.trim()))
            })
        };
        let names = text.trim().trim_matches(['(', ')']).split([',', ':']);
        if names.clone().count() > COLUMNS_MAX {
            return Err(invalid(format!(
                "a key type can have at most {COLUMNS_MAX} columns"
            )));
        }
        Ok(Self {
            columns: names.map(find).collect::<Result<_, _>>()?,
        })
    }
}

impl fmt::Display for KeyType {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let names: Vec<_> = self.columns.iter().map(|&column| TYPES[column].0).collect();
        f.write_str(&names.join(":"))
    }
}

fn text(text: &str) -> Option<Vec<u8>> {
    Some(text.into())
}

fn hex(digits: &str) -> Option<Vec<u8>> {
    let (pairs, []) = digits.as_bytes().as_chunks::<2>() else {
        return None;
    };
    let digit = |byte: u8| char::from(byte).to_digit(16);
    pairs
        .iter()
        .map(|&[high, low]| Some((digit(high)? << 4 | digit(low)?) as u8))
        .collect()
}

fn uuid(text: &str) -> Option<Vec<u8>> {
    let is_grouped = text.split('-').map(str::len).eq([8, 4, 4, 4, 12]);
    is_grouped.then(|| hex(&text.replace('-', "")))?
}

/// Encodes the shortest two's complement.
fn varint(text: &str) -> Option<Vec<u8>> {
    let number: i128 = text.parse().ok()?;
    let sign_bits = number.leading_zeros().max(number.leading_ones());
    Some(number.to_be_bytes()[(sign_bits as usize - 1) / 8..].into())
}

fn inet(text: &str) -> Option<Vec<u8>> {
    Some(match text.parse::<IpAddr>().ok()?.to_canonical() {
        IpAddr::V4(address) => address.octets().into(),
        IpAddr::V6(address) => address.octets().into(),
    })
}

/// Parses `YYYY-MM-DD` as days since 1970.
fn days(text: &str) -> Option<i64> {
    let epoch = UtcDateTime::UNIX_EPOCH.date();
    Some((date(text)?.to_julian_day() - epoch.to_julian_day()).into())
}

fn date(text: &str) -> Option<Date> {
    if !text.split('-').map(str::len).eq([4, 2, 2]) {
        return None;
    }
    let month = text[5..7].parse::<u8>().ok()?.try_into().ok()?;
    Date::from_calendar_date(text[..4].parse().ok()?, month, text[8..].parse().ok()?).ok()
}

/// Parses `HH[:MM[:SS]]`, in which the colons are optional.
fn clock(text: &str) -> Option<Time> {
    let digits = format!("{:0<6}", text.replace(':', ""));
    let part = |at: usize| digits.get(at..at + 2)?.parse().ok();
    Time::from_hms(part(0)?, part(2)?, part(4)?)
        .ok()
        .filter(|_| digits.len() == 6)
}

/// Parses `YYYY-MM-DD HH:MM[:SS[.fff]]` and an offset. Without one, the instant is unknown.
fn milliseconds(timestamp: &str) -> Option<i64> {
    let (day, rest) = timestamp.split_once([' ', 'T'])?;
    let (time, zone) = rest.split_at(rest.find(['Z', '+', '-'])?);
    let (time, fraction) = time.split_once('.').unwrap_or((time, ""));
    let sign = if zone.starts_with('-') { -1 } else { 1 };
    let offset = sign * (clock(&zone[1..])? - Time::MIDNIGHT).whole_seconds();
    let seconds = UtcDateTime::new(date(day)?, clock(time)?).unix_timestamp() - offset;
    let fraction: u16 = format!("{fraction:0<3.3}").parse().ok()?;
    let is_padded = time.split(':').all(|part| part.len() == 2);
    is_padded.then_some(1_000 * seconds + i64::from(fraction))
}
