//! Entity tags, and the `If-Match` and `If-None-Match` fields of RFC 9110, section 13.1.

use super::{ApiError, ApiResult};
use crate::store::model::condition::Condition;

const WHITESPACE: [char; 2] = [' ', '\t'];

/// What must be true of a key for a write to be stored.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Precondition {
    /// The key's entity tag is one of these, which have no quotes. The list may be empty, and may
    /// hold text that the store never issued, which is no error but matches nothing.
    Matches(Vec<String>),
    /// The key has a value.
    Exists,
    /// The key has no value.
    Absent,
}

struct EntityTag<'a> {
    is_weak: bool,
    /// Without the quotes.
    text: &'a str,
}

impl From<&Precondition> for Condition {
    fn from(precondition: &Precondition) -> Self {
        match precondition {
            Precondition::Matches(tags) => {
                Self::Matches(tags.iter().filter_map(|tag| tag.parse().ok()).collect())
            }
            Precondition::Exists => Self::Exists,
            Precondition::Absent => Self::Absent,
        }
    }
}

/// Parses the condition of a write.
pub(super) fn parse(
    if_match: Option<&str>,
    if_none_match: Option<&str>,
    context: Option<&str>,
) -> ApiResult<Option<Precondition>> {
    let is_any = |field: &str| field.trim_matches(WHITESPACE) == "*";
    let problem = match (if_match, if_none_match) {
        (None, None) => return Ok(None),
        (Some(_), Some(_)) => "a write takes If-Match or If-None-Match, but not both",
        _ if context.is_some() => {
            "a conditional write replaces all the values that it checked, so it takes no \
             context; send either the condition or the context"
        }
        (None, Some(field)) if is_any(field) => return Ok(Some(Precondition::Absent)),
        (None, Some(_)) => {
            "on a write, If-None-Match must be *; to replace a known value, use If-Match"
        }
        (Some(field), None) if is_any(field) => return Ok(Some(Precondition::Exists)),
        (Some(field), None) => match parse_list(field) {
            Some(tags) => {
                // If-Match compares strongly, so a weak tag matches nothing.
                let strong = tags.iter().filter(|tag| !tag.is_weak);
                let texts = strong.map(|tag| tag.text.to_owned()).collect();
                return Ok(Some(Precondition::Matches(texts)));
            }
            None => {
                "If-Match must be * or a list of entity tags; send the ETag of a read with its \
                 double quotes"
            }
        },
    };
    Err(ApiError::bad_request(problem))
}

/// Returns whether a read's `If-None-Match` lists `etag`, which has no quotes, as a weak or a
/// strong tag.
#[must_use]
pub fn lists_etag(if_none_match: &str, etag: &str) -> bool {
    parse_list(if_none_match).is_some_and(|tags| tags.iter().any(|tag| tag.text == etag))
}

/// Parses a list of entity tags. A tag may contain commas, and empty elements are allowed.
fn parse_list(mut rest: &str) -> Option<Vec<EntityTag<'_>>> {
    let mut tags = Vec::new();
    loop {
        rest = rest.trim_start_matches([' ', '\t', ',']);
        if rest.is_empty() {
            return Some(tags);
        }
        let weak = rest.strip_prefix("W/");
        let (text, after) = weak.unwrap_or(rest).strip_prefix('"')?.split_once('"')?;
        rest = after.trim_start_matches(WHITESPACE);
        let is_visible = |byte: u8| byte.is_ascii_graphic() || !byte.is_ascii();
        if !text.bytes().all(is_visible) || !(rest.is_empty() || rest.starts_with(',')) {
            return None;
        }
        tags.push(EntityTag {
            is_weak: weak.is_some(),
            text,
        });
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn if_match_follows_the_grammar_of_rfc_9110() {
        for (field, expected) in [
            (r#""a""#, &["a"][..]),
            (r#" ,"a,b" ,, W/"c","*","""#, &["a,b", "*", ""]),
            (r#"W/"a""#, &[]),
            (r#""é\""#, &["é\\"]),
            ("", &[]),
        ] {
            let expected = expected.iter().map(ToString::to_string).collect();
            let parsed = parse(Some(field), None, None).ok().flatten();
            assert_eq!(parsed, Some(Precondition::Matches(expected)), "{field}");
        }
        for field in [
            "a",
            r#""a"#,
            r#""a" "b""#,
            r#""a b""#,
            r#"w/"a""#,
            r#"*, "a""#,
        ] {
            assert!(parse(Some(field), None, None).is_err(), "{field}");
        }
    }
}
