//! Says in words what the picture shows.

use super::dots::Dot;
use super::scene::{Change, Presence, Scene};
use crate::charts::Colour;
use crate::charts::figure::Entry;
use crate::ui::numbers::{count, ratio};
use crate::ui::text::plural;

/// Explains the marks that are in the picture now.
pub(crate) fn entries(scene: &Scene) -> Vec<Entry> {
    let has = |is_counted: fn(&Dot) -> bool| scene.dots.all.iter().any(is_counted);
    let has_moved = has(|dot| dot.moves() && !dot.state.is_pending);
    let entries = [
        (
            !scene.has_few_keys,
            "―",
            Colour::Muted,
            if scene.has_copies() {
                "Fair share of primaries"
            } else {
                "Fair share"
            },
        ),
        (
            scene.has_copies(),
            "•",
            Colour::Muted,
            "A copy has its primary’s colour",
        ),
        (
            !scene.has_few_keys
                && has(|dot| dot.is_missing() || dot.copies().any(|(_, is_held)| !is_held)),
            "○",
            Colour::Muted,
            "Not on that disk",
        ),
        (has_moved, "○", Colour::Muted, "Where a key’s primary was"),
        (
            has_moved && !scene.is_crowded(),
            "◍",
            Colour::Muted,
            "Arrivals keep their old node’s colour",
        ),
        (
            has(|dot| dot.moves() && dot.state.is_pending),
            "·",
            Colour::Muted,
            "Yet to be transferred",
        ),
        (
            has(|dot| dot.state.lacks_quorum),
            "●",
            Colour::Bad,
            "No quorum among its replicas",
        ),
        (!scene.dots.lost.is_empty(), "✕", Colour::Bad, "Lost key"),
        (
            scene.count(Presence::Partitioned) > 0,
            "⌇",
            Colour::Warn,
            "Partition",
        ),
    ];
    let shown = entries.into_iter().filter(|(is_shown, ..)| *is_shown);
    shown
        .map(|(_, symbol, colour, text)| Entry::new(symbol, colour, text))
        .collect()
}

/// Returns the line below the picture: what a dot stands for, and how many have moved.
pub(crate) fn caption(scene: &Scene) -> String {
    if scene.named_keys().is_some() {
        return "Every key in view, and the range that it hashes into.".to_owned();
    }
    if scene.has_few_keys {
        return match &scene.followed {
            Some(key) => format!("Each card shows what that node’s disk holds for “{key}”."),
            None => "Put or get a key, and each card will show what that node’s disk holds for it."
                .to_owned(),
        };
    }
    let (dots, Some(keys)) = (scene.dots.all.len() as u64, scene.dots.total_keys) else {
        return "The keys have not been sampled yet.".to_owned();
    };
    let scale = match ratio(keys, dots).round() as u64 {
        _ if keys <= dots => "One dot per key.".to_owned(),
        0..=2 => format!("The dots are {} of the keys.", count(dots)),
        each => format!("One dot per {} keys.", count(each)),
    };
    let moving = scene.dots.count(Dot::moves);
    let arrived = scene.dots.count(|dot| dot.moves() && !dot.state.is_pending);
    let share = format!("{} of {}", count(moving), plural(dots, "dot", "dots"));
    match scene.change {
        Change::Hidden if scene.is_crowded() => {
            format!("{scale} Each bar counts a node’s primaries.")
        }
        Change::Hidden if !scene.has_ring() => format!("{scale} Each is in its primary’s column."),
        Change::Hidden if scene.has_copies() => {
            format!("{scale} Each is on the ring and in its replicas’ columns.")
        }
        Change::Hidden => format!("{scale} Each is on the ring and in its primary’s column."),
        _ if arrived < moving => {
            format!("{scale} Moving: {share}, {} so far.", count(arrived))
        }
        _ => format!("{scale} With a new primary: {share}."),
    }
}

/// Describes the picture for screen readers.
pub(crate) fn summary(scene: &Scene) -> String {
    let fullest = scene
        .fullest()
        .filter(|node| {
            !scene.has_few_keys && scene.change != Change::Modulo && node.share > node.fair
        })
        .map(|node| {
            format!(
                " {} is furthest over its fair share, as primary for {}.",
                node.name,
                node.load()
            )
        });
    let keys = scene
        .dots
        .total_keys
        .map(|keys| format!("{} on ", plural(keys, "key", "keys")));
    format!(
        "{} of {}{}, {} down and {} partitioned.{}",
        if scene.has_ring() {
            "Hash ring"
        } else {
            "Placement"
        },
        keys.unwrap_or_default(),
        plural(scene.members(), "node", "nodes"),
        scene.count(Presence::Down),
        scene.count(Presence::Partitioned),
        fullest.unwrap_or_default()
    )
}
