//! Random programs: a cluster with random settings, and random calls and faults on it.

use std::collections::BTreeMap;
use std::time::Duration;

use proptest::prelude::*;
use proptest::sample::select;

use crate::kv::{
    Condition, IncrementOptions, ReadOptions, Result, TouchOptions, Versions, WriteOptions,
};
use crate::{Cluster, Node};

const NAMES: [&str; 6] = ["a", "b", "c", "d", "e", "f"];
const KEYS: u8 = 5;
/// Every setting except N, R and W, which limit each other. Each takes one of its values in about a
/// third of the programs, and otherwise its default.
pub(super) const SETTINGS: &[(&str, &[&str])] = &[
    ("spread", &["zones"]),
    ("strictness", &["sloppy"]),
    ("read-repair", &["blocking"]),
    ("merge", &["last-writer-wins"]),
    ("hedge-percentile", &["0", "0", "90"]),
    ("request-deadline", &["10 ms", "1 min"]),
    ("fallback-patience", &["1 ms", "1 h"]),
    ("gossip", &["off"]),
    ("gossip-interval", &["2 s", "10 s"]),
    ("probe-timeout", &["10 ms", "250 ms"]),
    ("indirect-probes", &["0", "8"]),
    ("suspicion-multiplier", &["2", "32"]),
    ("anti-entropy", &["on", "off"]),
    ("anti-entropy-interval", &["5 s"]),
    ("bucket-count", &["1", "64"]),
    ("clock-pairs", &["2"]),
    ("siblings-max", &["1", "2"]),
    ("value-bytes-max", &["2 B", "1 KiB"]),
    ("hints-max", &["0", "1"]),
    ("hint-bytes-max", &["0 B", "4 B"]),
    ("hints-per-round", &["1", "2"]),
    ("hint-interval", &["250 ms", "10 s"]),
    ("hint-lifetime", &["2 s"]),
    ("tombstone-grace", &["4 h"]),
    ("filter-one-in", &["2"]),
    ("memtable-bytes", &["1 KiB"]),
    ("log-segment-bytes", &["1 KiB"]),
    ("sibling-bytes-max", &["4 B"]),
];

#[derive(Clone, Debug)]
pub(super) struct Program {
    nodes: usize,
    settings: Vec<(&'static str, String)>,
    pub(super) calls: Vec<Call>,
}

/// The `r` and `w` of a call.
type Quorums = (Option<u32>, Option<u32>);

#[derive(Clone, Debug)]
pub(super) enum Call {
    Get(u8, Quorums),
    Watch(u8),
    /// A put, or without a value a delete. Lifetimes are in seconds.
    Write {
        key: u8,
        value: Option<u8>,
        ttl: Option<u64>,
        replaces: Replaces,
        quorums: Quorums,
    },
    Increment(u8, Quorums),
    Touch(u8, u64, Quorums),
    List,
    Add(&'static str),
    Remove(&'static str),
    Crash(&'static str),
    Restart(&'static str),
    RestartAll,
    Advance(u64),
    SetClockBack(u64),
    /// Goes on with a clone.
    Clone,
}

#[derive(Clone, Copy, Debug)]
pub(super) enum Replaces {
    Anything,
    /// What the key's latest get has returned.
    LastRead,
    /// The same, if the key is unchanged.
    IfUnchanged,
    IfAbsent,
}

/// A cluster, and what its user has read.
pub(super) struct Session {
    pub(super) cluster: Cluster,
    last_read: BTreeMap<u8, Versions>,
}

pub(super) fn programs() -> impl Strategy<Value = Program> {
    let setting = |&(name, values): &(&'static str, &'static [&'static str])| {
        let value = select(values).prop_map(move |value| (name, value.to_owned()));
        prop::option::weighted(0.3, value)
    };
    let settings = Vec::from_iter(SETTINGS.iter().map(setting));
    let sizes = (1..=4_u32).prop_flat_map(|n| [n..=n, 1..=n, 1..=n]);
    let sizes = prop::option::weighted(0.5, sizes);
    let calls = prop::collection::vec(calls(), 0..80);
    (1..=5_usize, settings, sizes, calls).prop_map(|(nodes, settings, sizes, calls)| {
        let sizes = sizes.into_iter().flatten().map(|size| size.to_string());
        let sizes = ["n", "r", "w"].into_iter().zip(sizes);
        Program {
            nodes,
            settings: sizes.chain(settings.into_iter().flatten()).collect(),
            calls,
        }
    })
}

fn calls() -> impl Strategy<Value = Call> {
    let name = || select(&NAMES[..]);
    let size = || prop::option::weighted(0.2, 1..=4_u32);
    let quorums = || (size(), size());
    let replaces = prop_oneof![
        4 => Just(Replaces::Anything),
        2 => Just(Replaces::LastRead),
        1 => Just(Replaces::IfUnchanged),
        1 => Just(Replaces::IfAbsent),
    ];
    let value = prop::option::weighted(0.8, any::<u8>());
    let ttl = prop::option::weighted(0.3, 1..20_u64);
    let write = (0..KEYS, value, ttl, replaces, quorums());
    let write = write.prop_map(|(key, value, ttl, replaces, quorums)| Call::Write {
        key,
        value,
        ttl: value.and(ttl),
        replaces,
        quorums,
    });
    prop_oneof![
        16 => (0..KEYS, quorums()).prop_map(|(key, quorums)| Call::Get(key, quorums)),
        2 => (0..KEYS).prop_map(Call::Watch),
        24 => write,
        4 => (0..KEYS, quorums()).prop_map(|(key, quorums)| Call::Increment(key, quorums)),
        4 => (0..KEYS, 1..20_u64, quorums()).prop_map(|(key, ttl, it)| Call::Touch(key, ttl, it)),
        1 => Just(Call::List),
        1 => name().prop_map(Call::Add),
        1 => name().prop_map(Call::Remove),
        4 => name().prop_map(Call::Crash),
        2 => name().prop_map(Call::Restart),
        2 => Just(Call::RestartAll),
        4 => select(&[1, 5, 30][..]).prop_map(Call::Advance),
        1 => (1..10_u64).prop_map(Call::SetClockBack),
        1 => Just(Call::Clone),
    ]
}

impl Program {
    pub(super) fn start(&self) -> Session {
        let nodes = NAMES[..self.nodes].iter().copied().map(node);
        let mut builder = super::builder().nodes(nodes).virtual_nodes(4);
        // The default number of buckets would make the programs slow.
        builder = builder.setting("bucket-count", 16);
        for (name, value) in &self.settings {
            builder = builder.setting(name, value);
        }
        Session {
            cluster: builder.build().unwrap(),
            last_read: BTreeMap::new(),
        }
    }
}

/// Places a node in one of two zones, so that the setting `spread` has an effect.
fn node(name: &str) -> Node {
    Node::named(name).zone(if name < "c" { "east" } else { "west" })
}

/// Applies a builder's method if there is a value for it.
fn with<B, T>(builder: B, value: Option<T>, set: fn(B, T) -> B) -> B {
    value.into_iter().fold(builder, set)
}

impl Session {
    /// Makes a call, and returns its result or error as text.
    pub(super) fn call(&mut self, call: &Call) -> String {
        let (cluster, seconds) = (&mut self.cluster, Duration::from_secs);
        match *call {
            Call::Get(key, (r, _)) => {
                let found = cluster.read_with([key], with(ReadOptions::new(), r, ReadOptions::r));
                self.last_read.extend(found.clone().map(|it| (key, it)));
                show(found)
            }
            Call::Watch(key) => show(cluster.read_watched(&[key]).and_then(|it| it.to_versions())),
            Call::Write {
                key,
                value,
                ttl,
                replaces,
                quorums: (r, w),
            } => {
                let options = with(WriteOptions::new(), ttl.map(seconds), WriteOptions::ttl);
                let options = with(with(options, r, WriteOptions::r), w, WriteOptions::w);
                let options = match (replaces, self.last_read.get(&key)) {
                    (Replaces::LastRead, Some(read)) => options.context(read.context.clone()),
                    (Replaces::IfUnchanged, Some(read)) => options.condition(read.unchanged()),
                    (Replaces::IfAbsent, _) => options.condition(Condition::Absent),
                    _ => options,
                };
                show(match value {
                    Some(value) => cluster.put_with([key], value.to_string(), options),
                    None => cluster.delete_with([key], options),
                })
            }
            Call::Increment(key, (r, w)) => {
                let options = with(IncrementOptions::new(), r, IncrementOptions::r);
                show(cluster.increment_with([key], 1, with(options, w, IncrementOptions::w)))
            }
            Call::Touch(key, ttl, (r, w)) => {
                let options = with(TouchOptions::new(), r, TouchOptions::r);
                show(cluster.touch_with([key], seconds(ttl), with(options, w, TouchOptions::w)))
            }
            Call::List => show(cluster.list("")),
            Call::Add(name) => show(cluster.add(node(name))),
            Call::Remove(name) => show(cluster.remove(name)),
            Call::Crash(name) => show(cluster.crash(name)),
            Call::Restart(name) => show(cluster.restart(name)),
            Call::RestartAll => {
                let is_crashed =
                    |name: &&str| cluster.ring().id(name).is_ok() && !cluster.is_running(name);
                let crashed = Vec::from_iter(NAMES.into_iter().filter(is_crashed));
                show(cluster.restart_all(&crashed))
            }
            Call::Advance(span) => {
                cluster.advance(seconds(span));
                String::new()
            }
            Call::SetClockBack(span) => {
                cluster.set_time(cluster.now() - seconds(span));
                String::new()
            }
            Call::Clone => {
                *cluster = cluster.clone();
                String::new()
            }
        }
    }
}

fn show(result: Result<impl std::fmt::Debug>) -> String {
    format!("{result:?}")
}
