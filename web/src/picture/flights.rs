//! Draws the dots, and flies each one to its new column once its key has arrived there.
//!
//! A batch of keys arrives in an instant, so its dots leave one after another and take a moment.

use std::collections::BTreeMap;
use std::rc::Rc;

use gloo::render::request_animation_frame;
use ringlab_core::ring::NodeId;
use yew::prelude::*;

use super::batches::Batches;
use super::dots::{Dot, Look, look};
use super::layout::{Columns, CopyPlace, Layout};
use super::scene::Scene;
use crate::charts::Colour;
use crate::charts::geometry::{Path, Point, along};
use crate::ui::dom::now_ms;

const FLIGHT_MS: f64 = 1_000.0;
/// The time over which the dots of one batch leave.
const BATCH_SPREAD_MS: f64 = 600.0;
/// How long a replay shows the old columns, and the time over which its dots then leave.
const REPLAY_MS: (f64, f64) = (500.0, 1_500.0);
/// The length of the trail behind a flying dot, as a part of its flight.
const TRAIL: f64 = 0.3;

/// A move of one key.
type Move = (u64, NodeId, NodeId);

/// When each moving dot leaves, or `None` while its key has yet to arrive.
#[derive(Debug, Default)]
pub(super) struct Departures(BTreeMap<Move, Option<f64>>);

impl Departures {
    /// Schedules the dots whose keys have arrived. One that was never seen waiting is replayed.
    pub(super) fn update(&mut self, dots: &[Dot], now_ms: f64) {
        let departures = dots.iter().filter(|dot| dot.moves()).map(|dot| {
            let key = (dot.id, dot.from, dot.to);
            let turn = turn(dot.id);
            let departure = match self.0.get(&key) {
                Some(&Some(scheduled)) => scheduled,
                Some(None) => now_ms + turn * BATCH_SPREAD_MS,
                None => now_ms + REPLAY_MS.0 + turn * REPLAY_MS.1,
            };
            (key, (!dot.state.is_pending).then_some(departure))
        });
        self.0 = departures.collect();
    }

    /// Returns how far a dot has got, from 0 to 1.
    pub(super) fn progress(&self, dot: &Dot, now_ms: f64) -> f64 {
        self.progress_of((dot.id, dot.from, dot.to), now_ms)
    }

    fn progress_of(&self, key: Move, now_ms: f64) -> f64 {
        match self.0.get(&key) {
            Some(Some(departure)) => ((now_ms - departure) / FLIGHT_MS).clamp(0.0, 1.0),
            Some(None) => 0.0,
            None => 1.0,
        }
    }

    /// Schedules the copies that were missing and have now arrived.
    fn update_copies(&mut self, dots: &[Dot], places: &[CopyPlace], now_ms: f64) {
        let departures = places.iter().filter_map(|place| {
            let key = (dots[place.dot].id, place.node, place.node);
            let departure = match self.0.get(&key) {
                _ if !place.is_held => None,
                Some(&Some(scheduled)) => Some(scheduled),
                Some(None) => Some(now_ms + turn(key.0) * REPLAY_MS.1),
                None => return None,
            };
            Some((key, departure))
        });
        self.0 = departures.collect();
    }

    fn is_moving(&self, now_ms: f64) -> bool {
        let mut departures = self.0.values().flatten();
        departures.any(|departure| now_ms < departure + FLIGHT_MS)
    }
}

/// Returns a dot's turn among those that leave together, from 0 to 1.
fn turn(id: u64) -> f64 {
    f64::from((id >> 8) as u8) / f64::from(u8::MAX)
}

#[derive(PartialEq, Properties)]
pub(super) struct Props {
    pub scene: Scene,
    pub layout: Rc<Layout>,
}

/// Renders on every animation frame while a dot is moving, and not otherwise.
#[component]
pub(super) fn DotLayer(Props { scene, layout }: &Props) -> Html {
    let departures = use_memo(scene.replays, |_| {
        std::cell::RefCell::new(<[Departures; 2]>::default())
    });
    let [departures, arrivals] = &mut *departures.borrow_mut();
    arrivals.update_copies(&scene.dots.all, &layout.copies, now_ms());
    departures.update(&scene.dots.all, now_ms());
    // With reduced motion, every flight is already over.
    let now_ms = if scene.reduced_motion {
        f64::MAX
    } else {
        now_ms()
    };
    let is_moving = departures.is_moving(now_ms) || arrivals.is_moving(now_ms);
    let redraw = use_force_update();
    use_effect(move || {
        let frame = is_moving.then(|| request_animation_frame(move |_| redraw.force_update()));
        move || drop(frame)
    });
    let Some(columns) = &layout.columns else {
        return Html::default();
    };
    let radius = if scene.is_crowded() {
        3.0
    } else {
        columns.dot_radius()
    };
    let (mut ring, mut stacks) = (Batches::new(layout.dot_radius), Batches::new(radius));
    let (mut trails, has_subject) = (BTreeMap::<_, Path>::new(), scene.dots.has_subject());
    for (dot, places) in scene.dots.all.iter().zip(&layout.places) {
        let progress = departures.progress(dot, now_ms);
        if let Some(at) = places.ring {
            let owner = if progress < 1.0 { dot.from } else { dot.to };
            ring.add(look(scene, dot, owner, has_subject), at);
        }
        let Some((before, after)) = places.column else {
            continue;
        };
        // In its column, a dot keeps the colour of the node that it came from.
        let (resting, colour) = look(scene, dot, dot.from, has_subject);
        if dot.moves() && progress > 0.0 {
            stacks.add((Look::Vacated, scene.colour(dot.from)), before);
        }
        if progress < 1.0 {
            stacks.add((Look::Reserved, Colour::Muted), after);
        }
        if progress == 0.0 || progress == 1.0 {
            stacks.add(
                (resting, colour),
                if progress == 0.0 { before } else { after },
            );
        } else {
            let route = route(columns, before, after);
            let at = |lag: f64| along(route, ease((progress - lag * TRAIL).max(0.0)));
            let trail = [0.0, 0.2, 0.4, 0.6, 0.8, 1.0].map(at);
            trails.entry(colour).or_default().line(trail);
            stacks.add((Look::Flying, colour), trail[0]);
        }
    }
    let trails = trails.into_iter().map(|(colour, path)| {
        html! { <g style={colour.style()}>{ path.draw("o-trail") }</g> }
    });
    html! {
        <g data-layer="dots" data-moving={is_moving.to_string()}>
            <g data-layer="ring-dots">{ ring.draw(if scene.is_crowded() { 1.7 } else { 1.25 }) }</g>
            <g>{ for trails }</g>
            <g data-layer="copy-dots">{ copies(scene, layout, arrivals, now_ms, radius * 0.8).draw(1.0) }</g>
            <g data-layer="column-dots">{ stacks.draw(1.0) }</g>
        </g>
    }
}

/// Places the other copies, each in its primary's colour. A new one flies from that primary.
fn copies(
    scene: &Scene,
    layout: &Layout,
    arrivals: &Departures,
    now_ms: f64,
    radius: f64,
) -> Batches {
    let (mut batches, has_subject) = (Batches::new(radius), scene.dots.has_subject());
    for place in &layout.copies {
        let dot = &scene.dots.all[place.dot];
        let progress = arrivals.progress_of((dot.id, place.node, place.node), now_ms);
        let colour = match scene.colour(place.node) {
            Colour::Muted => Colour::Muted,
            _ => Colour::Node(dot.primary()),
        };
        if progress == 1.0 {
            let is_faded = scene
                .selected
                .map_or(has_subject, |node| node != place.node);
            let look = if is_faded { Look::Faded } else { Look::Plain };
            batches.add((look, colour), place.at);
            continue;
        }
        batches.add((Look::Reserved, Colour::Muted), place.at);
        if let Some((from, _)) = layout.places[place.dot].column.filter(|_| progress > 0.0) {
            let route = [from, (from.0, place.at.1), place.at];
            batches.add((Look::Flying, colour), along(route, ease(progress)));
        }
    }
    batches
}

/// Returns a curve that rises over the columns between its ends.
fn route(columns: &Columns, from: Point, to: Point) -> [Point; 3] {
    let top = columns.baseline - columns.height;
    let lift = columns.height * 0.15 + (to.0 - from.0).abs() * 0.45;
    [from, (from.0 * 0.35 + to.0 * 0.65, top - lift), to]
}

fn ease(time: f64) -> f64 {
    time * time * (3.0 - 2.0 * time)
}
