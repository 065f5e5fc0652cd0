//! Where things are drawn. Hit testing uses the same numbers, so the two cannot disagree.

use std::f64::consts::TAU;

use ringlab_core::internal::sorted;
use ringlab_core::ring::NodeId;
use ringlab_core::ring::hash::Token;

use super::cards::{self, Needs};
use super::counts::Counts;
use super::names::{self, Label};
use super::remainders;
use super::scene::{Change, Presence, Scene};
use super::stacks::{stack, tallest};
use crate::charts::geometry::{Point, Projection};
use crate::spans::position;

/// The opening at the top of a zoomed ring, which shows that its ends no longer meet.
const GAP: f64 = 0.05;
/// How close to a named key, in pixels along the band, a pointer must be to pick it.
const KEY_REACH: f64 = 8.0;
/// How close to a dot's centre a pointer must be to pick it, in pixels.
const DOT_REACH: f64 = 7.0;
/// The largest distance between dots in a column, in pixels.
const DOT_PITCH_MAX: f64 = 15.0;
/// The largest distance between rows, relative to that between the dots of a row.
const ROW_SPACING_MAX: f64 = 1.15;
/// The radius below which a picture leaves out its labels.
const LABELLED_RADIUS_MIN: f64 = 150.0;
/// How far the dots on the ring reach inward, as a fraction of its radius.
const DOTS_INNER: f64 = 0.83;
/// Up to this many dots leave room on the ring to draw them larger.
const FEW_DOTS: usize = 150;
/// The part of a column's width that its dots may fill.
const COLUMN_FILL: f64 = 0.84;
/// The width of the cut between the sides of a partition, in pixels.
const CUT_WIDTH: f64 = 22.0;
/// The height of the strip below the columns in which a pointer picks a node.
const BADGE_STRIP: f64 = 40.0;

/// The height of a card with one version. Cards stand on the baseline.
const CARD_HEIGHT: f64 = 40.0;
/// The gap between rows of cards, as in `cards.css`.
const CARD_GAP: f64 = 2.0;
/// How far inside the band the dots of named keys are, which keeps them clear of the markers.
const NAMED_DEPTH: u8 = 60;
/// The least width and height of a key's name in a column, a comfortable height, and the greatest.
const NAME_SIZE_MIN: Point = (30.0, 11.0);
const NAME_HEIGHT_EASY: f64 = 13.0;
const NAME_HEIGHT_MAX: f64 = 22.0;
/// The width of a column that fits a word of six letters.
const NAMED_PITCH: f64 = 46.0;
/// The width of a column whose large card fits two short words on a line.
const LARGE_CARD_PITCH: f64 = 72.0;
/// The height of a line of text at the top of a column.
const HEADROOM: f64 = 14.0;
/// The room for the user and the client beside the ring, if they do not fit in a corner.
const ACTOR_COLUMN: f64 = 76.0;
/// With less, they move in where the ring curves away. This is the least that they then need.
const ACTOR_COLUMN_MIN: f64 = 28.0;
/// The height of the strip for them below the ring, if they fit in neither.
const ACTOR_STRIP: f64 = 30.0;
/// The radius from which the actors are drawn larger.
const LARGE_RADIUS_MIN: f64 = 240.0;

/// What a pointer can pick.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Target {
    Node(NodeId),
    Token(Token),
    /// A sampled key, by its index.
    Dot(usize),
}

#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Layout {
    pub size: Point,
    pub projection: Projection,
    /// The radius of the outer edge of the band of ranges.
    pub outer_radius: f64,
    /// The radius of its inner edge.
    pub inner_radius: f64,
    /// The radius of the dots on the ring.
    pub dot_radius: f64,
    /// `None` while named keys take their room.
    pub columns: Option<Columns>,
    /// Each key's place on the ring, if that is in view. Empty without columns.
    pub on_ring: Vec<Option<Point>>,
    /// Each copy's place in a column before and after the change. A crowded picture has these only for
    /// the copies that move.
    pub in_columns: Vec<Option<[Point; 2]>>,
    /// The names of the keys on the ring.
    pub labels: Vec<Label>,
    /// Where the user, the client and the coordinator are.
    pub actors: Option<[Point; 3]>,
}

/// The nodes, side by side inside the ring.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Columns {
    /// The middle of each node's column.
    pub xs: Vec<f64>,
    /// The distance between neighbours.
    pub pitch: f64,
    pub baseline: f64,
    pub height: f64,
    pub counts: Counts,
    /// The top of the counts, which are above the columns.
    pub top: f64,
    /// Whether the copies are drawn as names instead of dots.
    pub has_names: bool,
    /// The names to draw, by the index of their key.
    pub names: Vec<String>,
    /// Whether a line of text fits inside every column, above its copies.
    pub has_headroom: bool,
    /// The height that a card can have without covering a name or a count.
    pub card_room: f64,
    /// The width of a row of cards. Cards that do not fit in it wrap into further rows.
    pub row_width: f64,
    /// The minimum total height of all rows of cards, in pixels. Zero unless the picture shows the copies
    /// of one key (`Scene::followed`).
    pub cards_height_min: f64,
    /// The rectangle around the cards, which key names on the ring must not overlap. `None` if the cards
    /// stay within the columns.
    pub cards_area: Option<names::Area>,
    /// The bottom of the first row.
    floor: f64,
    /// The middle of the gap that partitioned nodes are behind.
    pub cut: Option<f64>,
    /// The dots in a row of a column.
    across: usize,
    /// The distance between dots along a row, and between rows.
    pub spacing: Point,
    /// The height of a column that holds every copy.
    full_height: f64,
}

impl Columns {
    /// Lays out one column per node inside the ring, and reserves space for the cards. `tallest` is the
    /// number of key copies in the fullest column.
    fn new(scene: &Scene, centre: Point, radius: f64, tallest: usize, needs: Needs) -> Self {
        let (nodes, far) = (scene.nodes.len(), scene.count(Presence::Partitioned));
        let gap = if far > 0 { CUT_WIDTH } else { 0.0 };
        let widest = if scene.has_large_cards { 0.58 } else { 0.42 };
        let span = if scene.has_large_cards {
            (LARGE_CARD_PITCH * nodes as f64 / radius).clamp(1.6, 1.8)
        } else if scene.has_copies() && !scene.has_names() && radius < LABELLED_RADIUS_MIN {
            1.72
        } else if scene.has_names() && radius * 1.6 < NAMED_PITCH * nodes as f64 {
            1.8
        } else {
            1.6
        };
        let pitch = ((radius * span - gap) / nodes as f64).min(radius * widest);
        let left = centre.0 - (pitch * nodes as f64 + gap) / 2.0;
        let cut = left + pitch * (nodes as f64 - far as f64);
        let is_far = |index: usize| scene.nodes[index].presence == Presence::Partitioned;
        let (mut order, mut xs) = (Vec::from_iter(0..nodes), vec![0.0; nodes]);
        sorted::sort_by_key(&mut order, |&index| {
            (is_far(index), &scene.nodes[index].zone)
        });
        for (place, index) in order.into_iter().enumerate() {
            xs[index] = left + pitch * (place as f64 + 0.5) + if is_far(index) { gap } else { 0.0 };
        }
        // The coordinator and its messages need room below the columns.
        let (rise, drop) = match (scene.has_large_cards, scene.has_actors) {
            (true, _) => (0.5, 0.14),
            _ if scene.has_names() && scene.nodes[0].zone.is_none() => (0.7, 0.33),
            (false, true) if scene.has_copies() => (0.55, 0.33),
            (false, true) => (0.55, 0.27),
            (false, false) => (0.55, 0.41),
        };
        let counts = Counts::fitting(scene, pitch, radius);
        let baseline = centre.1 + radius * drop;
        let height = radius * (drop + rise) - counts.height(radius);
        let (row_width, is_in_row) = (radius * span, pitch < cards::PITCH_MIN);
        let rows = if is_in_row {
            let per_row = (row_width / cards::PITCH_MIN) as usize;
            needs.count.div_ceil(per_row.max(1)).max(1) as f64
        } else {
            1.0
        };
        let gaps = CARD_GAP * (rows - 1.0);
        let height_of = |lines| rows * cards::height_of(lines, is_in_row).max(CARD_HEIGHT) + gaps;
        let cards_height_min = height_of(needs.lines_min) * f64::from(scene.followed.is_some());
        let cards_height = height_of(needs.lines).min(height).max(CARD_HEIGHT);
        let reaches_beyond = rows > 1.0 || (is_in_row && pitch >= radius * widest);
        let cards_area = (reaches_beyond && scene.followed.is_some()).then(|| {
            let height = cards_height.max(cards_height_min);
            names::Area::new((centre.0, baseline - height / 2.0), (row_width, height))
        });
        // A card may cover dots, but not names.
        let lift = if scene.has_names() && scene.followed.is_some() {
            cards_height
        } else {
            0.0
        };
        let room = (height - lift).max(1.0);
        let dots = scene.dots.count(|it| it.to.is_some()).max(1) as f64;
        let fairest = scene.nodes.iter().map(|node| node.fair).fold(0.0, f64::max);
        let ring_shares = scene.nodes.iter().filter_map(|node| node.ring_share);
        let tallest = tallest.max((ring_shares.fold(fairest, f64::max) * dots).ceil() as usize);
        let tallest = tallest.max(scene.capacity).max(1);
        let spacing_for = |across: usize| {
            let (along, up) = (
                pitch * COLUMN_FILL / across as f64,
                room / tallest.div_ceil(across) as f64,
            );
            let size = along.min(up).min(DOT_PITCH_MAX);
            // Rows that are much further apart than their dots would read as lines across the columns.
            (size, up.min(size * ROW_SPACING_MAX))
        };
        // Of equally large dots, the narrowest column shows differences best.
        let dot_size = |across| {
            let (size, _) = spacing_for(across);
            size
        };
        let across = (1..=40)
            .rev()
            .max_by(|&one, &other| dot_size(one).total_cmp(&dot_size(other)))
            .unwrap_or(1);
        let fill = if pitch < NAMED_PITCH { 1.0 } else { 0.92 };
        // Names give up some height for the shares of the ring, as long as they stay easy to read.
        let can_spare = room - HEADROOM >= tallest as f64 * NAME_HEIGHT_EASY;
        let headroom = HEADROOM * f64::from(can_spare && scene.has_ring_shares());
        let named = name_grid((pitch * fill, room - headroom), tallest)
            .filter(|_| scene.has_names() && !scene.is_crowded());
        let (across, spacing) = named.unwrap_or((across, spacing_for(across)));
        let full_height = if scene.is_crowded() {
            let shares = scene.nodes.iter().map(|node| node.share);
            height / shares.fold(fairest, f64::max).max(f64::EPSILON)
        } else {
            dots / across as f64 * spacing.1
        };
        let has_headroom = pitch >= NAME_SIZE_MIN.0
            && tallest.div_ceil(across) as f64 * spacing.1 < room - HEADROOM + 1.0
            && cards_height_min <= height - HEADROOM;
        let card_room = if scene.has_large_cards {
            height
        } else if named.is_some() {
            lift
        } else {
            // The node's share of the ring stands at the top of its column.
            height - HEADROOM * f64::from(has_headroom && scene.has_ring_shares())
        };
        Self {
            xs,
            pitch,
            baseline,
            has_names: named.is_some(),
            names: named.map_or_else(Vec::new, |_| names::for_tiles(scene, spacing)),
            has_headroom,
            card_room: ((card_room - gaps) / rows).max(CARD_HEIGHT),
            row_width,
            cards_height_min,
            cards_area,
            floor: baseline - lift,
            height,
            counts,
            top: centre.1 - radius * rise,
            cut: (far > 0).then_some(cut + gap / 2.0),
            across,
            spacing,
            full_height,
        }
    }

    /// Returns the y coordinate that a fraction of all copies reaches.
    pub(crate) fn level(&self, share: f64) -> f64 {
        self.floor - share * self.full_height
    }

    /// Returns the middle of a node's badge.
    pub(crate) fn anchor(&self, index: usize) -> Point {
        (self.xs[index], self.baseline + 15.0)
    }

    /// Returns the area of all columns together, without their counts and badges.
    pub(super) fn area(&self) -> names::Area {
        let count = self.xs.len() as f64;
        let middle = (
            self.xs.iter().sum::<f64>() / count,
            self.baseline - self.height / 2.0,
        );
        names::Area::new(middle, (self.pitch * count, self.height))
    }

    pub(crate) fn dot_radius(&self) -> f64 {
        (self.spacing.0 * 0.43).max(1.0)
    }

    fn slot(&self, index: usize, slot: usize) -> Point {
        let (row, along) = ((slot / self.across) as f64, (slot % self.across) as f64);
        (
            self.xs[index] + (along - (self.across - 1) as f64 / 2.0) * self.spacing.0,
            self.floor - (row + 0.5) * self.spacing.1,
        )
    }
}

/// Returns the names in a row and the size of each, if this many `names` are legible in a column.
fn name_grid((width, height): Point, names: usize) -> Option<(usize, Point)> {
    (1..=2).find_map(|across| {
        let size = (
            width / across as f64,
            (height / names.div_ceil(across) as f64).min(NAME_HEIGHT_MAX),
        );
        (size.0 >= NAME_SIZE_MIN.0 && size.1 >= NAME_SIZE_MIN.1).then_some((across, size))
    })
}

/// Returns the ring's centre and radius, and the places of the actors if there are any.
fn frame(size: Point, has_actors: bool) -> (Point, f64, Option<[Point; 3]>) {
    let fit = |height: f64| {
        let centre = (size.0 / 2.0, height / 2.0);
        (centre, (centre.0.min(centre.1) - 13.0).max(60.0))
    };
    let (mut centre, mut outer) = fit(size.1);
    if !has_actors {
        return (centre, outer, None);
    }
    let stride = if outer >= LARGE_RADIUS_MIN {
        130.0
    } else {
        92.0
    };
    let floor = (centre.1 + outer - 8.0).min(size.1 - 18.0);
    let mut client = ((centre.0 - outer * 0.8).max(stride + 40.0), floor);
    let mut user = (client.0 - stride, client.1);
    if distance((client.0 + 36.0, client.1 - 16.0), centre) < outer + 14.0 {
        if centre.0 - outer >= ACTOR_COLUMN {
            client = (centre.0 - outer - ACTOR_COLUMN / 2.0, floor);
            user = (client.0, floor - stride * 0.7);
        } else if centre.0 - outer >= ACTOR_COLUMN_MIN && outer < LARGE_RADIUS_MIN {
            client = (ACTOR_COLUMN_MIN, floor);
            user = (client.0 - 4.0, floor - stride * 0.5);
        } else {
            (centre, outer) = fit(size.1 - ACTOR_STRIP);
            client = (centre.0 - outer * 0.3, centre.1 + outer + ACTOR_STRIP - 4.0);
            user = (client.0 - stride, client.1);
        }
    }
    let coordinator = (centre.0, centre.1 + outer * 0.68);
    (centre, outer, Some([user, client, coordinator]))
}

impl Layout {
    #[cfg(test)]
    pub(crate) fn new(scene: &Scene, size: Point) -> Self {
        Self::with_cards(scene, size, Needs::default())
    }

    /// Lays the scene out in an area of `size`, and reserves space for the cards that show a key's copies.
    pub(super) fn with_cards(scene: &Scene, size: Point, needs: Needs) -> Self {
        Self::build(scene, size, size, needs)
    }

    /// Lays the scene out in the middle of an area of `size`, as large as it would be in one of `ring_size`.
    pub(super) fn with_scale_of(scene: &Scene, size: Point, ring_size: Point) -> Self {
        Self::build(scene, size, ring_size, Needs::default())
    }

    fn build(scene: &Scene, size: Point, ring_size: Point, needs: Needs) -> Self {
        let has_actors = scene.has_actors && scene.named_keys().is_none();
        let ((x, y), outer, actors) = frame(ring_size, has_actors);
        let mut centre = (
            x + (size.0 - ring_size.0) / 2.0,
            y + (size.1 - ring_size.1) / 2.0,
        );
        if scene.change == Change::Modulo {
            // In a low area, the columns rise to leave room for their remainders.
            centre.1 = centre
                .1
                .min(size.1 - remainders::depth(scene) - outer * 0.3);
        }
        let dot_size = if scene.dots.all.len() <= FEW_DOTS {
            0.016
        } else {
            0.0105
        };
        let mut layout = Self {
            size,
            projection: Projection {
                centre,
                gap: if scene.window.is_whole() { 0.0 } else { GAP },
            },
            outer_radius: outer,
            inner_radius: outer * 0.945,
            dot_radius: (outer * dot_size).max((outer / 60.0).min(2.0)),
            columns: None,
            on_ring: Vec::new(),
            in_columns: Vec::new(),
            labels: Vec::new(),
            actors,
        };
        if scene.named_keys().is_some() {
            layout.inner_radius = outer * 0.88;
        } else if !scene.nodes.is_empty() {
            layout.place_dots(scene, needs);
            layout.labels = names::place(scene, &layout);
        }
        layout
    }

    fn place_dots(&mut self, scene: &Scene, needs: Needs) {
        let slots = stack(scene);
        // Beside a ring, modulo keeps the ring's scale.
        let radius = if scene.has_large_cards {
            self.inner_radius
        } else if scene.has_ring() || scene.change == Change::Modulo {
            self.outer_radius * DOTS_INNER - self.dot_radius
        } else {
            self.outer_radius * 1.15
        };
        let columns = Columns::new(
            scene,
            self.projection.centre,
            radius,
            tallest(&slots),
            needs,
        );
        let point = |(index, slot): (usize, usize)| {
            if scene.is_crowded() {
                let node = &scene.nodes[index];
                (columns.xs[index], columns.level(scene.share_of(node)))
            } else {
                columns.slot(index, slot)
            }
        };
        let in_columns = scene
            .dots
            .replicas
            .iter()
            .zip(slots)
            .map(|(replica, [before, after])| {
                let is_drawn = !scene.has_large_cards && (replica.moves() || !scene.is_crowded());
                let before = before.or(after).filter(|_| is_drawn)?;
                Some([point(before), point(after.unwrap_or(before))])
            });
        self.in_columns = in_columns.collect();
        let on_ring = scene
            .dots
            .all
            .iter()
            .map(|dot| self.key_on_ring(scene, dot.token, dot.id));
        self.on_ring = on_ring.collect();
        self.columns = Some(columns);
    }

    /// Returns the place of a key inside the band, if it is in view. `hash` picks its depth, which only
    /// keeps neighbours from hiding each other.
    pub(super) fn key_on_ring(&self, scene: &Scene, token: Token, hash: u64) -> Option<Point> {
        let depth = if scene.has_names() {
            NAMED_DEPTH
        } else {
            hash as u8
        };
        let (outer, inner) = (
            self.beyond(self.dot_radius + 3.0),
            self.outer_radius * DOTS_INNER,
        );
        let radius = outer + (inner - outer) * f64::from(depth) / f64::from(u8::MAX);
        let offset = scene.window.offset_of(position(token))?;
        scene
            .has_ring()
            .then(|| self.projection.point(offset, radius))
    }

    /// Returns the radius that is `depth` pixels inside the band.
    pub(crate) fn beyond(&self, depth: f64) -> f64 {
        self.inner_radius - depth
    }

    /// Returns whether there is room for the total and the tokens.
    pub(crate) fn has_labels(&self) -> bool {
        self.outer_radius >= LABELLED_RADIUS_MIN
    }

    pub(crate) fn is_large(&self) -> bool {
        self.outer_radius >= LARGE_RADIUS_MIN
    }

    /// Returns the point in the middle of the band at an offset.
    pub(crate) fn on_band(&self, offset: f64) -> Point {
        let (outer, inner) = (self.outer_radius, self.inner_radius);
        self.projection.point(offset, outer.midpoint(inner))
    }

    pub(crate) fn marker_radius(&self, scene: &Scene) -> f64 {
        let room = self.projection.length(self.outer_radius) / scene.ranges.all.len() as f64;
        (self.outer_radius * 0.047)
            .min(room / 6.0)
            .clamp(if self.has_labels() { 10.0 } else { 8.0 }, 16.0)
    }

    pub(crate) fn is_below_columns(&self, (_, y): Point) -> bool {
        self.columns
            .as_ref()
            .is_some_and(|columns| y > columns.baseline)
    }

    /// Iterates over the copies in the columns, as the index of the key and where the copy rests.
    pub(crate) fn resting(&self, scene: &Scene) -> impl Iterator<Item = (usize, Point)> {
        let places = scene.dots.replicas.iter().zip(&self.in_columns);
        places.filter_map(|(replica, places)| {
            replica.node()?;
            Some((replica.dot, (*places)?[usize::from(!replica.is_pending)]))
        })
    }

    /// Returns the node whose marker, column or badge is at a point.
    pub(crate) fn node_at(&self, scene: &Scene, at: Point) -> Option<NodeId> {
        self.marker_at(scene, at)
            .or_else(|| Some(scene.nodes[self.column_at(at)?].id))
    }

    pub(crate) fn hit(&self, scene: &Scene, at: Point) -> Option<Target> {
        if let Some(node) = self.marker_at(scene, at) {
            return Some(Target::Node(node));
        }
        let (offset, level) = locate(self.projection, at);
        let is_within = (0.0..=1.0).contains(&offset) && level <= self.outer_radius;
        if is_within && let Some(token) = self.key_near(scene, offset) {
            return Some(Target::Token(token));
        }
        if is_within && level >= self.inner_radius && scene.has_ring() {
            let token = scene.window.token_at(offset);
            return if scene.has_tokens {
                Some(Target::Token(token))
            } else {
                scene.owner_at(token).map(|node| Target::Node(node.id))
            };
        }
        if let Some(label) = self.labels.iter().find(|label| label.area.contains(at)) {
            return Some(label.dot.map_or(Target::Token(label.token), Target::Dot));
        }
        let dot = self.dot_near(scene, at).map(Target::Dot);
        dot.or_else(|| Some(Target::Node(scene.nodes[self.column_at(at)?].id)))
    }

    fn marker_at(&self, scene: &Scene, at: Point) -> Option<NodeId> {
        if !scene.has_markers() {
            return None;
        }
        let points = super::markers::marked(scene, self)
            .into_iter()
            .filter(|marker| !marker.is_removed);
        let distances =
            points.map(|marker| (distance(self.on_band(marker.offset), at), marker.node.id));
        let (distance, node) = nearest(distances)?;
        (distance <= self.marker_radius(scene)).then_some(node)
    }

    fn key_near(&self, scene: &Scene, offset: f64) -> Option<Token> {
        let distances = scene.named_keys()?.iter().filter_map(|key| {
            Some((
                (scene.window.offset_of(position(key.token))? - offset).abs(),
                key.token,
            ))
        });
        let (distance, token) = nearest(distances)?;
        (distance * self.projection.length(self.inner_radius) <= KEY_REACH).then_some(token)
    }

    fn dot_near(&self, scene: &Scene, at: Point) -> Option<usize> {
        if let Some(columns) = self.columns.as_ref().filter(|it| it.has_names)
            && let Some((index, _)) = self
                .resting(scene)
                .find(|&(_, middle)| names::Area::new(middle, columns.spacing).contains(at))
        {
            return Some(index);
        }
        let on_ring = self
            .on_ring
            .iter()
            .enumerate()
            .filter_map(|(index, at)| Some((index, (*at)?)));
        let distances = on_ring
            .chain(self.resting(scene))
            .map(|(index, point)| (distance(point, at), index));
        let (distance, index) = nearest(distances)?;
        (distance <= DOT_REACH).then_some(index)
    }

    fn column_at(&self, (x, y): Point) -> Option<usize> {
        let columns = self.columns.as_ref()?;
        let is_level = (columns.top..=columns.baseline + BADGE_STRIP).contains(&y);
        let is_hit = |middle: &f64| is_level && (middle - x).abs() <= columns.pitch / 2.0;
        columns.xs.iter().position(is_hit)
    }
}

/// Returns the candidate with the least distance, and that distance.
fn nearest<T>(candidates: impl Iterator<Item = (f64, T)>) -> Option<(f64, T)> {
    candidates.min_by(|(one, _), (other, _)| one.total_cmp(other))
}

pub(crate) fn distance(one: Point, other: Point) -> f64 {
    (one.0 - other.0).hypot(one.1 - other.1)
}

/// Inverts [`Projection::point`], returning the offset and the radius.
pub(crate) fn locate(Projection { centre, gap }: Projection, at: Point) -> (f64, f64) {
    let turn = ((at.0 - centre.0).atan2(centre.1 - at.1) / TAU).rem_euclid(1.0);
    ((turn - gap / 2.0) / (1.0 - gap), distance(at, centre))
}
