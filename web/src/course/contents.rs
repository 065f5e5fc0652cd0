//! The Learn view: the course's contents, and the marking of homework. Chapters run in the Cluster view.

use yew::prelude::*;

use super::marking::Marking;
use super::solutions::{self, CopySolutions};
use super::{chapters, progress};
use crate::curriculum::address::{Address, Chapter, Place, RESUME};
use crate::hooks::use_shared;

#[derive(PartialEq, Properties)]
pub(crate) struct Props {
    /// The step or challenge that is running.
    pub lesson: Option<Address>,
}

/// Renders the Learn view.
#[component]
pub(crate) fn LearnView(props: &Props) -> Html {
    // A link from 0.3.0 can name a lesson.
    let named = Place::parse(&use_shared().route.detail).map(Address::Step);
    let current = named
        .or_else(|| props.lesson.clone())
        .or_else(progress::place);
    html! {
        <div class="view learn">
            <div>
                <h2 class="headline">{ "A course in eight chapters" }</h2>
                <p class="muted">
                    { "Predict what the store will do, try it, and read what happened. Each chapter ends in a challenge. You can leave for your own cluster at any time, and continue later." }
                </p>
            </div>
            <ol class="chapters" aria-label="Chapters">
                for chapter in Chapter::ALL { { entry(chapter, current.as_ref()) } }
            </ol>
            <div>
                <CopySolutions count={solutions::count()} />
            </div>
            <Marking />
        </div>
    }
}

fn entry(chapter: Chapter, current: Option<&Address>) -> Html {
    let text = chapters::text(chapter);
    // A student who has yet to begin is led to the first chapter.
    let is_first = current.is_none() && chapter == Chapter::ALL[0];
    let current = current.filter(|address| match address {
        Address::Step(place) => place.chapter == chapter,
        Address::Challenge(other, _) => *other == chapter,
    });
    let link = |label: &str, subject: &str, address: Address, resumes: bool| {
        let href = format!("#{}{address}", if resumes { RESUME } else { "" });
        let is_primary = resumes || is_first && matches!(address, Address::Step(_));
        let onclick = move |_| progress::save_place(&address);
        html! { <a class={classes!("button", is_primary.then_some("primary"))} {href} {onclick} aria-label={format!("{label}: {subject}")}>{ label }</a> }
    };
    html! {
        <li class="card" aria-current={current.map(|_| "step")}>
            <h3><span class="muted">{ format!("{}. ", chapter as usize + 1) }</span>{ text.title }</h3>
            <p>{ text.summary }</p>
            <div class="row">
                if let Some(address) = current { { link("Continue", text.title, address.clone(), true) } }
                { link("Start", text.title, Address::Step(chapter.start()), false) }
                { link("Challenge", chapter.challenge_title(), progress::challenge(chapter), false) }
            </div>
            if let Some((name, fragment)) = solutions::of(chapter) {
                <div class="row">
                    <span class="badge good">{ "Solved" }</span>
                    <a href={format!("#{fragment}")} aria-label={format!("Open the solution: {}", chapter.challenge_title())}>{ "Open the solution" }</a>
                    if name.is_empty() {
                        <span class="muted">{ "It has no name." }</span>
                    } else {
                        <bdi class="muted student" translate="no">{ name }</bdi>
                    }
                </div>
            } else if progress::was_solved(chapter) {
                <div class="row">
                    <span class="badge good">{ "Solved" }</span>
                    <span class="muted">{ "Solve it again to get a link." }</span>
                </div>
            }
        </li>
    }
}
