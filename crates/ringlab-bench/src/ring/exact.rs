//! What has to be exact: hashes, owners and movement, each compared with the simplest way to compute it. And
//! what must not allocate. The figures count mistakes, so each limit is 0.

use ringlab::ring::hash::token;
use ringlab::ring::movement::{Move, Movement};
use ringlab::ring::{NodeId, NodeSpec, Ring, Weight, Zone};

use super::bars::Bar;
use super::measure::CHANGE_NODES;
use super::population::{Population, SLICE, node_name};
use super::promises::Limit;
use super::rivals::{Ours, Rival, THREE, VIRTUAL_NODES};

/// A line for each key: the key in hexadecimal digits, its first three nodes, and more that is not read here.
const PUBLISHED: &str = include_str!("../../../ringlab/vectors/placement.txt");
/// The nodes of that file.
const PUBLISHED_NODES: u32 = 40;
/// Their weights in thousandths, over and over again.
const PUBLISHED_WEIGHTS: [u32; 5] = [1_000, 500, 2_000, 0, 1_500];

/// All of these promises, at one size.
pub(crate) fn bars(population: &Population) -> Vec<Bar> {
    let names: Vec<&'static str> = (0..CHANGE_NODES).map(node_name).collect();
    let ours = Ours::new(&names);
    let keys = population.slice(0, SLICE);
    let listed = allocation_counter::measure(|| {
        ours.first_three(keys);
    });
    let (without, with) = ours.with_one_more(node_name(65_000));
    let hashes_otherwise = |key: &&&str| token(key.as_bytes()).0 != seahash::hash(key.as_bytes());
    let hashed_otherwise = population.all().iter().filter(hashes_otherwise).count();
    let allocations = listed.count_total as usize;
    let [joining, leaving] = [(&without, &with), (&with, &without)]
        .map(|(before, after)| wrong_moves(before, after, keys.text));
    let bar = |target, what: &str, mistakes: usize| Bar {
        target,
        what: what.to_owned(),
        figure: mistakes as f64,
        unit: "",
        limit: Limit::AtMost(0.0),
    };
    vec![
        bar(4, "allocations of lookups of three nodes", allocations),
        bar(7, "keys with a wrong movement when a node joins", joining),
        bar(7, "keys with a wrong movement when a node leaves", leaving),
        bar(10, "published keys on other nodes", published_elsewhere()),
        bar(11, "keys whose hash is not seahash's", hashed_otherwise),
    ]
}

/// How many published keys have other first three nodes here.
fn published_elsewhere() -> usize {
    let spec = |number: u32| NodeSpec {
        id: NodeId(number),
        name: format!("node-{number}").parse().expect("it is a name"),
        weight: Weight::from_thousandths(PUBLISHED_WEIGHTS[number as usize % 5])
            .expect("it is a weight"),
        zone: Zone::default(),
    };
    let ring = Ring::with_nodes(VIRTUAL_NODES as u32, (0..PUBLISHED_NODES).map(spec));
    let ring = ring.expect("the published nodes are valid");
    let is_elsewhere = |line: &&str| {
        let mut words = line.split(' ');
        let [key, nodes] = [words.next(), words.next()].map(Option::unwrap_or_default);
        let list = ring.preference_list(token(&bytes(key)), THREE);
        let names = list.iter().map(|id| format!("node-{}", id.0));
        names.collect::<Vec<_>>().join(",") != nodes
    };
    PUBLISHED.lines().filter(is_elsewhere).count()
}

fn bytes(digits: &str) -> Vec<u8> {
    let byte = |at| u8::from_str_radix(&digits[at..at + 2], 16).expect("two digits");
    (0..digits.len()).step_by(2).map(byte).collect()
}

/// For how many keys the movement names a wrong change of the primary or a wrong new node. Both rings are
/// asked for the right ones.
fn wrong_moves(before: &Ring, after: &Ring, keys: &[&str]) -> usize {
    let movement = Movement::between((before, THREE), (after, THREE), |_| true);
    let is_wrong = |key: &&&str| {
        let token = token(key.as_bytes());
        let [was, is] = [before, after].map(|ring| ring.preference_list(token, THREE));
        let moved = (was[0] != is[0]).then_some((was[0], is[0]));
        let told = movement
            .primaries()
            .iter()
            .find(|it| it.range.contains(token));
        let gained = is.iter().copied().filter(|node| !was.contains(node));
        let gains = movement
            .gains()
            .iter()
            .filter(|it| it.range.contains(token));
        moved != told.map(|&Move { from, to, .. }| (from, to))
            || !gained.eq(gains.map(|it| it.node))
    };
    keys.iter().filter(is_wrong).count()
}
