//! The course: eight chapters of steps, each of which ends in a challenge.
//!
//! A step runs in the Cluster view. The course tells that view which controls and pictures to
//! offer, and gives it a card to show beside them.

pub(crate) mod address;
pub(crate) mod attempt;
mod challenge_card;
mod chapters;
pub(crate) mod contents;
mod findings;
mod guide;
mod heading;
pub(crate) mod judge;
mod marking;
pub(crate) mod progress;
mod solutions;
mod step;
mod task;

use ringlab_sim::lab::protocol::Link;
use yew::prelude::*;

use self::address::Address;
use self::attempt::Attempt;
use self::challenge_card::ChallengeCard;
use self::guide::Guide;
use self::heading::Welcome;
use crate::request::Player;
use crate::setup::Setup;
use crate::state::linked::{Course, LinkedView, Position};
use crate::views::cluster::{Lesson, PanelProps};

/// Returns what a step or a challenge needs of the Cluster view.
pub(crate) fn lesson(course: &Course) -> Lesson {
    let text = chapters::text(course.chapter());
    match course {
        Course::Step(position) => {
            let step = chapters::step(position.place).unwrap_or(&text.steps[0]);
            Lesson {
                shows: step.shows,
                example: text.example,
                suggests_put: step.button.is_empty(),
            }
        }
        Course::Challenge(attempt) => Lesson {
            shows: text.challenge_shows,
            example: [attempt.key(), text.example[1]],
            suggests_put: false,
        },
    }
}

/// Renders the title and the card of the current step or challenge, or else the invitation to the
/// course. A challenge also gets `buttons`.
pub(crate) fn card(panel: PanelProps, player: Option<Player>, buttons: Html) -> Html {
    let Some(course) = &panel.view.course else {
        return html! { if !panel.view.has_details { <Welcome /> } };
    };
    html! {
        <>
            if !panel.view.has_details {
                { heading::chapter(course) }
            }
            if let Some(attempt) = panel.view.attempt() {
                <ChallengeCard attempt={attempt.clone()} panel={panel.clone()}>{ buttons }</ChallengeCard>
            } else {
                <Guide panel={panel.clone()} {player} />
            }
        </>
    }
}

/// Returns the run that `address` names. A step that does not exist gives the chapter's first.
pub(crate) fn named(address: Address) -> Link {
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
pub(crate) fn for_student(link: Link, student: String) -> Link {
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
