//! The controls beside the ring: adding and removing a node, and the numbers of virtual nodes and copies.

use ringlab_core::ring::NodeId;
use ringlab_sim::internal::engine::protocol::{
    ClusterSpec, Command, NewNode, NodeRow, NodeTable, Setting, Subject, WAITING_MAX,
};
use ringlab_sim::internal::lab::protocol::Control;
use ringlab_sim::internal::spec::VIRTUAL_NODES_MAX;
use yew::prelude::*;

use super::churn::Churn;
use super::compared_shares;
use super::key_switch::KeySwitch;
use crate::engine::EngineHandle;
use crate::engine::nodes::present;
use crate::engine::state::EngineState;
use crate::format::numbers::{count, parse_integer};
use crate::hooks::{Dispatch, use_dispatch, use_engine};
use crate::setup::{COPIES_MAX, NEW, keep_copies};
use crate::state::{Action, Panel};
use crate::ui::dom::open_fragment;
use crate::ui::text_field::inline_error;
use crate::ui::widgets::{Slider, Switch};
use crate::views::cluster::faults::is_leaving;
use crate::views::cluster::playback::{history_button, play_button};
use crate::views::cluster::{Feature, PanelProps, Part};
use crate::views::field::Field;

/// The most nodes whose ring is rebuilt quickly enough to follow the slider while it is dragged.
const LIVE_NODES_MAX: usize = 64;

/// The stops of a slider for the number of virtual nodes.
const VIRTUAL_NODE_STOPS: &[u32] = &[1, 2, 4, 8, 16, 32, 64, 128, 256, 512, 1_024];
const COPIES: &[u32] = &[1, 2, 3, 4, COPIES_MAX];

#[component]
pub(super) fn Controls(panel: &PanelProps) -> Html {
    let PanelProps {
        state,
        view,
        screen,
    } = panel;
    let (engine, dispatch) = (use_engine(), use_dispatch());
    let (Some(table), Some(spec)) = (state.nodes.get(), state.spec.get()) else {
        return Html::default();
    };
    let staying = staying_nodes(table, state);
    html! {
        <>
            <div class="membership">
                if screen.offers(Feature::Membership) && view.allows(add_node()) {
                    { membership_buttons(panel, &staying, &engine) }
                }
                if screen.has(Part::Overview) {
                    { run_buttons(panel, &engine, &dispatch) }
                } else if screen.has(Part::Guide) && view.playback.paused {
                    // A lesson has no Pause button, but the keyboard and Details can stop time.
                    { play_button(true, &dispatch) }
                }
                { inline_error("ring-error", refusal(panel).as_ref()) }
            </div>
            if screen.has(Part::KeySwitch) { <KeySwitch /> }
            <div class="ring-settings">
                if screen.offers(Feature::VirtualNodes) && view.allows(Command::VirtualNodes(1)) {
                    { virtual_nodes_slider(panel, spec, staying.len(), &engine) }
                }
                if screen.offers(Feature::Copies) { { copies_slider(state, spec, &engine) } }
                if screen.offers(Feature::Spread) { { spread_switch(spec, &engine) } }
                if screen.offers(Feature::Compare) || view.is_comparing {
                    <div class="compare-switch">{ compare_switch(panel, &dispatch) }</div>
                }
            </div>
        </>
    }
}

fn add_node() -> Command {
    Command::Add(vec![NewNode::default()])
}

/// Returns the nodes that are not leaving, and that the user has not just asked to remove.
fn staying_nodes<'a>(table: &'a NodeTable, state: &EngineState) -> Vec<&'a NodeRow> {
    let is_staying = |row: &&NodeRow| {
        let removal = Subject::Removal(vec![row.id]);
        !is_leaving(row) && state.pending.get(&removal).is_none()
    };
    present(table).filter(is_staying).collect()
}

/// Returns the node that Remove node removes: the selected one, or else the newest.
fn node_to_remove<'a>(staying: &[&'a NodeRow], selected: Option<NodeId>) -> Option<&'a NodeRow> {
    if staying.len() < 2 {
        // A cluster keeps its last node.
        return None;
    }
    let selected = staying.iter().find(|row| Some(row.id) == selected);
    selected.or(staying.last()).copied()
}

fn membership_buttons(panel: &PanelProps, staying: &[&NodeRow], engine: &EngineHandle) -> Html {
    let leaver = node_to_remove(staying, panel.view.selected());
    let is_queue_full = panel.state.waiting as usize >= WAITING_MAX;
    let on_add = (!is_queue_full).then(|| engine.on_click(add_node()));
    let on_remove = match leaver {
        Some(row) if !is_queue_full => Some(engine.on_click(Command::Remove(vec![row.id]))),
        _ => None,
    };
    // In a lesson, the primary button is on its card.
    let emphasis = (!panel.screen.is_guided()).then_some("primary");
    let title = leaver.map(|row| format!("Remove {}", row.name));
    html! {
        <>
            <button class={classes!("button", emphasis)} aria-disabled={is_queue_full.to_string()} onclick={on_add}>
                { "Add node" }
            </button>
            <button class="button" aria-disabled={on_remove.is_none().to_string()} {title} onclick={on_remove}>
                { "Remove node" }
            </button>
        </>
    }
}

/// Renders the controls of the run as a whole, which Details has in its timeline.
fn run_buttons(panel: &PanelProps, engine: &EngineHandle, dispatch: &Dispatch) -> Html {
    html! {
        <>
            { history_button("Undo", panel.undoable(), panel.view.undo(), engine) }
            if let Some(undone) = &panel.state.frame.redoable {
                { history_button("Redo", Some(undone), Control::Redo, engine) }
            }
            { play_button(panel.view.playback.paused, dispatch) }
            <Churn ..panel.clone() />
            <button class="link start-over" onclick={|_| open_fragment(NEW)}>{ "Start over" }</button>
        </>
    }
}

/// Returns why the engine refused what one of these controls asked for.
fn refusal(
    PanelProps {
        state,
        view,
        screen,
    }: &PanelProps,
) -> Option<AttrValue> {
    let refusals = &state.refusals;
    let membership = refusals
        .reason(&Subject::NewNodes)
        .or_else(|| refusals.departure());
    // The Nodes tab shows these refusals itself.
    if membership.is_some() && !view.shows(Panel::Nodes) {
        return membership;
    }
    let virtual_nodes = refusals.reason(&Subject::VirtualNodes);
    // In Details, the number of copies is in the Settings tab.
    if virtual_nodes.is_some() || screen.has(Part::Panels) {
        return virtual_nodes;
    }
    refusals.reason(&Subject::Setting(Setting::N))
}

/// Returns a number that the user has set and the engine has yet to confirm. A slider shows it, so
/// that it does not jump back meanwhile.
fn unconfirmed(state: &EngineState, subject: &Subject) -> Option<u32> {
    state.pending.get(subject)?.parse().ok()
}

fn virtual_nodes_slider(
    panel: &PanelProps,
    spec: &ClusterSpec,
    nodes: usize,
    engine: &EngineHandle,
) -> Html {
    let value = unconfirmed(&panel.state, &Subject::VirtualNodes)
        .or(panel.state.frame.queued_virtual_nodes)
        .unwrap_or(spec.settings.virtual_nodes);
    // Released challenges charge for each stop of the slider.
    let charges_each_stop = panel.view.attempt().is_some_and(|it| it.is_released);
    let follows_drag = nodes <= LIVE_NODES_MAX && !charges_each_stop;
    let amend = |count| Control::Amend(Command::VirtualNodes(count).into());
    let on_drag = follows_drag.then(|| engine.callback(amend));
    let on_change = engine.callback(Command::VirtualNodes);
    let on_commit = Callback::from({
        let on_change = on_change.clone();
        move |text: String| {
            on_change.emit(parse_integer(text.trim(), 1, VIRTUAL_NODES_MAX)?);
            Ok(())
        }
    });
    let label = "Virtual nodes per node";
    let format = |value: u32| count(value.into());
    html! {
        <div class="virtual-nodes form-line">
            <Slider {label} stops={VIRTUAL_NODE_STOPS} {value} {format} {on_drag} {on_change} />
            if panel.screen.has(Part::Inspector) {
                <Field id="virtual-nodes" {label} hide_label=true is_number=true value={value.to_string()} {on_commit} />
            }
        </div>
    }
}

fn copies_slider(state: &EngineState, spec: &ClusterSpec, engine: &EngineHandle) -> Html {
    let value =
        unconfirmed(state, &Subject::Setting(Setting::N)).unwrap_or(spec.settings.replication().n);
    let format = |value: u32| value.to_string();
    let on_change = engine.callback(keep_copies);
    html! { <Slider label="Copies of each key" stops={COPIES} {value} {format} {on_change} /> }
}

fn spread_switch(spec: &ClusterSpec, engine: &EngineHandle) -> Html {
    let is_on = spec.settings.get(Setting::Spread) == 1;
    let on_change =
        engine.callback(|is_on: bool| Command::Set(vec![(Setting::Spread, is_on.into())]));
    html! { <Switch label="Spread copies over zones" {is_on} {on_change} /> }
}

/// Renders the switch once it is of use. It stays while it is on, so that it can be turned off.
fn compare_switch(panel: &PanelProps, dispatch: &Dispatch) -> Option<Html> {
    let is_on = panel.view.is_comparing;
    let has_subject = if panel.screen.is_guided() {
        // A step ends when the switch is turned on, so its figures must be ready.
        compared_shares(&panel.state).is_some()
    } else {
        // The history can compare any entry after its start.
        panel.state.entries().len() > 1
    };
    let dispatch = dispatch.clone();
    let on_change = move |is_on| dispatch.dispatch(Action::Compare(is_on));
    (is_on || has_subject)
        .then(|| html! { <Switch label="Compare with hash mod n" {is_on} {on_change} /> })
}
