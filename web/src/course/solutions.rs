//! Keeps the link of each challenge that the student has solved, and copies them for handing in.
//!
//! Each is stored on a line of its own, as the challenge's address, a space and the link's fragment.
//! None is ever replaced or removed, so starting over or changing the name loses nothing.

use yew::prelude::*;

use super::progress;
use crate::curriculum::address::{Address, Chapter};
use crate::hooks::{is_persistent, store, stored};
use crate::ui::clipboard::{Clipboard, use_clipboard};
use crate::ui::dom::url_for;

const SOLUTIONS_KEY: &str = "ringlab-solutions";

fn lines() -> String {
    stored(SOLUTIONS_KEY).unwrap_or_default()
}

/// Returns whether the solutions outlast this page.
pub(super) fn are_stored() -> bool {
    is_persistent(SOLUTIONS_KEY)
}

pub(super) fn save(address: &Address, fragment: &str) {
    let mut lines = lines();
    let start = format!("{address} ");
    if !lines.lines().any(|line| line.starts_with(&start)) {
        lines += &format!("{start}{fragment}\n");
        store(SOLUTIONS_KEY, Some(&lines));
    }
}

/// Returns the name and the fragment of the solution under the student's current name, or else of
/// the latest under another.
pub(super) fn of(chapter: Chapter) -> Option<(String, String)> {
    let lines = lines();
    let solutions = lines.lines().filter_map(|line| {
        let (address, fragment) = line.split_once(' ')?;
        match Address::parse(address)? {
            Address::Challenge(solved, name) if solved == chapter => {
                Some((name, fragment.to_owned()))
            }
            _ => None,
        }
    });
    solutions.max_by_key(|(name, _)| *name == progress::name())
}

pub(super) fn count() -> usize {
    Chapter::ALL.into_iter().filter_map(of).count()
}

#[derive(PartialEq, Properties)]
pub(super) struct Props {
    pub count: usize,
}

/// Renders the button that copies a line for each solution, which marking reads as it is.
#[component]
pub(super) fn CopySolutions(&Props { count }: &Props) -> Html {
    let Clipboard {
        copy,
        is_copied,
        fallback,
    } = use_clipboard();
    let line = |chapter: Chapter| {
        Some(format!(
            "{}\t{}\n",
            chapter.challenge_title(),
            url_for(&of(chapter)?.1)
        ))
    };
    let onclick = (count > 0)
        .then(|| copy.reform(move |_| Chapter::ALL.into_iter().filter_map(line).collect()));
    html! {
        <>
            <button class="button copy-solutions" aria-disabled={(count == 0).to_string()} aria-live="polite" {onclick}>
                { if is_copied { "Solutions copied".to_owned() } else { format!("Copy my solutions ({count})") } }
            </button>
            { fallback }
        </>
    }
}
