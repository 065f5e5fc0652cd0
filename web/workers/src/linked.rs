//! The part of the view's state that a link carries, as in `cluster?simple&step=ring/2&since=1`.
//!
//! Links are a released format: add options, but do not rename or reuse one. `guide` and `steps` are
//! no longer read.

use std::fmt;

use crate::curriculum::address::{Address, Chapter, Place, clean_name};
use crate::curriculum::attempt::Attempt;
use crate::route::Route;

/// The last option. It takes the rest of the text, so a name needs no escapes.
const NAME: &str = "&name=";

/// What a link says about the page.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct LinkedView {
    pub route: Route,
    pub has_details: bool,
    pub is_comparing: bool,
    pub course: Option<Course>,
    pub selection: Selection,
}

/// What is open and selected in the Cluster view. Each is an option whose value is a number.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Selection {
    /// The index of the side panel's tab.
    pub tab: Option<u64>,
    /// In thousandths.
    pub speed: Option<u64>,
    /// Present if requests hold their messages.
    pub hold: Option<u64>,
    /// The id of a held message.
    pub message: Option<u64>,
    pub node: Option<u64>,
    /// The id of the history entry that the ring shows.
    pub change: Option<u64>,
    /// The step at which the latest request's story has stopped.
    pub told: Option<u64>,
    pub token: Option<u64>,
    /// The branch that the charts overlay.
    pub overlay: Option<u64>,
    /// Present if the user has acted on this run.
    pub acted: Option<u64>,
}

impl Selection {
    /// Removes what is no part of a link. A token may be the hash of a key that the user has only typed.
    pub const fn remove_private(&mut self) {
        (self.token, self.overlay, self.acted) = (None, None, None);
    }

    const fn options(&mut self) -> [(&'static str, &mut Option<u64>); 10] {
        [
            ("tab", &mut self.tab),
            ("speed", &mut self.speed),
            ("hold", &mut self.hold),
            ("message", &mut self.message),
            ("node", &mut self.node),
            ("change", &mut self.change),
            ("told", &mut self.told),
            ("token", &mut self.token),
            ("overlay", &mut self.overlay),
            ("acted", &mut self.acted),
        ]
    }
}

/// The part of the course that a run belongs to.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Course {
    Step(Position),
    Challenge(Attempt),
}

/// How far a student has got in a step.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Position {
    pub place: Place,
    /// The number of actions before the step.
    pub since: u32,
    /// The index of the answer that the student has predicted.
    pub prediction: Option<usize>,
}

impl Course {
    pub fn address(&self) -> Address {
        match self {
            Self::Step(position) => Address::Step(position.place),
            Self::Challenge(attempt) => Address::Challenge(attempt.chapter, attempt.name.clone()),
        }
    }

    pub const fn chapter(&self) -> Chapter {
        match self {
            Self::Step(position) => position.place.chapter,
            Self::Challenge(attempt) => attempt.chapter,
        }
    }
}

impl LinkedView {
    /// Reverses `Display`. An unknown route becomes the default one, and unknown options are ignored.
    pub fn parse(text: &str) -> Self {
        let (text, name) = text.split_once(NAME).unwrap_or((text, ""));
        let (route, options) = text.split_once('?').unwrap_or((text, ""));
        let option = |wanted: &str| {
            let mut options = options
                .split('&')
                .map(|it| it.split_once('=').unwrap_or((it, "")));
            options.find_map(|(option, value)| (option == wanted).then_some(value))
        };
        let number = |wanted| option(wanted)?.parse::<u32>().ok();
        let step = option("step").and_then(Place::parse).map(|place| Position {
            place,
            since: number("since").unwrap_or(0),
            prediction: number("guess").map(|index| index as usize),
        });
        let current = option("task").and_then(Chapter::of_challenge);
        let current =
            current.map(|chapter| Attempt::new(chapter, clean_name(name).unwrap_or_default()));
        let released = option("challenge").and_then(Chapter::of_challenge);
        let released =
            released.filter(|chapter| !matches!(chapter, Chapter::Ring | Chapter::Repair));
        let released = released.map(|chapter| Attempt {
            is_released: true,
            ..Attempt::new(chapter, String::new())
        });
        let mut selection = Selection::default();
        for (name, value) in selection.options() {
            *value = option(name).and_then(|text| text.parse().ok());
        }
        Self {
            selection,
            route: Route::parse(route).unwrap_or_default(),
            has_details: option("simple").is_none(),
            is_comparing: option("compare").is_some(),
            course: (current.or(released).map(Course::Challenge)).or(step.map(Course::Step)),
        }
    }
}

impl fmt::Display for LinkedView {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut options = Vec::new();
        options.extend((!self.has_details).then(|| "simple".to_owned()));
        options.extend(self.is_comparing.then(|| "compare".to_owned()));
        let mut selection = self.selection;
        for (name, value) in selection.options() {
            options.extend(value.map(|value| format!("{name}={value}")));
        }
        match &self.course {
            Some(Course::Step(position)) => {
                options.push(format!("step={}", position.place));
                options.extend((position.since > 0).then(|| format!("since={}", position.since)));
                options.extend(position.prediction.map(|index| format!("guess={index}")));
            }
            Some(Course::Challenge(Attempt {
                chapter,
                name,
                is_released,
            })) => {
                let option = if *is_released { "challenge" } else { "task" };
                let separator = if name.is_empty() { "" } else { NAME };
                options.push(format!(
                    "{option}={}{separator}{name}",
                    chapter.challenge_slug()
                ));
            }
            None => {}
        }
        let mark = if options.is_empty() { "" } else { "?" };
        write!(out, "{}{mark}{}", self.route, options.join("&"))
    }
}

#[cfg(test)]
mod tests {
    #[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
    use wasm_bindgen_test::wasm_bindgen_test as test;

    use super::*;

    #[test]
    fn released_views_and_every_option_survive_a_round_trip() {
        for text in [
            "cluster",
            "learn/quorums?simple",
            "cluster?challenge=zone",
            "cluster?simple&compare&step=ring/3&since=2&guess=1",
            "cluster?tab=2&speed=10&hold=1&message=4&node=3&change=2&told=5&token=9&overlay=1&acted=1",
            "cluster?task=zone&name=Zoë &simple&name=?",
        ] {
            assert_eq!(LinkedView::parse(text).to_string(), text);
        }
        let odd = LinkedView::parse("nowhere?solved&guide=3&challenge=hint&steps=1.2&step=x");
        assert_eq!(odd.to_string(), "cluster");
    }
}
