//! Measures each placement's lookup, build and resize times, balance and excess key movement. The
//! metrics follow Coluzzi, Brocco and Leidi (2023, "Consistently Faster").

use ringlab::placement::{Algorithm, Placement, WeightedNode};

use crate::options::Options;
use crate::ring::key_set::{KEYS, KeySet, node_name};
use crate::time::{median, nanoseconds};

/// Time budget for measuring balance. Slower placements get fewer keys.
const BALANCE_NANOSECONDS: f64 = 1e9;
const TRIAL_KEYS: usize = 1_000;
/// Rounds of building and resizing.
const BUILDS: usize = 3;

/// Results for one placement at one node count. Times are in nanoseconds.
pub(crate) struct Qualities {
    pub(crate) name: &'static str,
    pub(crate) nodes: usize,
    pub(crate) lookup: f64,
    pub(crate) build: f64,
    /// Mean of adding a node and removing it.
    pub(crate) resize: f64,
    pub(crate) max_to_mean: f64,
    /// Coefficient of variation of the key counts.
    pub(crate) variation: f64,
    /// Keys moved by removing the last node, divided by the keys it owned.
    pub(crate) movement_ratio: f64,
    pub(crate) keys: usize,
}

/// Measures the selected placements at one node count.
pub(crate) fn measure(nodes: usize, options: &Options, key_set: &KeySet) -> Vec<Qualities> {
    let is_selected = |algorithm: &Algorithm| {
        let matches = |part: &String| algorithm.name().contains(part.as_str());
        options.only.is_empty() || options.only.iter().any(matches)
    };
    let algorithms = Algorithm::all().filter(is_selected);
    algorithms
        .map(|algorithm| measure_algorithm(algorithm, nodes, key_set))
        .collect()
}

fn measure_algorithm(algorithm: Algorithm, nodes: usize, key_set: &KeySet) -> Qualities {
    let named = |number| WeightedNode::named(node_name(number)).expect("the names are valid");
    let members: Vec<WeightedNode> = (0..nodes).map(named).collect();
    let mut placement = None;
    let place = || {
        algorithm
            .place(members.clone())
            .expect("equal nodes can be placed")
    };
    let builds = (0..BUILDS).map(|_| nanoseconds(|| placement = Some(place())));
    let build = median(&builds.collect::<Vec<_>>());
    let mut placement = placement.expect("at least one build ran");

    let mut copy = placement.clone();
    let trial = nanoseconds(|| owners(&mut *copy, key_set, TRIAL_KEYS).len());
    let affordable = BALANCE_NANOSECONDS / trial * TRIAL_KEYS as f64;
    let keys = (affordable as usize).clamp(TRIAL_KEYS, KEYS);
    let (mut before, mut copy) = (Vec::new(), placement.clone());
    let lookup = nanoseconds(|| before = owners(&mut *copy, key_set, keys)) / keys as f64;
    let (max_to_mean, variation) = balance(&before, nodes);

    let last = members[nodes - 1].name.as_str();
    placement
        .remove(last)
        .expect("every placement can remove its last node");
    let after = owners(&mut *placement.clone(), key_set, keys);
    let moved = before
        .iter()
        .zip(&after)
        .filter(|(old, new)| old != new)
        .count();
    let min = before.iter().filter(|&&owner| owner == nodes - 1).count();

    let resizes = (0..BUILDS).map(|round| {
        let added = named(60_000 + round);
        let name = added.name.clone();
        let resize = nanoseconds(|| {
            placement
                .add(added)
                .and_then(|()| placement.remove(name.as_str()))
        });
        resize / 2.0
    });
    let resize = median(&resizes.collect::<Vec<_>>());
    Qualities {
        name: algorithm.name(),
        nodes,
        lookup,
        build,
        resize,
        max_to_mean,
        variation,
        movement_ratio: moved as f64 / min as f64,
        keys,
    }
}

/// Assigns the first `keys` keys and returns their owners.
fn owners(placement: &mut dyn Placement, key_set: &KeySet, keys: usize) -> Vec<usize> {
    let owner = |key: &&str| placement.assign(key.as_bytes()).unwrap_or(usize::MAX);
    key_set.all()[..keys].iter().map(owner).collect()
}

/// Returns the maximum and standard deviation of the key counts, both relative to the mean.
fn balance(owners: &[usize], nodes: usize) -> (f64, f64) {
    let mut counts = vec![0_u64; nodes];
    owners.iter().for_each(|&owner| counts[owner] += 1);
    let mean = owners.len() as f64 / nodes as f64;
    let max = counts.iter().max().copied().unwrap_or_default() as f64;
    let squares = counts.iter().map(|&count| (count as f64 - mean).powi(2));
    let deviation = (squares.sum::<f64>() / nodes as f64).sqrt();
    (max / mean, deviation / mean)
}
