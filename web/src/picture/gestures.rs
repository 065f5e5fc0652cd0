//! Turns dragging, pinching and the wheel into moves of the window.

use gloo::events::{EventListener, EventListenerOptions};
use wasm_bindgen::JsCast;
use web_sys::{Element, WheelEvent};
use yew::{Callback, NodeRef, hook, use_effect_with};

use super::layout::{distance, locate};
use super::window::Move;
use crate::charts::figure::pointer_in;
use crate::charts::geometry::{Point, Projection};

/// How far a pointer may slip during a click, in pixels.
const CLICK_SLOP: f64 = 5.0;
const WHEEL_PIXELS_PER_DOUBLING: f64 = 120.0;
const PIXELS_PER_LINE: f64 = 32.0;

#[derive(Debug)]
struct Pointer {
    id: i32,
    /// Where it was last seen.
    at: Point,
}

/// The pointers that are pressed.
#[derive(Debug, Default)]
pub(super) struct Gesture {
    pointers: Vec<Pointer>,
    /// Whether the latest press became a drag or a pinch, so that its release is no click.
    has_moved: bool,
}

impl Gesture {
    pub(super) fn press(&mut self, id: i32, at: Point) {
        self.release(id);
        self.has_moved = !self.pointers.is_empty();
        self.pointers.push(Pointer { id, at });
    }

    /// Returns whether releasing this pointer is a click.
    pub(super) fn is_click(&self, id: i32) -> bool {
        !self.has_moved && self.pointers.iter().any(|pointer| pointer.id == id)
    }

    pub(super) fn release(&mut self, id: i32) {
        self.pointers.retain(|pointer| pointer.id != id);
    }

    pub(super) fn drag(&mut self, id: i32, to: Point, projection: Projection) -> Option<Move> {
        let Pointer { at: last, .. } = self.pointers.iter_mut().find(|pointer| pointer.id == id)?;
        self.has_moved |= distance(*last, to) > CLICK_SLOP;
        if !self.has_moved {
            return None;
        }
        let from = std::mem::replace(last, to);
        if let Some(&Pointer { at: other, .. }) =
            self.pointers.iter().find(|pointer| pointer.id != id)
        {
            let factor = distance(to, other).max(1.0) / distance(from, other).max(1.0);
            return Some(zoom_at(
                projection,
                (to.0.midpoint(other.0), to.1.midpoint(other.1)),
                factor,
            ));
        }
        let [(from_offset, _), (to_offset, _)] = [from, to].map(|at| locate(projection, at));
        let by = from_offset - to_offset;
        let has_crossed_gap = by.abs() > 0.5;
        Some(Move::Pan(if has_crossed_gap { 0.0 } else { by }))
    }
}

fn zoom_at(projection: Projection, at: Point, factor: f64) -> Move {
    Move::Zoom {
        factor,
        anchor: locate(projection, at).0.clamp(0.0, 1.0),
    }
}

/// Zooms and pans with the wheel. Yew's listeners cannot stop the page from scrolling too.
#[hook]
pub(super) fn use_wheel(
    node: &NodeRef,
    projection: Projection,
    is_whole: bool,
    on_move: Option<&Callback<Move>>,
) {
    let node = node.clone();
    use_effect_with(
        (projection, is_whole, on_move.cloned()),
        move |(_, _, on_move)| {
            let listener = node.cast::<Element>().zip(on_move.clone());
            let listener = listener.map(|(element, on_move)| {
                EventListener::new_with_options(
                    &element,
                    "wheel",
                    EventListenerOptions::enable_prevent_default(),
                    move |event| {
                        let event: &WheelEvent = event.unchecked_ref();
                        // With nothing to zoom out of, the wheel scrolls the page as usual.
                        if (!is_whole || event.delta_y() < 0.0)
                            && let Some(at) = pointer_in(&node, event)
                        {
                            event.prevent_default();
                            on_move.emit(wheel_move(event, projection, at));
                        }
                    },
                )
            });
            move || drop(listener)
        },
    );
}

fn wheel_move(event: &WheelEvent, projection: Projection, at: Point) -> Move {
    let unit = if event.delta_mode() == WheelEvent::DOM_DELTA_PIXEL {
        1.0
    } else {
        PIXELS_PER_LINE
    };
    let [x, y] = [event.delta_x(), event.delta_y()]
        .map(|delta| (delta * unit / WHEEL_PIXELS_PER_DOUBLING).clamp(-2.0, 2.0));
    if x.abs() > y.abs() {
        Move::Pan(x / 8.0)
    } else {
        zoom_at(projection, at, (-y).exp2())
    }
}
