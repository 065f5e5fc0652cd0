//! A lesson's direct controls, and what the store did at their settings.

use std::rc::Rc;

use yew::prelude::*;

use crate::hooks::use_channel;
use crate::ownership::{PlacementFigure, VIRTUAL_NODE_STOPS};
use crate::ui::numbers::{count, percent_of};
use crate::ui::widgets::Slider;
use crate::wire::experiment::{Experiment, ExperimentChannel, Outcome, Quorum, Trial};
use crate::wire::learn::Lesson;

const NODES: &[u32] = &[2, 3, 4, 5, 6, 7, 8];
const REPLICAS: &[u32] = &[1, 2, 3, 4, 5];
const LOSS_PERCENT: &[u32] = &[0, 1, 5, 10, 20];

/// Returns where a lesson's dials start, if it has any.
pub(super) const fn start_of(lesson: Lesson) -> Option<Experiment> {
    match lesson {
        Lesson::Ring => Some(Experiment::Join(4)),
        Lesson::VirtualNodes => Some(Experiment::VirtualNodes(1)),
        Lesson::Quorums => Some(Experiment::Quorum(Quorum {
            n: 3,
            r: 1,
            w: 1,
            loss_percent: 10,
        })),
        _ => None,
    }
}

#[derive(PartialEq, Properties)]
pub(super) struct Props {
    pub start: Experiment,
}

#[component]
pub(super) fn Dials(props: &Props) -> Html {
    let wanted = use_state_eq(|| props.start);
    let answer = use_answer(*wanted);
    let is_busy = answer.as_ref().is_none_or(|answer| answer.0 != *wanted);
    let (sentence, pictures) = match answer.as_deref() {
        Some((_, Outcome::Placed(sentence, pictures))) => {
            let figures = pictures.iter().map(|(title, placement)| {
                html! { <PlacementFigure title={title.clone()} placement={Rc::new(placement.clone())} /> }
            });
            (
                sentence.clone(),
                html! { <div class="lesson-pictures">{ for figures }</div> },
            )
        }
        Some((Experiment::Quorum(quorum), Outcome::Trials(trials))) => {
            (verdict(*quorum, trials), grid(trials))
        }
        _ => ("Running…".to_owned(), Html::default()),
    };
    html! {
        <section class="card lesson-dials" aria-label="Experiment" aria-busy={is_busy.to_string()}>
            <div class="stack">
                <h3 class="chart-title">{ "Try it yourself" }</h3>
                { sliders(*wanted, &Callback::from(move |next| wanted.set(next))) }
                <p role="status">{ sentence }</p>
            </div>
            { pictures }
        </section>
    }
}

/// Returns the latest outcome. One run is requested at a time, so a dragged slider skips stops.
#[hook]
fn use_answer(wanted: Experiment) -> Option<Rc<(Experiment, Outcome)>> {
    let (answer, is_running) = (use_state(|| None), use_mut_ref(|| false));
    let worker = use_channel::<ExperimentChannel>({
        let (answer, is_running) = (answer.setter(), is_running.clone());
        move |reply| {
            is_running.replace(false);
            answer.set(Some(Rc::new(reply)));
        }
    });
    // A reply to the lesson that was open before may still arrive.
    let answer: Option<Rc<(Experiment, Outcome)>> = (*answer)
        .clone()
        .filter(|answer| std::mem::discriminant(&answer.0) == std::mem::discriminant(&wanted));
    let is_current = answer.as_ref().is_some_and(|answer| answer.0 == wanted);
    use_effect(move || {
        if !is_current && !is_running.replace(true) {
            worker.send(&wanted);
        }
    });
    answer
}

fn sliders(experiment: Experiment, set: &Callback<Experiment>) -> Html {
    let slider = |label: &'static str,
                  stops: &'static [u32],
                  value: u32,
                  on_change: Callback<u32>| {
        html! { <Slider {label} {stops} {value} format={|value: u32| count(value.into())} is_live=true {on_change} /> }
    };
    match experiment {
        Experiment::Join(nodes) => slider("Nodes", NODES, nodes, set.reform(Experiment::Join)),
        Experiment::VirtualNodes(points) => {
            let on_change = set.reform(Experiment::VirtualNodes);
            slider("Points per node", VIRTUAL_NODE_STOPS, points, on_change)
        }
        Experiment::Quorum(quorum) => {
            let turn = |change: fn(Quorum, u32) -> Quorum| {
                set.reform(move |value| Experiment::Quorum(change(quorum, value)))
            };
            // A quorum cannot exceed N, so the dials push each other.
            html! {
                <>
                    { slider("Replicas, N", REPLICAS, quorum.n, turn(|old, n| Quorum { n, r: old.r.min(n), w: old.w.min(n), ..old })) }
                    { slider("Read quorum, R", REPLICAS, quorum.r, turn(|old, r| Quorum { r, n: old.n.max(r), ..old })) }
                    { slider("Write quorum, W", REPLICAS, quorum.w, turn(|old, w| Quorum { w, n: old.n.max(w), ..old })) }
                    { slider("Packet loss, %", LOSS_PERCENT, quorum.loss_percent, turn(|old, loss_percent| Quorum { loss_percent, ..old })) }
                </>
            }
        }
    }
}

fn tally(trials: &[Trial], wanted: Trial) -> u64 {
    trials.iter().filter(|&&trial| trial == wanted).count() as u64
}

fn verdict(Quorum { n, r, w, .. }: Quorum, trials: &[Trial]) -> String {
    let stale = tally(trials, Trial::Stale);
    let answered = stale + tally(trials, Trial::Fresh);
    let reason = if r + w > n {
        "R + W > N, so every read meets a replica that took the write."
    } else {
        "R + W ≤ N, so a read can miss every replica that took the write."
    };
    format!(
        "{stale} of {answered} reads were stale ({}). {reason}",
        percent_of(stale, answered)
    )
}

fn grid(trials: &[Trial]) -> Html {
    let kinds = [
        (Trial::Stale, "stale", "Stale"),
        (Trial::Failed, "failed", "Failed"),
        (Trial::Fresh, "fresh", "Up to date"),
    ];
    let cells = kinds.iter().flat_map(|&(kind, class, _)| {
        (0..tally(trials, kind)).map(move |_| html! { <i class={classes!("trial", class)} /> })
    });
    html! {
        <div class="stack">
            <div class="trials" aria-hidden="true">{ for cells }</div>
            <ul class="chart-legend">
                for (kind, class, text) in kinds {
                    <li><i class={classes!("trial", class)} />{ format!(" {text}: {}", tally(trials, kind)) }</li>
                }
            </ul>
            <p class="muted small">{ "Each mark is a run of the store: one client writes a key, and another reads it as soon as the write is acknowledged." }</p>
        </div>
    }
}
