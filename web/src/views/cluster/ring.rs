//! Connects the ring to the engine's state.

use ringlab::ring::NodeId;
use ringlab::ring::hash::token;
use ringlab_sim::engine::protocol::{Command, Condition, Inspect, Inspection, NodeState};
use yew::prelude::*;

use super::FrameProps;
use super::faults::{is_dead, status};
use super::guide::steps::{self, Deed};
use super::node_actions::NodeActions;
use super::nodes::current::{is_planned, keys_now};
use super::ring_controls::Controls;
use crate::engine::state::{EngineState, Throttled};
use crate::hooks::{use_dispatch, use_engine, use_shared};
use crate::ownership::{Animator, Node, Ownership, Pin, Player, Presence, UserKey};
use crate::ui::numbers::ratio;
use crate::ui::state::{Action, Focus, ViewState};
use crate::ui::swatch::Tags;
use crate::ui::text::brief;
use crate::ui::widgets::Tone;

#[derive(PartialEq, Properties)]
pub(super) struct Props {
    pub frame: FrameProps,
    pub player: Option<Player>,
}

#[component]
pub(super) fn Ring(
    Props {
        frame: props,
        player,
    }: &Props,
) -> Html {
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
        let (animator, state, view) = (animator.clone(), state.clone(), view.clone());
        use_effect_with(state.number, move |_| {
            // While keys move, nothing else does.
            let transfer = state.transfer.as_ref();
            let is_moving = transfer.is_some_and(|transfer| !transfer.is_stalled);
            if !view.reduced_motion && !is_moving && state.frame.seeking.is_none() {
                animator.launch(&state.frame, view.has_details);
            }
        });
    }
    let on_window = use_callback(engine.clone(), |window, engine| {
        engine.watch(|watch| watch.window = window)
    });
    let on_compare = use_callback(dispatch.clone(), |is_on, dispatch| {
        dispatch.dispatch(Action::Compare(is_on))
    });
    // The comparison would hide the next change or fault.
    use_effect_with((state.sent, on_compare.clone()), |(_, on_compare)| {
        let on_compare = on_compare.clone();
        move || on_compare.emit(false)
    });
    let user_keys = use_memo(Throttled(state.clone()), |state| user_keys(state));
    let step = use_memo(props.throttled(), |panel| {
        let is_guided = !panel.view.has_details && panel.view.challenge.is_none();
        is_guided
            .then(|| steps::next(&panel.state, &panel.view))
            .flatten()
            .unwrap_or_default()
    });
    let moving = state.change.get().filter(|change| change.share_moved > 0.0);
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
            hints={state.frame.hints.clone()}
            is_changing={state.transfer.is_some()}
            change_began={moving.map(|change| change.began)}
            typed={view.typed.clone()}
            player={player.clone()}
            offers_comparison={!step.offers(|deed| matches!(deed, Deed::Show(Action::Compare(_))))}
            moved={compared_shares(state)}
            is_comparing={view.is_comparing}
            has_details={view.has_details}
            keys={state.frame.window.clone()}
            inspection={state.inspection.clone()}
            pin={pin(state, view)}
            focus={view.focus}
            scheme={view.scheme()}
            reduced_motion={view.reduced_motion}
            {nodes} {user_keys} {animator} {on_focus} {on_window} {on_compare}
            overlay={html! { if !view.has_details { <NodeActions ..props.throttled() /> } }}
        >
            <Controls panel={props.throttled()} offers_add={!step.offers(|deed| matches!(deed, Deed::Command(Command::Add(_))))} />
        </Ownership>
    }
}

/// Returns the fraction of the keys that the last change moved, and that `hash mod n` would have,
/// if that change is over and altered the number of nodes.
pub(crate) fn compared_shares(state: &EngineState) -> Option<[f64; 2]> {
    let change = state.change.get().filter(|_| state.transfer.is_none())?;
    let has_owners = state.sample.get()?.modulo.is_some();
    let modulo = change
        .modulo
        .filter(|modulo| has_owners && modulo.keys > 0)?;
    Some([change.moved, modulo].map(|load| ratio(load.keys, change.total.keys)))
}

fn nodes(state: &EngineState, tags: &Tags) -> Vec<Node> {
    let Some(table) = state.nodes.get() else {
        return Vec::new();
    };
    let nodes = table.rows.iter().map(|row| {
        let (word, tone) = status(row, &state.frame);
        Node {
            id: row.id,
            name: row.name.to_string(),
            tag: tags.of(row.name.as_str()),
            status: (tone != Tone::Good).then_some(word),
            presence: match row.condition {
                _ if is_dead(&state.frame, row.id) => Presence::Down,
                _ if row.state == NodeState::Removed => Presence::Removed,
                Condition::Well => Presence::Up,
                Condition::Apart => Presence::Partitioned,
                _ => Presence::Down,
            },
            share: ratio(keys_now(row, is_planned(state)), table.total.keys),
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
            nodes.insert(index, replaced_node(id, is_dead(&state.frame, id)));
        }
    }
    nodes
}

fn replaced_node(id: NodeId, is_dead: bool) -> Node {
    let (status, presence) = if is_dead {
        ("dead", Presence::Down)
    } else {
        ("replaced", Presence::Removed)
    };
    Node {
        id,
        name: "the old node".to_owned(),
        tag: "×".to_owned(),
        status: Some(status),
        presence,
        share: 0.0,
        fair: 0.0,
    }
}

fn user_keys(state: &EngineState) -> Vec<UserKey> {
    let keys = state.frame.user_keys.iter().map(|key| {
        let copies = key.replicas.iter().enumerate();
        let held = copies.filter(|(_, copy)| !copy.is_hint && !copy.versions.is_empty());
        UserKey {
            name: brief(&key.key),
            token: token(&key.key),
            holders: held.map(|(rank, copy)| (copy.node, rank == 0)).collect(),
        }
    });
    keys.collect()
}

/// Marks the selected token.
fn pin(state: &EngineState, view: &ViewState) -> Option<Pin> {
    match (view.focus, state.inspection.get()?) {
        (Focus::Token(_), Inspection::Range { token, owners, .. }) => Some(Pin {
            token: *token,
            replicas: owners.clone(),
            key: None,
        }),
        _ => None,
    }
}
