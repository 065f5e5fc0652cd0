//! Compares the lookup time of a Ringlab placement with a crate that implements the same algorithm.

use ringlab::placement::{
    Anchor, Compatible, Jump, Maglev, MultiProbe, Placement, Rendezvous, System, WeightedNode,
};

use super::crates;
use crate::options::Options;
use crate::ring::competitors::{Competitor, Pingora};
use crate::ring::key_set::{KeySet, Keys, node_name};
use crate::ring::measure::keys_per_round;
use crate::time::{median, median_ratio, nanoseconds};

/// Lookup times of both implementations in nanoseconds per key, with one sample per round.
pub(crate) struct Pair {
    pub(crate) algorithm: &'static str,
    pub(crate) crate_name: &'static str,
    pub(crate) nodes: usize,
    our_times: Vec<f64>,
    crate_times: Vec<f64>,
}

impl Pair {
    pub(crate) fn our_median(&self) -> f64 {
        median(&self.our_times)
    }

    pub(crate) fn crate_median(&self) -> f64 {
        median(&self.crate_times)
    }

    /// Returns how many times faster Ringlab is.
    pub(crate) fn speedup(&self) -> f64 {
        median_ratio(&self.crate_times, &self.our_times)
    }
}

/// A Ringlab placement and the equivalent crate, in that order.
struct Matchup {
    names: (&'static str, &'static str),
    competitors: [Box<dyn Competitor>; 2],
}

/// Measures the selected pairs at one node count.
pub(crate) fn measure(nodes: usize, options: &Options, key_set: &KeySet) -> Vec<Pair> {
    let names: Vec<&'static str> = (0..nodes).map(node_name).collect();
    let is_selected = |matchup: &Matchup| {
        let (algorithm, crate_name) = matchup.names;
        let matches =
            |part: &String| algorithm.contains(part.as_str()) || crate_name.contains(part.as_str());
        options.only.is_empty() || options.only.iter().any(matches)
    };
    let selected = matchups(&names).into_iter().filter(is_selected);
    selected
        .map(|matchup| measure_pair(nodes, options.rounds, &matchup, key_set))
        .collect()
}

fn measure_pair(nodes: usize, rounds: usize, matchup: &Matchup, key_set: &KeySet) -> Pair {
    let (algorithm, crate_name) = matchup.names;
    let keys =
        |competitor: &dyn Competitor| keys_per_round(|| competitor.lookup(key_set.slice(0, 100)));
    let keys = [
        keys(&*matchup.competitors[0]),
        keys(&*matchup.competitors[1]),
    ];
    let mut pair = Pair {
        algorithm,
        crate_name,
        nodes,
        our_times: Vec::new(),
        crate_times: Vec::new(),
    };
    for round in 0..rounds {
        let timed = |index: usize| {
            let competitor = &matchup.competitors[index];
            std::hint::black_box(competitor.lookup(key_set.slice(2 * round, keys[index])));
            let slice = key_set.slice(2 * round + 1, keys[index]);
            nanoseconds(|| competitor.lookup(slice)) / keys[index] as f64
        };
        pair.our_times.push(timed(0));
        pair.crate_times.push(timed(1));
    }
    pair
}

fn matchups(names: &[&'static str]) -> Vec<Matchup> {
    let nodes = || names.iter().map(|name| valid(WeightedNode::named(name)));
    let compatible = |system| valid(Compatible::with_settings(system, nodes()));
    let capacity = crates::anchor_capacity(names.len());
    vec![
        pair(
            ("nginx", "pingora-ketama"),
            compatible(System::Nginx),
            Pingora::new(names),
        ),
        pair(
            ("libmemcached-weighted", "ketama"),
            compatible(System::LibmemcachedWeighted),
            crates::Ketama::new(names),
        ),
        pair(
            ("maglev", "maglev-hash"),
            valid(Maglev::new(nodes())),
            crates::Maglev::new(names),
        ),
        pair(
            ("jump", "jumpch"),
            valid(Jump::new(nodes())),
            crates::Jumpch(names.len() as u32),
        ),
        pair(
            ("anchor", "anchorhash"),
            valid(Anchor::new(capacity.into(), nodes())),
            crates::Anchor::new(names),
        ),
        pair(
            ("multi-probe", "mpchash"),
            valid(MultiProbe::new(nodes())),
            crates::Mpchash::new(names),
        ),
        pair(
            ("rendezvous", "hrw-hash"),
            valid(Rendezvous::new(nodes())),
            crates::Hrw::new(names),
        ),
    ]
}

fn pair(
    names: (&'static str, &'static str),
    placement: impl Placement + 'static,
    competitor: impl Competitor + 'static,
) -> Matchup {
    let competitors: [Box<dyn Competitor>; 2] =
        [Box::new(Adapter(placement)), Box::new(competitor)];
    Matchup { names, competitors }
}

fn valid<T, E: std::fmt::Debug>(result: Result<T, E>) -> T {
    result.expect("the benchmark's nodes are valid")
}

/// Adapts a Ringlab placement to [`Competitor`].
struct Adapter<P>(P);

impl<P: Placement> Competitor for Adapter<P> {
    fn lookup(&self, keys: Keys<'_>) -> usize {
        keys.iter()
            .filter_map(|key| self.0.primary(key.as_bytes()))
            .sum()
    }
}
