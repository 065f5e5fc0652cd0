//! Animates a sample of the requests and messages that the engine reports.
//!
//! Real messages take well under a frame, so each is replayed slowly enough to follow. None of them
//! looks like a key, or crosses the columns.

use std::cell::RefCell;
use std::f64::consts::TAU;
use std::rc::Rc;

use gloo::render::{AnimationFrame, request_animation_frame};
use ringlab_sim::internal::lab::protocol::{Frame, MessageKind, MessageSample};
use wasm_bindgen::JsCast;
use web_sys::{CanvasRenderingContext2d, HtmlCanvasElement, window};
use yew::NodeRef;

use super::layout::Layout;
use super::scene::{Presence, Scene};
use crate::charts::Colour;
use crate::charts::figure::Entry;
use crate::charts::geometry::{Point, along};
use crate::spans::position;
use crate::ui::dom::now_ms;
use crate::ui::size::scale;

const FLIGHT_MS: f64 = 900.0;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Kind {
    Request,
    Failure,
    Gossip,
    Repair,
    Hint,
}

impl Kind {
    const COUNT: usize = 5;

    /// Returns the least time between launches, which bounds the cost of a frame whatever the
    /// request rate.
    const fn interval_ms(self) -> f64 {
        match self {
            Self::Request | Self::Failure | Self::Repair | Self::Hint => 60.0,
            Self::Gossip => 300.0,
        }
    }

    /// Returns how long a message may wait for its turn. Hints are handed off in one burst.
    const fn patience_ms(self) -> f64 {
        match self {
            Self::Hint => 1_500.0,
            _ => 0.0,
        }
    }

    const fn colour_property(self) -> &'static str {
        match self {
            Self::Request | Self::Gossip => "--ink-muted",
            Self::Failure => "--bad",
            Self::Repair | Self::Hint => "--warn",
        }
    }
}

pub(crate) fn legend() -> [Entry; 4] {
    [
        ("╹", Colour::Muted, "A sampled request"),
        ("✕", Colour::Bad, "A failed one"),
        ("◇", Colour::Muted, "Gossip"),
        ("◆", Colour::Warn, "Hint or repair"),
    ]
    .map(|(symbol, colour, text)| Entry::new(symbol, colour, text))
}

struct Particle {
    kind: Kind,
    route: [Point; 3],
    colour: String,
    born_ms: f64,
}

struct Surface {
    canvas: HtmlCanvasElement,
    context: CanvasRenderingContext2d,
    scene: Scene,
    layout: Rc<Layout>,
}

#[derive(Default)]
struct State {
    surface: Option<Surface>,
    particles: Vec<Particle>,
    launched_ms: [f64; Kind::COUNT],
    /// The pending callback. There is none while nothing moves.
    next_frame: Option<AnimationFrame>,
}

/// A handle to the animation, through which frames bypass Yew's rendering.
#[derive(Clone, Default)]
pub(crate) struct Animator(Rc<RefCell<State>>);

impl PartialEq for Animator {
    fn eq(&self, other: &Self) -> bool {
        Rc::ptr_eq(&self.0, &other.0)
    }
}

impl Animator {
    pub(crate) fn attach(&self, canvas: &NodeRef, scene: &Scene, layout: &Rc<Layout>) {
        self.0.borrow_mut().surface = Surface::new(canvas, scene, layout);
    }

    pub(crate) fn detach(&self) {
        self.0.borrow_mut().surface = None;
    }

    /// Starts animating what a frame reports. Unless `shows_all`, that is only the hints.
    pub(crate) fn launch(&self, frame: &Frame, shows_all: bool) {
        let state = &mut *self.0.borrow_mut();
        let Some(surface) = &state.surface else {
            return;
        };
        let now_ms = now_ms();
        for (kind, route) in surface.journeys(frame) {
            let launched_ms = &mut state.launched_ms[kind as usize];
            let born_ms = now_ms.max(*launched_ms + kind.interval_ms());
            if (shows_all || kind == Kind::Hint) && born_ms - now_ms <= kind.patience_ms() {
                *launched_ms = born_ms;
                state.particles.push(Particle {
                    kind,
                    route,
                    colour: surface.colour(kind).unwrap_or_default(),
                    born_ms,
                });
            }
        }
        if state.next_frame.is_none() {
            self.schedule(state);
        }
    }

    fn schedule(&self, state: &mut State) {
        let animator = self.clone();
        state.next_frame = (!state.particles.is_empty())
            .then(|| request_animation_frame(move |now_ms| animator.draw(now_ms)));
    }

    fn draw(&self, now_ms: f64) {
        let state = &mut *self.0.borrow_mut();
        state
            .particles
            .retain(|particle| now_ms - particle.born_ms < FLIGHT_MS);
        if let Some(Surface {
            context, layout, ..
        }) = &state.surface
        {
            context.clear_rect(0.0, 0.0, layout.size.0, layout.size.1);
            for particle in &state.particles {
                particle.draw(context, ((now_ms - particle.born_ms) / FLIGHT_MS).max(0.0));
            }
        }
        self.schedule(state);
    }
}

impl Surface {
    fn new(canvas: &NodeRef, scene: &Scene, layout: &Rc<Layout>) -> Option<Self> {
        let canvas: HtmlCanvasElement = canvas.cast()?;
        let ratio = window()?.device_pixel_ratio().min(2.0) * scale();
        let (width, height) = (
            (layout.size.0 * ratio) as u32,
            (layout.size.1 * ratio) as u32,
        );
        if (canvas.width(), canvas.height()) != (width, height) {
            canvas.set_width(width);
            canvas.set_height(height);
        }
        let context: CanvasRenderingContext2d = canvas.get_context("2d").ok()??.unchecked_into();
        context
            .set_transform(ratio, 0.0, 0.0, ratio, 0.0, 0.0)
            .ok()?;
        Some(Self {
            canvas,
            context,
            scene: scene.clone(),
            layout: layout.clone(),
        })
    }

    /// Returns an animation path for each request and message in `frame`. A request moves inward to
    /// its key's position on the ring.
    fn journeys(&self, frame: &Frame) -> Vec<(Kind, [Point; 3])> {
        let Self { scene, layout, .. } = self;
        let requests = frame.requests.iter().filter_map(|request| {
            let offset = scene.window.offset_of(position(request.token))?;
            let at = |distance| {
                layout
                    .projection
                    .point(offset, layout.outer_radius + distance)
            };
            Some(if request.ok {
                (Kind::Request, [at(12.0), at(7.0), at(2.0)])
            } else {
                (Kind::Failure, [at(7.0); 3])
            })
        });
        let messages = frame.messages.iter().filter_map(|message| {
            let kind = match message.kind {
                MessageKind::Gossip => Kind::Gossip,
                // An attempt to reach a node that is still down hands nothing over.
                MessageKind::Hint if scene.node(message.to)?.presence == Presence::Down => {
                    return None;
                }
                MessageKind::Hint => Kind::Hint,
                _ => Kind::Repair,
            };
            Some((kind, self.route(message)?))
        });
        requests.chain(messages).collect()
    }

    /// Returns a curve below the badges, unless a partition stops the message.
    fn route(&self, message: &MessageSample) -> Option<[Point; 3]> {
        let end = |id| {
            let index = self.scene.index_of(id)?;
            let is_far = self.scene.nodes[index].presence == Presence::Partitioned;
            Some((self.layout.columns.as_ref()?.anchor(index), is_far))
        };
        let ((from, one_side), (to, other_side)) = (end(message.from)?, end(message.to)?);
        let sag = 36.0 + (to.0 - from.0).abs() * 0.1;
        (one_side == other_side).then_some([from, (from.0.midpoint(to.0), from.1 + sag), to])
    }

    fn colour(&self, kind: Kind) -> Option<String> {
        window()?
            .get_computed_style(&self.canvas)
            .ok()??
            .get_property_value(kind.colour_property())
            .ok()
    }
}

impl Particle {
    fn draw(&self, context: &CanvasRenderingContext2d, age: f64) {
        let (x, y) = along(self.route, age);
        context.set_global_alpha((age.min(1.0 - age) * 6.0).min(1.0));
        context.set_fill_style_str(&self.colour);
        context.set_stroke_style_str(&self.colour);
        context.set_line_width(if self.kind == Kind::Gossip { 1.0 } else { 1.5 });
        context.begin_path();
        let outline = |corners: &[Point]| {
            corners
                .iter()
                .for_each(|(dx, dy)| context.line_to(x + dx, y + dy))
        };
        let size = if self.kind == Kind::Hint { 5.0 } else { 3.5 };
        let corner = |turn: f64| ((turn * TAU).cos() * size, (turn * TAU).sin() * size);
        match self.kind {
            Kind::Request => {
                let [_, _, end] = self.route;
                outline(&[(0.0, 0.0), (end.0 - x, end.1 - y)]);
            }
            Kind::Failure => outline(&[
                (-4.0, -4.0),
                (4.0, 4.0),
                (0.0, 0.0),
                (-4.0, 4.0),
                (4.0, -4.0),
            ]),
            Kind::Gossip | Kind::Repair | Kind::Hint => {
                outline(&[0.0, 0.25, 0.5, 0.75, 1.0].map(corner))
            }
        }
        if matches!(self.kind, Kind::Repair | Kind::Hint) {
            context.fill();
        } else {
            context.stroke();
        }
    }
}
