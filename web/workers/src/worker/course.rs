//! Builds the run with which a step or a challenge of the course starts.

use ringlab_sim::internal::lab::protocol::Link;

use crate::curriculum::address::Address;
use crate::curriculum::attempt::Attempt;
use crate::curriculum::{chapters, judge};
use crate::linked::{Course, LinkedView, Position};
use crate::setup::Setup;

/// Returns the run that `address` names. A step that does not exist gives the chapter's first.
pub(super) fn named(address: Address) -> Link {
    let (mut link, course) = match address {
        Address::Step(place) => {
            let Some(Setup(link)) = chapters::start(place) else {
                return named(Address::Step(place.chapter.start()));
            };
            let since = link.actions.len() as u32;
            (
                link,
                Course::Step(Position {
                    place,
                    since,
                    prediction: None,
                }),
            )
        }
        Address::Challenge(chapter, name) => {
            let attempt = Attempt::new(chapter, name);
            (judge::start(&attempt), Course::Challenge(attempt))
        }
    };
    let view = LinkedView {
        course: Some(course),
        ..LinkedView::default()
    };
    link.view = view.to_string();
    link
}

/// Returns the student's own variant if `link` is the start of a challenge without a name, and else `link`.
pub(super) fn for_student(link: Link, student: String) -> Link {
    match LinkedView::parse(&link.view).course {
        Some(Course::Challenge(attempt))
            if attempt.name.is_empty()
                && !student.is_empty()
                && !attempt.is_released
                && link.actions == judge::start(&attempt).actions =>
        {
            named(Address::Challenge(attempt.chapter, student))
        }
        _ => link,
    }
}
