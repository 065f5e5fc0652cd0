//! Draws the user, the client and the coordinator, and a request's messages between them and the nodes.

use yew::{Html, html};

use super::layout::{Layout, distance};
use super::names::Area;
use super::scene::Scene;
use crate::charts::geometry::{Path, Point, along, circle, px};
use crate::charts::labels::{label, shorten, width_of};
use crate::request::player::Player;
use crate::request::story::{Hop, HopKind, Stop, Story, YOU};
use crate::spans::position;

/// The part of its way that an unanswered message gets.
const LOST_AT: f64 = 0.78;
/// The radius below which a tally has no room to the right of the coordinator.
const CENTRED_TALLY_RADIUS: f64 = 180.0;

/// The answers that a coordinator has counted towards a quorum.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Tally {
    pub counted: u32,
    pub needed: u32,
    /// `R` or `W`.
    pub letter: char,
}

impl std::fmt::Display for Tally {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(out, "{} of {} = {}", self.counted, self.letter, self.needed)
    }
}

/// A rounded box with a name.
struct Chip {
    at: Point,
    half: Point,
    text: String,
}

fn chip(layout: &Layout, stop: Stop, user: &str) -> Option<Chip> {
    let [user_at, client, coordinator] = layout.actors?;
    let (at, text) = match stop {
        Stop::User => (user_at, shorten(user, 46.0)),
        Stop::Client => (client, "Client".to_owned()),
        Stop::Coordinator => (coordinator, "Coordinator".to_owned()),
        Stop::Key | Stop::Node(_) => return None,
    };
    let half = if layout.is_large() {
        (width_of(&text) * 0.58 + 14.0, 15.0)
    } else {
        (width_of(&text) * 0.48 + 8.0, 10.0)
    };
    Some(Chip { at, half, text })
}

/// Returns the area that the coordinator's box covers, if it is drawn.
pub(super) fn coordinator_area(layout: &Layout) -> Option<Area> {
    let Chip { at, half, .. } = chip(layout, Stop::Coordinator, YOU)?;
    Some(Area::new(at, (2.0 * half.0, 2.0 * half.1)))
}

/// Returns the areas that any request's tally and messages may cover. Names keep out of them even
/// without a request, so that none has to move when one is sent.
pub(super) fn request_areas(scene: &Scene, layout: &Layout) -> Vec<Area> {
    let Some(Chip { at, half, .. }) = chip(layout, Stop::Coordinator, YOU) else {
        return Vec::new();
    };
    let shift = if has_centred_tally(layout) { 0.1 } else { 0.7 };
    let mut areas = vec![Area::new(
        (at.0 + half.0 * shift, at.1 + half.1 * 2.1),
        (half.0 * 2.2, 16.0),
    )];
    let nodes = scene.nodes.iter().filter(|_| !scene.is_crowded());
    for stop in nodes.map(|node| Stop::Node(node.id)).chain([Stop::Client]) {
        for stops in [(Stop::Coordinator, stop), (stop, Stop::Coordinator)] {
            if let Some(curve) = route(scene, layout, None, stops) {
                let points = (1..6).map(|part| along(curve, f64::from(part) / 6.0));
                areas.extend(points.map(|at| Area::new(at, (8.0, 8.0))));
            }
        }
    }
    areas
}

pub(crate) fn draw(layout: &Layout, player: Option<&Player>, tally: Option<Tally>) -> Html {
    let user = player.map_or(YOU, |player| &player.story.user);
    let current = player.map_or(&[][..], |player| &player.story.steps[player.step].hops);
    let chips = [Stop::User, Stop::Client, Stop::Coordinator].map(|stop| {
        let Chip { at, half, text } = chip(layout, stop, user)?;
        let is_active = current.iter().any(|hop| hop.from == stop || hop.to == stop);
        Some(html! {
            <g class={if is_active { "o-actor o-active" } else { "o-actor" }} data-actor={text.clone()}>
                <rect x={px(at.0 - half.0)} y={px(at.1 - half.1)} width={px(half.0 * 2.0)} height={px(half.1 * 2.0)} rx={px(half.1)} />
                { label("c-middle", at, &text) }
            </g>
        })
    });
    let links = [
        (Stop::User, Stop::Client),
        (Stop::Client, Stop::Coordinator),
    ];
    let mut idle = Path::default();
    for (from, to) in links.into_iter().filter(|_| player.is_none()) {
        if let Some((from, to)) = chip(layout, from, user).zip(chip(layout, to, user)) {
            idle.line([edge(&from, to.at), edge(&to, from.at)]);
        }
    }
    html! {
        <g data-layer="request" class={layout.is_large().then_some("o-roomy")}>
            <g>{ idle.draw("o-replica") }</g>
            <g>{ for chips.into_iter().flatten() }</g>
            <g>{ tally.and_then(|tally| counter(layout, tally)) }</g>
        </g>
    }
}

fn has_centred_tally(layout: &Layout) -> bool {
    layout.outer_radius < CENTRED_TALLY_RADIUS
}

/// Draws a circle below the coordinator for each answer that it needs, filled once it has come.
fn counter(layout: &Layout, tally: Tally) -> Option<Html> {
    let Chip { at, half, .. } = chip(layout, Stop::Coordinator, YOU)?;
    let (pitch, text) = (half.1 * 1.2, tally.to_string());
    let (circles, y) = (pitch * f64::from(tally.needed), at.1 + half.1 + pitch * 0.9);
    let width = circles + 6.0 + width_of(&text) * 1.1;
    let left = if has_centred_tally(layout) {
        // Further right, it would cover the band and its markers.
        at.0 - width / 2.0 + 6.0
    } else {
        // The client's messages pass on the left.
        at.0 - pitch
    };
    let marks = (0..tally.needed).map(|index| {
        let class = if index < tally.counted { "o-vote o-counted" } else { "o-vote" };
        html! { <g style={format!("--turn: {index}")}>{ circle(class, (left + pitch * (f64::from(index) + 0.5), y), pitch * 0.38) }</g> }
    });
    // In a small ring it reaches the band, so it needs a background.
    Some(html! {
        <g data-layer="tally">
            <rect class="o-tally" x={px(left)} y={px(y - 7.5)} width={px(width)} height="15" rx="7.5" />
            <g>{ for marks }</g>
            { label("o-callout", (left + circles + 3.0, y), &text) }
        </g>
    })
}

/// Draws the steps so far. With reduced motion it numbers them.
pub(super) fn arrows(scene: &Scene, layout: &Layout, player: &Player) -> Html {
    let shown = player.story.steps[..=player.step].iter().enumerate();
    let groups = shown.map(|(index, step)| {
        let is_current = index == player.step;
        let hops = step.hops.iter();
        let hops = hops.filter(|hop| is_current || hop.kind != HopKind::Aside);
        let drawn = hops.filter_map(|&hop| {
            let curve = route(scene, layout, Some(&player.story), (hop.from, hop.to))?;
            Some(arrow(hop, curve, scene.reduced_motion.then_some(index + 1)))
        });
        // The key restarts the animation.
        html! {
            <g key={format!("{}-{index}-{is_current}", player.story.id)} class={if is_current { "o-step o-current" } else { "o-step" }}>
                { for drawn }
            </g>
        }
    });
    groups.collect()
}

/// Returns the point just outside a chip in the direction of `target`.
fn edge(Chip { at, half, .. }: &Chip, target: Point) -> Point {
    let (dx, dy) = (target.0 - at.0, target.1 - at.1);
    let part = ((half.0 + 3.0) / dx.abs()).min((half.1 + 3.0) / dy.abs());
    (at.0 + dx * part.min(1.0), at.1 + dy * part.min(1.0))
}

/// Returns a curve that keeps to its right, so that a reply does not cover its request.
pub(crate) fn route(
    scene: &Scene,
    layout: &Layout,
    story: Option<&Story>,
    (sender, receiver): (Stop, Stop),
) -> Option<[Point; 3]> {
    let chip = |stop| chip(layout, stop, story.map_or(YOU, |story| &story.user));
    let place = |stop| match stop {
        Stop::Key => Some(layout.on_band(scene.window.offset_of(position(story?.token))?)),
        Stop::Node(id) => {
            let index = scene.index_of(id)?;
            let (x, y) = layout.columns.as_ref()?.anchor(index);
            let has_word = scene.nodes[index].status.is_some();
            Some((x, y + if has_word { 26.0 } else { 16.0 }))
        }
        _ => Some(chip(stop)?.at),
    };
    let (from, to) = (place(sender)?, place(receiver)?);
    let length = distance(from, to).max(1.0);
    let bend = (length * 0.12).clamp(10.0, 26.0) / length;
    let control = (
        from.0.midpoint(to.0) - (to.1 - from.1) * bend,
        from.1.midpoint(to.1) + (to.0 - from.0) * bend,
    );
    let end = |stop, at| chip(stop).map_or(at, |chip| edge(&chip, control));
    Some([end(sender, from), control, end(receiver, to)])
}

pub(crate) fn arrowhead([_, control, (x, y)]: [Point; 3]) -> Path {
    let mut head = Path::default();
    let heading = (y - control.1).atan2(x - control.0);
    let barb = |turn: f64| {
        (
            x - 8.0 * (heading + turn).cos(),
            y - 8.0 * (heading + turn).sin(),
        )
    };
    head.line([barb(0.5), (x, y), barb(-0.5)]);
    head
}

fn arrow(hop: Hop, mut curve: [Point; 3], number: Option<usize>) -> Html {
    let [from, control, _] = curve;
    if hop.kind == HopKind::Lost {
        let part = |start: f64, end: f64| start + (end - start) * LOST_AT;
        let control = (part(from.0, control.0), part(from.1, control.1));
        curve = [from, control, along(curve, LOST_AT)];
    }
    let (x, y) = curve[2];
    let (mut line, mut head) = (Path::default(), Path::default());
    line.curve(curve);
    if hop.kind == HopKind::Lost {
        head.line([(x - 5.0, y - 5.0), (x + 5.0, y + 5.0)]);
        head.line([(x - 5.0, y + 5.0), (x + 5.0, y - 5.0)]);
    } else {
        head = arrowhead(curve);
    }
    let kind = match hop.kind {
        HopKind::Request => "request",
        HopKind::Reply => "reply",
        HopKind::Failure => "failure",
        HopKind::Lost => "lost",
        HopKind::Aside => "aside",
    };
    // The reply reaches the user after the client.
    let turn = u8::from(hop.to == Stop::User);
    let (line, middle) = (line.into_data(), along(curve, 0.55));
    html! {
        <g class="o-hop" data-hop={kind} style={format!("--turn: {turn}")}>
            <path class="o-hop-halo" d={line.clone()} />
            <path class="o-hop-line" pathLength={(hop.kind != HopKind::Aside).then_some("1")} d={line.clone()} />
            { head.draw("o-hop-head") }
            if let Some(number) = number {
                { circle("o-hop-badge", middle, 7.5) }
                { label("o-hop-number c-middle", (middle.0, middle.1 - 0.5), &number.to_string()) }
            } else {
                <circle class="o-message" r="5.5" style={format!("offset-path: path('{line}')")} />
            }
        </g>
    }
}
