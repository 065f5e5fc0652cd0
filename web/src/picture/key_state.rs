//! Says what state a key is in now, in the terms that the results use.

use ringlab_sim::internal::lab::protocol::KeyState;

use super::dots::Dots;
use super::scene::Scene;
use crate::format::text::list;

/// The most nodes that a sentence names.
const NAMED_MAX: usize = 3;

/// What a key without a quorum is called.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) struct Outage {
    /// The name in a legend or a tooltip.
    pub name: &'static str,
    /// The same after the key's name.
    predicate: &'static str,
}

impl Outage {
    pub(super) fn of(state: KeyState, scene: &Scene) -> Option<Self> {
        let (name, predicate) = match (scene.is_sloppy, scene.has_replicas()) {
            _ if !state.lacks_quorum => return None,
            // A live cluster does not say which quorum a range lacks.
            _ if !state.lacks_read_quorum && !state.lacks_write_quorum => {
                ("No quorum among its replicas", "has no quorum")
            }
            (true, true) if state.lacks_read_quorum => (
                "No strict quorum for reads",
                "has no strict quorum for reads",
            ),
            (true, true) => (
                "No strict quorum for writes",
                "has no strict quorum for writes",
            ),
            _ if state.lacks_read_quorum => ("Unreadable", "is unreadable"),
            (true, false) => ("Written to another node", "is written to another node"),
            (false, _) => ("Unwritable", "is unwritable"),
        };
        Some(Self { name, predicate })
    }
}

/// Says how the key at `index` of `dots` is and which nodes hold it, such as `is still on node4`.
pub(crate) fn describe(scene: &Scene, dots: &Dots, index: usize) -> String {
    let copies = || dots.replicas.iter().filter(|it| it.dot == index);
    let held = copies().filter(|it| !it.is_missing);
    let holders = Vec::from_iter(held.filter_map(|it| scene.node(it.node()?)));
    let is_short = copies()
        .any(|it| it.is_pending && it.is_from_dead || it.is_missing && it.node().is_some())
        || holders.iter().any(|node| node.is_unreachable());
    let state = (Outage::of(dots.all[index].state, scene).map(|outage| outage.predicate))
        .or(is_short.then_some("is short of copies"));
    let place = match holders.len() {
        0 => "none of its replicas".to_owned(),
        1..=NAMED_MAX => list(holders.iter().map(|node| node.title())),
        nodes => format!("{nodes} nodes"),
    };
    match state {
        Some(state) => format!("{state}: it is on {place}"),
        None if copies().any(|it| it.is_pending) => format!("is still on {place}"),
        None => format!("is on {place}"),
    }
}
