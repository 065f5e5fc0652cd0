//! Draws what each node's disk holds for the followed key. The cards are HTML, so that their text wraps.

mod fit;

use ringlab_core::ring::NodeId;
use yew::{Html, classes, html};

pub(super) use self::fit::{Needs, height_of};
use self::fit::{Room, detail_size};
use super::columns::node_style;
use super::layout::Layout;
use super::scene::{Node, Scene};
use crate::ui::prose::prose;
use crate::ui::size::rem;

/// The narrowest column, in pixels, that can hold a card. Any narrower, and the note "missing" is clipped.
pub(super) const PITCH_MIN: f64 = 44.0;
/// The widest that a card in a row gets.
const ROW_PITCH_MAX: f64 = 68.0;
const VERSIONS_MAX: usize = 4;

#[derive(Clone, Debug, PartialEq)]
pub(crate) struct NodeCards {
    pub node: NodeId,
    /// Its copy as a replica, and any hint. Empty if the key does not belong on it.
    pub cards: Vec<Card>,
    /// Shown only on a large card.
    pub footer: String,
}

#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Card {
    pub state: CardState,
    /// Each version's number, if it is known, its value or `None` for a deletion, and its label.
    pub versions: Vec<(Option<u32>, Option<String>, String)>,
    pub note: String,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum CardState {
    Current,
    Stale,
    /// Another node has the key.
    Missing,
    /// No node has it, or no key is followed.
    Empty,
    Hint,
}

pub(crate) fn draw(scene: &Scene, layout: &Layout, nodes: &[NodeCards]) -> Option<Html> {
    let columns = layout.columns.as_ref().filter(|_| !nodes.is_empty())?;
    let is_in_row = columns.pitch < PITCH_MIN;
    let is_large = scene.has_large_cards && !is_in_row;
    let is_shown = |cards: &&NodeCards| !is_in_row || !cards.cards.is_empty();
    let shown = nodes.iter().filter(is_shown);
    let row_width = columns.row_width;
    let count = shown.clone().count() as f64;
    let pitch = if is_in_row {
        (row_width / count).clamp(PITCH_MIN, ROW_PITCH_MAX)
    } else {
        columns.pitch
    };
    let room = Room {
        // A narrow card takes its whole column.
        width: (pitch * 0.94).max(pitch.min(48.0)),
        height: columns.card_room,
        font_size: if is_large {
            (pitch * 0.17).min(34.0)
        } else {
            (pitch * 0.14).min(15.0)
        },
        has_name: is_large || is_in_row,
        has_footer: is_large,
    };
    let size = room.font_size_for(nodes);
    let items = shown.clone().filter_map(|cards| {
        let index = scene.index_of(cards.node)?;
        let line_limit = room.line_limit(cards, size);
        Some(item(
            scene,
            &scene.nodes[index],
            cards,
            columns.xs[index],
            line_limit,
        ))
    });
    let kind = match (is_in_row, is_large) {
        (true, _) => "in-row",
        (false, true) => "large",
        (false, false) => "compact",
    };
    // A short row stands as near to its own columns as it can.
    let own_xs = shown.filter_map(|cards| Some(columns.xs[scene.index_of(cards.node)?]));
    let centre = layout.projection.centre.0;
    let slack = (row_width - pitch * count).max(0.0) / 2.0;
    let middle = (own_xs.sum::<f64>() / count)
        .max(centre - slack)
        .min(centre + slack);
    let lengths = [
        ("width", room.width),
        ("room", room.height),
        ("value", size),
        ("detail", detail_size(size)),
        ("baseline", columns.baseline),
        ("middle", middle),
        ("row", row_width),
    ];
    let style = lengths
        .map(|(name, length)| format!("--{name}: {};", rem(length)))
        .concat();
    let label = match &scene.followed {
        Some(key) => format!("Copies of “{key}”"),
        None => "Disks".to_owned(),
    };
    Some(
        html! { <ul class={classes!("cards", kind)} {style} aria-label={label}>{ for items }</ul> },
    )
}

/// Draws the cards of the node at `x`. Their values share `line_limit` lines, if there is one.
fn item(
    scene: &Scene,
    node: &Node,
    NodeCards { cards, footer, .. }: &NodeCards,
    x: f64,
    line_limit: Option<usize>,
) -> Html {
    let is_selected = scene.selected == Some(node.id);
    let has_value = cards
        .iter()
        .flat_map(|card| &card.versions)
        .any(|version| version.1.is_some());
    let versions: usize = cards
        .iter()
        .map(|card| card.versions.len().min(VERSIONS_MAX))
        .sum();
    // Without a line for each, the note still counts the siblings.
    let versions_max = line_limit.unwrap_or(VERSIONS_MAX).min(VERSIONS_MAX);
    let lines = (line_limit.unwrap_or(0) / versions.max(1)).max(1);
    let class = classes!(
        node.is_unreachable().then_some("unreachable"),
        is_selected.then_some("selected"),
        line_limit.map(|_| "tight"),
    );
    let style = format!(
        "left: {}; --lines: {lines}; {}",
        rem(x),
        node_style(node.id)
    );
    html! {
        <li key={node.id.0} {class} {style} data-card={node.name.clone()} data-holder={has_value.then(|| node.name.clone())}>
            <span class="card-node" translate="no">{ &node.name }{ " " }</span>
            <div class="card-body">
                if cards.is_empty() {
                    <p class="copy" data-state="none"><span class="copy-note">{ "not a replica" }</span></p>
                } else {
                    { cards.iter().map(|it| card(it, versions_max)).collect::<Html>() }
                }
            </div>
            <span class="card-footer">{ " " }{ footer }</span>
        </li>
    }
}

fn card(card: &Card, versions_max: usize) -> Html {
    let state = match card.state {
        CardState::Current => "current",
        CardState::Stale => "stale",
        CardState::Missing => "missing",
        CardState::Empty => "empty",
        CardState::Hint => "hint",
    };
    let versions = card.versions.iter().take(versions_max).enumerate().map(|(index, (number, value, label))| {
        html! {
            // A new element announces itself with an animation.
            <span key={number.map_or(-(index as i64), i64::from)} class="version">
                if let Some(value) = value { <bdi translate="no">{ value }</bdi> } else { <i>{ "deleted" }</i> }
                <small>{ format!(" {label} ") }</small>
            </span>
        }
    });
    html! {
        <p class="copy" data-state={state}>
            <span class="versions">{ for versions }</span>
            <span class="copy-note">{ prose(&card.note) }</span>
        </p>
    }
}
