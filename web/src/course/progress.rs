//! Remembers in `localStorage` how far the student has got, and their name.

use crate::curriculum::address::{Address, Chapter, PLAY, clean_name};
use crate::hooks::{store, stored};
use crate::ui::dom::open_fragment;

/// `index.html` reads these two as well, before the app starts.
const PLACE_KEY: &str = "ringlab-place";
const LEFT_KEY: &str = "ringlab-left";
const NAME_KEY: &str = "ringlab-name";
const SOLVED_KEY: &str = "ringlab-solved";

/// Returns where the student left the course.
pub(crate) fn place() -> Option<Address> {
    Address::parse(&stored(PLACE_KEY)?)
}

/// Returns the place at which a visit opens: that of a student who closed the page during the course.
pub(crate) fn interrupted() -> Option<Address> {
    place().filter(|_| stored(LEFT_KEY).is_none())
}

pub(crate) fn save_place(address: &Address) {
    store(PLACE_KEY, Some(&address.to_string()));
    store(LEFT_KEY, None);
}

/// Leaves the course at `address`. Someone else's solution is not a place to return to.
pub(crate) fn leave(address: &Address) {
    if !matches!(address, Address::Challenge(_, student) if *student != name()) {
        save_place(address);
    }
    store(LEFT_KEY, Some("yes"));
    open_fragment(PLAY);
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

/// Returns the student's name. One who has none yet takes that in the address of a challenge.
pub(crate) fn student_at(fragment: &str) -> String {
    if let Some(Address::Challenge(_, given)) =
        Address::parse(fragment).filter(|_| name().is_empty())
    {
        save_name(&given);
    }
    name()
}

pub(crate) fn save_name(name: &str) {
    store(NAME_KEY, Some(name));
}

/// Returns the address of the student's own variant of a challenge.
pub(crate) fn challenge(chapter: Chapter) -> Address {
    Address::Challenge(chapter, name())
}

/// Returns whether 0.4.0, which kept no links, recorded the challenge as solved.
pub(crate) fn was_solved(chapter: Chapter) -> bool {
    stored(SOLVED_KEY).is_some_and(|slugs| slugs.split(' ').any(|slug| slug == chapter.slug()))
}
