//! INI files by the rules of Python's `ConfigParser`, which carbon and carbonate use.

use std::collections::BTreeMap;

use super::super::words::{Word, whole_lines};
use super::ImportError;

/// The most references that are replaced in one value, which ends any cycle.
const REFERENCES_MAX: usize = 100;
/// The most bytes in a value whose references have been replaced.
const EXPANDED_BYTES_MAX: usize = 1 << 20;

pub(super) struct Section<'a> {
    pub(super) name: Word<'a>,
    /// By key in upper case, including those of `[DEFAULT]`.
    pub(super) values: BTreeMap<String, Value>,
    /// The first line that is not a setting.
    pub(super) stray: Option<Word<'a>>,
}

#[derive(Clone)]
pub(super) struct Value {
    text: String,
    line: usize,
}

impl Value {
    pub(super) fn word(&self) -> Word<'_> {
        Word {
            text: &self.text,
            line: self.line,
            column: 1,
        }
    }
}

pub(super) fn heading(line: &str) -> Option<&str> {
    Some(line.trim().strip_prefix('[')?.rsplit_once(']')?.0)
}

/// Returns the sections. Settings above the first heading get one named `unnamed`.
pub(super) fn sections<'a>(text: &'a str, unnamed: &'a str) -> Vec<Section<'a>> {
    let section = |name| Section {
        name,
        values: BTreeMap::new(),
        stray: None,
    };
    let mut sections = Vec::new();
    let mut current = section(Word {
        text: unnamed,
        line: 1,
        column: 1,
    });
    // The latest key and its indentation. A line that is indented further continues its value.
    let mut open: Option<(String, usize)> = None;
    for line in whole_lines(text) {
        let content = line.text.trim();
        let indentation = line.text.len() - line.text.trim_start().len();
        if content.is_empty() || content.starts_with(['#', ';']) {
            continue;
        } else if let Some((key, _)) = open.as_ref().filter(|(_, outer)| indentation > *outer)
            && let Some(value) = current.values.get_mut(key)
        {
            value.text.extend((!value.text.is_empty()).then_some('\n'));
            value.text += content;
        } else if let Some(name) = heading(content) {
            sections.push(std::mem::replace(
                &mut current,
                section(line.with_text(name)),
            ));
            open = None;
        } else if let Some((key, value)) = content.split_once(['=', ':'])
            // An address here is the rest of a list that lacks its indentation.
            && !key.contains('.')
            && !value.starts_with(|char: char| char.is_ascii_digit() && !content.contains('='))
        {
            let key = key.trim().to_ascii_uppercase();
            let value = Value {
                text: value.trim().to_owned(),
                line: line.line,
            };
            current.values.insert(key.clone(), value);
            open = Some((key, indentation));
        } else {
            current.stray.get_or_insert(line);
        }
    }
    sections.push(current);
    if sections[0].values.is_empty() {
        sections.remove(0);
    }
    let defaults = sections.extract_if(.., |section| section.name.text == "DEFAULT");
    let (mut inherited, mut stray) = (BTreeMap::new(), None);
    for section in defaults {
        inherited.extend(section.values);
        stray = stray.or(section.stray);
    }
    for section in &mut sections {
        section.stray = section.stray.or(stray);
        for (key, value) in &inherited {
            section
                .values
                .entry(key.clone())
                .or_insert_with(|| value.clone());
        }
    }
    sections
}

impl Section<'_> {
    /// Returns a value with each `%(key)s` replaced.
    pub(super) fn expanded(&self, key: &str) -> Result<Option<Value>, ImportError> {
        let Some(mut value) = self.values.get(key).cloned() else {
            return Ok(None);
        };
        for _ in 0..REFERENCES_MAX {
            let Some((before, rest)) = value.text.split_once("%(") else {
                return Ok(Some(value));
            };
            let found = rest.split_once(")s").and_then(|(name, after)| {
                Some((self.values.get(&name.to_ascii_uppercase())?, after))
            });
            let Some((referred, after)) = found.filter(|_| value.text.len() < EXPANDED_BYTES_MAX)
            else {
                break;
            };
            value.text = format!("{before}{}{after}", referred.text);
        }
        Err(value.word().error(format!(
            "{key} refers to a setting that is missing or circular: write its value out"
        )))
    }
}
