//! The text of each chapter's steps. Their runs are in [`crate::curriculum::chapters`].

mod ring;
mod virtual_nodes;
mod quorums;
mod lost_writes;
mod siblings;
mod repair;
mod zones;
mod replacement;
#[cfg(test)]
mod tests;

use super::step::{Step, Text};
use crate::curriculum::address::{Chapter, Place};

const VALUES: [&str; 2] = ["Lisbon", "Porto"];
const VALUE_OR_ERROR: &[&str] = &["Lisbon", "Porto", "An error"];
/// The requests or writes that make a fair sample.
const SAMPLE: u64 = 100;

pub(super) const fn text(chapter: Chapter) -> Text {
    match chapter {
        Chapter::Ring => ring::TEXT,
        Chapter::VirtualNodes => virtual_nodes::TEXT,
        Chapter::Quorums => quorums::TEXT,
        Chapter::LostWrites => lost_writes::TEXT,
        Chapter::Siblings => siblings::TEXT,
        Chapter::Repair => repair::TEXT,
        Chapter::Zones => zones::TEXT,
        Chapter::Replacement => replacement::TEXT,
    }
}

pub(super) fn step(place: Place) -> Option<&'static Step> {
    text(place.chapter).steps.get(place.step)
}
