//! Introduces consistent hashing, and suggests what to try next.

mod steps;

use ringlab_sim::engine::protocol::{Command, Fault, NewNode};
use yew::prelude::*;

use self::steps::{Progress, Step, VIRTUAL_NODES};
use super::PanelProps;
use super::headline::activity;
use crate::hooks::{action, use_dispatch, use_engine};
use crate::ui::route::{Route, View};
use crate::ui::state::Action;

pub(super) fn introduction(is_hidden: bool) -> Html {
    html! {
        <div class="introduction" hidden={is_hidden}>
            <h2>{ "Consistent hashing" }</h2>
            <p>
                { "Nodes and keys are hashed onto one ring. Each key belongs to the next node clockwise, its " }
                <em>{ "primary" }</em>
                { ". When a node joins or leaves, only the keys just before it move." }
            </p>
        </div>
    }
}

#[component]
pub(super) fn Guide(PanelProps { state, view }: &PanelProps) -> Html {
    let (engine, dispatch) = (use_engine(), use_dispatch());
    let progress = use_mut_ref(Progress::default);
    let step = progress.borrow_mut().next(state, view.is_comparing);
    let Some(step) = step.filter(|_| !view.has_details) else {
        return Html::default();
    };
    let onclick = match &step {
        Step::Watch(_) => None,
        Step::Add => Some(engine.on_click(Command::Add(vec![NewNode::default()]))),
        Step::Compare => Some(action(&dispatch, Action::Compare(true))),
        Step::Spread => Some(engine.on_click(Command::VirtualNodes(VIRTUAL_NODES))),
        Step::Crash(node, _) => Some(engine.on_click(Fault::Crash(*node))),
        Step::Heal { .. } => Some(engine.on_click(Fault::Heal)),
        Step::Learn => Some(action(
            &dispatch,
            Action::Navigate(Route::new(View::Learn, "")),
        )),
    };
    html! {
        <section class="guide" aria-label="Next step">
            <p aria-live="polite">{ step.lesson() }</p>
            if let Some(onclick) = onclick {
                <button class="button primary" {onclick}>{ step.label() }</button>
            }
            { activity(state, &engine) }
        </section>
    }
}
