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

use super::canvas::animation::{Lights, Swarm};
use super::canvas::layout::{Arc, Bar, Geometry, Seat, portions};
use super::canvas::paint::{Acting, Ink, Sheet, Still};
use crate::ui::palette::Look;

/// The number of frames left to the rest of the page before a new ring is drawn.
const FRAMES_LATE: u32 = 3;

/// The inputs of the ring layer.
#[derive(Clone, Debug, Default, PartialEq)]
pub(super) struct Backdrop {
    /// Revision of the ring.
    pub(super) revision: u64,
    /// Width and height in CSS pixels.
    pub(super) size: f64,
    /// The active colour scheme.
    pub(super) look: Look,
    /// The token ranges, sorted by node.
    pub(super) arcs: Rc<Vec<Arc>>,
    /// The key histogram.
    pub(super) bars: Rc<Vec<Bar>>,
    /// The node markers, sorted by node.
    pub(super) seats: Rc<Vec<Seat>>,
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
pub(super) struct Action {
    /// The source, target and key count of each transfer in progress.
    pub(super) ways: Vec<(NodeId, NodeId, u64)>,
    /// The request to highlight.
    pub(super) lights: Option<Lights>,
    /// The range under the pointer.
    pub(super) hovered: Option<TokenRange>,
    /// The selected range.
    pub(super) pinned: Option<TokenRange>,
}

/// A handle to the drawing state. Clones share the same canvases.
#[derive(Clone, Default)]
pub(super) struct Stage(Rc<RefCell<Inner>>);

#[derive(Default)]
struct Inner {
    still: Option<HtmlCanvasElement>,
    acting: Option<HtmlCanvasElement>,
    moving: Option<HtmlCanvasElement>,
    before: Option<HtmlCanvasElement>,
    ink: Option<Ink>,
    backdrop: Backdrop,
    // The next scene, and the number of frames to wait before drawing it.
    later: Option<(Backdrop, u32)>,
    // The batches still to paint, in reverse order.
    portions: Vec<Range<usize>>,
    // `Some` while the previous ring hides an unfinished one; `true` if it then fades out.
    cover: Option<bool>,
    action: Action,
    is_stale: bool,
    swarm: Swarm,
    frame: Option<AnimationFrame>,
}

impl Stage {
    /// Attaches the ring, overlay and animation canvases, in that order.
    pub(super) fn furnish(&self, canvases: [HtmlCanvasElement; 3]) {
        let mut inner = self.0.borrow_mut();
        if inner.before.is_none() {
            let document = window().and_then(|page| page.document());
            let canvas = document.and_then(|document| document.create_element("canvas").ok());
            inner.before = canvas.and_then(|canvas| canvas.dyn_into().ok());
        }
        [inner.still, inner.acting, inner.moving] = canvases.map(Some);
    }

    /// Schedules a redraw of the ring, with a crossfade if its revision changed.
    pub(super) fn set_backdrop(&self, backdrop: Backdrop) {
        let mut inner = self.0.borrow_mut();
        let is_other = backdrop.revision != inner.backdrop.revision;
        let frames = if is_other { FRAMES_LATE } else { 0 };
        let frames = inner.later.take().map_or(frames, |(_, frames)| frames);
        inner.later = Some((backdrop, frames));
        drop(inner);
        self.keep_running();
    }

    /// Schedules a redraw of the overlay for the next frame.
    pub(super) fn set_action(&self, action: Action) {
        let mut inner = self.0.borrow_mut();
        (inner.action, inner.is_stale) = (action, true);
        drop(inner);
        self.keep_running();
    }

    /// Starts dots for `flights`. A user who prefers reduced motion sees only the transfer curves
    /// and the crossfade.
    pub(super) fn launch(&self, flights: &[Flight]) {
        if flights.is_empty() || wants_no_motion() {
            return;
        }
        self.0.borrow_mut().swarm.launch(flights, now_ms());
        self.keep_running();
    }

    /// Stops drawing and releases the canvases.
    pub(super) fn strike(&self) {
        *self.0.borrow_mut() = Inner::default();
    }

    fn frame(&self, now_ms: f64) {
        {
            let mut inner = self.0.borrow_mut();
            inner.frame = None;
            inner.swarm.land(now_ms);
            let inner = &mut *inner;
            match inner.later.take() {
                Some((next, 0)) => inner.begin_still(next),
                Some((next, frames)) => inner.later = Some((next, frames - 1)),
                None => {}
            }
            inner.draw_still(now_ms);
            if std::mem::take(&mut inner.is_stale) {
                inner.draw_acting();
            }
            inner.draw_moving(now_ms);
        }
        self.keep_running();
    }

    fn keep_running(&self) {
        let mut inner = self.0.borrow_mut();
        if inner.frame.is_some() || !inner.has_work() {
            return;
        }
        let stage = self.clone();
        inner.frame = Some(request_animation_frame(move |now_ms| stage.frame(now_ms)));
    }
}

impl Inner {
    fn has_work(&self) -> bool {
        let is_drawn = self.later.is_none() && self.portions.is_empty();
        !is_drawn || self.is_stale || self.swarm.is_moving()
    }

    /// Copies the ring layer to the off-screen canvas. Returns whether it succeeded.
    fn remember(&self) -> bool {
        if let (Some(still), Some(before)) = (&self.still, &self.before)
            && still.width() > 0
            && let Some(sheet) = Sheet::new(before, self.backdrop.size)
        {
            sheet.clear();
            sheet.lay(still, 1.0);
            return true;
        }
        false
    }

    fn begin_still(&mut self, next: Backdrop) {
        let last = &self.backdrop;
        // Compare revisions only: the text above can resize the canvas without changing the ring.
        let is_other = last.size > 0.0 && last.revision != next.revision;
        let mut portions = portions(next.bars.len(), &next.arcs, &next.seats);
        portions.reverse();
        self.cover = match self.cover {
            // The current ring is unfinished, so keep the existing cover.
            Some(fades) => Some(fades || is_other),
            None if last.size > 0.0 && (is_other || portions.len() > 1) => {
                self.remember().then_some(is_other)
            }
            None => None,
        };
        (self.backdrop, self.portions) = (next, portions);
        // Reading computed styles forces a layout, so do it only when the scheme changes.
        let look = self.backdrop.look;
        let is_inked = self.ink.as_ref().is_some_and(|ink| ink.look == look);
        if let Some((canvas, sheet)) = self.sheet(&self.still) {
            let ink = (!is_inked).then(|| Ink::of(canvas, look));
            sheet.clear();
            self.ink = ink.or(self.ink.take());
        }
        self.is_stale = true;
    }

    /// Draws the next batch of the ring.
    fn draw_still(&mut self, now_ms: f64) {
        let Some(portion) = self.portions.pop() else {
            return;
        };
        let backdrop = &self.backdrop;
        if let (Some((_, sheet)), Some(ink)) = (self.sheet(&self.still), &self.ink) {
            let still = Still {
                arcs: &backdrop.arcs,
                bars: &backdrop.bars,
                seats: &backdrop.seats,
                tags: &backdrop.tags,
                hollow: &backdrop.hollow,
                selected: backdrop.selected,
                tokens: &backdrop.tokens,
            };
            sheet.still(&still, portion, ink);
        }
        if self.portions.is_empty() && self.cover.take() == Some(true) {
            self.swarm.fade(now_ms);
        }
    }

    fn draw_acting(&self) {
        let (Some((_, sheet)), Some(ink)) = (self.sheet(&self.acting), &self.ink) else {
            return;
        };
        let acting = Acting {
            seats: &self.backdrop.seats,
            ways: &self.action.ways,
            lights: self.action.lights.as_ref(),
            hovered: self.action.hovered,
            pinned: self.action.pinned,
        };
        sheet.clear();
        sheet.acting(&acting, ink);
    }

    fn draw_moving(&self, now_ms: f64) {
        let (Some((_, sheet)), Some(ink)) = (self.sheet(&self.moving), &self.ink) else {
            return;
        };
        sheet.clear();
        let faded = match self.cover {
            Some(_) => 1.0,
            None => self.swarm.faded(now_ms),
        };
        if let Some(before) = self.before.as_ref().filter(|_| faded > 0.0) {
            sheet.lay(before, faded);
        }
        let Backdrop { size, seats, .. } = &self.backdrop;
        let dots = self.swarm.placed(&Geometry::new(*size), seats, now_ms);
        sheet.dots(&dots, ink);
    }

    /// Returns a painter for `canvas` once it is attached and has a size.
    fn sheet<'a>(
        &self,
        canvas: &'a Option<HtmlCanvasElement>,
    ) -> Option<(&'a HtmlCanvasElement, Sheet)> {
        let canvas = canvas.as_ref().filter(|_| self.backdrop.size > 0.0)?;
        Some((canvas, Sheet::new(canvas, self.backdrop.size)?))
    }
}

/// Returns the time on the clock that animation frames use.
fn now_ms() -> f64 {
    window()
        .and_then(|page| page.performance())
        .map_or(0.0, |clock| clock.now())
}

fn wants_no_motion() -> bool {
    let query =
        window().and_then(|page| page.match_media("(prefers-reduced-motion: reduce)").ok()?);
    query.is_some_and(|query| query.matches())
}
