//! The course: eight chapters of steps, each of which ends in a challenge.
//!
//! A step runs in the Cluster view. The course tells that view which controls and pictures to
//! offer, and gives it a card to show beside them.

mod challenge_card;
mod chapters;
pub(crate) mod contents;
mod findings;
mod guide;
mod heading;
pub(crate) mod marking;
pub(crate) mod progress;
mod solutions;
mod step;
mod task;

use yew::prelude::*;

use self::challenge_card::ChallengeCard;
use self::guide::Guide;
use self::heading::Welcome;
use crate::linked::Course;
use crate::views::cluster::{Lesson, PanelProps, Part, Playing};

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
pub(crate) fn card(panel: PanelProps, playing: Option<Playing>, buttons: Html) -> Html {
    let Some(course) = &panel.view.course else {
        return html! { if panel.screen.has(Part::Overview) { <Welcome /> } };
    };
    html! {
        <>
            if panel.screen.has(Part::Guide) {
                { heading::chapter(course) }
            }
            if let Some(attempt) = panel.view.attempt() {
                <ChallengeCard attempt={attempt.clone()} panel={panel.clone()} {playing}>{ buttons }</ChallengeCard>
            } else {
                <Guide panel={panel.clone()} {playing} />
            }
        </>
    }
}
