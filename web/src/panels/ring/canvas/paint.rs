//! Paints the ring with the Canvas 2D API. Shapes come from `layout`; colours come from CSS custom
//! properties and the node palette.

use std::f64::consts::{FRAC_PI_2, PI, TAU};
use std::ops::Range;

use ringlab::ring::hash::Token;
use ringlab::ring::{NodeId, TokenRange};
use wasm_bindgen::JsCast;
use web_sys::{CanvasRenderingContext2d, Element, HtmlCanvasElement};

use super::animation::{DotPosition, RequestHighlight, marker_centre};
use super::layout::{
    Arc, Bar, Geometry, Marker, Point, arcs_of, transfer_width, trimmed_curve, turns,
};
use crate::ui::palette::{ColourScheme, node_colour};

/// Labels on the rim: an angle in turns and the first byte of the token there.
const RIM_LABELS: [(f64, &str); 4] = [(0.0, "00"), (0.25, "40"), (0.5, "80"), (0.75, "c0")];
/// Sectors narrower than this many CSS pixels are drawn with straight edges. The error is a
/// hundredth of a pixel, and thousands of them paint in half the time.
const NARROW_SECTOR_WIDTH: f64 = 4.0;
/// The radius of the hole in a hollow marker, relative to the marker's radius.
const HOLE_RATIO: f64 = 0.8;
/// Discs with a smaller radius than this are drawn as squares of equal area.
const DISC_RADIUS_MIN: f64 = 1.0;

/// The colours and font read from the stylesheet.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct CanvasStyle {
    /// The colour of text and marks.
    pub text: String,
    /// The colour of secondary text.
    pub muted: String,
    /// The colour of hairlines, and of the other nodes while one is selected.
    pub line: String,
    /// The background colour.
    pub background: String,
    /// The active colour scheme.
    pub scheme: ColourScheme,
    /// The font family.
    pub font: String,
}

/// The contents of the bottom layer, which rarely changes: the ring itself.
#[derive(Clone, Copy, Debug)]
pub struct RingLayer<'a> {
    /// The token ranges, sorted by node.
    pub arcs: &'a [Arc],
    /// The key histogram.
    pub bars: &'a [Bar],
    /// The node markers, sorted by node.
    pub markers: &'a [Marker],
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
pub struct OverlayLayer<'a> {
    /// The node markers, sorted by node.
    pub markers: &'a [Marker],
    /// The source, target and key count of each transfer in progress.
    pub transfers: &'a [(NodeId, NodeId, u64)],
    /// The request to highlight.
    pub highlight: Option<&'a RequestHighlight>,
    /// The range under the pointer.
    pub hovered: Option<TokenRange>,
    /// The selected range.
    pub pinned: Option<TokenRange>,
}

/// Draws in CSS pixels on a canvas whose backing store is sized in device pixels.
#[derive(Clone, Debug)]
pub struct Painter {
    context: CanvasRenderingContext2d,
    geometry: Geometry,
}

impl CanvasStyle {
    /// Reads the style from the computed properties of `element`.
    #[must_use]
    pub fn from_element(element: &Element, scheme: ColourScheme) -> Self {
        let computed = web_sys::window().and_then(|page| page.get_computed_style(element).ok()?);
        let read = |name: &str| {
            let value = computed
                .as_ref()
                .and_then(|computed| computed.get_property_value(name).ok());
            value.unwrap_or_default().trim().to_owned()
        };
        Self {
            text: read("--ink"),
            muted: read("--ink-muted"),
            line: read("--line-strong"),
            background: read("--ground"),
            scheme,
            font: read("font-family"),
        }
    }
}

impl Painter {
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
    pub fn draw_canvas(&self, other: &HtmlCanvasElement, opacity: f64) {
        let size = self.geometry.size;
        self.context.set_global_alpha(opacity);
        // Fails only for an empty canvas, which has nothing to draw.
        let _ = self
            .context
            .draw_image_with_html_canvas_element_and_dw_and_dh(other, 0.0, 0.0, size, size);
        self.context.set_global_alpha(1.0);
    }

    /// Draws one batch of markers with their ranges. The first batch also draws the histogram and
    /// the rim labels, and the last draws the selected node's tokens on top.
    pub fn draw_ring(
        &self,
        ring_layer: &RingLayer<'_>,
        markers: Range<usize>,
        style: &CanvasStyle,
    ) {
        if markers.start == 0 {
            self.draw_bars(ring_layer.bars, style);
            self.draw_rim_labels(style);
        }
        self.draw_nodes(ring_layer, markers.clone(), style);
        if markers.end == ring_layer.markers.len() {
            self.draw_ticks(ring_layer, style);
        }
    }

    /// Draws the overlay.
    pub fn draw_overlay(&self, overlay: &OverlayLayer<'_>, style: &CanvasStyle) {
        self.draw_transfers(overlay, style);
        for range in [overlay.pinned, overlay.hovered].into_iter().flatten() {
            self.draw_outline(range, style);
        }
        if let Some(highlight) = overlay.highlight {
            self.draw_highlight(highlight, overlay.markers, style);
        }
    }

    /// Draws the dots in flight: all outlines first, then the fills grouped by node, because
    /// changing the colour costs more than painting.
    pub fn draw_dots(&self, dots: &[DotPosition], style: &CanvasStyle) {
        self.context.set_fill_style_str(&style.background);
        for dot in dots {
            self.fill_disc(dot.at, 4.0);
        }
        let mut dots: Vec<&DotPosition> = dots.iter().collect();
        dots.sort_by_key(|dot| dot.node);
        for dots in dots.chunk_by(|one, other| one.node == other.node) {
            let colour = node_colour(dots[0].node, style.scheme);
            self.context.set_fill_style_str(&colour.to_string());
            for dot in dots {
                self.fill_disc(dot.at, 3.0);
            }
        }
    }

    fn draw_bars(&self, bars: &[Bar], style: &CanvasStyle) {
        let Geometry {
            density_inner: inner,
            density_outer: outer,
            ..
        } = self.geometry;
        self.context.set_fill_style_str(&style.muted);
        self.context.set_global_alpha(0.55);
        for bar in bars {
            let gap = (bar.end - bar.start) * 0.12;
            let top = inner + (outer - inner) * bar.height;
            self.fill_sector(bar.start + gap, bar.end - gap, inner, top);
        }
        self.context.set_global_alpha(1.0);
    }

    /// Draws ranges and markers node by node, because changing the colour costs more than painting.
    /// Every owner of a range has a marker.
    fn draw_nodes(&self, ring_layer: &RingLayer<'_>, markers: Range<usize>, style: &CanvasStyle) {
        self.context.set_font(&format!("600 11px {}", style.font));
        self.context.set_text_align("center");
        self.context.set_text_baseline("middle");
        for index in markers {
            let marker = &ring_layer.markers[index];
            let is_dimmed = ring_layer
                .selected
                .is_some_and(|selected| selected != marker.node);
            let colour = node_colour(marker.node, style.scheme);
            let paint = (!is_dimmed).then(|| colour.to_string());
            self.context
                .set_fill_style_str(paint.as_ref().unwrap_or(&style.line));
            self.draw_ranges(arcs_of(ring_layer.arcs, marker.node), is_dimmed);
            self.fill_disc(marker.at, marker.radius);
            let is_hollow = ring_layer.hollow.binary_search(&marker.node).is_ok();
            if is_hollow {
                self.disc(marker.at, marker.radius * HOLE_RATIO, &style.background);
            }
            if ring_layer.selected == Some(marker.node) {
                self.circle(marker.at, marker.radius + 3.0, &style.text, 1.5);
            }
            if let Some(tag) = ring_layer.tags.get(index) {
                let text = (!is_dimmed && !is_hollow).then(|| colour.text_colour().to_string());
                self.context
                    .set_fill_style_str(text.as_ref().unwrap_or(&style.text));
                // If the tag cannot be drawn, the disc is still visible.
                let _ = self.context.fill_text(tag, marker.at.x, marker.at.y + 0.5);
            }
        }
    }

    fn draw_ranges(&self, arcs: &[Arc], is_dimmed: bool) {
        let Geometry {
            band_inner,
            band_outer,
            ..
        } = self.geometry;
        // On a large ring most pixels span several arcs. Additive blending makes the result
        // independent of the drawing order.
        self.set_composite("lighter");
        for arc in arcs {
            // A shared bin shows its largest owner, with an opacity that grows with its share.
            let alpha = if is_dimmed {
                1.0
            } else {
                0.25 + 0.75 * arc.fraction
            };
            self.context.set_global_alpha(alpha);
            self.fill_sector(arc.start, arc.end, band_inner, band_outer);
        }
        self.context.set_global_alpha(1.0);
        self.set_composite("source-over");
    }

    /// Sets the compositing operation for subsequent drawing.
    fn set_composite(&self, operation: &str) {
        // Fails only for an unknown operation.
        let _ = self.context.set_global_composite_operation(operation);
    }

    /// Draws a tick at each token of the selected node.
    fn draw_ticks(&self, ring_layer: &RingLayer<'_>, style: &CanvasStyle) {
        let Some(node) = ring_layer.selected else {
            return;
        };
        let Geometry {
            band_inner,
            band_outer,
            ..
        } = self.geometry;
        self.context.begin_path();
        for &token in ring_layer.tokens {
            let (from, to) = (
                self.geometry.at(turns(token), band_inner - 5.0),
                self.geometry.at(turns(token), band_outer),
            );
            self.context.move_to(from.x, from.y);
            self.context.line_to(to.x, to.y);
        }
        self.context.set_line_width(1.0);
        self.context
            .set_stroke_style_str(&node_colour(node, style.scheme).to_string());
        self.context.stroke();
    }

    fn draw_rim_labels(&self, style: &CanvasStyle) {
        self.context.set_font(&format!("10px {}", style.font));
        self.context.set_text_align("center");
        self.context.set_text_baseline("middle");
        self.context.set_fill_style_str(&style.muted);
        for (turns, text) in RIM_LABELS {
            let at = self.geometry.at(turns, self.geometry.rim_labels);
            let _ = self.context.fill_text(text, at.x, at.y);
        }
    }

    fn draw_transfers(&self, overlay: &OverlayLayer<'_>, style: &CanvasStyle) {
        let max = overlay
            .transfers
            .iter()
            .map(|&(_, _, keys)| keys)
            .max()
            .unwrap_or(0);
        let radius = overlay.markers.first().map_or(0.0, |marker| marker.radius);
        self.context.set_line_join("round");
        self.context.set_global_alpha(0.3);
        for &(from, to, keys) in overlay.transfers {
            let (Some(start), Some(end)) = (
                marker_centre(overlay.markers, from),
                marker_centre(overlay.markers, to),
            ) else {
                continue;
            };
            self.context.set_line_width(transfer_width(keys, max));
            self.context
                .set_stroke_style_str(&node_colour(to, style.scheme).to_string());
            self.transfer_curve(start, end, radius + 1.0);
        }
        self.context.set_global_alpha(1.0);
    }

    /// Draws the coordinator circle, a line to each contacted replica, and the key's position.
    fn draw_highlight(
        &self,
        highlight: &RequestHighlight,
        markers: &[Marker],
        style: &CanvasStyle,
    ) {
        let geometry = self.geometry;
        let radius = markers.first().map_or(0.0, |marker| marker.radius);
        self.circle(geometry.centre, geometry.coordinator, &style.muted, 1.0);
        for &(node, replied) in &highlight.replicas {
            let Some(replica) = marker_centre(markers, node) else {
                continue;
            };
            // The line runs radially from the coordinator circle to the replica's marker.
            let on_radius = |distance: f64| Point {
                x: geometry.centre.x
                    + (replica.x - geometry.centre.x) * distance / geometry.markers,
                y: geometry.centre.y
                    + (replica.y - geometry.centre.y) * distance / geometry.markers,
            };
            let (edge, end) = (
                on_radius(geometry.coordinator),
                on_radius(geometry.markers - radius - 4.0),
            );
            self.line(edge, end, &style.text, if replied { 2.0 } else { 0.75 });
            self.circle(
                replica,
                radius + 4.0,
                &style.text,
                if replied { 2.5 } else { 1.0 },
            );
        }
        let key = geometry.at(turns(highlight.token), geometry.band_inner - 7.0);
        if let Some(&(primary, _)) = highlight.replicas.first()
            && let Some(primary) = marker_centre(markers, primary)
        {
            self.context.set_stroke_style_str(&style.muted);
            self.context.set_line_width(1.0);
            // Bend the curve as if it started on the marker circle, so that it avoids the centre.
            let start = geometry.at(turns(highlight.token), geometry.markers);
            self.curve(
                key,
                geometry.control_point(start, primary),
                primary,
                radius + 4.0,
            );
        }
        self.disc(key, 5.5, &style.background);
        self.disc(key, 4.0, &style.text);
    }

    fn draw_outline(&self, range: TokenRange, style: &CanvasStyle) {
        let start = turns(range.after);
        let end = start + range.share();
        let Geometry {
            band_inner,
            band_outer,
            ..
        } = self.geometry;
        self.context.begin_path();
        self.add_sector(start, end, band_inner - 4.0, band_outer + 4.0);
        self.context.set_line_width(1.5);
        self.context.set_stroke_style_str(&style.text);
        self.context.stroke();
    }

    /// Fills one sector as its own path. A single path around the whole ring paints more slowly.
    fn fill_sector(&self, start: f64, end: f64, inner: f64, outer: f64) {
        self.context.begin_path();
        if (end - start) * TAU * outer < NARROW_SECTOR_WIDTH {
            self.add_wedge(start, end, inner, outer);
        } else {
            self.add_sector(start, end, inner, outer);
        }
        self.context.fill();
    }

    /// Adds a narrow sector to the path, approximated with straight edges.
    fn add_wedge(&self, start: f64, end: f64, inner: f64, outer: f64) {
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
    fn add_sector(&self, start: f64, end: f64, inner: f64, outer: f64) {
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

    fn transfer_curve(&self, from: Point, to: Point, edge: f64) {
        self.curve(from, self.geometry.control_point(from, to), to, edge);
    }

    fn curve(&self, from: Point, control_point: Point, to: Point, edge: f64) {
        let [first, rest @ ..] = trimmed_curve(from, control_point, to, edge);
        self.context.begin_path();
        self.context.move_to(first.x, first.y);
        for point in rest {
            self.context.line_to(point.x, point.y);
        }
        self.context.stroke();
    }

    fn disc(&self, at: Point, radius: f64, colour: &str) {
        self.context.set_fill_style_str(colour);
        self.fill_disc(at, radius);
    }

    /// Fills a disc with the current colour.
    fn fill_disc(&self, at: Point, radius: f64) {
        if radius < DISC_RADIUS_MIN {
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
