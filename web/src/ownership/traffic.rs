//! Animates a sample of the requests, messages and transfers that the engine reports.
//!
//! Real messages take well under a frame, so each is replayed slowly enough to follow.

use std::cell::RefCell;
use std::f64::consts::TAU;
use std::rc::Rc;

use gloo::render::{AnimationFrame, request_animation_frame};
use ringlab::ring::NodeId;
use ringlab_sim::engine::protocol::Flight;
use ringlab_sim::lab::protocol::{Frame, MessageKind};
use wasm_bindgen::JsCast;
use web_sys::{CanvasRenderingContext2d, HtmlCanvasElement, window};
use yew::{Html, NodeRef, html};

use super::layout::{Hub, Layout};
use super::scene::Scene;
use crate::charts::figure::Entry;
use crate::charts::geometry::Point;
use crate::charts::{Colour, position};
use crate::ui::palette::node_colour;

const FLIGHT_MS: f64 = 1_100.0;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Kind {
    Request,
    Failure,
    Gossip,
    Repair,
    Transfer,
}

impl Kind {
    const COUNT: usize = 5;

    /// Returns the least time between launches and the most particles in one. Together they bound
    /// the cost of a frame, whatever the request rate.
    const fn limits(self) -> (f64, usize) {
        match self {
            Self::Request => (45.0, 3),
            Self::Failure | Self::Repair => (70.0, 2),
            Self::Gossip => (160.0, 1),
            Self::Transfer => (90.0, 12),
        }
    }
}

pub(super) fn legend() -> Html {
    let entries = [
        ("●", Colour::Accent, "Request"),
        ("✕", Colour::Bad, "Failed"),
        ("○", Colour::Muted, "Gossip"),
        ("◆", Colour::Warn, "Hint or repair"),
        ("■", Colour::Accent, "Transfer"),
    ];
    html! {
        <div class="ownership-legend">
            <h3>{ "Traffic, sampled and slowed" }</h3>
            <ul class="chart-legend">{ for entries.map(|(symbol, colour, text)| Entry::new(symbol, colour, text).draw()) }</ul>
        </div>
    }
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
    layout: Layout,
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
    pub(super) fn attach(&self, canvas: &NodeRef, scene: &Scene, layout: &Layout) {
        self.0.borrow_mut().surface = Surface::new(canvas, scene, layout);
    }

    pub(super) fn detach(&self) {
        self.0.borrow_mut().surface = None;
    }

    /// Starts animating what a frame reports.
    pub(crate) fn launch(&self, frame: &Frame, flights: &[Flight]) {
        let state = &mut *self.0.borrow_mut();
        let Some((surface, hub)) = state
            .surface
            .as_ref()
            .and_then(|surface| Some((surface, surface.layout.hub?)))
        else {
            return;
        };
        let born_ms = window()
            .and_then(|page| page.performance())
            .map_or(0.0, |clock| clock.now());
        let (previous_ms, mut launched) = (state.launched_ms, [0; Kind::COUNT]);
        for (kind, route, node) in surface.journeys(hub, frame, flights) {
            let ((interval_ms, most), slot) = (kind.limits(), kind as usize);
            if born_ms - previous_ms[slot] >= interval_ms && launched[slot] < most {
                launched[slot] += 1;
                state.launched_ms[slot] = born_ms;
                let colour = surface.colour(kind, node).unwrap_or_default();
                state.particles.push(Particle {
                    kind,
                    route,
                    colour,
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
        let has_hub = state
            .surface
            .as_ref()
            .is_some_and(|surface| surface.layout.hub.is_some());
        state
            .particles
            .retain(|particle| has_hub && now_ms - particle.born_ms < FLIGHT_MS);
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
    fn new(canvas: &NodeRef, scene: &Scene, layout: &Layout) -> Option<Self> {
        let canvas: HtmlCanvasElement = canvas.cast()?;
        let ratio = window()?.device_pixel_ratio().min(2.0);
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

    /// Lists what could be animated, each with the node whose colour it takes.
    fn journeys(
        &self,
        hub: Hub,
        frame: &Frame,
        flights: &[Flight],
    ) -> Vec<(Kind, [Point; 3], Option<NodeId>)> {
        let Self { scene, layout, .. } = self;
        let anchor = |id| scene.index_of(id).map(|index| hub.anchor(index));
        let between = |from, to| Some(hub.route(anchor(from)?, anchor(to)?));
        let mut journeys = Vec::new();
        for request in &frame.requests {
            let Some(offset) = scene.window.offset_of(position(request.token)) else {
                continue;
            };
            let key = layout.projection.point(offset, layout.beyond(6.0));
            if request.ok {
                journeys.extend(request.replicas.iter().filter_map(|&id| {
                    Some((Kind::Request, hub.route(key, anchor(id)?), Some(id)))
                }));
            } else {
                journeys.push((Kind::Failure, [key; 3], None));
            }
        }
        for message in &frame.messages {
            let kind = if message.kind == MessageKind::Gossip {
                Kind::Gossip
            } else {
                Kind::Repair
            };
            journeys.extend(between(message.from, message.to).map(|route| (kind, route, None)));
        }
        journeys.extend(flights.iter().filter_map(|flight| {
            Some((
                Kind::Transfer,
                between(flight.from, flight.to)?,
                Some(flight.from),
            ))
        }));
        journeys
    }

    fn colour(&self, kind: Kind, node: Option<NodeId>) -> Option<String> {
        if let Some(node) = node.filter(|_| !self.scene.is_crowded()) {
            return Some(node_colour(node, self.scene.scheme).to_string());
        }
        let property = match kind {
            Kind::Request | Kind::Transfer => "--accent",
            Kind::Failure => "--bad",
            Kind::Gossip => "--ink-muted",
            Kind::Repair => "--warn",
        };
        window()?
            .get_computed_style(&self.canvas)
            .ok()??
            .get_property_value(property)
            .ok()
    }
}

impl Particle {
    /// Returns the position after a fraction `age` of the flight, which eases in and out.
    fn at(&self, age: f64) -> Point {
        let t = age * age * (3.0 - 2.0 * age);
        let blend = |[from, control, to]: [f64; 3]| {
            (1.0 - t) * ((1.0 - t) * from + 2.0 * t * control) + t * t * to
        };
        (
            blend(self.route.map(|point| point.0)),
            blend(self.route.map(|point| point.1)),
        )
    }

    fn draw(&self, context: &CanvasRenderingContext2d, age: f64) {
        let (x, y) = self.at(age);
        let opacity = (age.min(1.0 - age) * 8.0).min(1.0);
        context.set_fill_style_str(&self.colour);
        context.set_stroke_style_str(&self.colour);
        context.set_line_width(if self.kind == Kind::Failure { 2.0 } else { 1.0 });
        if self.kind == Kind::Request {
            context.set_global_alpha(opacity * 0.35);
            context.begin_path();
            for (x, y) in [0.0, 0.05, 0.1, 0.15].map(|lag| self.at((age - lag).max(0.0))) {
                context.line_to(x, y);
            }
            context.stroke();
        }
        context.set_global_alpha(opacity);
        context.begin_path();
        let outline = |corners: &[Point]| {
            corners
                .iter()
                .for_each(|(dx, dy)| context.line_to(x + dx, y + dy))
        };
        match self.kind {
            // An arc fails only if its radius is negative.
            Kind::Request | Kind::Gossip => drop(context.arc(x, y, 2.2, 0.0, TAU)),
            Kind::Failure => outline(&[
                (-4.0, -4.0),
                (4.0, 4.0),
                (0.0, 0.0),
                (-4.0, 4.0),
                (4.0, -4.0),
            ]),
            Kind::Repair => outline(&[(0.0, -4.0), (4.0, 0.0), (0.0, 4.0), (-4.0, 0.0)]),
            Kind::Transfer => context.rect(x - 3.5, y - 3.5, 7.0, 7.0),
        }
        match self.kind {
            Kind::Failure | Kind::Gossip => context.stroke(),
            Kind::Request | Kind::Repair | Kind::Transfer => context.fill(),
        }
    }
}
