//! Finds the owners of given keys.

mod report;

use std::borrow::Cow;

use ringlab_core::keyspace::Load;

pub use self::report::{Location, Locations};
use super::analysis::Caveats;
use super::format::{count, plural, quoted, verb};
use super::headline::{Headline, Rank};
use super::options::{invalid, require_topic};
use super::{Dump, PlanError, clients};
use crate::placement::topology::hashed::whisper_metric;
use crate::placement::topology::{KeyKind, Topology};

/// The most keys that the summary answers for one by one.
const SPELLED_OUT_MAX: u64 = 3;

/// Finds the owners of `keys`.
///
/// # Errors
///
/// Fails like [`Locator::new`] and [`Locator::report`].
pub fn locate(
    topology: &Topology,
    keys: impl IntoIterator<Item = impl AsRef<[u8]>>,
) -> Result<Locations, PlanError> {
    Locator::new(topology, &[])?.locate_all(keys)
}

/// Finds owners one key at a time, in bounded memory, and under several placements at once.
///
/// [`count`](Self::count) every key for the summary, and [`locate`](Self::locate) those to list.
#[derive(Debug)]
pub struct Locator {
    topology: Topology,
    has_metrics: bool,
    /// Whether the topology's placement is only one of several that were asked about.
    names_placement: bool,
    alternatives: Vec<Alternative>,
    caveats: Caveats,
    keys: u64,
    /// For each node index, how many of the keys located so far have that node as their first owner.
    served: Vec<u64>,
    /// The largest number of owners found for any one key so far.
    copies: usize,
    owners: Vec<usize>,
}

#[derive(Debug)]
struct Alternative {
    name: &'static str,
    topology: Topology,
    /// The number of keys that it places elsewhere.
    disputed: u64,
}

impl Locator {
    /// Prepares to locate keys in `topology`, and on its nodes under each of `algorithms`. `all`
    /// stands for the system's other clients and settings. If a Kafka topic's partitioner is not
    /// known, the first of them takes its place.
    ///
    /// # Errors
    ///
    /// Fails if an algorithm is unknown or cannot place keys on these nodes, and like
    /// [`Topology::require_topic`].
    pub fn new(topology: &Topology, algorithms: &[String]) -> Result<Self, PlanError> {
        require_topic(topology)?;
        let (mut topology, mut placements) =
            (topology.clone(), clients::parse(algorithms, topology)?);
        let is_unknown = topology.assumes_partitioner() && !placements.is_empty();
        if is_unknown {
            // `all` leaves out the partitioner that is assumed.
            let first = match topology.algorithm() {
                Some(assumed) if algorithms[0] == "all" => assumed,
                _ => placements.remove(0),
            };
            let settled = topology.settle(Some(first), None);
            settled.map_err(|error| invalid("algorithms", error.to_string()))?;
        }
        let mut locator = Self {
            names_placement: is_unknown,
            ..Self::under_one(&topology)
        };
        for placement in placements {
            match topology.under(placement) {
                Ok(topology) => locator.alternatives.push(Alternative {
                    name: placement.name(),
                    topology,
                    disputed: 0,
                }),
                // Not every client takes the nodes' weights.
                Err(_) if algorithms == ["all"] => {}
                Err(error) => return Err(invalid("algorithms", error.to_string())),
            }
        }
        Ok(locator)
    }

    fn under_one(topology: &Topology) -> Self {
        Self {
            topology: topology.clone(),
            has_metrics: topology.hashed().kind == KeyKind::Metric,
            names_placement: false,
            alternatives: Vec::new(),
            caveats: Caveats::new(topology),
            keys: 0,
            served: vec![0; topology.nodes().len()],
            copies: 0,
            owners: vec![0; topology.replicas()],
        }
    }

    /// Counts `key` for the summary. `requests` is the number of requests or records that have it.
    pub fn count(&mut self, key: &[u8], requests: u64) {
        let key = self.resolve(key);
        let load = Load {
            keys: 1,
            requests,
            bytes: 0,
        };
        self.caveats.check(&key, load);
        self.keys += 1;
        let found = self.topology.owners(&key, &mut self.owners);
        self.copies = self.copies.max(found);
        if found > 0 {
            self.served[self.owners[0]] += 1;
        }
        for other in &mut self.alternatives {
            other.disputed += u64::from(!clients::agree(&self.topology, &other.topology, &key));
        }
    }

    /// Adds what a dump of Kafka records tells besides its keys. Returns `true` if it has an empty
    /// key, which is then counted, and should be listed too.
    #[doc(hidden)]
    pub fn add_dump(&mut self, dump: &Dump) -> bool {
        let empty = self.caveats.add_dump(dump);
        if empty > 0 {
            self.count(b"", empty);
        }
        empty > 0
    }

    /// Finds the owners of `key`, without counting it.
    #[must_use]
    pub fn locate(&self, key: &[u8]) -> Location {
        let key = self.resolve(key);
        let owner = |Alternative { topology, .. }: &Alternative| {
            Some(topology.nodes()[topology.owner(&key)?].name.clone())
        };
        Location {
            alternatives: self.alternatives.iter().map(owner).collect(),
            ..Location::new(&self.topology, &key)
        }
    }

    /// Counts and lists all of `keys`.
    ///
    /// # Errors
    ///
    /// Fails like [`Self::report`].
    pub fn locate_all(
        &mut self,
        keys: impl IntoIterator<Item = impl AsRef<[u8]>>,
    ) -> Result<Locations, PlanError> {
        let mut located = Vec::new();
        for key in keys {
            self.count(key.as_ref(), 1);
            located.push(self.locate(key.as_ref()));
        }
        self.report(located)
    }

    /// Summarizes the counted keys, and lists `keys`: all of them, or the first.
    ///
    /// # Errors
    ///
    /// Fails if the owners depend on a Kafka partitioner or a key type that the topology lacks.
    pub fn report(&self, keys: Vec<Location>) -> Result<Locations, PlanError> {
        self.caveats.require_settings()?;
        let mut answers: Vec<_> = if self.keys <= SPELLED_OUT_MAX && self.keys == keys.len() as u64
        {
            keys.iter().map(|key| self.answer(key)).collect()
        } else {
            self.totals()
        };
        if let Some(first) = answers.first_mut().filter(|_| self.names_placement) {
            *first = format!("Under {}, {first}", self.topology.name());
        }
        let mut headline = Headline::default();
        headline.extend_led(Rank::Answer, Rank::Finding, answers);
        headline.extend(Rank::Warning, self.caveats.warnings());
        headline.append(self.caveats.about_dump());
        if headline.is_empty() {
            headline.push(Rank::Answer, "There are no keys to place.");
        }
        let mut notes = [self.topology.notes(), self.caveats.notes()].concat();
        Ok(Locations {
            summary: headline.finish(&mut notes),
            hashed: self.topology.hashed().description,
            placement: self.topology.description(),
            notes,
            terms: self.topology.profile().into(),
            copies: self.copies,
            has_brokers: self.topology.partitions().next().is_some(),
            algorithms: self
                .alternatives
                .iter()
                .map(|other| other.name.to_owned())
                .collect(),
            partition_check: self.caveats.partition_check.clone(),
            keys,
        })
    }

    /// Returns every question about the counted keys, of which [`Self::report`] fails with the first.
    #[doc(hidden)]
    #[must_use]
    pub fn open_settings(&self) -> Vec<PlanError> {
        self.caveats.open_settings()
    }

    /// Lets the path of a whisper file stand for its metric.
    fn resolve<'a>(&self, key: &'a [u8]) -> Cow<'a, [u8]> {
        let path = self.has_metrics.then(|| str::from_utf8(key).ok()).flatten();
        let metric = path
            .filter(|path| path.contains('/'))
            .and_then(whisper_metric);
        metric.map_or(key.into(), |metric| metric.into_bytes().into())
    }

    fn answer(&self, location: &Location) -> String {
        let profile = self.topology.profile();
        let place = |owner: Option<&String>| match owner {
            Some(owner) if profile.has_partitions => format!("is in partition {owner}"),
            Some(owner) => format!("is on {owner}"),
            None => format!("has no {}", profile.owner),
        };
        let owner = location.owners.first();
        let mut answer = format!("{} {}", quoted(location.key.as_bytes()), place(owner));
        answer.extend(location.slot.map(|slot| format!(" (slot {slot})")));
        let node = owner.and_then(|owner| self.topology.find(owner).ok());
        let is_described = node.is_some_and(|node| self.topology.nodes()[node].brokers.is_some());
        match (&location.leader, &location.owners[..]) {
            (Some(leader), _) => answer += &format!(", whose leader is broker {leader}"),
            (None, _) if is_described => answer += ", which has no leader and is offline",
            (None, [_, other]) => answer += &format!(", with a copy on {other}"),
            (None, [_, others @ ..]) if !others.is_empty() => {
                answer += &format!(", with copies on {}", others.join(", "));
            }
            _ => {}
        }
        for (other, owner) in self.alternatives.iter().zip(&location.alternatives) {
            answer += &format!("; under {} it {}", other.name, place(owner.as_ref()));
        }
        answer + "."
    }

    fn totals(&self) -> Vec<String> {
        let (profile, placed) = (self.topology.profile(), self.served.iter().sum::<u64>());
        let busiest = self
            .served
            .iter()
            .enumerate()
            .rev()
            .max_by_key(|&(_, keys)| keys);
        let Some((busiest, &most)) = busiest.filter(|_| placed > 0) else {
            return vec![format!(
                "None of the {} has any {}.",
                plural(self.keys, "key"),
                profile.owner
            )];
        };
        let used = self.served.iter().filter(|&&keys| keys > 0).count() as u64;
        let serving = self
            .topology
            .nodes()
            .iter()
            .filter(|node| node.is_serving());
        let mut sentences = vec![format!(
            "{} {} to {} of {}; the most, {}, {} to {}{}.",
            plural(placed, "key"),
            verb(placed, "goes", "go"),
            count(used),
            plural(used.max(serving.count() as u64), profile.node),
            count(most),
            verb(most, "goes", "go"),
            if profile.has_partitions {
                "partition "
            } else {
                ""
            },
            self.topology.nodes()[busiest].name
        )];
        let verdicts = self.alternatives.iter().map(|other| match other.disputed {
            0 => format!("{} agrees on every key", other.name),
            keys => format!("{} disagrees on {}", other.name, plural(keys, "key")),
        });
        let verdicts = verdicts.collect::<Vec<_>>().join("; ");
        sentences.extend((!verdicts.is_empty()).then(|| verdicts + "."));
        sentences
    }
}
