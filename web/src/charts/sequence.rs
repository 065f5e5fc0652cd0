//! A sequence diagram: a lifeline per actor and a row per message.

use yew::{AttrValue, Html, Properties, component, html};

use super::Owner;
use super::figure::{Figure, use_width};
use super::geometry::{Point, polyline, rect};
use super::labels::{label, shorten, widest, width_of};

const HEAD_HEIGHT: f64 = 24.0;
const ROW_HEIGHT: f64 = 24.0;

/// How a message is drawn.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum ArrowKind {
    /// A solid arrow.
    #[default]
    Request,
    /// A dashed arrow.
    Reply,
    /// A line that ends in a cross before it arrives.
    Lost,
}

/// A message, or a note if it goes from an actor to itself.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Arrow {
    /// The sender's index.
    pub from: usize,
    /// The recipient's index.
    pub to: usize,
    /// The text above the arrow.
    pub label: String,
    /// The text in the margin.
    pub time: String,
    /// The style.
    pub kind: ArrowKind,
}

/// Properties of [`SequenceDiagram`].
#[derive(Clone, Debug, PartialEq, Properties)]
pub struct Props {
    /// The caption.
    pub title: AttrValue,
    /// The participants, from left to right.
    pub actors: Vec<Owner>,
    /// The messages, from top to bottom.
    pub arrows: Vec<Arrow>,
    /// Whether to offer SVG and PNG files.
    #[prop_or_default]
    pub export: bool,
}

/// Draws the messages between actors in order.
#[component]
pub fn SequenceDiagram(props: &Props) -> Html {
    let (node, width) = use_width();
    let left = widest(props.arrows.iter().map(|arrow| &arrow.time));
    let pitch = (width - left) / props.actors.len().max(1) as f64;
    let x = |actor: usize| (left + (actor as f64 + 0.5) * pitch).floor() + 0.5;
    let height = HEAD_HEIGHT + (props.arrows.len() as f64 + 0.5) * ROW_HEIGHT;
    let lifelines = props.actors.iter().enumerate().map(|(index, actor)| {
        let name = shorten(&actor.name, pitch - 2.0);
        let room = (width_of(&name) + 16.0).min(pitch - 2.0);
        html! {
            <g style={actor.colour.style()} data-actor={actor.name.clone()}>
                <title>{ &actor.name }</title>
                { polyline("c-lifeline", [(x(index), HEAD_HEIGHT), (x(index), height)]) }
                { rect("c-faded", (x(index) - room / 2.0, 0.0), room, HEAD_HEIGHT) }
                { label("c-strong c-middle", (x(index), HEAD_HEIGHT / 2.0), &name) }
            </g>
        }
    });
    let rows = props.arrows.iter().enumerate().map(|(row, arrow)| {
        let y = HEAD_HEIGHT + (row + 1) as f64 * ROW_HEIGHT - 0.5;
        let text = shorten(&arrow.label, width - left - 12.0);
        let half = width_of(&text) / 2.0 + 6.0;
        let middle = x(arrow.from)
            .midpoint(x(arrow.to))
            .min(width - half)
            .max(left + half);
        html! {
            <g data-arrow={format!("{:?}", arrow.kind)}>
                <title>{ &arrow.label }</title>
                { label("c-start", (0.0, y - 4.0), &arrow.time) }
                if arrow.from == arrow.to {
                    { rect("c-selected", (middle - half, y - 16.0), 2.0 * half, 18.0) }
                    { label("c-strong c-middle", (middle, y - 7.0), &text) }
                } else {
                    { label("c-strong c-middle c-halo", (middle, y - 9.0), &text) }
                    { draw_arrow(arrow.kind, (x(arrow.from), y), x(arrow.to)) }
                }
            </g>
        }
    });
    html! {
        <Figure {node} title={&props.title} summary={summary(props)} size={(width, height)} export={props.export}>
            <g>{ for lifelines }</g>
            <g>{ for rows }</g>
        </Figure>
    }
}

fn draw_arrow(kind: ArrowKind, (from, y): Point, to: f64) -> Html {
    let direction = (to - from).signum();
    if kind == ArrowKind::Lost {
        let end = to - 10.0 * direction;
        let cross = [
            (end - 4.0, y - 4.0),
            (end + 4.0, y + 4.0),
            (end, y),
            (end - 4.0, y + 4.0),
            (end + 4.0, y - 4.0),
        ];
        return polyline(
            "c-line c-lost",
            [(from, y), (end, y)].into_iter().chain(cross),
        );
    }
    let neck = to - 7.0 * direction;
    html! {
        <g class="c-arrow">
            { polyline(if kind == ArrowKind::Reply { "c-line c-dashed" } else { "c-line" }, [(from, y), (neck, y)]) }
            { polyline("c-fill", [(to, y), (neck, y - 3.5), (neck, y + 3.5)]) }
        </g>
    }
}

fn summary(props: &Props) -> String {
    let name = |actor: usize| props.actors.get(actor).map_or("", |actor| &actor.name);
    let sentences = props.arrows.iter().map(|arrow| {
        let (from, to, text) = (name(arrow.from), name(arrow.to), &arrow.label);
        match arrow.kind {
            _ if arrow.from == arrow.to => format!(" {from}: {text}."),
            ArrowKind::Lost => format!(" {from} to {to}, lost: {text}."),
            _ => format!(" {from} to {to}: {text}."),
        }
    });
    format!("Sequence diagram.{}", sentences.collect::<String>())
}
