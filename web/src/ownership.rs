//! The Cluster view's drawings: who owns what, metrics over time, and the path of a request.
//!
//! Ownership is an SVG picture of the ring with a sample of the keys on it, around a column of the
//! same keys for each node. Traffic moves on a canvas behind it, so a frame touches the DOM only
//! while keys are moving.

mod columns;
mod details;
mod dots;
mod flights;
mod gestures;
mod layout;
mod legend;
mod metrics;
mod picture;
mod request;
mod scene;
mod sidebar;
mod stage;
mod standalone;
#[cfg(test)]
mod tests;
mod traffic;
mod window;

use std::rc::Rc;

use ringlab::ring::TokenRange;
use ringlab_sim::engine::protocol::Inspection;
use ringlab_sim::lab::protocol::{self, KeySample, KeyState, KeyWindow};
use yew::prelude::*;

use self::dots::Dots;
pub(crate) use self::metrics::TimeCharts;
pub(crate) use self::request::RequestDiagram;
use self::scene::{Change, Ranges, Scene};
pub(crate) use self::scene::{Node, Pin, Presence};
use self::sidebar::{Finder, ZoomButtons};
use self::stage::Stage;
pub(crate) use self::standalone::PlacementFigure;
pub(crate) use self::traffic::Animator;
use self::window::{Move, Window};
use crate::charts::position;
use crate::engine::state::Section;
use crate::ui::palette::ColourScheme;
use crate::ui::state::Focus;

/// The expected number of keys in view after zooming to a key.
const KEYS_IN_CLOSE_UP: f64 = 14.0;
/// The stops of a slider for the number of virtual nodes.
pub(crate) const VIRTUAL_NODE_STOPS: &[u32] = &[1, 2, 4, 8, 16, 32, 64, 128, 256, 512, 1_024];

#[derive(Clone, PartialEq, Properties)]
pub(crate) struct Props {
    pub ring: Section<protocol::Ownership>,
    /// The members and the nodes that the last change removed, in id order.
    pub nodes: Rc<Vec<Node>>,
    pub sample: Section<KeySample>,
    pub key_states: Vec<KeyState>,
    /// Whether a change is in progress.
    pub is_changing: bool,
    /// The keys in the range that was last passed to `on_window`.
    pub keys: Option<KeyWindow>,
    pub inspection: Section<Inspection>,
    pub pin: Option<Pin>,
    pub focus: Focus,
    pub scheme: ColourScheme,
    pub reduced_motion: bool,
    pub animator: Animator,
    pub on_focus: Callback<Focus>,
    /// Called with the range in view, or `None` for the whole ring.
    pub on_window: Callback<Option<TokenRange>>,
    /// The controls that change the cluster.
    pub children: Html,
}

/// Shows the ring and its keys, beside its controls and details.
#[component]
pub(crate) fn Ownership(props: &Props) -> Html {
    let window = use_reducer_eq(|| Window::WHOLE);
    let found = use_state_eq(|| None::<Vec<u8>>);
    let on_move = use_callback(window.dispatcher(), |step, window| window.dispatch(step));
    use_effect_with((*window, props.on_window.clone()), |(window, on_window)| {
        on_window.emit(window.tokens())
    });
    let (change, on_change) = use_change(props);
    let scene = use_scene(props, *window, change);
    let close_up = (KEYS_IN_CLOSE_UP / scene.dots.total_keys as f64).min(0.5);
    let on_find = {
        let (on_focus, on_move, found) = (props.on_focus.clone(), on_move.clone(), found.clone());
        Callback::from(move |(token, key)| {
            found.set(key);
            on_focus.emit(Focus::Token(token));
            on_move.emit(Move::Show {
                centre: position(token),
                width: close_up,
            });
        })
    };
    let has_modulo = props
        .sample
        .get()
        .is_some_and(|sample| sample.modulo.is_some());
    html! {
        <section class="ownership" aria-label="Ownership">
            <div class="ownership-tools">
                { props.children.clone() }
                { sidebar::change_switches(&scene, has_modulo && window.is_whole(), &on_change) }
            </div>
            <Stage scene={scene.clone()} animator={props.animator.clone()} on_focus={&props.on_focus} on_move={on_move.clone()} />
            <div class="ownership-side">
                <ZoomButtons window={*window} {close_up} on_move={&on_move} />
                <Finder on_find={&on_find} />
                { details::details(props, &scene, found.as_deref(), &on_find, &on_move) }
                if !props.reduced_motion && props.focus == Focus::Ring && window.is_whole() { { traffic::legend() } }
            </div>
        </section>
    }
}

/// Returns how to show the last change, and a callback for choosing otherwise. Each new change is
/// shown, until it is over and a node has a fault.
#[hook]
fn use_change(props: &Props) -> (Change, Callback<Change>) {
    let choice = use_state_eq(|| None);
    let choose = use_callback(
        (props.ring.clone(), choice.setter()),
        |change, (ring, choice)| {
            choice.set(Some((ring.clone(), change)));
        },
    );
    let gives_way = !props.is_changing && props.nodes.iter().any(Node::is_unreachable);
    use_effect_with((gives_way, choose.clone()), |(gives_way, choose)| {
        if *gives_way {
            choose.emit(Change::Hidden);
        }
    });
    let change = match &*choice {
        _ if props.ring.get().is_none_or(|ring| ring.changed.is_empty()) => Change::Hidden,
        Some((ring, change)) if *ring == props.ring => *change,
        _ => Change::Shown,
    };
    (change, choose)
}

#[hook]
fn use_scene(props: &Props, window: Window, change: Change) -> Scene {
    // Modulo has no ring to zoom into.
    let change = match change {
        Change::Modulo if !window.is_whole() => Change::Shown,
        change => change,
    };
    let ranges = use_memo(props.ring.clone(), |ring| {
        ring.get().map(Ranges::new).unwrap_or_default()
    });
    let dots = use_memo(
        (props.sample.clone(), props.key_states.clone(), change),
        |(sample, states, change)| {
            let dots = sample
                .get()
                .map(|sample| Dots::new(sample, states, *change));
            dots.unwrap_or_default()
        },
    );
    let is_drawn = |node: &&Node| {
        node.presence != Presence::Removed || dots.all.iter().any(|dot| dot.from == node.id)
    };
    Scene {
        ranges,
        nodes: Rc::new(props.nodes.iter().filter(is_drawn).cloned().collect()),
        dots,
        window,
        selected: match props.focus {
            Focus::Node(node) => Some(node),
            Focus::Ring | Focus::Token(_) => None,
        },
        change,
        replays: 0,
        keys: props.keys.clone().filter(|_| !window.is_whole()),
        pin: props.pin.clone(),
        scheme: props.scheme,
        reduced_motion: props.reduced_motion,
        has_tokens: true,
    }
}
