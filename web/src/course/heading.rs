//! The title above the cluster: a chapter's, or else an introduction with the way into the course.

use yew::prelude::*;

use super::{chapters, progress};
use crate::curriculum::address::{Address, Chapter, Place, RESUME};
use crate::hooks::use_shared;
use crate::linked::Course;

#[component]
pub(super) fn Welcome() -> Html {
    // The student's place may have changed by the time that another run opens.
    let _ = use_shared();
    let (label, address) = match progress::place() {
        Some(place) => ("Continue the course", place),
        None => ("Take the course", Address::Step(Place::default())),
    };
    let href = format!("#{RESUME}{address}");
    html! {
        <div class="introduction welcome">
            <h2>{ "How keys move as nodes come and go" }</h2>
            <p>
                { "Each key hashes to a place on the ring, and belongs to the next node clockwise. That node is its primary. The columns show what each node holds. " }
                <a {href} onclick={move |_| progress::save_place(&address)}>{ label }</a>
            </p>
        </div>
    }
}

pub(super) fn chapter(course: &Course) -> Html {
    let text = chapters::text(course.chapter());
    let part = match course {
        Course::Step(position) => {
            format!("step {} of {}", position.place.step + 1, text.steps.len())
        }
        Course::Challenge(_) => "challenge".to_owned(),
    };
    let address = course.address();
    html! {
        <div class="introduction chapter">
            <h2>{ text.title }</h2>
            <span class="chapter-number">{ format!("Chapter {} of {}, {part}", course.chapter() as usize + 1, Chapter::ALL.len()) }</span>
            <button class="button quiet small" onclick={move |_| progress::leave(&address)}>{ "Leave the course" }</button>
            <p>{ text.summary }</p>
        </div>
    }
}
