//! A ring with a few named keys, for the lessons.

use std::rc::Rc;

use yew::{AttrValue, Html, Properties, component, html};

use super::band::Band;
use super::figure::{Entry, Figure, use_width};
use super::geometry::{Point, Projection, circle, polyline};
use super::labels::{LINE_HEIGHT, label, shorten, spread, widest};
use super::{Colour, Owner, Span};
use crate::ui::numbers::percent;

/// A key that is drawn with its name.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct RingKey {
    /// The label.
    pub name: String,
    /// The position, from 0 to 1.
    pub position: f64,
    /// The owner's index.
    pub owner: usize,
    /// Whether to mark the key as having changed owner.
    pub moved: bool,
}

/// Properties of [`RingChart`].
#[derive(Clone, Debug, PartialEq, Properties)]
pub struct Props {
    /// The caption.
    pub title: AttrValue,
    /// The nodes that spans and keys refer to by index.
    pub owners: Vec<Owner>,
    /// The ranges, ascending.
    pub ranges: Rc<Vec<Span>>,
    /// Up to about two dozen keys.
    #[prop_or_default]
    pub keys: Vec<RingKey>,
    /// Lines of text for the middle of a ring. The first is large.
    #[prop_or_default]
    pub centre: Vec<String>,
    /// The greatest height of a ring in pixels.
    #[prop_or(360.0)]
    pub height: f64,
}

impl Props {
    fn colour(&self, owner: usize) -> Colour {
        self.owners
            .get(owner)
            .map_or(Colour::Muted, |owner| owner.colour)
    }

    fn sorted_keys(&self) -> Vec<&RingKey> {
        let mut keys: Vec<_> = self.keys.iter().collect();
        keys.sort_by(|one, other| one.position.total_cmp(&other.position));
        keys
    }
}

struct Layout {
    projection: Projection,
    levels: (f64, f64),
    height: f64,
    annotations: Html,
}

/// Draws ranges to scale, with optional keys.
#[component]
pub fn RingChart(props: &Props) -> Html {
    let (node, width) = use_width();
    let Layout {
        projection,
        levels,
        height,
        annotations,
    } = ring(props, width);
    let band = Band {
        projection,
        levels,
        colour: &|owner| props.colour(owner),
    };
    html! {
        <Figure {node} title={&props.title} summary={summary(props)} size={(width, height)} export=false legend={legend(props)}>
            { band.draw(&props.ranges, None) }
            { annotations }
        </Figure>
    }
}

fn summary(props: &Props) -> String {
    let keys = props.keys.iter().filter_map(|key| {
        let verb = if key.moved { "moved to" } else { "is on" };
        Some(format!(
            " {} {verb} {}.",
            key.name,
            props.owners.get(key.owner)?.name
        ))
    });
    format!(
        "Ranges by owner. {}{}",
        props.centre.join(" "),
        keys.collect::<String>()
    )
}

fn legend(props: &Props) -> Vec<Entry> {
    let entries = props.owners.iter().enumerate().map(|(index, owner)| {
        let share = props
            .ranges
            .iter()
            .filter(|span| span.owner == index)
            .fold(0.0, |sum, span| sum + span.width());
        let share = if props.ranges.is_empty() {
            String::new()
        } else {
            percent(share)
        };
        Entry::new("●", owner.colour, format!("{} {share}", owner.name))
    });
    let mut entries: Vec<_> = entries.collect();
    if props.keys.iter().any(|key| key.moved) {
        entries.push(Entry::new("◎", Colour::Muted, "Moved key"));
    }
    entries
}

fn ring(props: &Props, width: f64) -> Layout {
    let room = widest(props.keys.iter().map(|key| &key.name)).min(width * 0.2);
    let margin = if props.keys.is_empty() { 4.0 } else { 30.0 };
    let radius = ((width / 2.0 - room).min(props.height / 2.0) - margin).max(24.0);
    let centre = (width / 2.0, radius + margin);
    let projection = Projection { centre, gap: 0.0 };
    let inner = radius * 0.8;
    let keys = props.sorted_keys();
    let (right, left) = keys.split_at(keys.partition_point(|key| key.position < 0.5));
    let left: Vec<_> = left.iter().rev().copied().collect();
    let draw_side = |keys: &[&RingKey], side: f64, class| -> Html {
        let reach = radius + 22.0;
        let mut rows: Vec<_> = keys
            .iter()
            .map(|key| projection.point(key.position, reach).1)
            .collect();
        spread(&mut rows, LINE_HEIGHT, (8.0, 2.0 * centre.1 - 8.0));
        let drawn = keys.iter().zip(rows).map(|(key, y)| {
            let x = centre.0 + side * (reach.powi(2) - (y - centre.1).powi(2)).max(0.0).sqrt();
            let name = label(class, (x + side * 3.0, y), &shorten(&key.name, room));
            draw_key(
                props,
                key,
                [projection.point(key.position, radius + 8.0), (x, y)],
                name,
            )
        });
        drawn.collect()
    };
    let top = centre.1 - 8.0 * props.centre.len().saturating_sub(1) as f64;
    let lines = props
        .centre
        .iter()
        .enumerate()
        .map(|(row, line)| match row {
            0 => label("c-large c-middle", (centre.0, top), line),
            _ => label(
                "c-middle",
                (centre.0, top + 4.0 + 16.0 * row as f64),
                &shorten(line, 2.0 * inner),
            ),
        });
    let annotations = html! {
        <g>
            { draw_side(right, 1.0, "c-strong") }{ draw_side(&left, -1.0, "c-strong c-end") }{ for lines }
        </g>
    };
    Layout {
        projection,
        levels: (radius, inner),
        height: 2.0 * centre.1,
        annotations,
    }
}

/// Draws a key's dot at the start of `leader`, which points to its name.
fn draw_key(props: &Props, key: &RingKey, leader: [Point; 2], name: Html) -> Html {
    let owner = props.owners.get(key.owner).map_or("", |owner| &owner.name);
    html! {
        <g style={props.colour(key.owner).style()} data-key={key.name.clone()} data-moved={key.moved.to_string()}>
            <title>{ format!("{}: {owner}", key.name) }</title>
            { polyline("c-axis", leader) }
            { circle("c-fill", leader[0], 4.5) }
            if key.moved { { circle("c-cursor", leader[0], 7.0) } }
            { name }
        </g>
    }
}
