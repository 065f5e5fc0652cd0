//! How many copies a request needs.

use super::groups::Groups;
use crate::placement::topology::parse::LEAVE_OUT;
use crate::placement::topology::{Node, Topology};
use crate::plan::options::invalid;
use crate::plan::{Options, PlanError, majority};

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
        let sizes = |copies: usize, datacenter: Option<&str>| {
            let copies = majority::quorum_base(topology, copies, datacenter);
            let default = majority::default_quorum(topology, copies);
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
        let all = majority::copies(topology);
        let mut largest = None;
        let mut local = Vec::new();
        for (name, copies) in datacenters {
            let quorums = sizes(copies, Some(&name))?;
            largest = largest.max(Some((copies, quorums)));
            local.push((name, quorums));
        }
        let (copies, [write, read]) = match largest {
            Some(largest) => largest,
            None => (all, sizes(all, None)?),
        };
        Ok(Self {
            copies,
            read,
            write,
            local,
        })
    }

    /// Returns the groups of all copies. If only some count towards a quorum, theirs follow.
    pub(super) fn groups(&self, topology: &Topology) -> Vec<Groups> {
        let all = |needed| Groups::new(topology, needed, |_| true);
        let can_serve = |node: &Node| !node.no_failover;
        if self.local.is_empty() && topology.nodes().iter().all(can_serve) {
            return vec![all([1, self.write, self.read])];
        }
        let mut groups = vec![all([1, 0, 0])];
        if self.local.is_empty() {
            groups.push(Groups::new(topology, [0, self.write, self.read], can_serve));
        }
        for (name, [write, read]) in &self.local {
            let is_local = |node: &Node| node.datacenter.as_ref() == Some(name);
            groups.push(Groups::new(topology, [0, *write, *read], is_local));
        }
        groups
    }
}

fn local_datacenters(
    topology: &Topology,
    options: &Options,
) -> Result<Vec<(String, usize)>, PlanError> {
    let (all, wanted) = (topology.datacenters(), options.datacenter.as_ref());
    if !options.local_quorum && wanted.is_none() {
        return Ok(Vec::new());
    } else if topology.replication_factor(None).is_none() && all.is_empty() {
        return Err(invalid(
            wanted.map_or("local_quorum", |_| "datacenter"),
            format!("only Cassandra has local quorums; {LEAVE_OUT}"),
        ));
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
