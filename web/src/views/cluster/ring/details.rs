//! The text beside the drawing: the selected range or node, the keys in view, or an overview.

use ringlab_core::ring::TokenRange;
use ringlab_core::ring::hash::{self, Token};
use ringlab_sim::engine::protocol::{Inspection, KeyLoad};
use yew::prelude::*;

use super::panel::Props;
use super::sidebar::{Find, describe};
use crate::charts::figure::Entry;
use crate::format::numbers::{bytes, percent, short_count, token};
use crate::format::text::{self, plural};
use crate::picture::legend;
use crate::picture::scene::{Node, Scene};
use crate::picture::window::Move;
use crate::spans::position;
use crate::state::Focus;
use crate::views::swatch::Swatch;

const KEYS_LISTED: usize = 6;

pub(super) fn details(
    props: &Props,
    scene: &Scene,
    found: Option<&[u8]>,
    on_find: &Find,
    on_move: &Callback<Move>,
) -> Html {
    let inspection = props
        .inspection
        .get()
        .filter(|_| props.focus != Focus::Ring);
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
                { heading(scene, *token, *has_key, found, props.has_details) }
                <div>
                    <h3>{ "Replicas, primary first" }</h3>
                    <ol aria-label="Replicas">{ for owners.iter().filter_map(|&id| scene.node(id)).map(|node| node_row(props, node)) }</ol>
                </div>
                if props.has_details {
                    <div>
                        { range_bounds(*range, &props.on_focus, on_move) }
                        <p>{ format!("{} of the ring, {}, {}", percent(*share), plural(load.keys, "key", "keys"), bytes(load.bytes)) }</p>
                    </div>
                    { key_list(hottest, on_find) }
                }
            </>
        },
        (
            Some(Inspection::Node {
                node,
                hottest,
                tokens,
                tokens_left_out,
            }),
            _,
        ) => html! {
            if let Some(node) = scene.node(*node) {
                <div>
                    <strong translate="no">{ node.title() }</strong>
                    <p>{ format!("Holds {}. Owns {}.", scene.load_of(node), plural(tokens.len() as u64 + u64::from(*tokens_left_out), "range", "ranges")) }</p>
                </div>
                if props.has_details { { key_list(hottest, on_find) } }
            }
        },
        (_, Some(window)) => key_list(&window.keys, on_find),
        _ if props.compared.is_some() => Html::default(),
        _ => overview(scene),
    };
    html! {
        <div class="ownership-details">
            if !scene.window.is_whole() { <output class="muted">{ describe(scene.window) }</output> }
            { body }
        </div>
    }
}

fn heading(scene: &Scene, at: Token, has_key: bool, found: Option<&[u8]>, is_exact: bool) -> Html {
    let in_view = || Some(&*scene.named_keys()?.iter().find(|key| key.token == at)?.key);
    let sampled = || Some(&*scene.dots.all.iter().find(|dot| dot.token == at)?.key);
    let key = found
        .filter(|key| hash::token(key) == at)
        .or_else(in_view)
        .or_else(sampled);
    html! {
        <p role="status">
            if let Some(key) = key {
                <strong translate="no">{ text::key(&String::from_utf8_lossy(key)) }</strong>
                { if has_key { " hashes to " } else { " is not stored. It hashes to " } }
            } else {
                { if is_exact { "Token " } else { "The position " } }
            }
            if is_exact {
                <code translate="no">{ token(at) }</code>
            } else {
                { format!("{} of the way round.", percent(position(at))) }
            }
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

fn overview(scene: &Scene) -> Html {
    html! {
        <>
            <ul class="chart-legend">{ for legend::entries(scene).iter().map(Entry::draw) }</ul>
            <p class="muted">{ "Select a node to change or break it." }{ (!scene.has_few_keys).then_some(" Select a key to follow it round the ring.") }</p>
        </>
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

fn key_list(keys: &[KeyLoad], on_find: &Find) -> Html {
    let rows = keys.iter().take(KEYS_LISTED).map(|key| {
        let (name, target) = (text::key(&String::from_utf8_lossy(&key.key)), (key.token, Some(key.key.clone())));
        html! {
            <li>
                <button type="button" class="ownership-row" title={name.clone()} onclick={on_find.reform(move |_| target.clone())}>
                    <bdi translate="no">{ name }</bdi>
                    <span class="muted">{ short_count(key.requests) }</span>
                </button>
            </li>
        }
    });
    html! { if !keys.is_empty() { <div><h3>{ "Most requested keys here" }</h3><ol>{ for rows }</ol></div> } }
}
