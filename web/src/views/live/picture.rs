//! Draws the live cluster with the picture, the result and the history of the simulated one.

use std::collections::BTreeMap;

use ringlab_client::Placement;
use ringlab_core::ring::hash::{Token, token};
use ringlab_core::ring::{NodeId, Ring, Spread};
use ringlab_plan::placement::redis_slot;
use ringlab_sim::internal::engine::protocol::{Condition, fair_shares};
use ringlab_sim::internal::lab::protocol::{KeySample, KeyState, SampledKey};
use ringlab_sim::internal::lab::sampling::SAMPLE_KEYS;
use yew::prelude::*;

use super::ClusterProps;
use super::model::{Cluster, Node, SLOTS};
use super::recorder::Recorder;
use super::sample::{Keys, use_sample};
use crate::format::numbers::ratio;
use crate::history::{Change, History, colours, result};
use crate::picture::{self, ClusterDrawing, ClusterFigure, Presence};
use crate::spans::{Span, position, spans_from_points};
use crate::ui::tags::Tags;
use crate::ui::widgets::Switch;

/// The bits of a slot's number.
const SLOT_BITS: u32 = 14;

/// Each node's fraction of the keys as primary.
type Shares = BTreeMap<NodeId, f64>;

#[component]
pub(super) fn Picture(props: &ClusterProps) -> Html {
    let (cluster, keys) = (&props.cluster, use_sample(props));
    let virtual_nodes = match &cluster.placement {
        Placement::Ring(ring) => Some(ring.virtual_nodes),
        Placement::Slots(_) => None,
    };
    let ring = use_memo(
        (virtual_nodes, cluster.node_specs().ok()),
        |(virtual_nodes, nodes)| Ring::with_nodes((*virtual_nodes)?, nodes.clone()?).ok(),
    );
    let recorder = use_mut_ref(Recorder::default);
    let drawing = use_memo((cluster.clone(), keys), |(cluster, keys)| {
        // A change is recorded once it is over, and nothing while the server is silent.
        let is_known =
            cluster.change.is_none() && cluster.nodes.iter().any(|it| it.state != "unknown");
        if let (Some(ring), Some(keys), true) = (&*ring, keys, is_known) {
            recorder.borrow_mut().observe(cluster, ring, keys);
        }
        draw(cluster, Option::as_ref(&ring), keys.as_deref())
    });
    let title = if cluster.is_ringlab() {
        "The ring"
    } else {
        "Hash slots"
    };
    let entries = recorder.borrow().entries.clone();
    let (selected, is_comparing) = (use_state_eq(|| None), use_state_eq(|| false));
    let on_select = use_callback(selected.setter(), |id, selected| selected.set(id));
    let clear = selected.setter();
    use_effect_with(entries.clone(), move |_| clear.set(None));
    let shown = Change::find(&entries, *selected).or_else(|| Change::last(&entries));
    let compare = is_comparing.setter();
    html! {
        <div class="card live-picture" style={colours(&entries)}>
            <ClusterFigure {title} {drawing} />
            { cluster.is_ringlab().then(|| result::draw(shown, &result::Context::default(), None)) }
            if shown.is_some() {
                <History id="live-change" entries={entries.clone()} is_comparing={*is_comparing} selected={*selected} {on_select} />
                <Switch label="Compare with hash mod n" is_on={*is_comparing} on_change={move |is_on| compare.set(is_on)} />
            }
        </div>
    }
}

fn draw(cluster: &Cluster, ring: Option<&Ring>, keys: Option<&Keys>) -> ClusterDrawing {
    let ranges = match ring {
        Some(ring) => {
            spans_from_points(ring.points().map(|(at, id)| (position(at), id.0 as usize)))
        }
        None => slot_spans(cluster),
    };
    let mut sample = KeySample::default();
    let mut shares = expected_shares(cluster, &ranges);
    if let Some(keys) = keys {
        let placed = keys
            .keys
            .iter()
            .filter_map(|key| place(key, keys, ring, &ranges));
        (sample.total_keys, sample.keys) = (keys.total, placed.collect());
        if keys.is_complete() {
            shares = counted_shares(&sample);
        } else {
            thin(&mut sample.keys, &shares);
        }
    }
    ClusterDrawing {
        nodes: nodes(
            cluster,
            &shares,
            keys.is_some_and(|keys| keys.replication.spread == Spread::Zones),
        ),
        states: sample.keys.iter().map(|key| state(cluster, key)).collect(),
        // A node that has never answered has no count.
        has_counts: cluster
            .nodes
            .iter()
            .all(|node| node.state != "down" || node.keys > 0),
        has_tokens: ring.is_some(),
        is_estimate: keys.is_some_and(|keys| !keys.is_complete()),
        ranges,
        sample: keys.map(|_| sample),
    }
}

fn slot_spans(cluster: &Cluster) -> Vec<Span> {
    let mut spans = Vec::new();
    for node in cluster.owners() {
        spans.extend(node.slots.iter().map(|&[first, last]| Span {
            start: f64::from(first) / SLOTS,
            end: (f64::from(last) + 1.0) / SLOTS,
            owner: node.id as usize,
        }));
    }
    spans.sort_by(|a, b| a.start.total_cmp(&b.start));
    spans
}

/// Places a key on Ringlab's ring, or else within its Valkey slot.
fn place(key: &[u8], keys: &Keys, ring: Option<&Ring>, slots: &[Span]) -> Option<SampledKey> {
    let (at, replicas) = match ring {
        Some(ring) => (
            token(key),
            ring.preference_list(token(key), keys.replication).to_vec(),
        ),
        None => {
            let slot = u64::from(redis_slot(key)) << (u64::BITS - SLOT_BITS);
            let at = Token(slot | token(key).0 >> SLOT_BITS);
            let span = slots.get(slots.partition_point(|span| span.end <= position(at)))?;
            (at, vec![NodeId(span.owner as u32)])
        }
    };
    let primary = *replicas.first()?;
    let mut placed = SampledKey::new(at, primary, primary);
    (placed.key, placed.replicas) = (key.to_vec(), replicas);
    Some(placed)
}

fn counted_shares(sample: &KeySample) -> Shares {
    let mut shares = Shares::new();
    for key in &sample.keys {
        *shares.entry(key.to).or_default() += ratio(1, sample.total_keys);
    }
    shares
}

/// Valkey reports each primary's keys. Ringlab counts replicas too, but spreads many keys evenly
/// over the ring.
fn expected_shares(cluster: &Cluster, ranges: &[Span]) -> Shares {
    let total = cluster.owners().map(|node| node.keys).sum();
    let is_counted = !cluster.is_ringlab() && cluster.owners().all(|node| node.problem.is_none());
    if is_counted {
        let share = |node: &Node| (NodeId(node.id), ratio(node.keys, total));
        return cluster.owners().map(share).collect();
    }
    let mut shares = Shares::new();
    for span in ranges {
        *shares.entry(NodeId(span.owner as u32)).or_default() += span.width();
    }
    shares
}

/// Leaves each node its share of the dots. A random sample of this size would misstate it.
fn thin(keys: &mut Vec<SampledKey>, shares: &Shares) {
    // The low bits say nothing about a key's place, so the dots that stay are spread evenly.
    keys.sort_by_key(|key| key.token.0 as u32);
    let mut quotas = shares.clone();
    keys.retain(|key| {
        let quota = quotas.entry(key.to).or_default();
        *quota -= 1.0 / SAMPLE_KEYS as f64;
        *quota > -0.5 / SAMPLE_KEYS as f64
    });
}

fn state(cluster: &Cluster, key: &SampledKey) -> KeyState {
    let (at, ranges) = (position(key.token), &cluster.no_quorum);
    let range = ranges.get(ranges.partition_point(|[_, end]| *end <= at));
    let mut state = KeyState::default();
    state.lacks_quorum = range.is_some_and(|[start, _]| *start <= at);
    state
}

fn nodes(cluster: &Cluster, shares: &Shares, has_zones: bool) -> Vec<picture::Node> {
    let is_drawn = |node: &&Node| cluster.is_ringlab() || !node.slots.is_empty();
    let drawn = || cluster.nodes.iter().filter(is_drawn);
    let tags = Tags::new(drawn().map(|node| node.name.as_str()));
    let copies = if cluster.is_ringlab() {
        cluster.quorum.0
    } else {
        1
    };
    let fair = fair_shares(&Vec::from_iter(drawn().map(|node| node.weight)), copies);
    let total = drawn().map(|node| node.keys).sum();
    let nodes = drawn().zip(fair).map(|(node, fair)| {
        let words = ["joining", "leaving", "recovering", "down", "unknown"];
        let is_serving = node.condition() == Condition::Well && node.state != "unknown";
        picture::Node {
            keys: picture::Keys {
                count: node.keys,
                ..Default::default()
            },
            id: NodeId(node.id),
            name: node.name.clone(),
            // Addresses often differ only in their ports, which make no short tags.
            tag: if cluster.is_ringlab() {
                tags.of(&node.name)
            } else {
                node.id.to_string()
            },
            status: words.into_iter().find(|&word| word == node.state),
            presence: if is_serving {
                Presence::Up
            } else {
                Presence::Down
            },
            share: if copies > 1 {
                ratio(node.keys, total)
            } else {
                shares.get(&NodeId(node.id)).copied().unwrap_or_default()
            },
            ring_share: None,
            fair,
            zone: has_zones.then(|| node.zone.clone()),
        }
    });
    let mut nodes: Vec<_> = nodes.collect();
    nodes.sort_by_key(|node| node.id);
    nodes
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn thinning_gives_each_node_its_share_of_the_dots() {
        let key = |index: u32| {
            let node = NodeId(index % 2);
            SampledKey::new(token(&index.to_le_bytes()), node, node)
        };
        let mut keys: Vec<_> = (0..1_000).map(key).collect();
        thin(&mut keys, &[(NodeId(0), 0.25), (NodeId(1), 0.75)].into());
        let dots = |node| keys.iter().filter(|key| key.to == NodeId(node)).count();
        assert_eq!([dots(0), dots(1)], [150, 450]);
    }
}
