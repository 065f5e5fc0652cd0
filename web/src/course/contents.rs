//! The Learn view: the course's contents, and the marking of homework. Chapters run in the Cluster view.

use yew::prelude::*;

use super::marking::Marking;
use super::solutions::{CopySolutions, Solution, Solutions};
use super::{chapters, progress};
use crate::curriculum::address::{Address, Chapter, Place, RESUME};
use crate::hooks::{use_shared, use_storage_changes};
use crate::ui::widgets::Tone;

#[derive(PartialEq, Properties)]
pub(crate) struct Props {
    /// The step or challenge that is running.
    pub lesson: Option<Address>,
}

/// Renders the Learn view.
#[component]
pub(crate) fn LearnView(props: &Props) -> Html {
    use_storage_changes();
    // A link from 0.3.0 can name a lesson.
    let named = Place::parse(&use_shared().route.detail).map(Address::Step);
    // Revising a step does not make it the place to continue at.
    let running = named.or_else(|| props.lesson.clone().filter(|it| !progress::is_finished(it)));
    let (solutions, name) = (Solutions::load(), progress::name());
    let entries = Chapter::ALL.map(|chapter| Entry {
        chapter,
        continuation: (running.clone().filter(|it| it.chapter() == chapter))
            .or_else(|| progress::continuation(chapter)),
        finished_steps: progress::steps(chapter)
            .filter(progress::is_finished)
            .count(),
        own: solutions.own(chapter, &name),
        other: solutions.other(chapter, &name),
    });
    let place = running.or_else(progress::place);
    let from_place = &entries[place.map_or(0, |it| it.chapter() as usize)..];
    let next = from_place
        .iter()
        .chain(&entries)
        .find(|it| !it.is_finished());
    let next = next.map(|it| it.chapter);
    html! {
        <div class="view learn">
            <div>
                <h2 class="headline">{ "A course in eight chapters" }</h2>
                <p class="muted">
                    { "Predict what the store will do, try it, and read what happened. Each chapter ends in a challenge. You can leave for your own cluster at any time, and continue later." }
                </p>
            </div>
            <ol class="chapters" aria-label="Chapters">
                for entry in &entries { { entry.draw(next == Some(entry.chapter)) } }
            </ol>
            <div class="row">
                <CopySolutions solutions={solutions.clone()} name={name.clone()} />
                if !name.is_empty() { <span>{ "as " }<bdi translate="no">{ &name }</bdi></span> }
                if let Some(advice) = solutions.advice(&name) { <span class="muted">{ advice }</span> }
            </div>
            <Marking />
        </div>
    }
}

/// A chapter, and how far the student has got in it.
struct Entry<'a> {
    chapter: Chapter,
    continuation: Option<Address>,
    finished_steps: usize,
    /// The solution of its challenge under the student's name, or else under another.
    own: Option<&'a Solution>,
    other: Option<&'a Solution>,
}

impl Entry<'_> {
    fn is_finished(&self) -> bool {
        self.finished_steps == chapters::text(self.chapter).steps.len() && self.own.is_some()
    }

    /// The chapter that `is_next` has the primary button.
    fn draw(&self, is_next: bool) -> Html {
        let (chapter, text) = (self.chapter, chapters::text(self.chapter));
        let link = |label: &str,
                    subject: &str,
                    prefix: &str,
                    address: Address,
                    is_primary: bool| {
            let href = format!("#{prefix}{address}");
            let onclick = move |_| progress::save_place(&address);
            html! { <a class={classes!("button", is_primary.then_some("primary"))} {href} {onclick} aria-label={format!("{label}: {subject}")}>{ label }</a> }
        };
        let has_begun = self.continuation.is_some();
        html! {
            <li class="card" aria-current={(is_next && has_begun).then_some("step")}>
                <h3><span class="muted">{ format!("{}. ", chapter as usize + 1) }</span>{ text.title }</h3>
                <p>{ text.summary }</p>
                <div class="row chapter-progress">{ self.steps() }{ self.solution() }</div>
                <div class="row">
                    if let Some(address) = self.continuation.clone() { { link("Continue", text.title, RESUME, address, is_next) } }
                    { link("Start", text.title, "", Address::Step(chapter.start()), is_next && !has_begun) }
                    { link("Challenge", chapter.challenge_title(), "", progress::challenge(chapter), false) }
                </div>
            </li>
        }
    }

    fn steps(&self) -> Option<Html> {
        let (finished, all) = (
            self.finished_steps,
            chapters::text(self.chapter).steps.len(),
        );
        let (text, tone) = match finished {
            0 => return None,
            _ if finished == all => (format!("All {all} steps done"), Tone::Good),
            _ => (format!("{finished} of {all} steps done"), Tone::Neutral),
        };
        Some(html! { <span class={classes!("badge", tone.class())}>{ text }</span> })
    }

    fn solution(&self) -> Html {
        let Some(Solution { name, fragment, .. }) = self.own.or(self.other) else {
            return html! {
                if progress::was_solved(self.chapter) {
                    <span class="badge good">{ "Solved" }</span>
                    <span class="muted">{ "Solve it again to get a link." }</span>
                }
            };
        };
        let (text, tone) = match self.own {
            Some(_) => ("Solved", Tone::Good),
            None if name.is_empty() => ("Solved without a name", Tone::Warn),
            None => ("Solved under another name", Tone::Warn),
        };
        html! {
            <>
                <span class={classes!("badge", tone.class())}>{ text }</span>
                <a href={format!("#{fragment}")} aria-label={format!("Open the solution: {}", self.chapter.challenge_title())}>{ "Open the solution" }</a>
                if self.own.is_none() { <bdi class="muted student" translate="no">{ name }</bdi> }
            </>
        }
    }
}
