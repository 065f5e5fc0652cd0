//! Draws the keys on the ring and their copies in the columns, at rest and in flight.
//!
//! What never moves, what has left or landed, and what is in the air are three layers, so that a frame
//! neither builds nor paints more than it changes.

use std::cell::RefCell;
use std::rc::Rc;

use gloo::render::request_animation_frame;
use ringlab_core::internal::sorted::SortedMap;
use yew::prelude::*;

use super::batches::Batches;
use super::departures::{Departures, FLIGHT_MS, progress};
use super::dots::{Look, Replica, look};
use super::layout::{Columns, Layout};
use super::names::{self, Area};
use super::scene::Scene;
use crate::charts::Colour;
use crate::charts::geometry::{Path, Point, along, section};
use crate::ui::dom::now_ms;

/// The length of the trail behind a flying primary, as a part of its flight.
const TRAIL: f64 = 0.3;
/// The size of the dot of another copy, relative to that of a primary.
const OTHER_COPY_SIZE: f64 = 0.62;
/// How often dots pass between the layer at rest and the one in the air.
const HANDOVER_MS: f64 = 200.0;

#[derive(Clone, Properties)]
pub(super) struct Props {
    pub scene: Scene,
    pub layout: Rc<Layout>,
}

impl PartialEq for Props {
    fn eq(&self, other: &Self) -> bool {
        Rc::ptr_eq(&self.layout, &other.layout) && self.scene == other.scene
    }
}

/// Renders on every animation frame while a dot is moving, and not otherwise.
#[component]
pub(super) fn DotLayer(props: &Props) -> Html {
    let scene = &props.scene;
    let schedule = use_memo(scene.replays, |_| RefCell::<Departures>::default());
    let departures = use_memo((scene.dots.clone(), scene.replays), |(dots, _)| {
        schedule.borrow_mut().update(dots, now_ms())
    });
    // With reduced motion, every flight is already over.
    let now_ms = if scene.reduced_motion {
        f64::from(f32::MAX)
    } else {
        now_ms()
    };
    let since_ms = (now_ms / HANDOVER_MS).floor() * HANDOVER_MS;
    let is_airborne =
        |departure: f64| (since_ms - FLIGHT_MS..since_ms + HANDOVER_MS).contains(&departure);
    let is_moving = departures
        .iter()
        .flatten()
        .any(|&it| it.is_finite() && it >= since_ms - FLIGHT_MS);
    let redraw = use_force_update();
    use_effect(move || {
        let frame = is_moving.then(|| request_animation_frame(move |_| redraw.force_update()));
        move || drop(frame)
    });
    let draw = |paint: &dyn Fn(&mut Painter<'_>, usize, Option<f64>)| {
        let mut painter = Painter::new(props, &departures)?;
        for (index, &departure) in departures.iter().enumerate() {
            paint(&mut painter, index, departure);
        }
        Some(painter.finish())
    };
    let still = use_memo(props.clone(), |_| {
        draw(&|painter, index, departure| {
            if departure.is_none() {
                painter.surroundings(index, 1.0);
                painter.copy(index, 1.0);
            }
        })
    });
    let resting = use_memo((props.clone(), since_ms), |_| {
        draw(&|painter, index, departure| {
            if let Some(time) = departure {
                painter.surroundings(index, progress(departure, since_ms));
                if !is_airborne(time) {
                    painter.copy(index, progress(departure, since_ms));
                }
            }
        })
    });
    let airborne = draw(&|painter, index, departure| {
        if departure.is_some_and(is_airborne) {
            painter.copy(index, progress(departure, now_ms));
        }
    });
    html! {
        if props.layout.columns.is_some() {
            <g data-layer="dots" data-moving={is_moving.to_string()}>
                <Layer content={still} />
                <Layer content={resting} />
                <Layer content={Rc::new(airborne)} />
            </g>
        }
    }
}

#[derive(Properties)]
struct LayerProps {
    content: Rc<Option<Html>>,
}

impl PartialEq for LayerProps {
    fn eq(&self, other: &Self) -> bool {
        Rc::ptr_eq(&self.content, &other.content)
    }
}

#[component]
fn Layer(props: &LayerProps) -> Html {
    Option::clone(&props.content).unwrap_or_default()
}

/// Collects the shapes of one layer.
struct Painter<'a> {
    scene: &'a Scene,
    layout: &'a Layout,
    columns: &'a Columns,
    departures: &'a [Option<f64>],
    has_subject: bool,
    /// Whether some keys lack a quorum.
    has_outage: bool,
    ring: Batches,
    primaries: Batches,
    others: Batches,
    trails: SortedMap<Colour, Path>,
    tiles: Vec<Html>,
}

impl<'a> Painter<'a> {
    fn new(Props { scene, layout }: &'a Props, departures: &'a [Option<f64>]) -> Option<Self> {
        let columns = layout.columns.as_ref()?;
        let radius = if scene.is_crowded() {
            3.0
        } else {
            columns.dot_radius()
        };
        Some(Self {
            scene,
            layout,
            columns,
            departures,
            has_subject: !scene.has_names() && scene.dots.has_subject(),
            has_outage: scene.dots.all.iter().any(|dot| dot.state.lacks_quorum),
            ring: Batches::new(layout.dot_radius),
            primaries: Batches::new(radius),
            others: Batches::new(radius * OTHER_COPY_SIZE),
            trails: SortedMap::new(),
            tiles: Vec::new(),
        })
    }

    /// Returns whether the dots in the columns are too small to be told apart if they are faint or hollow.
    fn is_dense(&self) -> bool {
        self.scene.has_copies() && !self.columns.has_names
    }

    /// Draws the empty places at the ends of a copy's flight, and its key on the ring.
    fn surroundings(&mut self, index: usize, progress: f64) {
        let scene = self.scene;
        let replica = &scene.dots.replicas[index];
        let dot = &scene.dots.all[replica.dot];
        if let Some(at) = self.layout.on_ring[replica.dot].filter(|_| self.stands_for_key(index)) {
            let owner = if progress < 1.0 || dot.state.is_pending {
                dot.from
            } else {
                dot.to
            };
            self.ring
                .add(look(scene, replica, owner, self.has_subject), at);
        }
        let Some([before, after]) = self.layout.in_columns[index].filter(|_| !self.is_dense())
        else {
            return;
        };
        let has_left = replica.from != replica.to
            && !replica.is_pending
            && (progress > 0.0 || replica.to.is_none());
        if let Some(from) = replica.from.filter(|_| has_left || replica.is_from_dead) {
            self.add(replica, (Look::Vacated, scene.colour(from)), before);
        }
        if progress < 1.0 && (replica.is_pending || !replica.is_missing) {
            self.add(replica, (Look::Reserved, Colour::Muted), after);
        }
    }

    /// Returns whether a key's dot on the ring takes its look from this copy. That is the one on the
    /// selected node, or else one that moves, or else the primary.
    fn stands_for_key(&self, index: usize) -> bool {
        let (replicas, selected) = (&self.scene.dots.replicas, self.scene.selected);
        let chosen = self.scene.dots.siblings(index).min_by_key(|&index| {
            let replica = &replicas[index];
            (
                selected.is_some() && replica.node() != selected,
                !replica.moves() || replica.node().is_none(),
            )
        });
        chosen == Some(index)
    }

    /// Returns the copy that the one at `index` flies from. A node that is down gives nothing, and neither
    /// does one that is itself being refilled.
    fn source(&self, index: usize) -> Option<usize> {
        let scene = self.scene;
        scene.dots.source(index, &|other| {
            let sibling = &scene.dots.replicas[other];
            let node = sibling.from.and_then(|node| scene.node(node));
            node.is_some_and(|node| !node.is_unreachable())
                && (sibling.moves() || self.departures[other].is_none())
        })
    }

    fn copy(&mut self, index: usize, progress: f64) {
        let scene = self.scene;
        let replica = &scene.dots.replicas[index];
        let Some(([before, after], node)) = self.layout.in_columns[index].zip(replica.node())
        else {
            return;
        };
        let is_flying = progress > 0.0 && progress < 1.0 && !replica.is_missing;
        let source = (is_flying || replica.is_from_dead)
            .then(|| self.source(index))
            .flatten();
        // A dot keeps the colour of the node that it came from.
        let origin = if replica.is_from_dead {
            source.and_then(|source| scene.dots.replicas[source].from)
        } else {
            replica.from
        };
        let (resting, mut colour) = look(
            scene,
            replica,
            origin.unwrap_or(node),
            self.has_subject && (self.has_outage || !self.is_dense()),
        );
        if scene.has_copies() && scene.colour(node) == Colour::Muted {
            // This tells the copy that is out of reach from those that it leaves without a quorum.
            colour = Colour::Muted;
        }
        let start = source.and_then(|source| self.layout.in_columns[source]);
        if let Some([from, _]) = start.filter(|_| is_flying) {
            let route = route(self.columns, from, after);
            let (tail, head) = (ease((progress - TRAIL).max(0.0)), ease(progress));
            if scene.dots.is_primary(replica) {
                let trail = self.trails.entry(colour).or_default();
                trail.curve(section(route, tail, head));
            }
            self.add(replica, (Look::Flying, colour), along(route, head));
        } else if replica.is_pending {
            self.add(replica, (resting, colour), before);
        } else if progress > 0.0 || replica.is_missing {
            self.add(replica, (resting, colour), after);
        } else if replica.moves() && replica.from.is_some() && !replica.is_from_dead {
            self.add(replica, (resting, colour), before);
        }
    }

    fn add(&mut self, replica: &Replica, paint: (Look, Colour), at: Point) {
        let dots = &self.scene.dots;
        let dot = &dots.all[replica.dot];
        let (look, _) = paint;
        let is_primary = match look {
            Look::Vacated => replica.from == Some(dot.from),
            Look::Reserved => replica.to == Some(dot.to),
            _ => dots.is_primary(replica),
        };
        if self.columns.has_names {
            // In a node that both gives and takes, another name may come to stand in the same place.
            let is_reused = || {
                dots.replicas
                    .iter()
                    .any(|it| it.moves() && it.to == replica.from)
            };
            if look != Look::Vacated || !is_reused() {
                self.tiles.push(names::tile(
                    self.scene,
                    dot,
                    &self.columns.names[replica.dot],
                    paint,
                    is_primary,
                    Area::new(at, self.columns.spacing),
                ));
            }
        } else if is_primary {
            self.primaries.add(paint, at);
        } else {
            self.others.add(paint, at);
        }
    }

    fn finish(self) -> Html {
        let trails = self.trails.into_iter().map(|(colour, path)| {
            html! { <g style={colour.style()}>{ path.draw("o-trail") }</g> }
        });
        html! {
            <g class="o-layer">
                <g data-layer="ring-dots">{ self.ring.draw(if self.scene.is_crowded() { 1.7 } else { 1.25 }) }</g>
                <g>{ for trails }</g>
                <g data-layer="copy-dots">{ self.others.draw(1.0) }</g>
                <g data-layer="column-dots">{ self.primaries.draw(1.0) }</g>
                <g data-layer="column-names">{ for self.tiles }</g>
            </g>
        }
    }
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
