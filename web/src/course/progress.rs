//! Remembers in `localStorage` how far the student has got, and their name.

use super::chapters;
use super::solutions::Solutions;
use crate::curriculum::address::{Address, Chapter, PLAY, Place, clean_name};
use crate::hooks::{store, stored};
use crate::ui::dom::open_fragment;

/// `index.html` reads these two as well, before the app starts.
const PLACE_KEY: &str = "ringlab-place";
const LEFT_KEY: &str = "ringlab-left";
/// Addresses, separated by spaces: the latest in each chapter that was left, and the finished steps.
const OTHER_PLACES_KEY: &str = "ringlab-places";
const FINISHED_KEY: &str = "ringlab-finished";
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

/// Makes `address` the student's place, unless they only revise it. The chapter that they leave keeps its own.
pub(crate) fn save_place(address: &Address) {
    let places = places();
    if places.is_empty() || !is_finished(address) {
        let others = places.iter().filter(|it| it.chapter() != address.chapter());
        store_addresses(OTHER_PLACES_KEY, others);
        store(PLACE_KEY, Some(&address.to_string()));
    }
    store(LEFT_KEY, None);
}

/// Returns the student's place in each chapter that has one.
fn places() -> Vec<Address> {
    let mut places = Vec::from_iter(place());
    places.extend(addresses(OTHER_PLACES_KEY));
    places
}

fn addresses(key: &str) -> Vec<Address> {
    let text = stored(key).unwrap_or_default();
    text.split(' ').filter_map(Address::parse).collect()
}

fn store_addresses<'a>(key: &str, addresses: impl Iterator<Item = &'a Address>) {
    let words = Vec::from_iter(addresses.map(Address::to_string));
    store(key, Some(&words.join(" ")));
}

/// Records that the student has done a step's task.
pub(super) fn finish(place: Place) {
    let (finished, step) = (addresses(FINISHED_KEY), Address::Step(place));
    if !finished.contains(&step) {
        store_addresses(FINISHED_KEY, finished.iter().chain([&step]));
    }
}

pub(super) fn is_finished(address: &Address) -> bool {
    match address {
        Address::Step(_) => addresses(FINISHED_KEY).contains(address),
        Address::Challenge(chapter, name) => Solutions::load().own(*chapter, name).is_some(),
    }
}

pub(super) fn steps(chapter: Chapter) -> impl Iterator<Item = Address> {
    (0..chapters::text(chapter).steps.len()).map(move |step| Address::Step(Place { chapter, step }))
}

/// Returns where to go on in a chapter that the student has begun and not finished.
pub(super) fn continuation(chapter: Chapter) -> Option<Address> {
    let place = places().into_iter().find(|it| it.chapter() == chapter);
    let has_begun = place.is_some() || steps(chapter).any(|step| is_finished(&step));
    // The name may have changed since the challenge was opened.
    let place = place.map(|it| match it {
        Address::Step(_) => it,
        Address::Challenge(..) => challenge(chapter),
    });
    let mut parts = place
        .into_iter()
        .chain(steps(chapter))
        .chain([challenge(chapter)]);
    parts.find(|it| has_begun && !is_finished(it))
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
