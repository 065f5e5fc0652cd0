//! Renders a sentence so that a browser's translator leaves its keys, values and node names alone.
//!
//! `loader/translation.js` keeps translated text up to date.

use std::rc::Rc;

use ringlab_core::internal::sorted::SortedSet;
use yew::prelude::*;

/// The names that the run's nodes have, or have had.
#[derive(Debug, Default, PartialEq, Eq)]
pub(crate) struct NodeNames(SortedSet<String>);

impl NodeNames {
    pub(crate) fn new<'a>(names: impl Iterator<Item = &'a str>) -> Self {
        let mut set = SortedSet::new();
        for name in names.filter(|name| !is_identifier(name)) {
            set.insert(name.to_owned());
        }
        Self(set)
    }

    /// Returns the length of the quotation or the name that `text` starts with, if any.
    fn verbatim_prefix(&self, text: &str) -> Option<usize> {
        if text.starts_with('“') {
            return Some(text.find('”')? + '”'.len_utf8());
        }
        let is_whole = |name: &&String| {
            text.strip_prefix(name.as_str())
                .is_some_and(|rest| !rest.starts_with(char::is_alphanumeric))
        };
        let word = text
            .split(' ')
            .next()?
            .trim_end_matches(['.', ',', ':', '?']);
        self.0
            .iter()
            .rfind(is_whole)
            .map(String::len)
            .or_else(|| is_identifier(word).then_some(word.len()))
    }

    /// Splits `text` into pairs of what may be translated and what may not.
    fn split<'a>(&self, text: &'a str) -> Vec<[&'a str; 2]> {
        let mut pieces = Vec::new();
        let mut done = 0;
        for start in [0]
            .into_iter()
            .chain(text.match_indices(' ').map(|(at, _)| at + 1))
        {
            if start >= done
                && let Some(length) = self.verbatim_prefix(&text[start..])
            {
                pieces.push([&text[done..start], &text[start..start + length]]);
                done = start + length;
            }
        }
        pieces.push([&text[done..], ""]);
        pieces
    }
}

/// Returns whether a word is like `node5`, and so need not be listed.
fn is_identifier(word: &str) -> bool {
    word.starts_with(char::is_alphabetic)
        && word.ends_with(|last: char| last.is_ascii_digit())
        && !word.contains(' ')
}

/// Renders `text`, in which keys and values are in curly quotes.
pub(crate) fn prose(text: &str) -> Html {
    html! { <Prose text={text.to_owned()} /> }
}

#[derive(PartialEq, Properties)]
struct Props {
    text: AttrValue,
}

#[component]
fn Prose(props: &Props) -> Html {
    let names = use_context::<Rc<NodeNames>>().unwrap_or_default();
    html! {
        for [plain, verbatim] in names.split(&props.text) {
            { plain }
            if !verbatim.is_empty() {
                <span translate="no">{ verbatim }</span>
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn quotations_and_whole_names_are_not_translated() {
        let names = NodeNames::new(["big", "big box"].into_iter());
        assert_eq!(
            names.split("node1 sent “a big cart” to big box, the biggest of 5."),
            [
                ["", "node1"],
                [" sent ", "“a big cart”"],
                [" to ", "big box"],
                [", the biggest of 5.", ""]
            ]
        );
    }
}
