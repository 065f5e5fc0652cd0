//! Adds, removes, crashes and restarts nodes. The decisions are those of the server, in
//! [`supervision`](crate::store::supervision).

use std::time::Duration;

use super::Cluster;
use crate::kv::{Code, Result};
use crate::ring::hash_ring::{HashRing, Node};
use crate::ring::{NodeId, Replication, RingError};
use crate::sorted::collect_tree;
use crate::store::AdminCommand;
use crate::store::api::{ApiError, ApiResult, Remedy};
use crate::store::model::health::Health;
use crate::store::node::{MemoryNode, held_ranges};
use crate::store::protocol::layout::{Change, Layout, MembershipChange, Placement};
use crate::store::supervision::{ClusterState, NodeReport};

/// Maximum number of nodes, as in the server.
const NODES_MAX: usize = 64;
/// How much virtual time a change may take, and a restarted node until its peers rely on it.
const WAIT_MAX: Duration = Duration::from_secs(10 * 60);
const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// What adding or removing a node moved. Only keys that have a value count.
/// [`Cluster::last_moves`] lists them.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Moved {
    /// The keys whose primary is now another node.
    pub keys: u64,
    /// The copies that nodes received of keys which they did not replicate before.
    pub copies: u64,
}

/// # Nodes
impl Cluster {
    /// Adds a node, given as a name or a [`Node`], and returns once it has its keys. The nodes that
    /// it displaces drop their copies.
    ///
    /// ```
    /// # use ringlab_core as ringlab;
    /// let mut cluster = ringlab::Cluster::builder().nodes(["a", "b", "c"]).build()?;
    /// for number in 0..100 {
    ///     cluster.put(format!("user:{number}"), "ada")?;
    /// }
    /// let moved = cluster.add("d")?;
    /// assert_eq!(moved.copies, cluster.keys_on("d")?.len() as u64);
    /// # Ok::<(), ringlab::kv::Error>(())
    /// ```
    ///
    /// # Errors
    ///
    /// Fails if the node is invalid, its name is taken or the cluster has 64 nodes, and with
    /// [`Code::ChangeBlocked`] while a node is down. The cluster is then unchanged.
    pub fn add(&mut self, node: impl Into<Node>) -> Result<Moved> {
        self.catch_up();
        let mut after = self.ring.clone();
        after.add(node.into()).map_err(|error| match error {
            RingError::NameTaken(_) => Code::Conflict.error(format!(
                "{error}; choose another name, or remove that node first"
            )),
            error => error.into(),
        })?;
        check_size(&after)?;
        let mut request = MembershipChange::default();
        let nodes = after.ring().nodes();
        let new = nodes.filter(|node| self.ring.name(node.id).is_none());
        request.add.extend(new.cloned());
        Ok(self.change(request, after)?)
    }

    /// Removes a node, and returns once others have its keys. A running node hands them over. Those
    /// of a crashed node are copied from the remaining replicas.
    ///
    /// # Errors
    ///
    /// Fails if no node has this name, or it is the last that stores keys. Fails with
    /// [`Code::ChangeBlocked`] while another node is down, or if this one is down and may have the
    /// only copy of a write, given the cluster's N and W. The cluster is then unchanged.
    pub fn remove(&mut self, name: &str) -> Result<Moved> {
        let id = self.id(name)?;
        self.catch_up();
        let mut after = self.ring.clone();
        after.remove(name).map_err(ApiError::from)?;
        let mut request = MembershipChange::default();
        if self.crashed.contains_key(&id) {
            request.lost.push(id);
        } else {
            request.remove.push(id);
        }
        Ok(self.change(request, after)?)
    }

    /// Stops a node without warning, unless it has already crashed. It keeps its disk and its place
    /// on the ring, so no keys move.
    ///
    /// # Errors
    ///
    /// Fails if no node has this name.
    pub fn crash(&mut self, name: &str) -> Result<()> {
        self.crash_all(&[name])
    }

    /// Like [`Self::crash`], for several nodes.
    ///
    /// # Errors
    ///
    /// Fails if any name is unknown. No node has then crashed.
    pub fn crash_all(&mut self, names: &[&str]) -> Result<()> {
        self.catch_up();
        let ids = names.iter().map(|name| self.id(name));
        for id in ids.collect::<ApiResult<Vec<_>>>()? {
            self.crashed
                .extend(self.driver.stop(id).map(|node| (id, node)));
        }
        self.set_replicas_agree(self.replicas_agree && self.crashed.is_empty());
        Ok(())
    }

    /// Starts a node from its disk, and returns once it serves requests and has fetched the writes
    /// that it missed from the running replicas. A running node crashes first.
    ///
    /// # Errors
    ///
    /// Fails if no node has this name.
    pub fn restart(&mut self, name: &str) -> Result<()> {
        self.restart_all(&[name])
    }

    /// Like [`Self::restart`], for several nodes that start together.
    ///
    /// # Errors
    ///
    /// Fails if any name is unknown. The cluster is then unchanged.
    pub fn restart_all(&mut self, names: &[&str]) -> Result<()> {
        self.crash_all(names)?;
        let mut nodes = Vec::new();
        for name in names {
            let id = self.id(name)?;
            if let Some(crashed) = self.crashed.remove(&id) {
                nodes.push(crashed.restart(&self.start_options(id)));
            }
        }
        self.driver.start(nodes);
        // If the wait ends first, a request that needs the node says so.
        self.wait_until(Self::is_ready);
        self.check_agreement();
        Ok(())
    }

    /// Carries out a change that leads to the ring `after`.
    fn change(&mut self, request: MembershipChange, after: HashRing) -> ApiResult<Moved> {
        let before = self.placement.clone();
        let version = self.version + 1;
        request.applied_to(&before.ring)?;
        let state = self.state();
        self.check_unblocked(&state, &request.lost)?;
        let leader = state.decider(&request.lost)?;
        let change = Change::plan(version, leader, before.clone(), &request)?;
        for joiner in &request.add {
            let node = MemoryNode::joiner(&self.start_options(joiner.id));
            self.driver.start([node]);
        }
        let command = AdminCommand::Change(request.into());
        let result = self.driver.administer(leader, command, WAIT_MAX);
        let has_ended = result == Some(Ok(()))
            && self.wait_until(|cluster| {
                let mut nodes = cluster.driver.nodes().values();
                // A former member may still hold the only copy of a write, as a hint.
                let are_hints_handed_over =
                    nodes.all(|node| node.hints() == 0 || after.name(node.id()).is_some());
                are_hints_handed_over && cluster.state().has_ended(version)
            });
        if !has_ended {
            let cause = result.and_then(Result::err);
            let cause = cause.map_or("it timed out".to_owned(), |error| error.to_string());
            let message = format!("the change failed with every node running ({cause})");
            return Err(Code::Internal.error(message).uncertain_if(true));
        }
        for id in change.wanted.remove.iter().chain(&change.wanted.lost) {
            self.driver.stop(*id);
            self.crashed.remove(id);
        }
        // The new ring may lack the names of the latest route.
        self.route.name_with(&self.ring);
        self.previous_ring = Some(std::mem::replace(&mut self.ring, after));
        self.placement = change.after;
        self.version = version;
        self.wait_until(Self::is_ready);
        self.check_agreement();
        Ok(Moved {
            keys: self.count_gained(&before, 1.into())?,
            copies: self.count_gained(&before, before.sizes.replication)?,
        })
    }

    /// Checks that a change can end, and loses nothing, without the nodes that are down.
    fn check_unblocked(&self, state: &ClusterState, lost: &[NodeId]) -> ApiResult<()> {
        let mut blockers = state.down();
        blockers.retain(|id| !lost.contains(id));
        if !blockers.is_empty() {
            let advice = self.restart_advice(&blockers);
            let message = format!("a change needs every other node, but {advice}");
            return Err(Code::ChangeBlocked.error(message));
        }
        state.check_settled()?;
        state.check_removable(lost, false).map_err(|error| {
            let advice = self.restart_advice(lost);
            let message = format!("{advice} first, because it may have the only copy of a write");
            error.code.error(message)
        })
    }

    /// Counts the keys that nodes hold in the ranges that they have gained since `before`.
    fn count_gained(&self, before: &Placement, replication: Replication) -> ApiResult<u64> {
        let held = held_ranges(&before.ring, replication);
        let mut count = 0;
        for (id, mut tokens) in held_ranges(&self.placement.ring, replication) {
            if let Some(old) = held.get(&id) {
                tokens = tokens.difference(old);
            }
            self.visit_keys(id, &tokens, |_| count += 1)?;
        }
        Ok(count)
    }

    /// Returns whether the running nodes count each other as up, and have caught up with each other.
    fn is_ready(&self) -> bool {
        let nodes = self.driver.nodes();
        nodes.values().all(|node| {
            let remaining = node.repair_status().remaining;
            !node.is_verifying()
                && nodes.keys().all(|&peer| node.health(peer) == Health::Up)
                && !remaining.iter().any(|peer| nodes.contains_key(peer))
        })
    }

    /// Runs the nodes until they are idle and `condition` holds. Returns `false` after a timeout.
    fn wait_until(&mut self, condition: impl Fn(&Self) -> bool) -> bool {
        let end = self.driver.now() + WAIT_MAX;
        self.driver.run_for(Duration::ZERO);
        while !condition(self) {
            if self.driver.now() >= end {
                return false;
            }
            self.driver.run_for(POLL_INTERVAL);
        }
        true
    }

    fn state(&self) -> ClusterState {
        let Placement { ring, sizes } = self.placement.clone();
        let known = Layout::settled(self.version, ring, sizes);
        let nodes = self.driver.nodes().iter();
        let reports = nodes.map(|(&id, node)| (id, NodeReport::of(node, true)));
        ClusterState::new(&known, collect_tree(reports))
    }
}

pub(super) fn check_size(ring: &HashRing) -> ApiResult<()> {
    if ring.ring().storage_nodes() == 0 {
        let error = ApiError::bad_request("no node can store keys");
        return Err(error.advise(Remedy::AddStorageNode));
    }
    if ring.len() > NODES_MAX {
        let error = Code::Conflict.error(format!("a cluster has at most {NODES_MAX} nodes"));
        return Err(error.advise(Remedy::UseSimulator));
    }
    Ok(())
}
