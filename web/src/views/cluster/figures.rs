//! Connects the ring, the time charts and the sequence diagram to the engine's state.

use std::rc::Rc;

use ringlab::ring::NodeId;
use ringlab::time::Instant;
use ringlab_sim::engine::protocol::{Command, Condition, Inspect, Inspection, StepKind};
use yew::prelude::*;

use super::FrameProps;
use super::faults::{delay_of, status};
use super::nodes::model::present;
use super::request::model::is_current;
use crate::engine::state::{EngineState, Throttled};
use crate::hooks::{use_dispatch, use_engine};
use crate::ownership::{Animator, Node, Ownership, Pin, RequestDiagram, TimeCharts};
use crate::ui::state::{Action, Focus, Panel, ViewState};
use crate::ui::widgets::Tone;

#[component]
pub(super) fn Ring(FrameProps { state, view }: &FrameProps) -> Html {
    let (engine, dispatch) = (use_engine(), use_dispatch());
    let nodes = use_memo(
        (Throttled(state.clone()), state.ownership.clone()),
        |(state, _)| nodes(state),
    );
    let animator = (*use_memo((), |()| Animator::default())).clone();
    {
        let (animator, state, reduced_motion) =
            (animator.clone(), state.clone(), view.reduced_motion);
        use_effect_with(state.number, move |_| {
            if !reduced_motion && state.frame.seeking.is_none() {
                animator.launch(&state.frame, &state.flights);
            }
        });
    }
    let on_window = use_callback(engine.clone(), |window, engine| {
        engine.watch(|watch| watch.window = window)
    });
    let on_focus = use_callback(view.focus, move |focus, current| {
        // The action would toggle a selection that is already there.
        if focus != *current {
            dispatch.dispatch(Action::Focus(focus));
        }
    });
    use_effect_with((view.focus, state.generation), move |&(focus, _)| {
        engine.send(Command::Inspect(match focus {
            Focus::Ring => Inspect::Nothing,
            Focus::Node(node) => Inspect::Node(node),
            Focus::Token(token) => Inspect::Token(token),
        }));
    });
    let change = state.transfer.as_ref().and(state.change.get());
    let transfers: Vec<_> = change
        .iter()
        .flat_map(|change| &change.links)
        .map(|&(from, to, _)| (from, to))
        .collect();
    html! {
        <Ownership
            ring={state.ownership.clone()}
            keys={state.frame.window.clone()}
            inspection={state.inspection.clone()}
            pin={pin(state, view)}
            focus={view.focus}
            scheme={view.scheme()}
            reduced_motion={view.reduced_motion}
            {nodes} {transfers} {animator} {on_focus} {on_window}
        />
    }
}

fn nodes(state: &EngineState) -> Vec<Node> {
    let Some(table) = state.nodes.get() else {
        return Vec::new();
    };
    let nodes = present(table).map(|row| {
        let (word, tone) = status(row, delay_of(&state.frame.impairments, row.id) > 0);
        Node {
            id: row.id,
            name: row.name.to_string(),
            status: (tone != Tone::Good).then_some(word),
            is_down: row.condition != Condition::Well,
            share: row.share,
            keys: row.primary.keys,
            keys_before: row.before.map(|load| load.keys),
            fair_keys: row.fair * table.total.keys as f64,
        }
    });
    nodes.collect()
}

/// Marks the selected token, or else the key of the request in the side panel.
fn pin(state: &EngineState, view: &ViewState) -> Option<Pin> {
    if let (Focus::Token(_), Some(Inspection::Range { token, owners, .. })) =
        (view.focus, state.inspection.get())
    {
        return Some(Pin {
            token: *token,
            replicas: owners.clone(),
        });
    }
    let trace = state
        .trace
        .get()
        .filter(|trace| view.panel == Panel::Request && is_current(trace, state.change.get()))?;
    let asked = trace.steps.iter().flat_map(|step| match &step.what {
        StepKind::Ask { replicas, .. } => replicas.as_slice(),
        _ => &[],
    });
    Some(Pin {
        token: trace.token,
        replicas: asked.copied().collect(),
    })
}

pub(super) fn names(state: &EngineState) -> Rc<Vec<(NodeId, String)>> {
    let rows = state.nodes.get().into_iter().flat_map(|table| &table.rows);
    Rc::new(rows.map(|row| (row.id, row.name.to_string())).collect())
}

pub(super) fn charts(state: &EngineState, on_seek: &Callback<Instant>) -> Html {
    let cursor = (state.now < state.frame.end).then_some(state.now);
    html! {
        <TimeCharts series={state.series.clone()} overlay={state.overlay.clone()} names={names(state)} {cursor} {on_seek} />
    }
}

pub(super) fn sequence(state: &EngineState) -> Html {
    html! {
        if let (Some(sequence), Some(trace)) = (&state.frame.sequence, state.trace.get()) {
            <RequestDiagram sequence={sequence.clone()} coordinator={trace.coordinator} names={names(state)} />
        }
    }
}
