//! Turns a JSON row into fields. A row is an object, a key, or a `[key, requests, bytes]` array.

use std::borrow::Cow;
use std::collections::BTreeMap;

use serde_json::value::RawValue;

use crate::BadRowReason;
use crate::columns::{Mapping, STANDARD_NAMES};
use crate::{Options, Role, charset};

const COLUMNS_MAX: usize = 256;

type Object<'a> = BTreeMap<String, &'a RawValue>;

/// The fields to take from each row.
pub(super) enum Selection {
    /// Every field seen so far, while sampling.
    All(Vec<String>),
    /// For each role, the first of these fields that the row has.
    Roles([Vec<String>; 3]),
}

impl Default for Selection {
    fn default() -> Self {
        Self::All(Vec::new())
    }
}

impl Selection {
    /// Rows need not have the same fields, so a column that was not chosen falls back on the standard names.
    pub(super) fn of(mapping: &Mapping, names: &[String], options: &Options) -> Self {
        Self::Roles(Role::ALL.map(|role| {
            let chosen = mapping.column(role).and_then(|column| names.get(column));
            let is_open = chosen.is_none() || role != Role::Key;
            let standard = STANDARD_NAMES[role as usize]
                .iter()
                .map(ToString::to_string);
            let standard = standard.filter(|_| is_open && options.column(role).is_none());
            chosen.cloned().into_iter().chain(standard).collect()
        }))
    }

    pub(super) fn into_names(self) -> Vec<String> {
        match self {
            Self::All(names) => names,
            Self::Roles(_) => Vec::new(),
        }
    }

    pub(super) fn fields<'a>(&mut self, row: &'a [u8]) -> Result<Vec<Cow<'a, str>>, BadRowReason> {
        let object = parse(row).map_err(|error| reason(row, &error))?;
        match self {
            Self::All(names) => {
                for name in object.keys() {
                    if names.len() < COLUMNS_MAX && !names.contains(name) {
                        names.push(name.clone());
                    }
                }
                Ok(names
                    .iter()
                    .map(|name| text(&object, name).unwrap_or_default())
                    .collect())
            }
            Self::Roles(roles) => {
                let is_container = |name: &String| {
                    object
                        .get(name)
                        .is_some_and(|value| value.get().starts_with(['{', '[']))
                };
                let first = |names: &[String]| names.iter().find_map(|name| text(&object, name));
                let key = first(&roles[0]).filter(|_| !is_container(&roles[0][0]));
                let missing = || BadRowReason::Json {
                    column: 0,
                    text: format!("no text or number in the field {:?}", roles[0][0]),
                };
                Ok(vec![
                    key.ok_or_else(missing)?,
                    first(&roles[1]).unwrap_or_default(),
                    first(&roles[2]).unwrap_or_default(),
                ])
            }
        }
    }
}

fn parse(row: &[u8]) -> serde_json::Result<Object<'_>> {
    let values: Vec<&RawValue> = match row.trim_ascii_start() {
        [b'{', ..] => return serde_json::from_slice(row),
        [b'[', ..] => serde_json::from_slice(row)?,
        _ => vec![serde_json::from_slice(row)?],
    };
    let (mut object, positional) = match values.as_slice() {
        [key, details] if details.get().starts_with('{') => {
            (serde_json::from_str(details.get())?, vec![*key])
        }
        _ => (Object::new(), values),
    };
    let name = |index: usize| {
        STANDARD_NAMES.get(index).map_or_else(
            || format!("column {}", index + 1),
            |names| names[0].to_owned(),
        )
    };
    object.extend((0..).map(name).zip(positional));
    Ok(object)
}

/// Returns a string's contents, or another value's exact text, so that long ids keep their digits.
fn text<'a>(object: &Object<'a>, name: &str) -> Option<Cow<'a, str>> {
    match object.get(name)?.get() {
        "null" => None,
        json if json.starts_with('"') => serde_json::from_str::<String>(json).ok().map(Cow::Owned),
        json => Some(json.into()),
    }
}

fn reason(row: &[u8], error: &serde_json::Error) -> BadRowReason {
    if let Err(reason) = charset::utf_8(row) {
        return reason;
    }
    // serde_json counts bytes. Count characters instead, by skipping continuation bytes.
    let prefix = &row[..error.column().min(row.len())];
    let column = prefix.iter().filter(|byte| **byte & 0xc0 != 0x80).count() as u64;
    // Its line number is relative to the row.
    let position = format!(" at line {} column {}", error.line(), error.column());
    BadRowReason::Json {
        column,
        text: error.to_string().replace(&position, ""),
    }
}

/// Returns whether `text` starts with an object that is one row, as opposed to a map of keys.
pub(crate) fn starts_with_row(text: &[u8]) -> bool {
    let mut values = serde_json::Deserializer::from_slice(text).into_iter::<Object<'_>>();
    let Some(Ok(first)) = values.next() else {
        return false;
    };
    first
        .get("key")
        .is_some_and(|key| key.get().starts_with('"'))
        || text[values.byte_offset()..]
            .trim_ascii_start()
            .starts_with(b"{")
}
