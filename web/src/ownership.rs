//! The Cluster view's drawings: who owns what, metrics over time, and the path of a request.
//!
//! Ownership is an SVG picture that is redrawn only when the ring, a node's state or the zoom
//! changes. Traffic moves on a canvas behind it, so an ordinary frame touches no DOM.

mod details;
mod gestures;
mod hub;
mod layout;
mod metrics;
mod picture;
mod request;
mod scene;
mod sidebar;
mod stage;
#[cfg(test)]
mod tests;
mod traffic;
mod window;

use std::rc::Rc;

use ringlab::ring::{NodeId, TokenRange};
use ringlab_sim::engine::protocol::Inspection;
use ringlab_sim::lab::protocol::{self, KeyWindow};
use yew::prelude::*;

pub(crate) use self::metrics::TimeCharts;
pub(crate) use self::request::RequestDiagram;
pub(crate) use self::scene::{Node, Pin};
use self::scene::{Ranges, Scene};
use self::sidebar::{Finder, ZoomButtons};
use self::stage::{Distribution, Stage};
pub(crate) use self::traffic::Animator;
use self::window::{Move, Window};
use crate::charts::position;
use crate::engine::state::Section;
use crate::ui::palette::ColourScheme;
use crate::ui::state::Focus;
use crate::ui::widgets::Segments;

/// The expected number of keys in view after zooming to a key.
const KEYS_IN_CLOSE_UP: f64 = 14.0;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Mode {
    Ring,
    Lanes,
    Distribution,
}

#[derive(Clone, PartialEq, Properties)]
pub(crate) struct Props {
    pub ring: Section<protocol::Ownership>,
    /// The members, in id order.
    pub nodes: Rc<Vec<Node>>,
    /// The sources and targets of the transfer in progress.
    pub transfers: Vec<(NodeId, NodeId)>,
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
}

/// Shows ownership as a ring, as lanes or as a distribution, beside its controls and details.
#[component]
pub(crate) fn Ownership(props: &Props) -> Html {
    let mode = use_state_eq(|| Mode::Ring);
    let window = use_reducer_eq(|| Window::WHOLE);
    let ranges = use_memo(props.ring.clone(), |ring| {
        ring.get().map(Ranges::new).unwrap_or_default()
    });
    // The ring whose changes the user has hidden. The next change is highlighted again.
    let dismissed = use_state_eq(|| None);
    let found = use_state_eq(|| None::<Vec<u8>>);
    let on_move = use_callback(window.dispatcher(), |step, window| window.dispatch(step));
    use_effect_with((*window, props.on_window.clone()), |(window, on_window)| {
        on_window.emit(window.tokens())
    });
    let scene = Scene {
        ranges,
        nodes: props.nodes.clone(),
        window: *window,
        selected: match props.focus {
            Focus::Node(node) => Some(node),
            Focus::Ring | Focus::Token(_) => None,
        },
        shows_change: dismissed.as_ref() != Some(&props.ring),
        transfers: props.transfers.clone(),
        keys: props.keys.clone().filter(|_| !window.is_whole()),
        pin: props.pin.clone(),
        scheme: props.scheme,
    };
    let close_up = (KEYS_IN_CLOSE_UP / scene.key_count() as f64).min(0.5);
    let on_find = {
        let (on_focus, on_move, found, mode) = (
            props.on_focus.clone(),
            on_move.clone(),
            found.clone(),
            mode.clone(),
        );
        Callback::from(move |(token, key)| {
            found.set(key);
            on_focus.emit(Focus::Token(token));
            on_move.emit(Move::Show {
                centre: position(token),
                width: close_up,
            });
            if *mode == Mode::Distribution {
                mode.set(Mode::Ring);
            }
        })
    };
    let to_dismiss = scene.shows_change.then(|| props.ring.clone());
    let on_toggle = Callback::from(move |_| dismissed.set(to_dismiss.clone()));
    let options = vec![
        (Mode::Ring, "Ring".into()),
        (Mode::Lanes, "Lanes".into()),
        (Mode::Distribution, "Distribution".into()),
    ];
    let current = *mode;
    html! {
        <section class="ownership" aria-label="Ownership">
            <div class="ownership-tools">
                <Segments<Mode> label="Drawing" {options} value={current} on_change={move |next| mode.set(next)} />
                if current != Mode::Distribution {
                    <ZoomButtons window={*window} {close_up} on_move={&on_move} />
                }
            </div>
            if current == Mode::Distribution {
                <Distribution scene={scene.clone()} on_focus={&props.on_focus} />
            } else {
                <Stage scene={scene.clone()} mode={current} animator={props.animator.clone()} on_focus={&props.on_focus} on_move={&on_move} />
            }
            <div class="ownership-side">
                <Finder on_find={&on_find} />
                if current != Mode::Distribution { { sidebar::change_switch(&scene, on_toggle) } }
                { details::details(props, &scene, found.as_deref(), &on_find, &on_move) }
                if current == Mode::Ring && !props.reduced_motion && scene.named_keys().is_none() && !matches!(props.focus, Focus::Token(_)) { { traffic::legend() } }
            </div>
        </section>
    }
}
