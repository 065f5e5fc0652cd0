//! The picture of the cluster, beside its controls and the details of the selection.

use gloo::timers::callback::Timeout;
use ringlab_core::ring::TokenRange;
use ringlab_core::ring::hash::token;
use yew::prelude::*;

use super::details;
use super::groups::{Cluster, Disks, LastChange, RequestInView, Selection};
use super::sidebar::{Finder, Found, ZoomButtons};
use crate::picture::dots::Dots;
use crate::picture::scene::{Change, KeysInView, Ranges, Scene, drawn_nodes};
use crate::picture::side_by_side::SideBySide;
use crate::picture::stage::Stage;
use crate::picture::window::{Move, Window};
use crate::picture::{Animator, Node, Pin};
use crate::spans::position;
use crate::state::Focus;
use crate::ui::session::{self, use_saved};
use crate::ui::widgets::Switch;
use crate::views::cluster::{Part, Screen};

/// The expected number of keys in view after zooming to a key.
const KEYS_IN_CLOSE_UP: f64 = 14.0;
/// How long a change stays highlighted once it is over. Its dots have landed by then.
const LINGER_MS: u32 = 4_500;
/// The part of the session with the range in view.
const ZOOM: &str = "zoom";

#[derive(Clone, PartialEq, Properties)]
pub(super) struct Props {
    pub screen: Screen,
    pub cluster: Cluster,
    pub disks: Disks,
    pub change: LastChange,
    pub request: RequestInView,
    pub selection: Selection,
    /// The fraction of the keys that the last change moved and that `hash mod n` would have, or why
    /// there is nothing to compare. `None` unless the two are to be shown side by side.
    pub comparison: Option<Result<[f64; 2], &'static str>>,
    /// The result of the last action, which gives way to the details of a key or a range.
    pub result: Option<Html>,
    pub reduced_motion: bool,
    pub animator: Animator,
    pub on_focus: Callback<Focus>,
    /// Called with the range in view, or `None` for the whole ring.
    pub on_window: Callback<Option<TokenRange>>,
    /// Called with the id of an envelope.
    pub on_pick: Callback<u32>,
    /// Controls that take the place of the line below the picture.
    pub strip: Option<Html>,
    /// The controls that change the cluster.
    pub children: Html,
}

/// Shows the ring and its keys, beside its controls and details.
#[component]
pub(super) fn Ownership(props: &Props) -> Html {
    let has_inspector = props.screen.has(Part::Inspector);
    let window = use_reducer_eq(|| session::get_value(ZOOM).unwrap_or(Window::WHOLE));
    session::set_value(ZOOM, &*window);
    let found = use_saved("found-key", None::<Vec<u8>>);
    let on_move = use_callback(window.dispatcher(), |step, window| window.dispatch(step));
    use_effect_with((*window, props.on_window.clone()), |(window, on_window)| {
        on_window.emit(window.tokens())
    });
    use_effect_with(
        (has_inspector, on_move.clone()),
        |(has_inspector, on_move)| {
            if !has_inspector {
                on_move.emit(Move::Reset);
            }
        },
    );
    let (change, on_change) = use_change(props);
    let named = if has_inspector {
        found.as_deref()
    } else {
        props.selection.typed.as_deref()
    };
    let scene = use_scene(props, *window, change, named);
    let scene = props.change.past.clone().unwrap_or(scene);
    let close_up = (KEYS_IN_CLOSE_UP / scene.dots.total_keys.unwrap_or(0) as f64).min(0.5);
    let on_type = props.on_focus.reform({
        let found = found.setter();
        move |typed: Option<Found>| {
            let (token, key) = typed.unzip();
            found.set(key.flatten());
            token.map_or(Focus::Ring, Focus::Token)
        }
    });
    // The whole ring already has the names of a few keys, and their owners.
    let found_width = if scene.has_names() { 1.0 } else { close_up };
    let on_find = on_move.reform({
        let on_type = on_type.clone();
        move |(token, key)| {
            on_type.emit(Some((token, key)));
            Move::Show {
                centre: position(token),
                width: found_width,
            }
        }
    });
    let compared = props.comparison.and_then(Result::ok);
    let on_select = use_callback(props.on_focus.clone(), |node, on_focus| {
        on_focus.emit(Focus::Node(node))
    });
    let on_show = on_change.reform(|is_on| if is_on { Change::Shown } else { Change::Hidden });
    html! {
        <section class="ownership" aria-label="Ownership">
            <div class="ownership-tools">
                { props.children.clone() }
                if has_inspector { { details::nothing_to_compare(props) } }
                if has_inspector && props.change.began.is_some() && compared.is_none() {
                    <Switch label="Show the last change" is_on={change == Change::Shown} on_change={on_show} />
                }
            </div>
            <Stage
                scene={scene.clone()}
                hints={props.disks.hints.clone()}
                player={props.request.player.clone()}
                hidden={compared.is_some()}
                animator={props.animator.clone()}
                on_focus={&props.on_focus}
                on_move={has_inspector.then(|| on_move.clone())}
                cards={&props.disks.cards}
                envelopes={props.request.envelopes.clone()}
                tally={props.request.tally}
                on_pick={&props.on_pick}
                strip={props.strip.clone().or_else(|| details::key_strip(props, &scene, named))}
                footer={(!has_inspector).then(|| details::footer(props, &scene))}
            />
            if let Some(moved) = compared {
                <SideBySide
                    ranges={scene.ranges.clone()}
                    nodes={props.cluster.nodes.clone()}
                    sample={props.cluster.sample.clone()}
                    names_max={props.cluster.names_max}
                    reduced_motion={props.reduced_motion}
                    {moved} {on_select}
                />
            }
            if has_inspector {
                <div class="ownership-side">
                    <ZoomButtons window={*window} {close_up} on_move={&on_move} />
                    <Finder {on_type} on_find={&on_find} />
                    if matches!(props.selection.focus, Focus::Ring | Focus::Node(_)) && window.is_whole() { { props.result.clone() } }
                    { details::details(props, &scene, named, &on_find, &on_move) }
                </div>
                { details::full_legend(props, &scene) }
            }
        </section>
    }
}

/// Returns how to show the last change, and a callback for choosing otherwise. Each new change is
/// shown until shortly after it is over, or until there is a fault or a request to show instead.
#[hook]
fn use_change(props: &Props) -> (Change, Callback<Change>) {
    let choice = use_state_eq(|| None);
    let began = props
        .change
        .began
        .map(|began| (began, props.cluster.ring.clone()));
    let choose = use_callback(
        (began.clone(), choice.setter()),
        |change, (began, choice)| {
            choice.set(Some((began.clone(), change)));
        },
    );
    let chosen = (*choice)
        .clone()
        .filter(|(of, _)| *of == began)
        .map(|(_, change)| change);
    let has_news =
        props.request.player.is_some() || props.cluster.nodes.iter().any(Node::is_unreachable);
    let is_over = began.is_some() && !props.change.is_running;
    use_effect_with(
        (is_over && has_news, choose.clone()),
        |(gives_way, choose)| {
            if *gives_way {
                choose.emit(Change::Hidden);
            }
        },
    );
    let fades = is_over && chosen.is_none();
    use_effect_with((fades, choose.clone()), |(fades, choose)| {
        let choose = choose.clone();
        let timer = fades.then(|| Timeout::new(LINGER_MS, move || choose.emit(Change::Hidden)));
        move || drop(timer)
    });
    let change = match began {
        // A request's step can go back to a change that is over by now.
        Some(_) if props.change.is_running && props.request.player.is_some() => Change::Shown,
        Some(_) => chosen.unwrap_or(Change::Shown),
        None => Change::Hidden,
    };
    (change, choose)
}

#[hook]
fn use_scene(props: &Props, window: Window, change: Change, found: Option<&[u8]>) -> Scene {
    let ranges = use_memo(props.cluster.ring.clone(), |ring| {
        ring.get().map(Ranges::new).unwrap_or_default()
    });
    let dots = use_memo(
        (
            props.cluster.sample.clone(),
            props.cluster.key_states.clone(),
            change,
            props.change.shows_old_owners,
        ),
        |(sample, states, change, shows_old_owners)| {
            let dots = |sample| Dots::of_cluster(sample, states, *change, *shows_old_owners);
            sample.get().map(dots).unwrap_or_default()
        },
    );
    let pin = props.selection.pin.clone().map(|pin| Pin {
        key: found
            .filter(|key| token(key) == pin.token)
            .map(|key| String::from_utf8_lossy(key).into_owned()),
        ..pin
    });
    let has_inspector = props.screen.has(Part::Inspector);
    Scene {
        ranges,
        nodes: drawn_nodes(&props.cluster.nodes, &dots),
        dots,
        window,
        selected: match props.selection.focus {
            Focus::Node(node) => Some(node),
            Focus::Ring | Focus::Token(_) => None,
        },
        change,
        replays: 0,
        keys: (props.cluster.keys.clone().filter(|_| !window.is_whole())).map(|window| {
            KeysInView {
                total_keys: window.total_keys,
                keys: window.keys,
            }
        }),
        pin,
        reduced_motion: props.reduced_motion,
        has_tokens: true,
        is_sloppy: props.cluster.is_sloppy,
        has_corner_control: props.screen.has(Part::KeySwitch) && !has_inspector,
        shows_counts: true,
        has_actors: !has_inspector || props.request.player.is_some() || props.strip.is_some(),
        has_large_cards: props.disks.has_large_cards,
        followed: props.disks.followed.clone(),
        user_keys: props.cluster.user_keys.clone(),
        names_max: props.cluster.names_max,
        capacity: 0,
    }
}
