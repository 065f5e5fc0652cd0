//! How many nodes a request needs: a quorum of copies, and in Redis a majority of masters.

use super::groups::Groups;
use crate::placement::Topology;
use crate::placement::registry::Family;
use crate::plan::options::invalid;
use crate::plan::{Options, PlanError};

/// The quorums. If they are local, the sizes are those of the datacenter with the most copies.
pub(super) struct Quorums {
    pub(super) copies: usize,
    pub(super) read: usize,
    pub(super) write: usize,
    /// Each datacenter whose local quorums count, with its write and read quorum.
    local: Vec<(String, [usize; 2])>,
}

impl Quorums {
    pub(super) fn new(topology: &Topology, options: &Options) -> Result<Self, PlanError> {
        let needs_one = topology.slots().is_some() || topology.family() == Some(Family::Graphite);
        let sizes = |copies: usize| {
            let default = if needs_one { 1 } else { copies / 2 + 1 };
            let size = |option, given: Option<usize>| match given.unwrap_or(default) {
                quorum if (1..=copies).contains(&quorum) => Ok(quorum),
                _ => Err(invalid(
                    option,
                    format!("a quorum must be from 1 to {copies}, the number of copies"),
                )),
            };
            let read = size("read_quorum", options.read_quorum)?;
            Ok::<_, PlanError>([size("write_quorum", options.write_quorum)?, read])
        };
        let datacenters = local_datacenters(topology, options)?;
        let all = topology.replicas().min(topology.nodes().len()).max(1);
        let copies = datacenters
            .iter()
            .map(|(_, copies)| *copies)
            .max()
            .unwrap_or(all);
        let [write, read] = sizes(copies)?;
        let local = datacenters
            .into_iter()
            .map(|(name, copies)| Ok((name, sizes(copies)?)));
        Ok(Self {
            copies,
            read,
            write,
            local: local.collect::<Result<_, PlanError>>()?,
        })
    }

    /// Returns the groups of all copies, then those of each datacenter whose quorum counts.
    pub(super) fn groups(&self, topology: &Topology) -> Vec<Groups> {
        let needed = if self.local.is_empty() {
            [1, self.write, self.read]
        } else {
            [1, 0, 0]
        };
        let local = self
            .local
            .iter()
            .map(|(name, [write, read])| Groups::new(topology, [0, *write, *read], Some(name)));
        [Groups::new(topology, needed, None)]
            .into_iter()
            .chain(local)
            .collect()
    }
}

fn local_datacenters(
    topology: &Topology,
    options: &Options,
) -> Result<Vec<(String, usize)>, PlanError> {
    let (all, wanted) = (topology.datacenters(), options.datacenter.as_ref());
    if !options.local_quorum && wanted.is_none() {
        return Ok(Vec::new());
    } else if all.is_empty() {
        return Err(invalid(
            "replicas",
            "a local quorum needs a Cassandra ring with its replicas by datacenter, as in east=3",
        ));
    }
    let chosen: Vec<_> = all
        .iter()
        .filter(|(name, _)| wanted.is_none_or(|wanted| wanted == name))
        .cloned()
        .collect();
    if chosen.is_empty() {
        let names: Vec<_> = all.iter().map(|(name, _)| name.as_str()).collect();
        return Err(invalid(
            "datacenter",
            format!("the datacenters with replicas are: {}", names.join(", ")),
        ));
    }
    Ok(chosen)
}

/// The Redis masters that have slots, and so a vote. Other systems have none.
pub(super) struct Masters {
    has_vote: Vec<bool>,
    live: usize,
    majority: usize,
}

impl Masters {
    pub(super) fn new(topology: &Topology) -> Self {
        let mut has_vote = vec![false; topology.nodes().len()];
        for &master in topology.slots().unwrap_or_default().iter().flatten() {
            has_vote[usize::from(master)] = true;
        }
        let voters = || {
            topology
                .nodes()
                .iter()
                .zip(&has_vote)
                .filter(|(_, votes)| **votes)
        };
        Self {
            live: voters().filter(|(node, _)| !node.is_down).count(),
            majority: topology.slots().map_or(0, |_| voters().count() / 2 + 1),
            has_vote,
        }
    }

    /// Returns whether the cluster stops when these live nodes fail together.
    pub(super) fn lack_majority(&self, down: &[usize]) -> bool {
        self.live - down.iter().filter(|&&node| self.has_vote[node]).count() < self.majority
    }
}
