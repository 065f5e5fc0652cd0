//! What carbon-c-relay does with a metric before it hashes it: it cleanses the name, and then applies
//! its `match` and `rewrite` rules in order.

use std::borrow::Cow;

use regex_lite::{Captures, Regex};

/// The most bytes in a rewritten name, which is the size of the relay's buffer.
const NAME_BYTES_MAX: usize = 32_768;

/// A statement of the configuration, as far as it concerns one cluster.
#[derive(Clone)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
#[cfg_attr(feature = "serde", serde(rename_all = "camelCase"))]
pub(crate) struct Rule {
    /// POSIX extended regular expressions, of which one must match. Empty for `*`.
    pub(crate) patterns: Vec<String>,
    pub(crate) action: Action,
}

#[derive(Clone)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
#[cfg_attr(feature = "serde", serde(rename_all = "camelCase"))]
pub(crate) enum Action {
    /// Sends the metric to the cluster, hashing it with this replacement if there is one.
    Send(Option<String>),
    /// Renames the metric for the later rules.
    Rewrite(String),
    /// Keeps the metric from the later rules.
    Stop,
}

impl Rule {
    /// Compiles a POSIX extended regular expression.
    pub(crate) fn compile(pattern: &str) -> Result<Regex, String> {
        Regex::new(&translate(pattern)).map_err(|error| {
            format!("cannot apply the expression {pattern:?}: {error}; rewrite it")
        })
    }
}

/// Rules with their expressions compiled.
pub(super) struct Rules(Vec<(Vec<Regex>, Action)>);

impl Rules {
    pub(super) fn new(rules: &[Rule]) -> Result<Self, String> {
        let compile = |rule: &Rule| {
            let patterns = rule.patterns.iter().map(|pattern| Rule::compile(pattern));
            Ok((
                patterns.collect::<Result<_, String>>()?,
                rule.action.clone(),
            ))
        };
        rules
            .iter()
            .map(compile)
            .collect::<Result<_, _>>()
            .map(Self)
    }

    /// Returns the name that is hashed, or `None` if the metric does not reach the cluster. Without
    /// any rules, every metric does.
    pub(super) fn route<'a>(&self, metric: &'a [u8]) -> Option<Cow<'a, str>> {
        let mut name = cleanse(metric);
        for (patterns, action) in &self.0 {
            let pattern = patterns.iter().find(|pattern| pattern.is_match(&name));
            if pattern.is_none() && !patterns.is_empty() {
                continue;
            }
            match action {
                Action::Send(None) => return Some(name),
                Action::Send(Some(using)) => return replace(&name, pattern, using).map(Cow::Owned),
                Action::Rewrite(into) => name = replace(&name, pattern, into)?.into(),
                Action::Stop => return None,
            }
        }
        self.0.is_empty().then_some(name)
    }
}

/// Cuts off the tags, drops surplus dots, and replaces each unusual byte with an underscore.
fn cleanse(metric: &[u8]) -> Cow<'_, str> {
    let is_allowed = |byte: &u8| byte.is_ascii_alphanumeric() || b"-_:#.".contains(byte);
    let metric = metric.trim_ascii_start();
    let end = metric.iter().position(|byte| b"; \t".contains(byte));
    let (name, rest) = metric.split_at(end.unwrap_or(metric.len()));
    let has_empty_part = name.split(|&byte| byte == b'.').any(<[u8]>::is_empty);
    if !has_empty_part && name.iter().all(is_allowed) {
        return String::from_utf8_lossy(name);
    }
    let mut clean = String::new();
    for byte in name {
        if *byte != b'.' || !(clean.is_empty() || clean.ends_with('.')) {
            clean.push(if is_allowed(byte) {
                char::from(*byte)
            } else {
                '_'
            });
        }
    }
    // A final dot survives only in front of tags.
    if clean.ends_with('.') && !rest.starts_with(b";") {
        clean.pop();
    }
    clean.into()
}

/// Replaces the first match in `name`. Returns `None` if the result is too long for the relay.
fn replace(name: &str, pattern: Option<&Regex>, replacement: &str) -> Option<String> {
    let Some(captures) = pattern.and_then(|pattern| pattern.captures(name)) else {
        return Some(replacement.to_owned());
    };
    let matched = captures.get(0)?;
    let (before, after) = (&name[..matched.start()], &name[matched.end()..]);
    let replaced = format!("{before}{}{after}", expand(replacement, &captures)?);
    (replaced.len() <= NAME_BYTES_MAX).then_some(replaced)
}

/// Fills in references such as `\1`. After the backslash, `_` asks for lower case, `^` for upper
/// case, and `.` for underscores in place of dots.
fn expand(replacement: &str, captures: &Captures<'_>) -> Option<String> {
    let mut pieces = replacement.split('\\');
    let mut text = pieces.next()?.to_owned();
    for piece in pieces {
        let number = piece.trim_start_matches(['_', '^', '.']);
        let rest = number.trim_start_matches(|char: char| char.is_ascii_digit());
        let modifiers = &piece[..piece.len() - number.len()];
        let group = number[..number.len() - rest.len()].parse().ok();
        let group = group.and_then(|group| captures.get(group));
        let mut value = group.map_or("", |group| group.as_str()).to_owned();
        for modifier in modifiers.chars() {
            match modifier {
                '_' => value.make_ascii_lowercase(),
                '^' => value.make_ascii_uppercase(),
                _ => value = value.replace('.', "_"),
            }
        }
        text.extend([&value, rest]);
        if text.len() > NAME_BYTES_MAX {
            return None;
        }
    }
    Some(text)
}

/// Escapes what is special to the regex crates but literal in a POSIX bracket expression.
fn translate(pattern: &str) -> String {
    let (mut translated, mut chars) = (String::new(), pattern.chars().peekable());
    while let Some(char) = chars.next() {
        translated.push(char);
        if char == '\\' {
            translated.extend(chars.next());
        } else if char == '[' {
            translated.extend(chars.next_if_eq(&'^'));
            translated.extend(chars.next_if_eq(&']').map(|_| "\\]"));
            while let Some(member) = chars.next_if(|&member| member != ']') {
                if member == '[' && chars.peek() == Some(&':') {
                    translated.push('[');
                    translated.extend(chars.by_ref().take_while(|&char| char != ']').chain([']']));
                } else {
                    translated.extend("\\[&~".contains(member).then_some('\\'));
                    translated.push(member);
                }
            }
        }
    }
    translated
}
