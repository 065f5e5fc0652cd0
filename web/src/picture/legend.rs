//! Says in words what the picture shows.

use super::dots::{Look, Replica};
use super::key_state::Outage;
use super::layout::Layout;
use super::pin::next_node;
use super::scene::{Change, Presence, Scene};
use crate::charts::Colour;
use crate::charts::figure::Entry;
use crate::format::numbers::{count, ratio};
use crate::format::text::plural;

/// Explains the marks that are in the picture now.
pub(crate) fn entries(scene: &Scene) -> Vec<Entry> {
    let has = |is_counted: fn(&Replica) -> bool| scene.dots.replicas.iter().any(is_counted);
    let outage = |look, symbol| {
        let mut dots = scene.dots.all.iter();
        let (dot, colour) = dots.find_map(|dot| {
            let (alarm, colour) = dot.alarm()?;
            (alarm == look).then_some((dot, colour))
        })?;
        Some(Entry::new(
            symbol,
            colour,
            Outage::of(dot.state, scene)?.name,
        ))
    };
    let has_moved = has(|it| it.moves() && it.from.is_some() && !it.is_pending);
    let has_sizes = scene.has_copies() && !scene.is_crowded() && !scene.has_names();
    let entries = [
        (
            !scene.has_large_cards && !scene.has_names(),
            "―",
            Colour::Muted,
            "Fair share",
        ),
        (
            scene.has_ring_shares(),
            if scene.has_names() { "▎" } else { "▒" },
            Colour::Muted,
            "Node’s share of the ring",
        ),
        (
            scene.has_copies() && scene.has_names(),
            "■",
            Colour::Muted,
            "Primary",
        ),
        (has_sizes, "●", Colour::Muted, "Primary"),
        (has_sizes, "•", Colour::Muted, "Other copy"),
        (
            !scene.has_large_cards && has(|it| it.is_missing && it.node().is_some()),
            "○",
            Colour::Muted,
            "Not on that disk",
        ),
        (
            has_moved && !scene.has_names() && (has_sizes || !scene.has_copies()),
            if has_sizes { "┄" } else { "○" },
            Colour::Muted,
            if scene.has_copies() {
                "Before the change"
            } else {
                "Where a key was"
            },
        ),
        (
            has_moved && !scene.is_crowded(),
            "◍",
            Colour::Muted,
            if has(|it| it.is_from_dead) {
                "Arrivals have a sender’s colour"
            } else {
                "Arrivals keep their old node’s colour"
            },
        ),
        (
            (scene.has_names() || !scene.has_copies()) && has(|it| it.moves() && it.is_pending),
            if scene.has_names() { "┄" } else { "·" },
            Colour::Muted,
            "Yet to be transferred",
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
        .chain(outage(Look::NoQuorum, "●"))
        .chain(outage(Look::ReadOnly, "■"))
        .collect()
}

/// Says what a dot stands for, once the keys have been sampled.
pub(crate) fn scale(scene: &Scene) -> Option<String> {
    let (dots, keys) = (scene.dots.all.len() as u64, scene.dots.total_keys?);
    Some(match ratio(keys, dots).round() as u64 {
        _ if keys <= dots => "One dot per key".to_owned(),
        0..=2 => format!("The dots are {} of the keys", count(dots)),
        each => format!("One dot per {} keys", count(each)),
    })
}

/// Says what the cards show, if they take the place of the columns.
pub(crate) fn cards(scene: &Scene) -> Option<String> {
    scene.has_large_cards.then(|| match &scene.followed {
        Some(key) => format!("Each card shows what that node’s disk holds for “{key}”."),
        None => "Put or get a key to see what each node’s disk holds for it.".to_owned(),
    })
}

/// Returns the line below the picture: what a dot stands for, and how many have moved.
pub(crate) fn caption(scene: &Scene, layout: &Layout) -> String {
    if scene.named_keys().is_some() {
        return match scene.pin.as_ref().and_then(|pin| next_node(scene, pin)) {
            Some((node, None)) => format!(
                "Every key in view. The selected key’s owner, {}, is further clockwise.",
                node.name
            ),
            _ => "Every key in view, and the range that it hashes into.".to_owned(),
        };
    }
    if let Some(cards) = cards(scene) {
        return cards;
    }
    let Some(scale) = scale(scene).map(|scale| scale + ".") else {
        return "The keys have not been sampled yet.".to_owned();
    };
    if layout
        .columns
        .as_ref()
        .is_some_and(|columns| columns.has_names)
    {
        return if scene.has_copies() {
            "Each key is in the column of each of its replicas.".to_owned()
        } else {
            "Each key is in its primary’s column.".to_owned()
        };
    }
    let has_sizes = scene.has_copies() && !scene.is_crowded();
    let moving = scene.dots.count(Replica::moves);
    let arrived = scene.dots.count(|it| it.moves() && !it.is_pending);
    let share = format!(
        "{} of {}",
        count(moving),
        plural(scene.dots.count(|it| it.to.is_some()), "dot", "dots")
    );
    match scene.change {
        Change::Hidden if scene.is_crowded() => {
            format!("{scale} Each bar counts what a node holds.")
        }
        Change::Hidden if has_sizes => {
            format!("{scale} Large dots are primaries, small ones other copies.")
        }
        Change::Hidden if !scene.has_ring() => format!("{scale} Each is in its primary’s column."),
        Change::Hidden => format!("{scale} Each is on the ring and in its primary’s column."),
        _ if arrived < moving => format!("{scale} Moving: {share}, {} so far.", count(arrived)),
        _ if has_sizes => format!("{scale} Large dots are primaries. Moved: {share}."),
        _ if scene.has_copies() => format!("{scale} Moved: {share}."),
        _ => format!("{scale} With a new primary: {share}."),
    }
}

/// Describes the picture for screen readers.
pub(crate) fn summary(scene: &Scene) -> String {
    let fullest = scene
        .fullest()
        .filter(|node| {
            !scene.has_large_cards && scene.change != Change::Modulo && node.share > node.fair
        })
        .map(|node| {
            format!(
                " {} is furthest over its fair share: it holds {}.",
                node.name,
                scene.load_of(node)
            )
        });
    let about = if scene.dots.is_estimate { "about " } else { "" };
    let keys = scene
        .dots
        .total_keys
        .map(|keys| format!("{about}{} on ", plural(keys, "key", "keys")));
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
