//! Connects the ring to the engine's state, and puts the controls that change it beside it.

use ringlab::ring::NodeId;
use ringlab_sim::engine::protocol::{
    Command, Condition, Inspect, Inspection, NewNode, NodeRow, NodeState, StepKind, Subject,
    WAITING_MAX,
};
use yew::prelude::*;

use super::faults::{delay_of, is_leaving, status};
use super::nodes::model::present;
use super::request::model::is_current;
use super::{FrameProps, PanelProps};
use crate::engine::state::{EngineState, Throttled};
use crate::hooks::{use_dispatch, use_engine, use_shared};
use crate::ownership::{Animator, Node, Ownership, Pin, Presence, VIRTUAL_NODE_STOPS};
use crate::ui::numbers::{count, ratio};
use crate::ui::state::{Action, Focus, Panel, ViewState};
use crate::ui::swatch::Tags;
use crate::ui::text_field::inline_error;
use crate::ui::widgets::{Slider, Tone};

/// The most nodes whose ring is rebuilt quickly enough to follow the slider while it is dragged.
const LIVE_NODES_MAX: usize = 64;

#[component]
pub(super) fn Ring(props: &FrameProps) -> Html {
    let FrameProps { state, view } = props;
    let (engine, dispatch) = (use_engine(), use_dispatch());
    use_effect_with(engine.clone(), |engine| {
        engine.watch(|watch| watch.sample = true)
    });
    let shared = use_shared();
    let nodes = use_memo(
        (Throttled(state.clone()), state.sample.clone(), shared),
        |(state, _, shared)| nodes(state, &shared.tags),
    );
    let animator = (*use_memo((), |()| Animator::default())).clone();
    {
        let (animator, state, reduced_motion) =
            (animator.clone(), state.clone(), view.reduced_motion);
        use_effect_with(state.number, move |_| {
            // While keys move, nothing else does.
            let transfer = state.transfer.as_ref();
            let is_moving = transfer.is_some_and(|transfer| !transfer.is_stalled);
            if !reduced_motion && !is_moving && state.frame.seeking.is_none() {
                animator.launch(&state.frame);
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
    html! {
        <Ownership
            ring={state.ownership.clone()}
            sample={state.sample.clone()}
            key_states={state.frame.key_states.clone()}
            is_changing={state.transfer.is_some()}
            keys={state.frame.window.clone()}
            inspection={state.inspection.clone()}
            pin={pin(state, view)}
            focus={view.focus}
            scheme={view.scheme()}
            reduced_motion={view.reduced_motion}
            {nodes} {animator} {on_focus} {on_window}
        >
            <Controls ..props.throttled() />
        </Ownership>
    }
}

#[component]
fn Controls(PanelProps { state, view }: &PanelProps) -> Html {
    let engine = use_engine();
    let (Some(table), Some(spec)) = (state.nodes.get(), state.spec.get()) else {
        return Html::default();
    };
    let is_staying = |row: &&NodeRow| {
        let removal = Subject::Removal(vec![row.id]);
        !is_leaving(row) && state.pending.get(&removal).is_none()
    };
    let staying: Vec<_> = present(table).filter(is_staying).collect();
    let selected = staying.iter().find(|row| Some(row.id) == view.selected());
    let leaver = selected.or(staying.last()).filter(|_| staying.len() > 1);
    let remove = Command::Remove(
        leaver
            .map(|row| row.id)
            .into_iter()
            .collect::<Vec<NodeId>>(),
    );
    let is_full = state.waiting as usize >= WAITING_MAX;
    let pending = state.pending.get(&Subject::VirtualNodes);
    let virtual_nodes = pending.and_then(|text| text.parse().ok());
    // The side panel shows a refusal itself, if it has the field in view.
    let refusals = &state.refusals;
    let membership = (refusals
        .reason(&Subject::NewNodes)
        .or_else(|| refusals.departure()))
    .filter(|_| view.panel != Panel::Nodes);
    let setting = refusals.reason(&Subject::VirtualNodes);
    let error = membership.or(setting.filter(|_| view.panel != Panel::Settings));
    html! {
        <>
            <button class="button primary" disabled={is_full} onclick={engine.callback(|_| Command::Add(vec![NewNode::default()]))}>
                { "Add node" }
            </button>
            <button class="button" disabled={is_full || leaver.is_none()} title={leaver.map(|row| format!("Remove {}", row.name))} onclick={engine.on_click(remove)}>
                { "Remove node" }
            </button>
            <Slider
                label="Virtual nodes per node"
                stops={VIRTUAL_NODE_STOPS}
                value={virtual_nodes.unwrap_or(spec.settings.virtual_nodes)}
                format={|value: u32| count(value.into())}
                is_live={staying.len() <= LIVE_NODES_MAX}
                on_change={engine.callback(Command::VirtualNodes)}
            />
            { inline_error("ring-error", error.as_ref()) }
        </>
    }
}

fn nodes(state: &EngineState, tags: &Tags) -> Vec<Node> {
    let Some(table) = state.nodes.get() else {
        return Vec::new();
    };
    let nodes = table.rows.iter().map(|row| {
        let (word, tone) = status(row, delay_of(&state.frame.impairments, row.id) > 0);
        Node {
            id: row.id,
            name: row.name.to_string(),
            tag: tags.of(row.name.as_str()),
            status: (tone != Tone::Good).then_some(word),
            presence: match row.condition {
                _ if row.state == NodeState::Removed => Presence::Removed,
                Condition::Well => Presence::Up,
                Condition::Apart => Presence::Partitioned,
                _ => Presence::Down,
            },
            share: ratio(row.primary.keys, table.total.keys),
            fair: row.fair,
        }
    });
    let mut nodes: Vec<Node> = nodes.collect();
    // The table leaves out a node that has passed its name on, but its keys come from somewhere.
    let sampled = state
        .sample
        .get()
        .into_iter()
        .flat_map(|sample| &sample.keys);
    for id in sampled.map(|key| key.from) {
        if let Err(index) = nodes.binary_search_by_key(&id, |node| node.id) {
            nodes.insert(index, replaced_node(id));
        }
    }
    nodes
}

fn replaced_node(id: NodeId) -> Node {
    Node {
        id,
        name: "the old node".to_owned(),
        tag: "×".to_owned(),
        status: Some("replaced"),
        presence: Presence::Removed,
        share: 0.0,
        fair: 0.0,
    }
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
