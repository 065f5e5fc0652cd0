//! The runs that open by name: the first visit, and each challenge.

use ringlab_sim::engine::protocol::{ClusterSpec, KeySource, Setting};
use ringlab_sim::lab::protocol::Link;

use super::challenge;
use crate::ui::linked::{LinkedView, START};
use crate::wire::challenge::Challenge;

const SEED: u64 = 42;
/// The nodes of a first visit. A name determines a node's place on the ring, and these, like the
/// `node5` that follows them, are well apart. `node-1` and `node-3` would overlap.
const FIRST_NODES: &[&str] = &["node1", "node2", "node3", "node4"];
pub(super) const ONE_COPY: &[(Setting, u64)] = &[(Setting::N, 1), (Setting::R, 1), (Setting::W, 1)];

/// Returns a cluster of up to eight nodes, in zones `a`, `b` and `c` by turns.
pub(super) fn cluster(
    names: &[&str],
    virtual_nodes: u32,
    settings: &[(Setting, u64)],
) -> ClusterSpec {
    let mut spec = ClusterSpec::fresh(SEED);
    spec.nodes.truncate(names.len());
    spec.next_id = names.len() as u32 + 1;
    for (node, name) in spec.nodes.iter_mut().zip(names) {
        node.name = name.parse().expect("the names are valid");
    }
    spec.settings.virtual_nodes = virtual_nodes;
    spec.settings = spec
        .settings
        .with(settings)
        .expect("the settings are valid");
    spec
}

/// Returns the guide's cluster. It keeps one copy of each key, and its quorums are strict: a fallback
/// would answer a get for a crashed node with "not found".
pub(super) fn first_visit() -> Link {
    let mut link = Link::fresh(SEED);
    let fresh = link
        .spec
        .settings
        .chosen
        .iter()
        .map(|(&setting, &value)| (setting, value));
    let strict = fresh.filter(|&(setting, _)| setting != Setting::Strictness);
    let settings: Vec<_> = strict.chain(ONE_COPY.iter().copied()).collect();
    link.spec = cluster(FIRST_NODES, 1, &settings);
    link.spec.keys = KeySource::small_sample();
    link
}

/// Returns the run that `fragment` names, if it names one.
pub(super) fn named(fragment: &str) -> Option<Link> {
    let challenge = match fragment {
        START => None,
        _ => Some(Challenge::from_slug(
            fragment.strip_prefix(Challenge::PREFIX)?,
        )?),
    };
    let mut link = challenge.map_or_else(first_visit, challenge::start);
    let view = LinkedView {
        challenge,
        has_details: challenge == Some(Challenge::Zone),
        ..LinkedView::default()
    };
    link.view = view.to_string();
    Some(link)
}
