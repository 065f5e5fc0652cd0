//! Schedules drawing on three stacked canvases. The ring and the overlay are redrawn when they
//! change; the animation layer is redrawn every frame while anything moves.
//!
//! All drawing happens in animation frames, so simultaneous changes cost one redraw. A new ring is
//! delayed by a few frames while the browser lays out the rest of the page. A large ring is painted
//! in batches, one per frame, hidden under a copy of the previous ring.

use std::cell::RefCell;
use std::ops::Range;
use std::rc::Rc;

use gloo::render::{AnimationFrame, request_animation_frame};
use ringlab::ring::hash::Token;
use ringlab::ring::{NodeId, TokenRange};
use ringlab_sim::engine::protocol::Flight;
use wasm_bindgen::JsCast;
use web_sys::{HtmlCanvasElement, window};

use super::canvas::animation::{Animations, RequestHighlight};
use super::canvas::layout::{Arc, Bar, Geometry, Marker, batches};
use super::canvas::paint::{CanvasStyle, OverlayLayer, Painter, RingLayer};
use crate::ui::palette::ColourScheme;

/// The number of frames left to the rest of the page before a new ring is drawn.
const RING_DELAY_FRAMES: u32 = 3;

/// The inputs of the ring layer.
#[derive(Clone, Debug, Default, PartialEq)]
pub(super) struct RingScene {
    /// Revision of the ring.
    pub(super) revision: u64,
    /// Width and height in CSS pixels.
    pub(super) size: f64,
    /// The active colour scheme.
    pub(super) scheme: ColourScheme,
    /// The token ranges, sorted by node.
    pub(super) arcs: Rc<Vec<Arc>>,
    /// The key histogram.
    pub(super) bars: Rc<Vec<Bar>>,
    /// The node markers, sorted by node.
    pub(super) markers: Rc<Vec<Marker>>,
    /// One tag per marker, or none if the markers are too small.
    pub(super) tags: Rc<Vec<String>>,
    /// The sorted ids of the faulty nodes.
    pub(super) hollow: Vec<NodeId>,
    /// The selected node.
    pub(super) selected: Option<NodeId>,
    /// The tokens of the selected node.
    pub(super) tokens: Vec<Token>,
}

/// The inputs of the overlay layer.
#[derive(Clone, Debug, Default, PartialEq)]
pub(super) struct OverlayScene {
    /// The source, target and key count of each transfer in progress.
    pub(super) transfers: Vec<(NodeId, NodeId, u64)>,
    /// The request to highlight.
    pub(super) highlight: Option<RequestHighlight>,
    /// The range under the pointer.
    pub(super) hovered: Option<TokenRange>,
    /// The selected range.
    pub(super) pinned: Option<TokenRange>,
}

/// A handle to the drawing state. Clones share the same canvases.
#[derive(Clone, Default)]
pub(super) struct Renderer(Rc<RefCell<Inner>>);

#[derive(Default)]
struct Inner {
    ring_layer: Option<HtmlCanvasElement>,
    overlay: Option<HtmlCanvasElement>,
    animation_layer: Option<HtmlCanvasElement>,
    previous_ring: Option<HtmlCanvasElement>,
    style: Option<CanvasStyle>,
    ring_scene: RingScene,
    // The next scene, and the number of frames to wait before drawing it.
    next_scene: Option<(RingScene, u32)>,
    // The batches still to paint, in reverse order.
    batches: Vec<Range<usize>>,
    // `Some` while the previous ring hides an unfinished one; `true` if it then fades out.
    cover: Option<bool>,
    overlay_scene: OverlayScene,
    is_overlay_stale: bool,
    animations: Animations,
    frame: Option<AnimationFrame>,
}

impl Renderer {
    /// Attaches the ring, overlay and animation canvases, in that order.
    pub(super) fn attach(&self, canvases: [HtmlCanvasElement; 3]) {
        let mut inner = self.0.borrow_mut();
        if inner.previous_ring.is_none() {
            let document = window().and_then(|page| page.document());
            let canvas = document.and_then(|document| document.create_element("canvas").ok());
            inner.previous_ring = canvas.and_then(|canvas| canvas.dyn_into().ok());
        }
        [inner.ring_layer, inner.overlay, inner.animation_layer] = canvases.map(Some);
    }

    /// Schedules a redraw of the ring, with a crossfade if its revision changed.
    pub(super) fn set_ring(&self, ring_scene: RingScene) {
        let mut inner = self.0.borrow_mut();
        let is_new_ring = ring_scene.revision != inner.ring_scene.revision;
        let frames = if is_new_ring { RING_DELAY_FRAMES } else { 0 };
        let frames = inner.next_scene.take().map_or(frames, |(_, frames)| frames);
        inner.next_scene = Some((ring_scene, frames));
        drop(inner);
        self.schedule_frame();
    }

    /// Schedules a redraw of the overlay for the next frame.
    pub(super) fn set_overlay(&self, overlay_scene: OverlayScene) {
        let mut inner = self.0.borrow_mut();
        (inner.overlay_scene, inner.is_overlay_stale) = (overlay_scene, true);
        drop(inner);
        self.schedule_frame();
    }

    /// Starts dots for `flights`. A user who prefers reduced motion sees only the transfer curves
    /// and the crossfade.
    pub(super) fn launch(&self, flights: &[Flight]) {
        if flights.is_empty() || prefers_reduced_motion() {
            return;
        }
        self.0.borrow_mut().animations.launch(flights, now_ms());
        self.schedule_frame();
    }

    /// Stops drawing and releases the canvases.
    pub(super) fn detach(&self) {
        *self.0.borrow_mut() = Inner::default();
    }

    fn on_frame(&self, now_ms: f64) {
        {
            let mut inner = self.0.borrow_mut();
            inner.frame = None;
            inner.animations.remove_finished(now_ms);
            let inner = &mut *inner;
            match inner.next_scene.take() {
                Some((next, 0)) => inner.begin_ring(next),
                Some((next, frames)) => inner.next_scene = Some((next, frames - 1)),
                None => {}
            }
            inner.draw_ring_batch(now_ms);
            if std::mem::take(&mut inner.is_overlay_stale) {
                inner.draw_overlay();
            }
            inner.draw_animation(now_ms);
        }
        self.schedule_frame();
    }

    fn schedule_frame(&self) {
        let mut inner = self.0.borrow_mut();
        if inner.frame.is_some() || !inner.has_work() {
            return;
        }
        let renderer = self.clone();
        inner.frame = Some(request_animation_frame(move |now_ms| {
            renderer.on_frame(now_ms)
        }));
    }
}

impl Inner {
    fn has_work(&self) -> bool {
        let is_drawn = self.next_scene.is_none() && self.batches.is_empty();
        !is_drawn || self.is_overlay_stale || self.animations.is_moving()
    }

    /// Copies the ring layer to the off-screen canvas. Returns whether it succeeded.
    fn save_previous_ring(&self) -> bool {
        if let (Some(ring_layer), Some(previous_ring)) = (&self.ring_layer, &self.previous_ring)
            && ring_layer.width() > 0
            && let Some(painter) = Painter::new(previous_ring, self.ring_scene.size)
        {
            painter.clear();
            painter.draw_canvas(ring_layer, 1.0);
            return true;
        }
        false
    }

    fn begin_ring(&mut self, next: RingScene) {
        let last = &self.ring_scene;
        // Compare revisions only: the text above can resize the canvas without changing the ring.
        let is_new_ring = last.size > 0.0 && last.revision != next.revision;
        let mut batches = batches(next.bars.len(), &next.arcs, &next.markers);
        batches.reverse();
        self.cover = match self.cover {
            // The current ring is unfinished, so keep the existing cover.
            Some(fades) => Some(fades || is_new_ring),
            None if last.size > 0.0 && (is_new_ring || batches.len() > 1) => {
                self.save_previous_ring().then_some(is_new_ring)
            }
            None => None,
        };
        (self.ring_scene, self.batches) = (next, batches);
        // Reading computed styles forces a layout, so do it only when the scheme changes.
        let scheme = self.ring_scene.scheme;
        let has_style = self
            .style
            .as_ref()
            .is_some_and(|style| style.scheme == scheme);
        if let Some((canvas, painter)) = self.painter(&self.ring_layer) {
            let style = (!has_style).then(|| CanvasStyle::from_element(canvas, scheme));
            painter.clear();
            self.style = style.or(self.style.take());
        }
        self.is_overlay_stale = true;
    }

    /// Draws the next batch of the ring.
    fn draw_ring_batch(&mut self, now_ms: f64) {
        let Some(batch) = self.batches.pop() else {
            return;
        };
        let ring_scene = &self.ring_scene;
        if let (Some((_, painter)), Some(style)) = (self.painter(&self.ring_layer), &self.style) {
            let ring_layer = RingLayer {
                arcs: &ring_scene.arcs,
                bars: &ring_scene.bars,
                markers: &ring_scene.markers,
                tags: &ring_scene.tags,
                hollow: &ring_scene.hollow,
                selected: ring_scene.selected,
                tokens: &ring_scene.tokens,
            };
            painter.draw_ring(&ring_layer, batch, style);
        }
        if self.batches.is_empty() && self.cover.take() == Some(true) {
            self.animations.start_fade(now_ms);
        }
    }

    fn draw_overlay(&self) {
        let (Some((_, painter)), Some(style)) = (self.painter(&self.overlay), &self.style) else {
            return;
        };
        let overlay = OverlayLayer {
            markers: &self.ring_scene.markers,
            transfers: &self.overlay_scene.transfers,
            highlight: self.overlay_scene.highlight.as_ref(),
            hovered: self.overlay_scene.hovered,
            pinned: self.overlay_scene.pinned,
        };
        painter.clear();
        painter.draw_overlay(&overlay, style);
    }

    fn draw_animation(&self, now_ms: f64) {
        let (Some((_, painter)), Some(style)) = (self.painter(&self.animation_layer), &self.style)
        else {
            return;
        };
        painter.clear();
        let fade_opacity = match self.cover {
            Some(_) => 1.0,
            None => self.animations.fade_opacity(now_ms),
        };
        if let Some(previous_ring) = self.previous_ring.as_ref().filter(|_| fade_opacity > 0.0) {
            painter.draw_canvas(previous_ring, fade_opacity);
        }
        let RingScene { size, markers, .. } = &self.ring_scene;
        let dots = self
            .animations
            .dot_positions(&Geometry::new(*size), markers, now_ms);
        painter.draw_dots(&dots, style);
    }

    /// Returns a painter for `canvas` once it is attached and has a size.
    fn painter<'a>(
        &self,
        canvas: &'a Option<HtmlCanvasElement>,
    ) -> Option<(&'a HtmlCanvasElement, Painter)> {
        let canvas = canvas.as_ref().filter(|_| self.ring_scene.size > 0.0)?;
        Some((canvas, Painter::new(canvas, self.ring_scene.size)?))
    }
}

/// Returns the time on the clock that animation frames use.
fn now_ms() -> f64 {
    window()
        .and_then(|page| page.performance())
        .map_or(0.0, |clock| clock.now())
}

fn prefers_reduced_motion() -> bool {
    let query =
        window().and_then(|page| page.match_media("(prefers-reduced-motion: reduce)").ok()?);
    query.is_some_and(|query| query.matches())
}
