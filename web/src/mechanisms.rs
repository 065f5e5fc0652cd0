//! Pictures of what goes on inside the cluster, each drawn from the nodes' state at the current time.

mod gossip;
mod load;
mod merkle;
pub(crate) mod versions;

use ringlab_core::ring::NodeId;
use ringlab_core::time::Instant;
use ringlab_sim::internal::engine::protocol::COORDINATOR;
use yew::prelude::*;

use self::gossip::Gossip;
use self::merkle::Merkle;
use crate::engine::nodes::name_of;
use crate::engine::state::{EngineState, Throttled};
use crate::hooks::use_engine;
use crate::ui::prose::prose;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Mechanism {
    /// What the other nodes believe about this one.
    Gossip(NodeId),
    /// This node's Merkle tree, against a peer's.
    Merkle(NodeId),
    /// Each node's requests, beside its keys.
    Load,
    /// The writes to the key of the latest request.
    Versions,
}

impl Mechanism {
    pub(crate) const fn of_node(node: NodeId) -> [Self; 3] {
        [Self::Gossip(node), Self::Merkle(node), Self::Load]
    }

    pub(crate) const fn title(self) -> &'static str {
        match self {
            Self::Gossip(_) => "Gossip",
            Self::Merkle(_) => "Merkle trees",
            Self::Load => "Requests per node",
            Self::Versions => "Version graph",
        }
    }
}

#[derive(PartialEq, Properties)]
pub(crate) struct Props {
    pub mechanism: Mechanism,
    pub state: Throttled,
    pub selected: Option<NodeId>,
    /// Called when the animation of a Merkle repair ends, with that repair's simulated time.
    #[prop_or_default]
    pub on_repaired: Callback<Instant>,
}

#[component]
pub(crate) fn MechanismFigure(props: &Props) -> Html {
    let engine = use_engine();
    use_effect_with(props.mechanism, move |&mechanism| {
        let watch = move |is_on: bool| {
            engine.watch(|watch| match mechanism {
                Mechanism::Gossip(node) => watch.gossip = is_on.then_some(node),
                Mechanism::Merkle(node) => watch.trees = is_on.then_some(node),
                Mechanism::Load | Mechanism::Versions => {}
            })
        };
        watch(true);
        move || watch(false)
    });
    let frame = &props.state.frame;
    let content = props.state.nodes.get().map(|table| match props.mechanism {
        Mechanism::Gossip(_) => html! {
            if let Some(trace) = frame.gossip.clone() {
                <Gossip names={Vec::from_iter(trace.lanes.iter().map(|lane| name(&props.state, lane.node)))} {trace} />
            }
        },
        Mechanism::Merkle(_) => match frame.trees.clone() {
            Some(trees) => html! { <Merkle names={trees.nodes.map(|node| name(&props.state, node))} {trees} on_repaired={&props.on_repaired} /> },
            None if table.effective.0 == 1 => caption("With one copy of each key, there is no other replica to compare with."),
            None => caption("No two trees can be compared yet."),
        },
        Mechanism::Load => load::draw(table, frame, props.selected),
        Mechanism::Versions => versions::draw(&props.state),
    });
    html! { <figure class="mechanism" aria-label={props.mechanism.title()}>{ content }</figure> }
}

fn name(state: &EngineState, node: NodeId) -> String {
    if node == COORDINATOR {
        "Coordinator".to_owned()
    } else {
        name_of(state, node)
    }
}

fn caption(text: &str) -> Html {
    html! { <figcaption>{ prose(text) }</figcaption> }
}
