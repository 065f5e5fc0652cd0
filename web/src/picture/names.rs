//! Draws a handful of keys by name, beside their dots on the ring and in the columns.

use std::f64::consts::TAU;

use ringlab_core::ring::hash::{Token, token};
use yew::{Html, classes, html};

use super::dots::{Dot, Look, Replica};
use super::layers::{TOTAL_RISE, has_total};
use super::layout::{Columns, Layout, distance};
use super::scene::Scene;
use super::{actors, markers};
use crate::charts::geometry::{Path, Point, px, rect};
use crate::charts::{Colour, labels};

/// The widths to try for the names on the ring, relative to the font size, until all have a clear place.
const WIDTHS: [f64; 3] = [8.0, 5.0, 3.0];
/// How many directions and distances from its dot are tried for a name, and the step in pixels.
const DIRECTIONS: usize = 24;
const STEPS: usize = 50;
const STEP: f64 = 6.0;
/// The most steps that a name goes out of its way to keep its leader line clear.
const CLEAR_STEPS: usize = 24;
/// How many orders of the names are tried, for places at which no leader lines cross.
const ATTEMPTS: u32 = 6;
/// A smaller ring has no room for names.
const RADIUS_MIN: f64 = 100.0;
const FONT_SIZE_MIN: f64 = 11.0;
/// The width and height to leave free for a control in the corner.
const CORNER_CONTROL: Point = (156.0, 32.0);

#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) struct Area {
    pub middle: Point,
    /// Half of its width and height.
    reach: Point,
}

impl Area {
    pub(super) const fn new(middle: Point, (width, height): Point) -> Self {
        Self {
            middle,
            reach: (width / 2.0, height / 2.0),
        }
    }

    pub(super) fn contains(self, at: Point) -> bool {
        self.overlaps(Self::new(at, (0.0, 0.0)))
    }

    pub(super) fn overlaps(self, other: Self) -> bool {
        (self.middle.0 - other.middle.0).abs() < self.reach.0 + other.reach.0
            && (self.middle.1 - other.middle.1).abs() < self.reach.1 + other.reach.1
    }

    fn nearest_to(self, at: Point) -> Point {
        let Self {
            middle: (x, y),
            reach,
        } = self;
        (
            at.0.max(x - reach.0).min(x + reach.0),
            at.1.max(y - reach.1).min(y + reach.1),
        )
    }

    fn is_crossed_by(self, line: Line) -> bool {
        let ((x, y), (across, down)) = (self.middle, self.reach);
        let diagonal = |down: f64| [(x - across, y - down), (x + across, y + down)];
        cross(line, diagonal(down)) || cross(line, diagonal(-down))
    }

    /// Returns whether it is within the picture, and clear of the band.
    fn fits(self, layout: &Layout) -> bool {
        let (
            Self {
                middle: (x, y),
                reach,
            },
            centre,
        ) = (self, layout.projection.centre);
        let farthest = ((x - centre.0).abs() + reach.0).hypot((y - centre.1).abs() + reach.1);
        let is_clear = farthest < layout.inner_radius
            || distance(self.nearest_to(centre), centre) > layout.outer_radius;
        is_clear
            && x >= reach.0
            && y >= reach.1
            && x + reach.0 <= layout.size.0
            && y + reach.1 <= layout.size.1
    }
}

/// The two ends of a straight line.
type Line = [Point; 2];

fn cross(one: Line, other: Line) -> bool {
    let separates = |[from, to]: Line, ends: Line| {
        let side =
            |at: Point| (to.0 - from.0) * (at.1 - from.1) - (to.1 - from.1) * (at.0 - from.0);
        side(ends[0]) * side(ends[1]) < 0.0
    };
    separates(one, other) && separates(other, one)
}

/// A key's name on the ring.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Label {
    /// The index of the key, unless it is lost.
    pub dot: Option<usize>,
    pub token: Token,
    /// Where the key is on the ring.
    anchor: Point,
    pub area: Area,
    text: String,
}

impl Label {
    fn leader(&self) -> Line {
        [self.anchor, self.area.nearest_to(self.anchor)]
    }

    /// Returns whether the leader line of either crosses the other's name or line.
    pub(super) fn crosses(&self, other: &Self) -> bool {
        cross(self.leader(), other.leader())
            || self.area.is_crossed_by(other.leader())
            || other.area.is_crossed_by(self.leader())
    }
}

/// Estimates the width of any text generously, relative to the font size.
fn width_of(text: &str) -> f64 {
    let width = |character: char| match character {
        'f' | 'i' | 'j' | 'l' | 'r' | 't' | 'I' | ' ' | '.' | ',' | ':' | '/' => 0.39,
        'm' | 'w' | 'M' | 'W' | '@' | '%' | '…' | 'ж' | 'ш' | 'щ' | 'ы' | 'ю' | 'ф' | 'æ' | 'œ' => {
            1.0
        }
        'a'..='z' => 0.61,
        'A'..='Z' => 0.76,
        '\0'..='\x7f' => 0.67,
        '\u{80}'..='\u{52f}' if character.is_lowercase() => 0.72,
        '\u{80}'..='\u{8ff}' => 1.05,
        _ => 1.3,
    };
    text.chars().map(width).sum()
}

/// Does the same for a tile, whose letters `picture.css` sets closer together.
fn tile_width_of(text: &str) -> f64 {
    width_of(text) - 0.04 * text.chars().count() as f64
}

fn font_size(layout: &Layout) -> f64 {
    (layout.outer_radius / 19.0).clamp(FONT_SIZE_MIN, 15.0)
}

/// Gives each name the nearest free place to its dot, if possible without crossing another's leader line.
pub(super) fn place(scene: &Scene, layout: &Layout) -> Vec<Label> {
    let mut labels = Vec::new();
    if !scene.has_names() || layout.outer_radius < RADIUS_MIN {
        return labels;
    }
    let size = font_size(layout);
    let stored = scene.dots.all.iter().map(|dot| dot.token);
    let tokens = stored.chain(scene.dots.lost_names.iter().map(|key| token(key)));
    let anchors = Vec::from_iter(
        tokens.map(|token| Some((token, layout.key_on_ring(scene, token, token.0)?))),
    );
    let dot_size = (2.0 * layout.dot_radius, 2.0 * layout.dot_radius);
    let mut taken = obstacles(scene, layout);
    taken.extend(
        anchors
            .iter()
            .flatten()
            .map(|&(_, at)| Area::new(at, dot_size)),
    );
    let mut fewest_faults = (usize::MAX, 0);
    for room in WIDTHS {
        let names = scene.dots.names(&|text| width_of(text) <= room);
        let names = names.into_iter().zip(&anchors).enumerate();
        let mut unplaced = Vec::from_iter(names.filter_map(|(index, (text, anchor))| {
            let (token, anchor) = (*anchor)?;
            Some(Label {
                dot: (index < scene.dots.all.len()).then_some(index),
                token,
                anchor,
                area: Area::new(anchor, (width_of(&text) * size + 3.0, size * 1.3)),
                text,
            })
        }));
        for _ in 0..ATTEMPTS {
            let (placed, faults) = place_in_turn(&mut unplaced, layout, &taken);
            if faults < fewest_faults {
                (labels, fewest_faults) = (placed, faults);
            }
            if faults == (0, 0) {
                return labels;
            }
        }
    }
    labels
}

/// Places the names in their order. Also returns how many found no place, and how many only one at which
/// lines cross. Those move to the front of `unplaced`, to choose first in the next attempt.
fn place_in_turn(
    unplaced: &mut [Label],
    layout: &Layout,
    taken: &[Area],
) -> (Vec<Label>, (usize, usize)) {
    let (mut labels, mut crossings) = (Vec::<Label>::new(), 0);
    let columns = layout.columns.as_ref().map(Columns::area);
    for index in 0..unplaced.len() {
        let mut label = unplaced[index].clone();
        let is_free = |area: &Area| {
            let mut others = labels.iter().map(|it| &it.area).chain(taken);
            area.fits(layout) && !others.any(|other| area.overlaps(*other))
        };
        let places = areas_around(label.area, layout);
        let clear = (places.clone().take(CLEAR_STEPS * DIRECTIONS)).find(|area| {
            label.area = *area;
            is_free(area)
                && !labels.iter().any(|other| label.crosses(other))
                && !columns.is_some_and(|it| it.is_crossed_by(label.leader()))
        });
        if clear.is_none() {
            unplaced[..=index].rotate_right(1);
        }
        if let Some(area) = clear.or_else(|| places.into_iter().find(is_free)) {
            label.area = area;
            crossings += usize::from(labels.iter().any(|other| label.crosses(other)));
            labels.push(label);
        }
    }
    let missing = unplaced.len() - labels.len();
    (labels, (missing, crossings))
}

/// Iterates over the places around the middle of `area`: the nearest first, and of those the innermost.
fn areas_around(
    Area { middle, reach }: Area,
    layout: &Layout,
) -> impl Iterator<Item = Area> + Clone + use<> {
    let centre = layout.projection.centre;
    let inward = (centre.1 - middle.1).atan2(centre.0 - middle.0);
    let directions: [Point; DIRECTIONS] = std::array::from_fn(|turn| {
        let side = if turn.is_multiple_of(2) { TAU } else { -TAU };
        (inward + side * turn.div_ceil(2) as f64 / DIRECTIONS as f64).sin_cos()
    });
    (0..STEPS * DIRECTIONS).map(move |index| {
        let gap = (index / DIRECTIONS + 1) as f64 * STEP;
        let (sin, cos) = directions[index % DIRECTIONS];
        let middle = (
            middle.0 + cos * (gap + reach.0),
            middle.1 + sin * (gap + reach.1),
        );
        Area { middle, reach }
    })
}

/// Returns the areas of all else that the picture draws.
fn obstacles(scene: &Scene, layout: &Layout) -> Vec<Area> {
    let (x, y) = layout.projection.centre;
    let square = |at, radius: f64| Area::new(at, (2.0 * radius, 2.0 * radius));
    let total = Area::new((x, y - layout.outer_radius * TOTAL_RISE), (120.0, 16.0));
    let mut areas = Vec::from_iter(has_total(scene, layout).then_some(total));
    if let Some(columns) = &layout.columns {
        let (top, bottom) = (
            columns.top - 18.0 * f64::from(scene.nodes[0].zone.is_some()),
            columns.baseline + 46.0,
        );
        areas.extend(
            columns
                .xs
                .iter()
                .map(|&x| Area::new((x, top.midpoint(bottom)), (columns.pitch, bottom - top))),
        );
        areas.extend(columns.cards_area);
        // A status is in one of two rows, and can be wider than its column.
        let statuses = scene.nodes.iter().zip(&columns.xs);
        areas.extend(statuses.filter_map(|(node, &x)| {
            let width = labels::width_of(node.status?);
            Some(Area::new((x, bottom - 7.0), (width, 24.0)))
        }));
    }
    match layout.actors {
        Some(actors) => {
            let size = if layout.is_large() {
                (120.0, 36.0)
            } else {
                (92.0, 28.0)
            };
            areas.extend(actors.map(|at| Area::new(at, size)));
            areas.extend(actors::request_areas(scene, layout));
        }
        None if scene.has_markers() || !layout.has_labels() => {}
        // The tokens that label the rim.
        None => areas.extend(
            [0.0, 0.25, 0.5, 0.75]
                .map(|it| square(layout.projection.point(it, layout.outer_radius + 8.0), 14.0)),
        ),
    }
    for marker in markers::marked(scene, layout) {
        areas.push(square(
            layout.on_band(marker.offset),
            layout.marker_radius(scene),
        ));
    }
    if scene.has_corner_control {
        areas.push(Area {
            middle: (layout.size.0, 0.0),
            reach: CORNER_CONTROL,
        });
    }
    areas
}

fn is_pinned(scene: &Scene, token: Token) -> bool {
    scene.pin.as_ref().is_some_and(|pin| pin.token == token)
}

fn text((x, y): Point, size: f64, text: &str) -> Html {
    html! { <text x={px(x)} y={px(y + size * 0.35)} font-size={px(size)}>{ text }</text> }
}

/// Draws a line from each name on the ring to its dot.
pub(super) fn leaders(layout: &Layout) -> Html {
    let mut leaders = Path::default();
    for label in &layout.labels {
        leaders.line(label.leader());
    }
    html! { <g>{ leaders.draw("o-leader") }</g> }
}

pub(super) fn on_ring(scene: &Scene, layout: &Layout) -> Html {
    let names = layout.labels.iter().map(|label| {
        let has_moved = |it: &Replica| Some(it.dot) == label.dot && it.moves() && !it.is_pending;
        let is_marked = scene.dots.replicas.iter().any(has_moved) || is_pinned(scene, label.token);
        let state = match label.dot {
            Some(index) => scene.dots.all[index].alarm().map(|(look, _)| look.name()),
            None => Some("lost"),
        };
        html! {
            <g class={classes!("o-name", "c-halo", is_marked.then_some("o-pinned"))} data-state={state}>
                { text(label.area.middle, font_size(layout), &label.text) }
            </g>
        }
    });
    let names: Html = names.collect();
    html! { <g data-layer="ring-names" translate="no">{ names }</g> }
}

/// Returns the size of the tile in a column's cell, and the least and the greatest size of its font.
fn tile_sizes((width, height): Point) -> (Point, [f64; 2]) {
    let (width, height) = (width - 2.0, height - (height * 0.14).min(3.0));
    let largest = (height * 0.8).min(width / 4.2).clamp(FONT_SIZE_MIN, 14.0);
    (
        (width, height),
        [(largest * 0.8).max(FONT_SIZE_MIN), largest],
    )
}

/// Returns each key's name for the tiles in cells of this size.
pub(super) fn for_tiles(scene: &Scene, cell: Point) -> Vec<String> {
    let ((width, _), [least, _]) = tile_sizes(cell);
    scene
        .dots
        .names(&|text| tile_width_of(text) * least <= width)
}

/// Draws a copy as a tile, which is filled for a primary. An empty place has only an outline.
pub(super) fn tile(
    scene: &Scene,
    dot: &Dot,
    name: &str,
    (look, colour): (Look, Colour),
    is_primary: bool,
    area: Area,
) -> Html {
    let Area {
        middle: (x, y),
        reach,
    } = area;
    let ((width, height), [least, largest]) = tile_sizes((2.0 * reach.0, 2.0 * reach.1));
    let size = (width / tile_width_of(name)).max(least).min(largest);
    let class = classes!(
        "o-name",
        "o-tile",
        is_primary.then_some("o-primary"),
        (is_pinned(scene, dot.token) && !matches!(look, Look::Vacated | Look::Reserved))
            .then_some("o-pinned")
    );
    html! {
        <g {class} style={colour.style()} data-look={look.name()} translate="no">
            { rect("", (x - width / 2.0, y - height / 2.0), width, height) }
            if look != Look::Reserved { { text((x, y), size, name) } }
        </g>
    }
}
