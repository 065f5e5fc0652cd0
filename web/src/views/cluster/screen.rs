//! Decides what the Cluster view offers. Its components ask a [`Screen`], and need not know whether
//! Details is on or a lesson is running.

use super::lesson::{Feature, Lesson};
use crate::mechanisms::Mechanism;

/// The first screen, a lesson, or Details, which can be opened from either.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Screen {
    has_details: bool,
    lesson: Option<Lesson>,
}

/// A part of the view that depends on the kind of screen. A lesson chooses [`Feature`]s instead.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Part {
    /// The introduction, the result and the history beside the picture, and the buttons that undo,
    /// pause and start over.
    Overview,
    /// A lesson's title and card.
    Guide,
    /// The tabs of the side panel, and the timeline.
    Panels,
    /// The live metrics and the progress of a running layout change, shown beside the headline.
    Vitals,
    /// The column beside the ring that zooms, finds keys and describes the selection. Without it,
    /// the selection and the legend are below the picture.
    Inspector,
    /// Background requests on the ring.
    Traffic,
    /// The switch between the built-in sets of keys.
    KeySwitch,
}

impl Screen {
    pub(crate) const fn new(has_details: bool, lesson: Option<Lesson>) -> Self {
        Self {
            has_details,
            lesson,
        }
    }

    pub(crate) const fn has(self, part: Part) -> bool {
        match part {
            Part::Overview => !self.has_details && !self.is_guided(),
            Part::Guide => !self.has_details && self.is_guided(),
            Part::Panels | Part::Vitals | Part::Inspector | Part::Traffic => self.has_details,
            // A lesson's text is about its own keys.
            Part::KeySwitch => !self.is_guided(),
        }
    }

    pub(super) fn offers(self, feature: Feature) -> bool {
        let is_requested = self.lesson().shows.contains(&feature);
        match feature {
            // Details has these whatever the lesson.
            Feature::Membership | Feature::VirtualNodes | Feature::Compare | Feature::Users => {
                self.has_details || is_requested
            }
            // The tabs of Details have their own controls for these.
            Feature::Requests
            | Feature::Hold
            | Feature::Copies
            | Feature::Spread
            | Feature::NodeEditor
            | Feature::Picture(_) => !self.has_details && is_requested,
            Feature::Zones => is_requested,
        }
    }

    /// Returns whether the run belongs to a lesson, which has prepared it and says what to do next.
    pub(super) const fn is_guided(self) -> bool {
        self.lesson.is_some()
    }

    /// Returns the lesson, or the defaults outside the course.
    pub(super) fn lesson(self) -> Lesson {
        self.lesson.unwrap_or_default()
    }

    /// Returns the mechanism that the lesson has a picture of.
    pub(super) fn mechanism(self) -> Option<Mechanism> {
        let mechanism = self.lesson?.picture()?;
        self.offers(Feature::Picture(mechanism))
            .then_some(mechanism)
    }

    /// Returns the classes that choose the layout in the stylesheets.
    pub(super) const fn classes(self) -> &'static str {
        match (self.has_details, self.is_guided()) {
            (false, false) => "simple free",
            (false, true) => "simple lesson",
            (true, false) => "free",
            (true, true) => "lesson",
        }
    }
}
