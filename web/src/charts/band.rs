//! Draws who owns which range, at the level of detail that the available pixels can show.
//!
//! Thousands of coloured ranges side by side are noise. Giving each owner a track keeps the colours
//! apart, and where there are too many owners for that, only the highlighted ranges are drawn.

use yew::{Html, html};

use super::geometry::{Path, Projection};
use super::spans::{coverage, smooth};
use super::{Colour, Span};

/// The most owners that can be told apart by colour.
pub(crate) const COLOURS_MAX: usize = 12;
/// The smallest mean width in pixels of ranges that are drawn side by side.
const SOLID_WIDTH_MIN: f64 = 12.0;
/// The smallest mean width in pixels of ranges that are drawn one by one on tracks.
const EXACT_WIDTH_MIN: f64 = 2.0;
/// The distance in pixels between the points on the edge of a ribbon.
const SLICE_WIDTH: f64 = 4.0;
/// Narrower ranges are widened to this many pixels, or they would be invisible.
const HAIRLINE: f64 = 0.6;

/// How ownership is drawn.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Detail {
    /// Every range, side by side.
    Solid,
    /// Every range, on its owner's track.
    Tracks,
    /// A track per owner, whose thickness is a moving average of the owner's share.
    Ribbons,
    /// Only the highlighted ranges.
    Highlights,
}

impl Detail {
    pub(crate) fn choose(ranges: usize, owners: usize, pixels: f64) -> Self {
        if ranges as f64 * SOLID_WIDTH_MIN <= pixels {
            Self::Solid
        } else if owners <= COLOURS_MAX {
            Self::for_tracks(ranges, pixels)
        } else {
            Self::Highlights
        }
    }

    pub(crate) fn for_tracks(ranges: usize, pixels: f64) -> Self {
        if ranges as f64 * EXACT_WIDTH_MIN <= pixels {
            Self::Tracks
        } else {
            Self::Ribbons
        }
    }

    /// Tells the reader how to read the drawing.
    pub(crate) const fn explanation(self) -> &'static str {
        match self {
            Self::Solid => "Each block is one range, in its owner's colour.",
            Self::Tracks => "One track per node. Each block is a range that it owns.",
            Self::Ribbons => "One track per node, thicker where it owns more (a moving average).",
            Self::Highlights => "Only highlighted ranges are drawn, widened to be visible.",
        }
    }
}

/// A circular or straight band of ranges.
pub(crate) struct Band<'a> {
    pub(crate) projection: Projection,
    /// The edge at the first track, then the edge at the last.
    pub(crate) levels: (f64, f64),
    pub(crate) detail: Detail,
    /// The owners to draw, ascending.
    pub(crate) owners: &'a [usize],
    pub(crate) colour: &'a dyn Fn(usize) -> Colour,
}

impl Band<'_> {
    /// Draws `spans`. If there is a `highlight`, they fade and it is drawn over them.
    pub(crate) fn draw(&self, spans: &[Span], highlight: Option<&[Span]>) -> Html {
        if self.detail == Detail::Highlights {
            return self.highlights_only(highlight.unwrap_or_default());
        }
        let groups = self.by_owner(spans);
        // All tracks share one scale, so that their areas can be compared.
        let peak = || {
            groups
                .iter()
                .flat_map(|spans| self.shares(spans))
                .fold(0.0, f64::max)
        };
        let ribbons = (self.detail == Detail::Ribbons).then(peak);
        html! {
            <g>
                if self.detail == Detail::Tracks {
                    for (index, &owner) in self.owners.iter().enumerate() {
                        <g style={(self.colour)(owner).style()}>{ self.background(self.track(index)).draw("c-tint") }</g>
                    }
                }
                <g data-layer="ranges">{ self.layer(&groups, ribbons, if highlight.is_some() { "c-faded" } else { "c-fill" }) }</g>
                if let Some(highlight) = highlight {
                    <g data-layer="highlight">{ self.layer(&self.by_owner(highlight), ribbons.filter(|_| self.is_dense(highlight)), "c-fill") }</g>
                }
            </g>
        }
    }

    fn pixels(&self) -> f64 {
        self.projection
            .length(self.levels.0.midpoint(self.levels.1))
            .max(1.0)
    }

    fn shares(&self, spans: &[Span]) -> Vec<f64> {
        let slices = (self.pixels() / SLICE_WIDTH).ceil() as usize;
        let wraps = matches!(self.projection, Projection::Circle { gap: 0.0, .. });
        smooth(&coverage(spans, slices), (slices / 30).max(4), wraps)
    }

    fn by_owner(&self, spans: &[Span]) -> Vec<Vec<Span>> {
        let mut groups = vec![Vec::new(); self.owners.len()];
        for span in spans {
            if let Ok(index) = self.owners.binary_search(&span.owner) {
                groups[index].push(*span);
            }
        }
        groups
    }

    fn track(&self, index: usize) -> (f64, f64) {
        let pitch = (self.levels.1 - self.levels.0) / self.owners.len() as f64;
        let edge = self.levels.0 + pitch * index as f64;
        (edge + pitch * 0.03, edge + pitch * 0.97)
    }

    fn is_dense(&self, spans: &[Span]) -> bool {
        spans.len() as f64 * HAIRLINE * 2.0 > self.pixels()
    }

    /// Draws ribbons on the scale of `peak` if there is one, or else every range.
    fn layer(&self, groups: &[Vec<Span>], peak: Option<f64>, class: &'static str) -> Html {
        let drawn = groups
            .iter()
            .enumerate()
            .filter(|(_, spans)| !spans.is_empty());
        // On a ring of ribbons, one owner's hairlines would be too faint on its own track.
        let is_ring = matches!(self.projection, Projection::Circle { .. });
        let fills_band = self.detail == Detail::Solid
            || (self.detail == Detail::Ribbons && is_ring && drawn.clone().count() == 1);
        let paths = drawn.map(|(index, spans)| {
            let path = match peak { Some(peak) => self.ribbon(spans, self.track(index), peak), None if fills_band => self.blocks(spans, self.levels), None => self.blocks(spans, self.track(index)), };
            let owner = self.owners[index];
            html! { <g style={(self.colour)(owner).style()} data-owner={owner.to_string()}>{ path.draw(class) }</g> }
        });
        paths.collect()
    }

    fn highlights_only(&self, spans: &[Span]) -> Html {
        let colour = match spans {
            [first, rest @ ..]
                if rest
                    .iter()
                    .all(|span| (self.colour)(span.owner) == (self.colour)(first.owner)) =>
            {
                (self.colour)(first.owner)
            }
            _ => Colour::Accent,
        };
        let path = if self.is_dense(spans) {
            self.ribbon(
                spans,
                self.levels,
                self.shares(spans).into_iter().fold(0.0, f64::max),
            )
        } else {
            self.blocks(spans, self.levels)
        };
        html! {
            <g>
                { self.background(self.levels).draw("c-well") }
                <g data-layer="highlight" style={colour.style()}>{ path.draw("c-fill") }</g>
            </g>
        }
    }

    fn background(&self, levels: (f64, f64)) -> Path {
        let mut path = Path::default();
        self.projection.block(&mut path, (0.0, 1.0), levels);
        path
    }

    fn blocks(&self, spans: &[Span], levels: (f64, f64)) -> Path {
        let (mut path, pixel) = (Path::default(), self.pixels().recip());
        for span in spans {
            // A seam separates neighbours. There is none at 1, where a range may continue at 0.
            let seam = if self.detail == Detail::Solid && span.end < 1.0 {
                pixel
            } else {
                0.0
            };
            let end = (span.end - seam).max(span.start + HAIRLINE * pixel);
            self.projection.block(&mut path, (span.start, end), levels);
        }
        path
    }

    /// Draws a ribbon that fills the track where `spans` cover a fraction `peak` of the band.
    fn ribbon(&self, spans: &[Span], (low, high): (f64, f64), peak: f64) -> Path {
        let shares = self.shares(spans);
        let edge = |side: f64| {
            let last = (shares.len() - 1) as f64;
            shares.iter().enumerate().map(move |(index, share)| {
                let half = (high - low) / 2.0 * (share / peak).min(1.0);
                self.projection
                    .point(index as f64 / last, low.midpoint(high) + side * half)
            })
        };
        let mut path = Path::default();
        path.line(edge(1.0).chain(edge(-1.0).rev()));
        path
    }
}
