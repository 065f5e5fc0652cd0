//! Paints the ring with the Canvas 2D API. Shapes come from `layout`; colours come from CSS custom
//! properties and the node palette.

use std::f64::consts::{FRAC_PI_2, PI, TAU};
use std::ops::Range;

use ringlab::ring::hash::Token;
use ringlab::ring::{NodeId, TokenRange};
use wasm_bindgen::JsCast;
use web_sys::{CanvasRenderingContext2d, Element, HtmlCanvasElement};

use super::animation::{Lights, Placed, seat_of};
use super::layout::{Arc, Bar, Geometry, Point, Seat, arcs_of, trimmed, turns, way_width};
use crate::ui::palette::{Look, of_node};

/// Labels on the rim: an angle in turns and the first byte of the token there.
const BEARINGS: [(f64, &str); 4] = [(0.0, "00"), (0.25, "40"), (0.5, "80"), (0.75, "c0")];
/// Sectors narrower than this many CSS pixels are drawn with straight edges. The error is a
/// hundredth of a pixel, and thousands of them paint in half the time.
const NARROW: f64 = 4.0;
/// The radius of the hole in a hollow marker, relative to the marker's radius.
const HOLLOW: f64 = 0.8;
/// Discs with a smaller radius than this are drawn as squares of equal area.
const SQUARE: f64 = 1.0;

/// The colours and font read from the stylesheet.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Ink {
    /// The colour of text and marks.
    pub text: String,
    /// The colour of secondary text.
    pub muted: String,
    /// The colour of hairlines, and of the other nodes while one is selected.
    pub line: String,
    /// The background colour.
    pub ground: String,
    /// The active colour scheme.
    pub look: Look,
    /// The font family.
    pub font: String,
}

/// The contents of the bottom layer, which rarely changes: the ring itself.
#[derive(Clone, Copy, Debug)]
pub struct Still<'a> {
    /// The token ranges, sorted by node.
    pub arcs: &'a [Arc],
    /// The key histogram.
    pub bars: &'a [Bar],
    /// The node markers, sorted by node.
    pub seats: &'a [Seat],
    /// One tag per marker, or none if the markers are too small.
    pub tags: &'a [String],
    /// The sorted ids of the faulty nodes, whose markers are drawn hollow.
    pub hollow: &'a [NodeId],
    /// The selected node. All others are dimmed.
    pub selected: Option<NodeId>,
    /// Tokens of the selected node.
    pub tokens: &'a [Token],
}

/// The contents of the overlay, which changes often: transfers, requests and outlines.
#[derive(Clone, Copy, Debug)]
pub struct Acting<'a> {
    /// The node markers, sorted by node.
    pub seats: &'a [Seat],
    /// The source, target and key count of each transfer in progress.
    pub ways: &'a [(NodeId, NodeId, u64)],
    /// The request to highlight.
    pub lights: Option<&'a Lights>,
    /// The range under the pointer.
    pub hovered: Option<TokenRange>,
    /// The selected range.
    pub pinned: Option<TokenRange>,
}

/// Draws in CSS pixels on a canvas whose backing store is sized in device pixels.
#[derive(Clone, Debug)]
pub struct Sheet {
    context: CanvasRenderingContext2d,
    geometry: Geometry,
}

impl Ink {
    /// Reads the style from the computed properties of `element`.
    #[must_use]
    pub fn of(element: &Element, look: Look) -> Self {
        let style = web_sys::window().and_then(|page| page.get_computed_style(element).ok()?);
        let read = |name: &str| {
            let value = style
                .as_ref()
                .and_then(|style| style.get_property_value(name).ok());
            value.unwrap_or_default().trim().to_owned()
        };
        Self {
            text: read("--ink"),
            muted: read("--ink-muted"),
            line: read("--line-strong"),
            ground: read("--ground"),
            look,
            font: read("font-family"),
        }
    }
}

impl Sheet {
    /// Prepares `canvas` for drawing, which clears it if its size changed. Returns `None` if there
    /// is no 2D context.
    #[must_use]
    pub fn new(canvas: &HtmlCanvasElement, size: f64) -> Option<Self> {
        let ratio = web_sys::window().map_or(1.0, |page| page.device_pixel_ratio());
        let pixels = (size * ratio).round() as u32;
        if canvas.width() != pixels {
            canvas.set_width(pixels);
            canvas.set_height(pixels);
        }
        let context = canvas.get_context("2d").ok()??;
        let context: CanvasRenderingContext2d = context.dyn_into().ok()?;
        context
            .set_transform(ratio, 0.0, 0.0, ratio, 0.0, 0.0)
            .ok()?;
        Some(Self {
            context,
            geometry: Geometry::new(size),
        })
    }

    /// Clears the canvas.
    pub fn clear(&self) {
        self.context
            .clear_rect(0.0, 0.0, self.geometry.size, self.geometry.size);
    }

    /// Draws another canvas on top of this one.
    pub fn lay(&self, other: &HtmlCanvasElement, visible: f64) {
        let size = self.geometry.size;
        self.context.set_global_alpha(visible);
        // Fails only for an empty canvas, which has nothing to draw.
        let _ = self
            .context
            .draw_image_with_html_canvas_element_and_dw_and_dh(other, 0.0, 0.0, size, size);
        self.context.set_global_alpha(1.0);
    }

    /// Draws one batch of markers with their ranges. The first batch also draws the histogram and
    /// the rim labels, and the last draws the selected node's tokens on top.
    pub fn still(&self, still: &Still<'_>, seats: Range<usize>, ink: &Ink) {
        if seats.start == 0 {
            self.bars(still.bars, ink);
            self.bearings(ink);
        }
        self.nodes(still, seats.clone(), ink);
        if seats.end == still.seats.len() {
            self.ticks(still, ink);
        }
    }

    /// Draws the overlay.
    pub fn acting(&self, acting: &Acting<'_>, ink: &Ink) {
        self.ways(acting, ink);
        for range in [acting.pinned, acting.hovered].into_iter().flatten() {
            self.outline(range, ink);
        }
        if let Some(lights) = acting.lights {
            self.lights(lights, acting.seats, ink);
        }
    }

    /// Draws the dots in flight: all outlines first, then the fills grouped by node, because
    /// changing the colour costs more than painting.
    pub fn dots(&self, dots: &[Placed], ink: &Ink) {
        self.context.set_fill_style_str(&ink.ground);
        for dot in dots {
            self.spot(dot.at, 4.0);
        }
        let mut dots: Vec<&Placed> = dots.iter().collect();
        dots.sort_by_key(|dot| dot.node);
        for dots in dots.chunk_by(|one, other| one.node == other.node) {
            let colour = of_node(dots[0].node, ink.look);
            self.context.set_fill_style_str(&colour.to_string());
            for dot in dots {
                self.spot(dot.at, 3.0);
            }
        }
    }

    fn bars(&self, bars: &[Bar], ink: &Ink) {
        let Geometry {
            density_inner: inner,
            density_outer: outer,
            ..
        } = self.geometry;
        self.context.set_fill_style_str(&ink.muted);
        self.context.set_global_alpha(0.55);
        for bar in bars {
            let gap = (bar.end - bar.start) * 0.12;
            let top = inner + (outer - inner) * bar.height;
            self.piece(bar.start + gap, bar.end - gap, inner, top);
        }
        self.context.set_global_alpha(1.0);
    }

    /// Draws ranges and markers node by node, because changing the colour costs more than painting.
    /// Every owner of a range has a marker.
    fn nodes(&self, still: &Still<'_>, seats: Range<usize>, ink: &Ink) {
        self.context.set_font(&format!("600 11px {}", ink.font));
        self.context.set_text_align("center");
        self.context.set_text_baseline("middle");
        for place in seats {
            let seat = &still.seats[place];
            let is_rest = still.selected.is_some_and(|selected| selected != seat.node);
            let colour = of_node(seat.node, ink.look);
            let paint = (!is_rest).then(|| colour.to_string());
            self.context
                .set_fill_style_str(paint.as_ref().unwrap_or(&ink.line));
            self.ranges(arcs_of(still.arcs, seat.node), is_rest);
            self.spot(seat.at, seat.radius);
            let is_hollow = still.hollow.binary_search(&seat.node).is_ok();
            if is_hollow {
                self.disc(seat.at, seat.radius * HOLLOW, &ink.ground);
            }
            if still.selected == Some(seat.node) {
                self.circle(seat.at, seat.radius + 3.0, &ink.text, 1.5);
            }
            if let Some(tag) = still.tags.get(place) {
                let text = (!is_rest && !is_hollow).then(|| colour.ink().to_string());
                self.context
                    .set_fill_style_str(text.as_ref().unwrap_or(&ink.text));
                // If the tag cannot be drawn, the disc is still visible.
                let _ = self.context.fill_text(tag, seat.at.x, seat.at.y + 0.5);
            }
        }
    }

    fn ranges(&self, arcs: &[Arc], is_rest: bool) {
        let Geometry {
            band_inner,
            band_outer,
            ..
        } = self.geometry;
        // On a large ring most pixels span several arcs. Additive blending makes the result
        // independent of the drawing order.
        self.compose("lighter");
        for arc in arcs {
            // A shared bin shows its largest owner, with an opacity that grows with its share.
            let alpha = if is_rest { 1.0 } else { 0.25 + 0.75 * arc.part };
            self.context.set_global_alpha(alpha);
            self.piece(arc.start, arc.end, band_inner, band_outer);
        }
        self.context.set_global_alpha(1.0);
        self.compose("source-over");
    }

    /// Sets the compositing operation for subsequent drawing.
    fn compose(&self, operation: &str) {
        // Fails only for an unknown operation.
        let _ = self.context.set_global_composite_operation(operation);
    }

    /// Draws a tick at each token of the selected node.
    fn ticks(&self, still: &Still<'_>, ink: &Ink) {
        let Some(node) = still.selected else {
            return;
        };
        let Geometry {
            band_inner,
            band_outer,
            ..
        } = self.geometry;
        self.context.begin_path();
        for &token in still.tokens {
            let (from, to) = (
                self.geometry.at(turns(token), band_inner - 5.0),
                self.geometry.at(turns(token), band_outer),
            );
            self.context.move_to(from.x, from.y);
            self.context.line_to(to.x, to.y);
        }
        self.context.set_line_width(1.0);
        self.context
            .set_stroke_style_str(&of_node(node, ink.look).to_string());
        self.context.stroke();
    }

    fn bearings(&self, ink: &Ink) {
        self.context.set_font(&format!("10px {}", ink.font));
        self.context.set_text_align("center");
        self.context.set_text_baseline("middle");
        self.context.set_fill_style_str(&ink.muted);
        for (turns, text) in BEARINGS {
            let at = self.geometry.at(turns, self.geometry.bearings);
            let _ = self.context.fill_text(text, at.x, at.y);
        }
    }

    fn ways(&self, acting: &Acting<'_>, ink: &Ink) {
        let most = acting
            .ways
            .iter()
            .map(|&(_, _, keys)| keys)
            .max()
            .unwrap_or(0);
        let radius = acting.seats.first().map_or(0.0, |seat| seat.radius);
        self.context.set_line_join("round");
        self.context.set_global_alpha(0.3);
        for &(from, to, keys) in acting.ways {
            let (Some(start), Some(end)) = (seat_of(acting.seats, from), seat_of(acting.seats, to))
            else {
                continue;
            };
            self.context.set_line_width(way_width(keys, most));
            self.context
                .set_stroke_style_str(&of_node(to, ink.look).to_string());
            self.way(start, end, radius + 1.0);
        }
        self.context.set_global_alpha(1.0);
    }

    /// Draws the coordinator circle, a line to each contacted replica, and the key's position.
    fn lights(&self, lights: &Lights, seats: &[Seat], ink: &Ink) {
        let geometry = self.geometry;
        let radius = seats.first().map_or(0.0, |seat| seat.radius);
        self.circle(geometry.centre, geometry.coordinator, &ink.muted, 1.0);
        for &(node, replied) in &lights.replicas {
            let Some(replica) = seat_of(seats, node) else {
                continue;
            };
            // The line runs radially from the coordinator circle to the replica's marker.
            let on_way = |distance: f64| Point {
                x: geometry.centre.x + (replica.x - geometry.centre.x) * distance / geometry.seats,
                y: geometry.centre.y + (replica.y - geometry.centre.y) * distance / geometry.seats,
            };
            let (edge, end) = (
                on_way(geometry.coordinator),
                on_way(geometry.seats - radius - 4.0),
            );
            self.line(edge, end, &ink.text, if replied { 2.0 } else { 0.75 });
            self.circle(
                replica,
                radius + 4.0,
                &ink.text,
                if replied { 2.5 } else { 1.0 },
            );
        }
        let key = geometry.at(turns(lights.token), geometry.band_inner - 7.0);
        if let Some(&(primary, _)) = lights.replicas.first()
            && let Some(primary) = seat_of(seats, primary)
        {
            self.context.set_stroke_style_str(&ink.muted);
            self.context.set_line_width(1.0);
            // Bend the curve as if it started on the marker circle, so that it avoids the centre.
            let start = geometry.at(turns(lights.token), geometry.seats);
            self.curve(key, geometry.bend(start, primary), primary, radius + 4.0);
        }
        self.disc(key, 5.5, &ink.ground);
        self.disc(key, 4.0, &ink.text);
    }

    fn outline(&self, range: TokenRange, ink: &Ink) {
        let start = turns(range.after);
        let end = start + range.share();
        let Geometry {
            band_inner,
            band_outer,
            ..
        } = self.geometry;
        self.context.begin_path();
        self.sector(start, end, band_inner - 4.0, band_outer + 4.0);
        self.context.set_line_width(1.5);
        self.context.set_stroke_style_str(&ink.text);
        self.context.stroke();
    }

    /// Fills one sector as its own path. A single path around the whole ring paints more slowly.
    fn piece(&self, start: f64, end: f64, inner: f64, outer: f64) {
        self.context.begin_path();
        if (end - start) * TAU * outer < NARROW {
            self.wedge(start, end, inner, outer);
        } else {
            self.sector(start, end, inner, outer);
        }
        self.context.fill();
    }

    /// Adds a narrow sector to the path, approximated with straight edges.
    fn wedge(&self, start: f64, end: f64, inner: f64, outer: f64) {
        let [(left, far_left), (far_right, right)] = [
            self.geometry.spoke(start, inner, outer),
            self.geometry.spoke(end, outer, inner),
        ];
        self.context.move_to(left.x, left.y);
        for corner in [far_left, far_right, right] {
            self.context.line_to(corner.x, corner.y);
        }
        self.context.close_path();
    }

    /// Adds an annular sector to the path.
    fn sector(&self, start: f64, end: f64, inner: f64, outer: f64) {
        let Point { x, y } = self.geometry.centre;
        let (from, to) = (start * TAU - FRAC_PI_2, end * TAU - FRAC_PI_2);
        let first = self.geometry.at(start, outer);
        self.context.move_to(first.x, first.y);
        // Fails only for a negative radius.
        let _ = self.context.arc(x, y, outer, from, to);
        let _ = self
            .context
            .arc_with_anticlockwise(x, y, inner, to, from, true);
        self.context.close_path();
    }

    fn line(&self, from: Point, to: Point, colour: &str, width: f64) {
        self.context.begin_path();
        self.context.move_to(from.x, from.y);
        self.context.line_to(to.x, to.y);
        self.context.set_stroke_style_str(colour);
        self.context.set_line_width(width);
        self.context.stroke();
    }

    fn way(&self, from: Point, to: Point, edge: f64) {
        self.curve(from, self.geometry.bend(from, to), to, edge);
    }

    fn curve(&self, from: Point, bend: Point, to: Point, edge: f64) {
        let [first, rest @ ..] = trimmed(from, bend, to, edge);
        self.context.begin_path();
        self.context.move_to(first.x, first.y);
        for point in rest {
            self.context.line_to(point.x, point.y);
        }
        self.context.stroke();
    }

    fn disc(&self, at: Point, radius: f64, colour: &str) {
        self.context.set_fill_style_str(colour);
        self.spot(at, radius);
    }

    /// Fills a disc with the current colour.
    fn spot(&self, at: Point, radius: f64) {
        if radius < SQUARE {
            let side = radius * PI.sqrt();
            let (left, top) = (at.x - side / 2.0, at.y - side / 2.0);
            return self.context.fill_rect(left, top, side, side);
        }
        self.context.begin_path();
        let _ = self.context.arc(at.x, at.y, radius, 0.0, TAU);
        self.context.fill();
    }

    fn circle(&self, at: Point, radius: f64, colour: &str, width: f64) {
        self.context.begin_path();
        let _ = self.context.arc(at.x, at.y, radius, 0.0, TAU);
        self.context.set_stroke_style_str(colour);
        self.context.set_line_width(width);
        self.context.stroke();
    }
}
