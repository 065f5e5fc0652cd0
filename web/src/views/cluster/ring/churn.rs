//! The switch that lets nodes come and go by themselves. It sends the commands that the buttons do.

use gloo::timers::callback::Timeout;
use ringlab_core::ring::hash::token;
use ringlab_sim::internal::engine::protocol::{ClusterSpec, Command, NewNode};
use ringlab_sim::internal::spec::NODES_MAX;
use yew::prelude::*;

use crate::hooks::{use_dispatch, use_engine};
use crate::route::View;
use crate::state::Action;
use crate::ui::session::use_saved;
use crate::ui::widgets::Switch;
use crate::views::cluster::PanelProps;

/// The pause after a change, in which its last dots land and its result can be read.
const PAUSE_MS: u32 = 2_000;
/// How far the number of nodes may fall below, and rise above, what it was at first.
const FEWER_MAX: usize = 1;
const MORE_MAX: usize = 4;

#[component]
pub(super) fn Churn(PanelProps { state, view, .. }: &PanelProps) -> Html {
    let engine = use_engine();
    let dispatch = use_dispatch();
    // While the switch is on, the run and its number of nodes when it was turned on.
    let (run, started) = (view.run, use_saved("churn", None::<(u64, u64)>));
    let base = started.filter(|it| it.0 == run).map(|it| it.1 as usize);
    // A further change would bury an error, and would make Undo useless.
    let must_stop = state.error.is_some() || state.frame.redoable.is_some();
    let stop = started.setter();
    use_effect_with(must_stop, move |&must_stop| {
        if must_stop {
            stop.set(None);
        }
    });

    let is_watching =
        view.route.view == View::Cluster && !view.playback.paused && view.past_change.is_none();
    let is_due = is_watching && !state.is_busy() && state.transfer.is_none();
    let spec = state.spec.get().cloned();
    let next = base
        .zip(spec.as_ref())
        .filter(|_| is_due)
        .map(|(base, spec)| next_change(spec, base));
    use_effect_with((next, engine.clone()), |(next, engine)| {
        let engine = engine.clone();
        let timer = next
            .clone()
            .map(|command| Timeout::new(PAUSE_MS, move || engine.send(command)));
        move || drop(timer)
    });

    let is_on = base.is_some();
    let on_change = move |is_on: bool| {
        let spec = spec.as_ref().filter(|_| is_on);
        started.set(spec.map(|spec| (run, spec.nodes.len() as u64)));
        if let Some(spec) = spec {
            dispatch.dispatch(Action::Pause(false));
            engine.send(next_change(spec, spec.nodes.len()));
        }
    };
    html! { <Switch label="Let nodes come and go" {is_on} {on_change} /> }
}

/// Chooses a join or a removal from the seed and the nodes, whatever the time.
fn next_change(spec: &ClusterSpec, base: usize) -> Command {
    let nodes = spec.nodes.len();
    let inputs = [spec.seed, spec.next_id.into(), nodes as u64];
    let draw = token(inputs.map(u64::to_le_bytes).as_flattened()).0;
    let storing: Vec<_> = spec
        .nodes
        .iter()
        .filter(|it| it.weight.thousandths() > 0)
        .collect();
    let can_shrink =
        nodes + FEWER_MAX > base && storing.len() > spec.settings.replication().n as usize;
    let can_grow = nodes < NODES_MAX.min(base + MORE_MAX);
    if can_shrink && (!can_grow || draw.is_multiple_of(2)) {
        Command::Remove(vec![storing[(draw / 2 % storing.len() as u64) as usize].id])
    } else {
        Command::Add(vec![NewNode::default()])
    }
}
