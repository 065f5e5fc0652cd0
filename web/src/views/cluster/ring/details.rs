//! The text about the selected key, range or node: beside the drawing in Details, and otherwise below it.

use ringlab_core::ring::hash::{self, Token};
use ringlab_core::ring::{NodeId, TokenRange};
use ringlab_sim::internal::engine::protocol::{Inspection, KeyLoad};
use ringlab_sim::internal::lab::protocol::KeySample;
use yew::prelude::*;

use super::panel::Props;
use super::sidebar::{Find, describe};
use crate::charts::figure::Entry;
use crate::format::numbers::{bytes, percent, percent_of, token};
use crate::format::text::{self, plural};
use crate::picture::dots::Dots;
use crate::picture::scene::{Change, Node, Scene};
use crate::picture::walk::explain_skips;
use crate::picture::window::Move;
use crate::picture::{key_state, legend, traffic};
use crate::spans::position;
use crate::state::Focus;
use crate::ui::prose::prose;
use crate::views::cluster::Part;
use crate::views::swatch::Swatch;

const KEYS_LISTED: usize = 6;
const HINT: &str = "Select a key to follow it, or a node to break or change it.";

pub(super) fn details(
    props: &Props,
    scene: &Scene,
    found: Option<&[u8]>,
    on_find: &Find,
    on_move: &Callback<Move>,
) -> Html {
    let inspection = props
        .selection
        .inspection
        .get()
        .filter(|_| props.selection.focus != Focus::Ring);
    let body = match (inspection, &scene.keys) {
        (
            Some(Inspection::Range {
                token,
                has_key,
                range,
                share,
                owners,
                load,
                hottest,
            }),
            _,
        ) => html! {
            <>
                { heading(props, scene, *token, *has_key, found) }
                { replicas(props, scene, owners) }
                <div>
                    { range_bounds(*range, &props.on_focus, on_move) }
                    <p>{ format!("{} of the ring, {}, {}", percent(*share), plural(load.keys, "key", "keys"), bytes(load.bytes)) }</p>
                </div>
                { key_list(props, hottest, on_find) }
            </>
        },
        (Some(Inspection::Node { hottest, .. }), _) => key_list(props, hottest, on_find),
        (_, Some(window)) => key_list(props, &window.keys, on_find),
        _ if matches!(props.comparison, Some(Ok(_))) => Html::default(),
        _ if scene.has_large_cards => {
            html! { <p class="muted">{ "Select a node to break or change it." }</p> }
        }
        _ => html! { <p class="muted">{ HINT }</p> },
    };
    html! {
        <div class="ownership-details">
            if !scene.window.is_whole() { <output class="muted">{ describe(scene.window) }</output> }
            { body }
        </div>
    }
}

/// Explains the selected key below the picture, unless Details does so beside it.
pub(super) fn key_strip(props: &Props, scene: &Scene, found: Option<&[u8]>) -> Option<Html> {
    if props.screen.has(Part::Inspector) || props.selection.pin.is_none() {
        return None;
    }
    let Inspection::Range {
        token,
        has_key,
        owners,
        ..
    } = props.selection.inspection.get()?
    else {
        return None;
    };
    Some(html! {
        <section class="strip key-strip" aria-label="Selected key">
            { heading(props, scene, *token, *has_key, found) }
            { replicas(props, scene, owners) }
        </section>
    })
}

/// Renders the legend below the picture, and then what the selected node holds or else one hint.
pub(super) fn footer(props: &Props, scene: &Scene) -> Html {
    let is_idle = props.selection.focus == Focus::Ring
        && props.strip.is_none()
        && props.request.player.is_none();
    let note = match scene.selected.and_then(|id| scene.node(id)) {
        Some(node) => Some(format!("{} holds {}.", node.title(), scene.load_of(node))),
        None if is_idle => legend::cards(scene).or_else(|| Some(HINT.to_owned())),
        None => None,
    };
    let is_sample = scene.dots.total_keys > Some(scene.dots.all.len() as u64);
    html! {
        <div class="stage-footer">
            <ul class="chart-legend" aria-label="Legend">
                if is_sample { <li>{ legend::scale(scene) }</li> }
                { for legend::entries(scene).iter().map(Entry::draw) }
            </ul>
            { nothing_to_compare(props).unwrap_or_else(|| html! { <p>{ note.map(|note| prose(&note)) }</p> }) }
        </div>
    }
}

/// Renders the legend of Details. It is below the picture, because the column beside that scrolls.
pub(super) fn full_legend(props: &Props, scene: &Scene) -> Html {
    let mut entries = Vec::new();
    let is_comparing = matches!(props.comparison, Some(Ok(_)));
    // The comparison and a zoomed ring have none of these marks.
    if !is_comparing && scene.window.is_whole() {
        entries = legend::entries(scene);
        if props.screen.has(Part::Traffic) && !props.reduced_motion {
            entries.extend(traffic::legend());
        }
    }
    html! {
        <ul class="chart-legend ownership-legend" aria-label="Legend">{ for entries.iter().map(Entry::draw) }</ul>
    }
}

pub(super) fn nothing_to_compare(props: &Props) -> Option<Html> {
    Some(html! { <p class="nothing-to-compare" role="status">{ props.comparison?.err()? }</p> })
}

fn replicas(props: &Props, scene: &Scene, owners: &[NodeId]) -> Html {
    let is_planned = (props.selection.key.as_ref()).is_some_and(|(_, state)| state.is_on_former);
    html! {
        <div class="key-replicas">
            <h3>{ if is_planned { "Replicas after the change" } else { "Replicas, primary first" } }</h3>
            <ol aria-label="Replicas">{ for owners.iter().filter_map(|&id| scene.node(id)).map(|node| node_row(props, node)) }</ol>
        </div>
    }
}

/// Says how the stored key that hashes to `at` is now, and where.
fn present_state(props: &Props, scene: &Scene, at: Token) -> Option<String> {
    if let Some(index) = scene.dots.all.iter().position(|dot| dot.token == at) {
        return Some(key_state::describe(scene, &scene.dots, index));
    }
    let (key, state) = props
        .selection
        .key
        .clone()
        .filter(|(key, _)| key.token == at)?;
    let mut sample = KeySample::default();
    sample.keys.push(key);
    sample.dead.clone_from(&props.cluster.sample.get()?.dead);
    let dots = Dots::of_cluster(
        &sample,
        &[state],
        Change::Hidden,
        props.change.shows_old_owners,
    );
    Some(key_state::describe(scene, &dots, 0))
}

/// Says why the selected key has its replicas.
fn reason(props: &Props, scene: &Scene, is_stored: bool) -> Option<String> {
    let rule = match &scene.pin.as_ref()?.replicas[..] {
        [only] => format!("The next node clockwise is {}", scene.node(*only)?.name),
        all => format!("It belongs to the next {} nodes clockwise", all.len()),
    };
    let moved = props
        .selection
        .last_move
        .as_ref()
        .filter(|_| is_stored)
        .map(|moved| format!(", so it {moved}"));
    Some(format!(
        ". {rule}{}. {}",
        moved.unwrap_or_default(),
        explain_skips(scene).unwrap_or_default()
    ))
}

fn heading(props: &Props, scene: &Scene, at: Token, has_key: bool, found: Option<&[u8]>) -> Html {
    let is_exact = props.screen.has(Part::Inspector);
    let in_view = || Some(&*scene.named_keys()?.iter().find(|key| key.token == at)?.key);
    let sampled = || scene.dots.keys().find(|key| hash::token(key) == at);
    let state = if has_key {
        present_state(props, scene, at)
    } else if scene.dots.lost.contains(&at) {
        Some("is lost".to_owned())
    } else if let Some(leftover) = scene.dots.all.iter().find(|dot| dot.token == at) {
        let holders = leftover.replicas.iter().filter_map(|&id| scene.node(id));
        let holders = text::list(holders.map(Node::title));
        Some(format!(
            "is deleted, but the delete has yet to reach {holders}"
        ))
    } else {
        Some("is not stored".to_owned())
    };
    let verb = state.map_or_else(
        || " hashes to ".to_owned(),
        |it| format!(" {it}. It hashes to "),
    );
    let key = found
        .filter(|key| hash::token(key) == at)
        .or_else(in_view)
        .or_else(sampled);
    html! {
        <p role="status">
            if let Some(key) = key {
                <strong translate="no"><bdi>{ scene.name_of(key) }</bdi></strong>{ prose(&verb) }
            } else {
                { if is_exact { "Token " } else { "The position " } }
            }
            if is_exact {
                <code translate="no">{ token(at) }</code>
            } else {
                { format!("{} of the way round", percent(position(at))) }
            }
            { reason(props, scene, has_key).map(|reason| prose(&reason)) }
        </p>
    }
}

fn range_bounds(range: TokenRange, on_focus: &Callback<Focus>, on_move: &Callback<Move>) -> Html {
    let neighbour = |label: &'static str, symbol: &'static str, target: Token| {
        let (on_focus, on_move) = (on_focus.clone(), on_move.clone());
        let onclick = move |_| {
            on_focus.emit(Focus::Token(target));
            on_move.emit(Move::Reveal(position(target)));
        };
        html! { <button type="button" class="button quiet small" aria-label={label} title={label} {onclick}>{ symbol }</button> }
    };
    html! {
        <div class="ownership-range">
            <code translate="no">{ text::range(&token(range.after), &token(range.to)) }</code>
            { neighbour("Previous range", "‹", range.after) }
            { neighbour("Next range", "›", Token(range.to.0.wrapping_add(1))) }
        </div>
    }
}

fn node_row(props: &Props, node: &Node) -> Html {
    let id = node.id;
    html! {
        <li>
            <button type="button" class="ownership-row" onclick={props.on_focus.reform(move |_| Focus::Node(id))}>
                <Swatch node={id} name={node.name.clone()} />
                <bdi translate="no">{ node.title() }</bdi>
            </button>
        </li>
    }
}

fn key_list(props: &Props, keys: &[KeyLoad], on_find: &Find) -> Html {
    let rows = keys.iter().take(KEYS_LISTED).map(|key| {
        let (name, target) = (text::key(&String::from_utf8_lossy(&key.key)), (key.token, Some(key.key.clone())));
        html! {
            <li>
                <button type="button" class="ownership-row" title={name.clone()} onclick={on_find.reform(move |_| target.clone())}>
                    <bdi translate="no">{ name }</bdi>
                    <span class="muted">{ percent_of(key.requests, props.cluster.requests) }</span>
                </button>
            </li>
        }
    });
    html! { if !keys.is_empty() { <div><h3>{ "Top keys here, by share of requests" }</h3><ol>{ for rows }</ol></div> } }
}
