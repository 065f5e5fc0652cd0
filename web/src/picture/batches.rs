//! Draws all the dots that look alike as one path, which keeps the document small.

use ringlab_core::internal::sorted::SortedMap;

use yew::prelude::*;

use super::dots::Look;
use crate::charts::Colour;
use crate::charts::geometry::{Path, Point, px};

pub(super) struct Batches {
    radius: f64,
    points: SortedMap<(Look, Colour), Vec<Point>>,
}

impl Batches {
    pub(super) fn new(radius: f64) -> Self {
        Self {
            radius,
            points: SortedMap::new(),
        }
    }

    pub(super) fn add(&mut self, paint: (Look, Colour), at: Point) {
        self.points.entry(paint).or_default().push(at);
    }

    /// Draws the dots. Those that stand out are enlarged by the factor `emphasis`.
    pub(super) fn draw(self, emphasis: f64) -> Html {
        let batches = self.points.into_iter().map(|((look, colour), points)| {
            let key = format!("{look:?} {colour:?}");
            html! { <Batch {key} {look} {colour} {points} radius={self.radius} {emphasis} /> }
        });
        batches.collect()
    }
}

#[derive(PartialEq, Properties)]
struct Props {
    look: Look,
    colour: Colour,
    points: Vec<Point>,
    radius: f64,
    emphasis: f64,
}

/// A component of its own, so that a frame formats only the paths whose dots have moved.
#[component]
fn Batch(props: &Props) -> Html {
    let Props {
        look,
        colour,
        radius,
        emphasis,
        ..
    } = *props;
    let mut path = Path::default();
    for &at in &props.points {
        match look {
            Look::Reserved | Look::Vacated | Look::Missing => path.circle(at, radius * 0.85),
            _ => path.dot(at),
        }
    }
    let is_faint = matches!(look, Look::Reserved | Look::Vacated | Look::Faded);
    let class = if is_faint { "o-dot o-faded" } else { "o-dot" };
    let width = match look {
        Look::Reserved | Look::Vacated | Look::Missing => (radius * 0.5).min(1.0),
        Look::Faded | Look::Plain | Look::Waiting => radius * 2.0,
        // These dots are square.
        Look::ReadOnly => radius * 1.8 * emphasis,
        Look::Selected | Look::Moved | Look::NoQuorum => radius * 2.0 * emphasis,
        Look::Flying => radius * 2.3,
    };
    html! { <g style={colour.style()} stroke-width={px(width)} data-look={look.name()}>{ path.draw(class) }</g> }
}
