//! Remembers in `localStorage` how far the student has got, and their name.

use super::address::{Address, Chapter, clean_name};
use crate::hooks::{store, stored};
use crate::ui::dom::open_fragment;

/// `index.html` reads this too, before the app starts.
const PLACE_KEY: &str = "ringlab-place";
const NAME_KEY: &str = "ringlab-name";
const SOLVED_KEY: &str = "ringlab-solved";

/// Returns where the student left the course.
pub(crate) fn place() -> Option<Address> {
    Address::parse(&stored(PLACE_KEY)?)
}

pub(crate) fn save_place(address: &Address) {
    let is_first = *address == Address::Step(Chapter::default().start());
    store(
        PLACE_KEY,
        (!is_first).then(|| address.to_string()).as_deref(),
    );
}

/// Starts a step or a challenge, which becomes the student's place.
pub(crate) fn open(address: &Address) {
    save_place(address);
    open_fragment(&address.to_string());
}

pub(crate) fn name() -> String {
    stored(NAME_KEY)
        .and_then(|name| clean_name(&name).ok())
        .unwrap_or_default()
}

pub(crate) fn save_name(name: &str) {
    store(NAME_KEY, Some(name));
}

/// Returns the address of the student's own variant of a challenge.
pub(crate) fn challenge(chapter: Chapter) -> Address {
    Address::Challenge(chapter, name())
}

pub(crate) fn is_solved(chapter: Chapter) -> bool {
    stored(SOLVED_KEY).is_some_and(|slugs| slugs.split(' ').any(|slug| slug == chapter.slug()))
}

pub(crate) fn save_solved(chapter: Chapter) {
    let solved = Chapter::ALL
        .into_iter()
        .filter(|&other| other == chapter || is_solved(other));
    store(
        SOLVED_KEY,
        Some(&Vec::from_iter(solved.map(Chapter::slug)).join(" ")),
    );
}
