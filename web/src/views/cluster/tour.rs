//! A short tour that points at each part of the view.

use ringlab_sim::engine::protocol::{Command, Fault, NewNode};
use yew::prelude::*;

use super::PanelProps;
use super::nodes::model::present;
use crate::hooks::{action, use_dispatch, use_engine};
use crate::ui::dom::focus;
use crate::ui::route::{Route, View};
use crate::ui::state::Action;

const NEXT_ID: &str = "tour-next";

struct Step {
    /// The part of the view to outline, as named in `cluster.css`.
    highlight: &'static str,
    text: &'static str,
    offer: Option<Offer>,
}

/// Something that the tour offers to do for the user.
#[derive(Clone, Copy)]
enum Offer {
    Add,
    Crash,
    Heal,
    Learn,
}

const STEPS: [Step; 5] = [
    Step {
        highlight: "ring",
        text: "Each dot is a key, hashed to a point on this ring. The node that owns the point holds it in its column, and the next nodes keep copies.",
        offer: None,
    },
    Step {
        highlight: "ring",
        text: "A new node takes a few ranges from each of the others. All other keys stay where they are.",
        offer: Some(Offer::Add),
    },
    Step {
        highlight: "summary",
        text: "Now break something. The headline tells you what it costs.",
        offer: Some(Offer::Crash),
    },
    Step {
        highlight: "timeline",
        text: "The charts show the damage and the recovery. Drag the timeline back and act differently to start a branch.",
        offer: Some(Offer::Heal),
    },
    Step {
        highlight: "side",
        text: "Select a node to look inside it, change the traffic, or trace one request. The lessons explain how it all works.",
        offer: Some(Offer::Learn),
    },
];

pub(super) fn highlight(step: usize) -> Option<&'static str> {
    STEPS.get(step).map(|step| step.highlight)
}

#[component]
pub(super) fn Tour(PanelProps { state, view }: &PanelProps) -> Html {
    let (engine, dispatch) = (use_engine(), use_dispatch());
    use_effect_with(view.tour.is_some(), |_| focus(NEXT_ID));
    let (Some(index), Some(table)) = (view.tour, state.nodes.get()) else {
        return Html::default();
    };
    let step = &STEPS[index];
    let offer = step.offer.and_then(|offer| match offer {
        Offer::Add => Some((
            "Add a node",
            engine.on_click(Command::Add(vec![NewNode::default()])),
        )),
        Offer::Crash => {
            let running = present(table).find(|row| !super::faults::is_stopped(row))?;
            Some(("Crash a node", engine.on_click(Fault::Crash(running.id))))
        }
        Offer::Heal => Some(("Heal the cluster", engine.on_click(Fault::Heal))),
        Offer::Learn => Some((
            "Open the lessons",
            action(&dispatch, Action::Navigate(Route::new(View::Learn, ""))),
        )),
    });
    let next = Some(index + 1).filter(|&next| next < STEPS.len());
    html! {
        <section class="tour row" aria-label="Tour">
            <strong>{ format!("{} of {}", index + 1, STEPS.len()) }</strong>
            <p aria-live="polite">{ step.text }</p>
            if let Some((label, onclick)) = offer {
                <button class="button primary" {onclick}>{ label }</button>
            }
            <button id={NEXT_ID} class="button" onclick={action(&dispatch, Action::Tour(next))}>
                { if next.is_some() { "Next" } else { "Done" } }
            </button>
            if next.is_some() {
                <button class="button quiet" onclick={action(&dispatch, Action::Tour(None))}>{ "Skip" }</button>
            }
        </section>
    }
}
