//! Keeps the link of each challenge that the student has solved, and copies them for handing in.
//!
//! Each is stored on a line of its own, as the challenge's address, a space and the link's fragment.
//! None is ever replaced or removed, so starting over or changing the name loses nothing.

use yew::prelude::*;

use crate::curriculum::address::{Address, Chapter};
use crate::format::text::plural;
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

#[derive(Clone, PartialEq)]
pub(super) struct Solution {
    chapter: Chapter,
    pub name: String,
    pub fragment: String,
}

/// The solutions saved in this browser, whichever student's name they carry, oldest first.
#[derive(Clone, Default, PartialEq)]
pub(super) struct Solutions(Vec<Solution>);

impl Solutions {
    pub(super) fn load() -> Self {
        Self::parse(&lines())
    }

    fn parse(lines: &str) -> Self {
        let solutions = lines.lines().filter_map(|line| {
            let (address, fragment) = line.split_once(' ')?;
            let Address::Challenge(chapter, name) = Address::parse(address)? else {
                return None;
            };
            Some(Solution {
                chapter,
                name,
                fragment: fragment.to_owned(),
            })
        });
        Self(solutions.collect())
    }

    /// Returns the latest solution under `name`. Names that differ only in case have the same variant.
    pub(super) fn own(&self, chapter: Chapter, name: &str) -> Option<&Solution> {
        let name = name.to_lowercase();
        self.0
            .iter()
            .rfind(|it| it.chapter == chapter && it.name.to_lowercase() == name)
    }

    /// Returns the latest solution of a challenge that has none under `name`.
    pub(super) fn other(&self, chapter: Chapter, name: &str) -> Option<&Solution> {
        let latest = self.0.iter().rfind(|it| it.chapter == chapter);
        latest.filter(|_| self.own(chapter, name).is_none())
    }

    /// Returns a line for each solution under `name`, which marking reads as it is. `page` is the URL
    /// to which a fragment is added.
    fn to_hand_in(&self, name: &str, page: &str) -> Vec<String> {
        let own = Chapter::ALL
            .into_iter()
            .filter_map(|chapter| self.own(chapter, name));
        own.map(|it| format!("{}\t{page}{}\n", it.chapter.challenge_title(), it.fragment))
            .collect()
    }

    /// Says what to do about the solutions that a student called `name` cannot hand in.
    pub(super) fn advice(&self, name: &str) -> Option<String> {
        let others = Chapter::ALL
            .into_iter()
            .filter_map(|chapter| self.other(chapter, name));
        let others = Vec::from_iter(others);
        let [subject, them] = match others.len() {
            0 if name.is_empty() && !self.0.is_empty() => {
                return Some("Homework needs a name: enter yours in a challenge, and solve your own variant.".to_owned());
            }
            0 => return None,
            1 => ["is", "it"],
            _ => ["are", "them"],
        };
        let count = plural(others.len() as u64, "solution", "solutions");
        Some(match others.iter().find(|it| !it.name.is_empty()) {
            Some(named) => format!(
                "{count} without this name {subject} not copied. Solve {them} again, or go back to the name “{}”.",
                named.name
            ),
            None => format!(
                "{count} without a name {subject} not copied. Solve {them} again under yours."
            ),
        })
    }
}

#[derive(PartialEq, Properties)]
pub(super) struct Props {
    pub solutions: Solutions,
    pub name: String,
}

/// Renders the button that copies the solutions under one name.
#[component]
pub(super) fn CopySolutions(Props { solutions, name }: &Props) -> Html {
    let Clipboard {
        copy,
        is_copied,
        fallback,
    } = use_clipboard();
    let lines = solutions.to_hand_in(name, &url_for(""));
    let count = lines.len();
    let onclick = (count > 0).then(|| copy.reform(move |_| lines.concat()));
    html! {
        <>
            <button class="button copy-solutions" aria-disabled={(count == 0).to_string()} aria-live="polite" {onclick}>
                { if is_copied { "Solutions copied".to_owned() } else { format!("Copy my solutions ({count})") } }
            </button>
            { fallback }
        </>
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_solutions_that_1_1_0_stored_are_handed_in_as_it_copied_them() {
        let storage: serde_json::Value = serde_json::from_str(include_str!(
            "../../../crates/dev/ringlab-compat/fixtures/1.1.0/local-storage.json"
        ))
        .unwrap();
        let solutions = Solutions::parse(storage[SOLUTIONS_KEY].as_str().unwrap());
        let page = "http://127.0.0.1:22001/some/where/ringlab/#";
        assert_eq!(
            solutions.to_hand_in("Zoë Li", page).concat(),
            include_str!("../../../crates/dev/ringlab-compat/fixtures/1.1.0/solutions.txt")
        );
    }

    #[test]
    fn a_student_hands_in_only_her_own_solutions_and_learns_of_the_others() {
        let solutions = Solutions::parse(
            "challenge/zone?name=Zo%C3%AB v10.A\nchallenge/hint v10.B\nchallenge/zone?name=Cy v10.C\n",
        );
        let says = |name, text| solutions.advice(name).is_some_and(|it| it.contains(text));
        assert_eq!(
            solutions.to_hand_in("ZOË", "#"),
            ["Outlive a zone\t#v10.A\n"]
        );
        assert!(says("Zoë", "1 solution without a name is not copied"));
        assert!(solutions.to_hand_in("Di", "#").is_empty());
        assert!(says("Di", "2 solutions") && says("Di", "“Cy”"));
        assert_eq!(
            Solutions::parse("challenge/zone?name=Cy v10.C").advice("Cy"),
            None
        );
    }
}
