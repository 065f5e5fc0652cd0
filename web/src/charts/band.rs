//! Draws who owns which range. Every owner's painted area is its share of the hash space.

use std::borrow::Cow;

use ringlab_core::internal::sorted::SortedMap;
use yew::{Html, html};

use super::Colour;
use super::geometry::{Path, Projection};
use crate::spans::Span;

/// The width in pixels of the slices that stand for ranges too thin to draw.
const SLICE_WIDTH: f64 = 1.5;

/// A band of ranges.
pub(crate) struct Band<'a> {
    pub(crate) projection: Projection,
    /// The outer and the inner radius.
    pub(crate) levels: (f64, f64),
    pub(crate) colour: &'a dyn Fn(usize) -> Colour,
}

impl Band<'_> {
    /// Draws `spans`. If there is a `highlight`, they fade and it is drawn over them.
    pub(crate) fn draw(&self, spans: &[Span], highlight: Option<&[Span]>) -> Html {
        let mut well = Path::default();
        if spans.is_empty() {
            self.projection.block(&mut well, (0.0, 1.0), self.levels);
        }
        html! {
            <g>
                { well.draw("c-well") }
                <g data-layer="ranges">{ self.layer(spans, if highlight.is_some() { "c-faded" } else { "c-fill" }) }</g>
                <g data-layer="highlight">{ self.layer(highlight.unwrap_or_default(), "c-fill") }</g>
            </g>
        }
    }

    fn layer(&self, spans: &[Span], class: &'static str) -> Html {
        let slice = SLICE_WIDTH / self.projection.length(self.levels.0).max(1.0);
        let mut paths = SortedMap::<_, Path>::new();
        for span in to_scale(spans, slice).iter() {
            let path = paths.entry(span.owner).or_default();
            self.projection
                .block(path, (span.start, span.end), self.levels);
        }
        let paths = paths.into_iter().map(|(owner, path)| {
            html! { <g style={(self.colour)(owner).style()} data-owner={owner.to_string()}>{ path.draw(class) }</g> }
        });
        paths.collect()
    }
}

/// Returns ascending `spans`, or slices that cover as much if they average less than a `slice`.
///
/// Widening each thin span would overstate the total, so a slice is drawn each time the spans so
/// far add up to one.
pub(super) fn to_scale(spans: &[Span], slice: f64) -> Cow<'_, [Span]> {
    if spans.iter().map(Span::width).sum::<f64>() >= slice * spans.len() as f64 {
        return spans.into();
    }
    let (mut slices, mut until_next) = (Vec::new(), slice / 2.0);
    for span in spans {
        while until_next < span.width() {
            let middle = span.start + until_next;
            slices.push(Span {
                start: middle - slice / 2.0,
                end: middle + slice / 2.0,
                owner: span.owner,
            });
            until_next += slice;
        }
        until_next -= span.width();
    }
    slices.into()
}
