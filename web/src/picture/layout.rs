//! Where things are drawn. Hit testing uses the same numbers, so the two cannot disagree.

use std::f64::consts::TAU;

use ringlab_core::ring::NodeId;
use ringlab_core::ring::hash::Token;
use ringlab_core::sorted;

use super::counts::Counts;
use super::scene::{Change, Presence, Scene};
use crate::charts::geometry::{Point, Projection};
use crate::charts::position;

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
const BADGE_STRIP: f64 = 30.0;

/// The height of the gap between the primaries and the other copies.
const TIER_GAP: f64 = 16.0;
/// The room for the user and the client beside the ring, if they do not fit in a corner.
const ACTOR_COLUMN: f64 = 76.0;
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
    /// The outer and inner radius of the band of ranges.
    pub levels: (f64, f64),
    /// The radius of the dots on the ring.
    pub dot_radius: f64,
    /// `None` while named keys take their room.
    pub columns: Option<Columns>,
    /// The places of each dot. Empty without columns.
    pub places: Vec<Places>,
    /// The places in the columns' upper tier.
    pub copies: Vec<CopyPlace>,
    /// Where the user, the client and the coordinator are.
    pub actors: Option<[Point; 3]>,
}

/// The place for a copy of a sampled key on a node other than its primary.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) struct CopyPlace {
    /// The dot's index.
    pub dot: usize,
    pub node: NodeId,
    pub is_held: bool,
    pub at: Point,
}

#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub(crate) struct Places {
    /// Its place on the ring, if that is in view.
    pub ring: Option<Point>,
    /// Its place in a column before and after the change. A crowded picture has these only for the
    /// dots that move.
    pub column: Option<(Point, Point)>,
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
    /// The baseline of the upper tier, if there is one.
    pub copy_floor: Option<f64>,
    /// The distance between the tiers.
    pub tier_gap: f64,
    /// The middle of the gap that partitioned nodes are behind.
    pub cut: Option<f64>,
    /// The dots in a row of a column.
    across: usize,
    /// The distance between dots along a row, and between rows.
    spacing: Point,
    /// The height of a column that holds every key.
    full_height: f64,
}

impl Columns {
    /// Fits columns of up to `tallest` primaries and `copies` other dots into a circle.
    fn new(scene: &Scene, centre: Point, radius: f64, tallest: usize, copies: usize) -> Self {
        let (nodes, far) = (scene.nodes.len(), scene.count(Presence::Partitioned));
        let gap = if far > 0 { CUT_WIDTH } else { 0.0 };
        let widest = if scene.has_few_keys { 0.58 } else { 0.42 };
        let pitch = ((radius * 1.6 - gap) / nodes as f64).min(radius * widest);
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
        let (rise, drop) = match (scene.has_few_keys, scene.has_actors) {
            (true, _) => (0.5, 0.14),
            (false, true) => (0.55, 0.27),
            (false, false) => (0.55, 0.41),
        };
        let counts = Counts::fitting(scene, pitch, radius);
        let baseline = centre.1 + radius * drop;
        // Each tier has its counts above it, if they are level. Otherwise only the primaries do.
        let tier_gap = if copies > 0 {
            TIER_GAP + counts.height(radius)
        } else {
            0.0
        };
        let has_top_counts = copies == 0 || matches!(counts, Counts::Level(_));
        let height = radius * (drop + rise) - f64::from(has_top_counts) * counts.height(radius);
        let room = height - tier_gap;
        let dots = scene.dots.all.len().max(1) as f64;
        let fairest = scene.nodes.iter().map(|node| node.fair).fold(0.0, f64::max);
        let tallest = tallest.max((fairest * dots).ceil() as usize);
        let tallest = tallest.max(scene.capacity).max(1);
        let spacing_for = |across: usize| {
            let (along, up) = (
                pitch * COLUMN_FILL / across as f64,
                room / (tallest.div_ceil(across) + copies.div_ceil(across)) as f64,
            );
            let size = along.min(up).min(DOT_PITCH_MAX);
            // Rows that are much further apart than their dots would read as lines across the columns.
            (size, up.min(size * ROW_SPACING_MAX))
        };
        // Of equally large dots, the narrowest column shows differences best.
        let across = (1..=40)
            .rev()
            .max_by(|&one, &other| spacing_for(one).0.total_cmp(&spacing_for(other).0))
            .unwrap_or(1);
        let spacing = spacing_for(across);
        let full_height = if scene.is_crowded() {
            let shares = scene.nodes.iter().map(|node| node.share);
            height / shares.fold(fairest, f64::max).max(f64::EPSILON)
        } else {
            dots / across as f64 * spacing.1
        };
        Self {
            xs,
            pitch,
            baseline,
            copy_floor: (copies > 0).then(|| {
                let [lower, upper] = [tallest, copies].map(|dots| dots.div_ceil(across) as f64);
                baseline - room * lower / (lower + upper) - tier_gap
            }),
            tier_gap,
            height,
            counts,
            top: centre.1 - radius * rise,
            cut: (far > 0).then_some(cut + gap / 2.0),
            across,
            spacing,
            full_height,
        }
    }

    /// Returns the y coordinate that a fraction of all keys reaches.
    pub(crate) fn level(&self, share: f64) -> f64 {
        self.baseline - share * self.full_height
    }

    /// Returns the middle of a node's badge.
    pub(crate) fn anchor(&self, index: usize) -> Point {
        (self.xs[index], self.baseline + 15.0)
    }

    pub(crate) fn dot_radius(&self) -> f64 {
        (self.spacing.0 * 0.43).max(1.0)
    }

    /// Returns the top and the bottom of each tier.
    pub(crate) fn tiers(&self) -> Vec<(f64, f64)> {
        let top = self.baseline - self.height;
        match self.copy_floor {
            Some(floor) => vec![(top, floor), (floor + self.tier_gap, self.baseline)],
            None => vec![(top, self.baseline)],
        }
    }

    fn slot(&self, index: usize, slot: usize, floor: f64) -> Point {
        let (row, along) = ((slot / self.across) as f64, (slot % self.across) as f64);
        (
            self.xs[index] + (along - (self.across - 1) as f64 / 2.0) * self.spacing.0,
            floor - (row + 0.5) * self.spacing.1,
        )
    }
}

/// A dot's node index and slot, before and after the change.
type Slots = [(usize, usize); 2];

/// Stacks the dots that stay at the bottom of each column. Above them are those that leave, and
/// later those that arrive, grouped by where they come from.
fn stack(scene: &Scene) -> Vec<Option<Slots>> {
    let dots = &scene.dots.all;
    let mut order: Vec<_> = (0..dots.len()).collect();
    sorted::sort_by_key(&mut order, |&index| {
        let dot = &dots[index];
        let is_fine = !dot.state.lacks_quorum;
        (dot.moves(), dot.from, dot.moves() || is_fine, dot.token)
    });
    let mut heights = [(); 2].map(|()| vec![0; scene.nodes.len()]);
    let mut slots = vec![None; dots.len()];
    for index in order {
        let Some((from, to)) = scene
            .index_of(dots[index].from)
            .zip(scene.index_of(dots[index].to))
        else {
            continue;
        };
        slots[index] = Some([(from, heights[0][from]), (to, heights[1][to])]);
        heights[0][from] += 1;
        heights[1][to] += 1;
    }
    slots
}

fn tallest(slots: &[Option<Slots>]) -> usize {
    let heights = slots.iter().flatten().flatten().map(|(_, slot)| slot + 1);
    heights.max().unwrap_or(0)
}

/// Gives the scenes' columns one scale.
pub(crate) fn share_scale(scenes: &mut [Scene]) {
    let capacity = scenes.iter().map(|scene| tallest(&stack(scene))).max();
    for scene in scenes {
        scene.capacity = capacity.unwrap_or(0);
    }
}

/// Stacks the other copies, grouped by primary. Returns each one's place, node index and slot.
fn stack_copies(scene: &Scene) -> Vec<(CopyPlace, usize, usize)> {
    let mut order: Vec<_> = scene.dots.all.iter().enumerate().collect();
    sorted::sort_by_key(&mut order, |(_, dot)| (dot.replicas.first(), dot.token));
    let mut heights = vec![0; scene.nodes.len()];
    let mut places = Vec::new();
    // The copies that a change gives up go on top, so that they leave no holes.
    for is_kept in [true, false] {
        for &(dot, key) in &order {
            for (rank, (node, is_held)) in (1..).zip(key.copies()) {
                if (rank < key.replicas.len()) == is_kept
                    && let Some(index) = scene.index_of(node)
                {
                    let at = Point::default();
                    places.push((
                        CopyPlace {
                            dot,
                            node,
                            is_held,
                            at,
                        },
                        index,
                        heights[index],
                    ));
                    heights[index] += 1;
                }
            }
        }
    }
    places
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
    pub(crate) fn new(scene: &Scene, size: Point) -> Self {
        let has_actors = scene.has_actors && scene.named_keys().is_none();
        let (centre, outer, actors) = frame(size, has_actors);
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
            levels: (outer, outer * 0.945),
            dot_radius: (outer * dot_size).max((outer / 60.0).min(2.0)),
            columns: None,
            places: Vec::new(),
            copies: Vec::new(),
            actors,
        };
        if scene.named_keys().is_some() {
            layout.levels.1 = outer * 0.88;
        } else if !scene.nodes.is_empty() {
            layout.place_dots(scene);
        }
        layout
    }

    fn place_dots(&mut self, scene: &Scene) {
        let slots = stack(scene);
        let copies = if scene.has_copies() {
            stack_copies(scene)
        } else {
            Vec::new()
        };
        // Beside a ring, modulo keeps the ring's scale.
        let radius = if scene.has_few_keys {
            self.levels.1
        } else if scene.has_ring() || scene.change == Change::Modulo {
            self.levels.0 * DOTS_INNER - self.dot_radius
        } else {
            self.levels.0 * 1.15
        };
        let most = copies.iter().map(|(.., slot)| slot + 1).max().unwrap_or(0);
        let columns = Columns::new(scene, self.projection.centre, radius, tallest(&slots), most);
        let floor = columns.copy_floor.unwrap_or_default();
        self.copies
            .extend(copies.into_iter().map(|(place, index, slot)| CopyPlace {
                at: columns.slot(index, slot, floor),
                ..place
            }));
        let point = |(index, slot): (usize, usize)| {
            if scene.is_crowded() {
                let node = &scene.nodes[index];
                (columns.xs[index], columns.level(scene.share_of(node)))
            } else {
                columns.slot(index, slot, columns.baseline)
            }
        };
        let places = scene.dots.all.iter().zip(slots).map(|(dot, slots)| Places {
            ring: (self.on_ring(scene, dot.token, dot.id as u8)).filter(|_| scene.has_ring()),
            column: slots
                .filter(|_| !scene.has_few_keys && (dot.moves() || !scene.is_crowded()))
                .map(|[before, after]| (point(before), point(after))),
        });
        self.places = places.collect();
        self.columns = Some(columns);
    }

    /// Returns the place of a key inside the band, if it is in view. `depth` means nothing: it only
    /// keeps neighbours from hiding each other.
    pub(crate) fn on_ring(&self, scene: &Scene, token: Token, depth: u8) -> Option<Point> {
        let (outer, inner) = (
            self.beyond(self.dot_radius + 3.0),
            self.levels.0 * DOTS_INNER,
        );
        let radius = outer + (inner - outer) * f64::from(depth) / f64::from(u8::MAX);
        let offset = scene.window.offset_of(position(token))?;
        Some(self.projection.point(offset, radius))
    }

    /// Returns the radius that is `depth` pixels inside the band.
    pub(crate) fn beyond(&self, depth: f64) -> f64 {
        self.levels.1 - depth
    }

    /// Returns whether there is room for the total and the tokens.
    pub(crate) fn has_labels(&self) -> bool {
        self.levels.0 >= LABELLED_RADIUS_MIN
    }

    pub(crate) fn is_large(&self) -> bool {
        self.levels.0 >= LARGE_RADIUS_MIN
    }

    /// Returns the point in the middle of the band at an offset.
    pub(crate) fn on_band(&self, offset: f64) -> Point {
        let (outer, inner) = self.levels;
        self.projection.point(offset, outer.midpoint(inner))
    }

    pub(crate) fn marker_radius(&self, scene: &Scene) -> f64 {
        let room = self.projection.length(self.levels.0) / scene.ranges.all.len() as f64;
        (self.levels.0 * 0.047)
            .min(room / 6.0)
            .clamp(if self.has_labels() { 10.0 } else { 7.0 }, 16.0)
    }

    pub(crate) fn is_below_columns(&self, (_, y): Point) -> bool {
        self.columns
            .as_ref()
            .is_some_and(|columns| y > columns.baseline)
    }

    /// Returns where a dot rests in its primary's column.
    pub(crate) fn in_column(&self, scene: &Scene, index: usize) -> Option<Point> {
        let (before, after) = self.places.get(index)?.column?;
        let is_pending = scene.dots.all[index].state.is_pending;
        Some(if is_pending { before } else { after })
    }

    pub(crate) fn hit(&self, scene: &Scene, at: Point) -> Option<Target> {
        if let Some(node) = self.marker_at(scene, at) {
            return Some(Target::Node(node));
        }
        let (offset, level) = locate(self.projection, at);
        let is_within = (0.0..=1.0).contains(&offset) && level <= self.levels.0;
        if is_within && let Some(token) = self.key_near(scene, offset) {
            return Some(Target::Token(token));
        }
        if is_within && level >= self.levels.1 && scene.has_ring() {
            let token = scene.window.token_at(offset);
            return if scene.has_tokens {
                Some(Target::Token(token))
            } else {
                scene.owner_at(token).map(|node| Target::Node(node.id))
            };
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
            .filter(|&(.., is_removed)| !is_removed);
        let distances =
            points.map(|(offset, node, _)| (distance(self.on_band(offset), at), node.id));
        let (distance, node) = distances.min_by(|one, other| one.0.total_cmp(&other.0))?;
        (distance <= self.marker_radius(scene)).then_some(node)
    }

    fn key_near(&self, scene: &Scene, offset: f64) -> Option<Token> {
        let distances = scene.named_keys()?.iter().filter_map(|key| {
            Some((
                (scene.window.offset_of(position(key.token))? - offset).abs(),
                key.token,
            ))
        });
        let (distance, token) = distances.min_by(|one, other| one.0.total_cmp(&other.0))?;
        (distance * self.projection.length(self.levels.1) <= KEY_REACH).then_some(token)
    }

    fn dot_near(&self, scene: &Scene, at: Point) -> Option<usize> {
        let distances = self.places.iter().enumerate().flat_map(|(index, places)| {
            let points = places.ring.into_iter().chain(self.in_column(scene, index));
            points.map(move |point| (distance(point, at), index))
        });
        let held = self.copies.iter().filter(|copy| copy.is_held);
        let distances = distances.chain(held.map(|copy| (distance(copy.at, at), copy.dot)));
        let (distance, index) = distances.min_by(|one, other| one.0.total_cmp(&other.0))?;
        (distance <= DOT_REACH).then_some(index)
    }

    fn column_at(&self, (x, y): Point) -> Option<usize> {
        let columns = self.columns.as_ref()?;
        let is_level = (columns.top..=columns.baseline + BADGE_STRIP).contains(&y);
        let is_hit = |middle: &f64| is_level && (middle - x).abs() <= columns.pitch / 2.0;
        columns.xs.iter().position(is_hit)
    }
}

pub(crate) fn distance(one: Point, other: Point) -> f64 {
    (one.0 - other.0).hypot(one.1 - other.1)
}

/// Inverts [`Projection::point`], returning the offset and the radius.
pub(crate) fn locate(Projection { centre, gap }: Projection, at: Point) -> (f64, f64) {
    let turn = ((at.0 - centre.0).atan2(centre.1 - at.1) / TAU).rem_euclid(1.0);
    ((turn - gap / 2.0) / (1.0 - gap), distance(at, centre))
}
