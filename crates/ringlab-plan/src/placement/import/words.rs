//! A whitespace tokenizer that tracks source positions, and parsing helpers shared by the
//! importers.

use std::collections::BTreeSet;
use std::num::NonZeroU32;

use ringlab_core::ring::{NODES_MAX, NodeName};

use super::{ImportError, Position};
use crate::placement::error::PlacementError;
use crate::placement::topology::Node;

/// A token and its 1-based position in the input.
#[derive(Clone, Copy, Debug)]
pub(super) struct Word<'a> {
    pub(super) text: &'a str,
    pub(super) line: usize,
    pub(super) column: usize,
}

impl<'a> Word<'a> {
    pub(super) fn error(self, message: impl Into<String>) -> ImportError {
        let Self { line, column, .. } = self;
        ImportError::new(Position { line, column }, message)
    }

    /// Creates an "expected ..., found ..." error at this word.
    pub(super) fn expected(self, description: &str) -> ImportError {
        self.error(format!("expected {description}, found {:?}", self.text))
    }

    /// Creates an error for input that is missing after this word.
    pub(super) fn expected_after(self, description: &str) -> ImportError {
        self.error(format!("expected {description} after {:?}", self.text))
    }

    /// Formats a warning about this word's line.
    pub(super) fn warning(self, message: &str) -> String {
        format!("line {}: {message}", self.line)
    }

    /// Rejects a word that is close to one of `keywords` without being one.
    pub(super) fn check_spelling(self, keywords: &[&str]) -> Result<(), ImportError> {
        let is_close = |keyword: &&&str| {
            let tolerance = if keyword.len() < 6 { 1 } else { 2 };
            keyword.len().abs_diff(self.text.len()) <= tolerance
                && strsim::osa_distance(keyword, &self.text.to_ascii_lowercase()) <= tolerance
        };
        match keywords.iter().find(is_close) {
            Some(keyword) if !keywords.contains(&self.text) => Err(self.error(format!(
                "unknown setting {:?}: did you mean {keyword:?}?",
                self.text
            ))),
            _ => Ok(()),
        }
    }

    /// Creates an error for an unknown setting, suggesting one of `keywords` if it is close.
    pub(super) fn unknown(self, keywords: &[&str]) -> ImportError {
        let suggestion = self.check_spelling(keywords).err();
        suggestion.unwrap_or_else(|| {
            self.error(format!(
                "unknown setting {:?}: correct or remove it",
                self.text
            ))
        })
    }

    /// Returns the suffix that starts at byte `offset`, with its column adjusted.
    pub(super) fn slice_from(self, offset: usize) -> Self {
        let (before, text) = self.text.split_at(offset);
        Self {
            text,
            column: self.column + before.chars().count(),
            ..self
        }
    }

    /// Gives each of `parts` its position. They must be slices of this word's text, in order.
    pub(super) fn parts(self, parts: impl Iterator<Item = &'a str>) -> impl Iterator<Item = Self> {
        parts.scan(self, |rest, part| {
            let offset = part.as_ptr().addr() - rest.text.as_ptr().addr();
            let (before, text) = rest.text.split_at(offset);
            *rest = match before.rsplit_once('\n') {
                Some((above, left)) => Self {
                    text,
                    line: rest.line + above.matches('\n').count() + 1,
                    column: left.chars().count() + 1,
                },
                None => rest.slice_from(offset),
            };
            Some(rest.with_text(part))
        })
    }

    /// Returns a word with the same position and different text.
    pub(super) const fn with_text(self, text: &'a str) -> Self {
        Self { text, ..self }
    }

    /// Parses the word as a number. `description` names the expected value in the error.
    pub(super) fn number<N: std::str::FromStr>(self, description: &str) -> Result<N, ImportError> {
        self.text.parse().map_err(|_| self.expected(description))
    }

    /// Parses the word as a positive server weight.
    pub(super) fn weight(self) -> Result<u32, ImportError> {
        self.number("a positive integer weight")
            .map(NonZeroU32::get)
    }
}

/// The node names seen so far, used to reject duplicates.
#[derive(Default)]
pub(super) struct Names(BTreeSet<NodeName>);

impl Names {
    /// Validates `node` and records its name, reporting errors at `word`.
    pub(super) fn admit(&mut self, node: Node, word: Word<'_>) -> Result<Node, ImportError> {
        if node.name.contains(char::REPLACEMENT_CHARACTER) {
            return Err(word.error("this name is not valid text: save the file as UTF-8"));
        }
        if self.0.len() >= NODES_MAX {
            return Err(word.error(format!("too many nodes: the limit is {NODES_MAX}")));
        }
        let checked = node
            .rounded()
            .map_err(|error| word.error(error.to_string()))?;
        self.insert(&checked.name, word)?;
        Ok(node)
    }

    /// Records `name`, reporting a duplicate at `word`.
    fn insert(&mut self, name: &NodeName, word: Word<'_>) -> Result<(), ImportError> {
        if self.0.insert(name.clone()) {
            return Ok(());
        }
        Err(word.error(PlacementError::NameTaken(name.clone()).to_string()))
    }
}

/// Iterates over the lines of `text`, each as one word.
pub(super) fn whole_lines(text: &str) -> impl Iterator<Item = Word<'_>> {
    (1..).zip(text.lines()).map(|(line, text)| Word {
        text,
        line,
        column: 1,
    })
}

/// Splits each line of `text` into words.
pub(super) fn lines(text: &str) -> impl Iterator<Item = Vec<Word<'_>>> {
    (1..).zip(text.lines()).map(|(line, text)| {
        let mut words = Vec::new();
        let mut rest = text;
        let mut column = 1;
        loop {
            let spaces = rest.len() - rest.trim_start().len();
            column += rest[..spaces].chars().count();
            rest = &rest[spaces..];
            let end = rest.find(char::is_whitespace).unwrap_or(rest.len());
            if end == 0 {
                return words;
            }
            let text = &rest[..end];
            words.push(Word { text, line, column });
            column += text.chars().count();
            rest = &rest[end..];
        }
    })
}
