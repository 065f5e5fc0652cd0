//! Parses a JSON Lines row: an object, a bare string key, or a `[key, requests, bytes]` array.
//!
//! Rows need a custom visitor because an object may repeat a field or use several of its aliases,
//! which a derived struct rejects. An untagged enum would also lose the column of an error.

use std::borrow::Cow;
use std::fmt;

use serde::Deserialize;
use serde::de::{DeserializeSeed, Deserializer, Error, IgnoredAny, MapAccess, SeqAccess, Visitor};

use super::rows::{Row, Rows, parse_count};
use crate::dataset::loading::{BadRowReason, ImportError};

/// The recognised fields of a row object.
#[derive(Deserialize)]
#[serde(field_identifier, rename_all = "lowercase")]
enum Field {
    Key,
    Name,
    #[serde(alias = "count", alias = "downloads", alias = "hits")]
    Requests,
    #[serde(alias = "size")]
    Bytes,
    #[serde(other)]
    Other,
}

/// The role of the next JSON value, which determines the types it may have.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Role {
    Line,
    Key,
    Requests,
    Bytes,
}

/// A parsed JSON value.
enum Parsed<'text> {
    Text(Cow<'text, str>),
    Integer(u64),
    Null,
    Object(Object<'text>),
}

/// The fields of a row.
#[derive(Default)]
struct Object<'text> {
    key: Option<Cow<'text, str>>,
    requests: Option<u64>,
    bytes: Option<u64>,
}

/// Parses a line and adds the row, or the reason it is invalid, to `rows`.
pub(super) fn push_row(
    rows: &mut Rows,
    line: u64,
    text: Result<&[u8], BadRowReason>,
) -> Result<(), ImportError> {
    let parsed = text.and_then(parse);
    let row = parsed.as_ref().map(|object| Row {
        key: object.key.as_deref().unwrap_or_default().as_bytes(),
        requests: object.requests.unwrap_or(1),
        bytes: object.bytes,
    });
    rows.add(line, row.map_err(Clone::clone))
}

/// Returns whether the line is a single JSON string.
pub(super) fn is_string(line: &[u8]) -> bool {
    read(line, Role::Key).is_ok()
}

/// Parses a row. On success, its key is always set.
fn parse(line: &[u8]) -> Result<Object<'_>, BadRowReason> {
    let mut object = Object::default();
    let value = read(line, Role::Line).map_err(|error| reason(line, &error))?;
    object.set_if_absent(Role::Line, value);
    Ok(object)
}

fn read(line: &[u8], role: Role) -> Result<Parsed<'_>, serde_json::Error> {
    let mut text = serde_json::Deserializer::from_slice(line);
    let value = text.deserialize_any(role)?;
    text.end()?;
    Ok(value)
}

fn reason(line: &[u8], error: &serde_json::Error) -> BadRowReason {
    // serde_json reports a byte column. Convert it to characters by skipping UTF-8 continuation
    // bytes.
    let prefix = &line[..error.column().min(line.len())];
    let column = prefix.iter().filter(|byte| **byte & 0xc0 != 0x80).count();
    // Strip serde_json's position: it sees one line at a time, so its line number is always 1.
    let suffix = format!(" at line {} column {}", error.line(), error.column());
    let text = error.to_string();
    let text = text.strip_suffix(&suffix).unwrap_or(&text).to_owned();
    BadRowReason::Json {
        column: column as u64,
        text,
    }
}

impl Role {
    /// The order of the elements in an array row.
    const FIELDS: [Self; 3] = [Self::Key, Self::Requests, Self::Bytes];

    /// Parses a quoted integer. Databases often export large numbers as strings.
    fn parse_integer<'text, E: Error>(self, text: &str) -> Result<Parsed<'text>, E> {
        let number = parse_count(text.as_bytes()).map(Parsed::Integer);
        number.map_or_else(|| self.type_error("text"), Ok)
    }

    fn type_error<T, E: Error>(self, found: &str) -> Result<T, E> {
        let expected: &dyn serde::de::Expected = &self;
        Err(E::custom(format_args!(
            "expected {expected}, found {found}"
        )))
    }
}

impl<'text> DeserializeSeed<'text> for Role {
    type Value = Parsed<'text>;

    fn deserialize<D: Deserializer<'text>>(self, value: D) -> Result<Parsed<'text>, D::Error> {
        value.deserialize_any(self)
    }
}

impl<'text> Visitor<'text> for Role {
    type Value = Parsed<'text>;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Line => "an object or text",
            Self::Key => "text",
            Self::Requests | Self::Bytes => "a whole number",
        })
    }

    fn visit_borrowed_str<E: Error>(self, text: &'text str) -> Result<Parsed<'text>, E> {
        match self {
            Self::Line | Self::Key => Ok(Parsed::Text(text.into())),
            Self::Requests | Self::Bytes => self.parse_integer(text),
        }
    }

    fn visit_str<E: Error>(self, text: &str) -> Result<Parsed<'text>, E> {
        match self {
            Self::Line | Self::Key => Ok(Parsed::Text(text.to_owned().into())),
            Self::Requests | Self::Bytes => self.parse_integer(text),
        }
    }

    fn visit_u64<E: Error>(self, number: u64) -> Result<Parsed<'text>, E> {
        match self {
            Self::Requests | Self::Bytes => Ok(Parsed::Integer(number)),
            Self::Line | Self::Key => self.type_error("a number"),
        }
    }

    fn visit_i64<E: Error>(self, number: i64) -> Result<Parsed<'text>, E> {
        self.type_error(&format!("{number}"))
    }

    fn visit_f64<E: Error>(self, number: f64) -> Result<Parsed<'text>, E> {
        let whole = number as u64;
        if whole as f64 == number {
            return self.visit_u64(whole);
        }
        self.type_error("another number")
    }

    fn visit_bool<E: Error>(self, _: bool) -> Result<Parsed<'text>, E> {
        self.type_error("true or false")
    }

    fn visit_unit<E: Error>(self) -> Result<Parsed<'text>, E> {
        match self {
            Self::Requests | Self::Bytes => Ok(Parsed::Null),
            _ => self.type_error("null"),
        }
    }

    fn visit_seq<A: SeqAccess<'text>>(self, mut list: A) -> Result<Parsed<'text>, A::Error> {
        if self != Self::Line {
            return self.type_error("a list");
        }
        let mut object = Object::default();
        for field in Self::FIELDS {
            match list.next_element_seed(field)? {
                Some(value) => object.set_if_absent(field, value),
                None => break,
            }
        }
        object.finish()
    }

    fn visit_map<A: MapAccess<'text>>(self, mut map: A) -> Result<Parsed<'text>, A::Error> {
        if self != Self::Line {
            return self.type_error("an object");
        }
        let mut object = Object::default();
        while let Some(field) = map.next_key()? {
            let role = match field {
                Field::Key => {
                    // The last `key` overrides any `name` and any earlier `key`.
                    object.key = None;
                    Self::Key
                }
                Field::Name => Self::Key,
                Field::Requests => Self::Requests,
                Field::Bytes => Self::Bytes,
                Field::Other => {
                    map.next_value::<IgnoredAny>()?;
                    continue;
                }
            };
            object.set_if_absent(role, map.next_value_seed(role)?);
        }
        object.finish()
    }
}

impl<'text> Object<'text> {
    /// Sets a field unless it already has a value.
    fn set_if_absent(&mut self, field: Role, value: Parsed<'text>) {
        match value {
            Parsed::Text(key) => drop(self.key.get_or_insert(key)),
            Parsed::Integer(number) if field == Role::Requests => {
                self.requests.get_or_insert(number);
            }
            Parsed::Integer(number) => {
                self.bytes.get_or_insert(number);
            }
            Parsed::Null => {}
            Parsed::Object(whole) => *self = whole,
        }
    }

    /// Checks that the row has a key.
    fn finish<E: Error>(self) -> Result<Parsed<'text>, E> {
        match self.key {
            Some(_) => Ok(Parsed::Object(self)),
            None => Err(E::custom("missing field `key`")),
        }
    }
}

#[cfg(test)]
mod tests;
