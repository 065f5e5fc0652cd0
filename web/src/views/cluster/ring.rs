//! Connects the ring to the engine's state.

mod churn;
mod controls;
mod details;
mod groups;
mod key_switch;
mod panel;
mod sidebar;

use ringlab_core::ring::NodeId;
use ringlab_core::ring::hash::token;
use ringlab_sim::internal::engine::protocol::{Command, Condition, Inspect, NodeState, Setting};
use ringlab_sim::internal::lab::protocol::ActionKind;
use yew::prelude::*;

use self::controls::Controls;
use self::groups::{Cluster, Disks, LastChange, RequestInView, Selection};
use self::panel::Ownership;
use super::faults::{is_dead, status};
use super::held::{self, HeldMessages};
use super::history::{ClusterResult, use_past_change};
use super::node_actions::NodeActions;
use super::nodes::current::{
    changing_names, copies_now, has_copies, has_names, is_planned, keys_now, names_max,
};
use super::nodes::model::fair_held;
use super::{Feature, FrameProps, Part, cards};
use crate::engine::state::{EngineState, Throttled};
use crate::format::numbers::ratio;
use crate::format::text::brief;
use crate::history::{Change, ring_share};
use crate::hooks::{action, use_dispatch, use_engine, use_shared};
use crate::picture::{Animator, Keys, Node, Presence, UserKey};
use crate::request::Player;
use crate::state::{Action, Focus};
use crate::ui::tags::Tags;
use crate::ui::widgets::Tone;

#[derive(PartialEq, Properties)]
pub(super) struct Props {
    pub frame: FrameProps,
    pub player: Option<Player>,
}

#[component]
pub(super) fn Ring(Props { frame, player }: &Props) -> Html {
    let FrameProps {
        state,
        view,
        screen,
    } = frame;
    let (engine, dispatch) = (use_engine(), use_dispatch());
    let cluster = use_cluster(frame);
    let animator = use_traffic(frame);
    let on_window = use_callback(engine.clone(), |window, engine| {
        engine.watch(|watch| watch.window = window)
    });
    // An earlier change would hide the next change or fault.
    let close = action(&dispatch, Action::ShowChange(None));
    use_effect_with((state.sent, state.load_count), |_| move || close.emit(()));
    let (past, past_strip) = use_past_change(frame).unzip();
    let mut disks = use_disks(frame, player.as_ref());
    let mut request = RequestInView::new(frame, player.as_ref());
    if past.is_some() {
        // The history records neither what was on the disks nor any messages.
        disks.clear();
        request.clear_messages();
    }
    let strip = if past.is_some() {
        past_strip
    } else if view.selected().is_some() && !screen.has(Part::Panels) {
        // Details has these buttons in its Nodes tab.
        Some(html! { <NodeActions ..frame.throttled() /> })
    } else if held::is_shown(&state.frame) {
        Some(html! { <HeldMessages ..frame.throttled() /> })
    } else {
        None
    };
    let on_pick = use_callback(dispatch.clone(), |id, dispatch| {
        dispatch.dispatch(Action::Pick(id))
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
    let result = screen
        .has(Part::Inspector)
        .then(|| html! { <ClusterResult ..frame.throttled() /> });
    html! {
        <Ownership
            screen={*screen}
            change={LastChange::new(state, past)}
            selection={Selection::new(state, view)}
            comparison={comparison(frame)}
            reduced_motion={view.reduced_motion}
            {cluster} {disks} {request} {result} {strip} {animator} {on_focus} {on_window} {on_pick}
        >
            <Controls ..frame.throttled() />
        </Ownership>
    }
}

/// Returns the nodes and the keys. Those parts that cost a new layout follow the state only a few
/// times a second.
#[hook]
fn use_cluster(frame: &FrameProps) -> Cluster {
    let FrameProps { state, screen, .. } = frame;
    let (engine, shared) = (use_engine(), use_shared());
    use_effect_with(engine, |engine| engine.watch(|watch| watch.sample = true));
    let sampled = (Throttled(state.clone()), state.sample.clone());
    let nodes = use_memo(
        (sampled.clone(), shared, *screen),
        |((state, _), shared, screen)| {
            let mut nodes = nodes(state, &shared.tags, screen.offers(Feature::Zones));
            if screen.has(Part::Panels) {
                // The node table has a column for this.
                for node in &mut nodes {
                    node.keys.gained = 0;
                }
            }
            nodes
        },
    );
    let key_states = use_memo(sampled, |(state, _)| state.frame.key_states.clone());
    let user_keys = use_memo(Throttled(state.clone()), |state| user_keys(state));
    Cluster {
        ring: state.ownership.clone(),
        nodes,
        sample: state.sample.clone(),
        key_states,
        keys: state.frame.window.clone(),
        user_keys,
        requests: state.nodes.get().map_or(0, |table| table.total.requests),
        names_max: names_max(state),
        is_sloppy: state.frame.health.is_sloppy,
    }
}

#[hook]
fn use_disks(frame: &FrameProps, player: Option<&Player>) -> Disks {
    let state = &frame.state;
    let cards = use_memo(Throttled(state.clone()), |state| cards::of(state));
    let mut disks = Disks {
        has_large_cards: cards::has_large_cards(state),
        hints: state.frame.hints.clone(),
        ..Disks::default()
    };
    // Where the columns name their keys, cards take room from them only during a request.
    let names_keys = !disks.has_large_cards && has_names(state);
    if !names_keys || groups::shows_own_request(frame, player) {
        disks.cards = cards;
        disks.followed = state.frame.followed.as_ref().map(|key| brief(&key.key));
    }
    disks
}

/// Launches the requests of each frame on the canvas.
#[hook]
fn use_traffic(frame: &FrameProps) -> Animator {
    let animator = use_memo((), |()| Animator::default());
    let FrameProps {
        state,
        view,
        screen,
    } = frame.clone();
    let launcher = animator.clone();
    use_effect_with(state.number, move |_| {
        // While keys move, nothing else does.
        let is_moving = state.transfer.as_ref().is_some_and(|it| !it.is_stalled);
        let is_replaying = state.frame.seeking.is_some();
        if !view.reduced_motion && !is_moving && !is_replaying {
            launcher.launch(&state.frame, screen.has(Part::Traffic));
        }
    });
    (*animator).clone()
}

/// Returns the fraction of the copies that the last change moved, and that `hash mod n` would have,
/// if that change is over and altered the number of nodes.
pub(crate) fn compared_shares(state: &EngineState) -> Option<[f64; 2]> {
    if state.transfer.is_some() {
        return None;
    }
    moved_shares(state)
}

/// Returns those fractions, or why there are none, if the comparison is on and would hide no selection.
fn comparison(
    FrameProps {
        state,
        view,
        screen,
    }: &FrameProps,
) -> Option<Result<[f64; 2], &'static str>> {
    let has_selection = view.focus != Focus::Ring || view.past_change.is_some();
    if !view.is_comparing || has_selection {
        return None;
    }
    let frame = &state.frame;
    if !frame.blockers.is_empty() {
        return Some(Err("Nothing to compare while the change is waiting."));
    }
    if frame.health.keys == 0 {
        return Some(Err("Nothing to compare without keys."));
    }
    // After a fault, the result is about that fault, whereas a lesson's text stays with the change.
    let is_outdated = frame.last_action == Some(ActionKind::Fault) && !screen.is_guided();
    Some(match moved_shares(state) {
        Some(shares) if !is_outdated => Ok(shares),
        _ => Err("Nothing to compare until you add or remove a node."),
    })
}

fn moved_shares(state: &EngineState) -> Option<[f64; 2]> {
    let has_modulo_owners = state.sample.get()?.modulo.is_some();
    let entry = state.entries().iter().rfind(|entry| !entry.is_fault())?;
    let has_resized = entry.modulo.before.len() != entry.modulo.after.len();
    if !has_modulo_owners || !has_resized || entry.total() == 0 {
        return None;
    }
    let placements = [&entry.held.ring, &entry.held.modulo];
    Some(placements.map(|held| ratio(held.received(), held.after.iter().sum())))
}

/// Returns the nodes to draw, in id order.
pub(crate) fn nodes(state: &EngineState, tags: &Tags, is_about_zones: bool) -> Vec<Node> {
    let Some(table) = state.nodes.get() else {
        return Vec::new();
    };
    let spreads = state
        .spec
        .get()
        .is_some_and(|spec| spec.settings.get(Setting::Spread) == 1);
    let has_zones = is_about_zones || spreads;
    let has_copies = has_copies(state);
    let keeps_old_copies = has_copies && state.transfer.is_some();
    let last_change = if is_planned(state) || keeps_old_copies {
        // The disks do not show its gains and losses yet.
        None
    } else {
        Change::last(state.entries())
    };
    let serving = match Change::last_of_layout(state.entries()) {
        // Until keys move, the shares of the ring are those from before the change.
        Some(change) if is_planned(state) => Some(change.before),
        _ => state.entries().last(),
    };
    let names = changing_names(state);
    let nodes = table.rows.iter().zip(fair_held(table)).map(|(row, fair)| {
        let (word, tone) = status(row, &state.frame);
        let primaries = keys_now(row, is_planned(state));
        let count = if has_copies || has_names(state) {
            copies_now(row, state, names.as_ref())
        } else {
            primaries
        };
        let changed = last_change
            .map(|change| change.keys_of(row.id))
            .unwrap_or_default();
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
            share: ratio(count, table.total.keys * u64::from(table.effective.0)),
            fair,
            ring_share: serving.and_then(|entry| ring_share(entry, row.id)),
            keys: Keys {
                count,
                primaries: Some(primaries),
                ..changed
            },
            zone: has_zones.then(|| row.zone.to_string()),
        }
    });
    let mut nodes: Vec<Node> = nodes.collect();
    // The table leaves out a node that has passed its name on, but its keys come from somewhere.
    let sampled = state
        .sample
        .get()
        .into_iter()
        .flat_map(|sample| &sample.keys);
    for id in sampled.flat_map(|key| key.former.iter().copied().chain([key.from])) {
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
        ring_share: None,
        keys: Keys::default(),
        zone: None,
    }
}

fn user_keys(state: &EngineState) -> Vec<UserKey> {
    let keys = state.frame.user_keys.iter().map(|key| UserKey {
        name: brief(&key.key),
        token: token(&key.key),
    });
    let hot = state.frame.hot_key.iter().map(|(key, _)| UserKey {
        name: brief(key),
        token: token(key),
    });
    keys.chain(hot).collect()
}
