//! A cluster that inherits the records and clients of an earlier one.
//!
//! Inherited records and causal contexts contain the earlier cluster's dots. If a node assigned one
//! of them again, an old context would supersede a write that its client never read. The nodes of a
//! successor therefore start as a server's do, with random actors.

use std::cell::RefCell;
use std::rc::Rc;

use ringlab::ring::NodeId;
use ringlab::store::client::Client;
use ringlab::store::model::version::ClusterId;
use ringlab::store::node::StartOptions;
use ringlab::store::protocol::layout::Layout;
use ringlab::store::protocol::message::{Input, Random};
use ringlab::time::Instant;

use super::hosts::{Host, disk_seed};
use super::{Cluster, InitialState, Node};
use crate::world::disk::{DiskFaults, SimulatedDisk};

impl Cluster {
    /// Starts a cluster at the current time on the same hardware. `seed` must differ from those of all its
    /// predecessors. Add its nodes with [`Self::start_unique_node`] and restart them with
    /// [`Self::recover`].
    pub(crate) fn successor(&self, origin: InitialState, seed: u64) -> Self {
        let found = |cluster: &mut Self, id, _: &SimulatedDisk, layout: &Layout| {
            cluster.unique_host(id, Some(layout))
        };
        Self::build(origin, self.world, self.now, seed, self.store, 0, found)
    }

    /// Starts a node with an empty disk and a random actor, unless the id is in use.
    pub(crate) fn start_unique_node(&mut self, id: NodeId) {
        if !self.hosts.contains_key(&id) {
            let host = self.unique_host(id, None);
            self.hosts.insert(id, Box::new(host));
            self.handle(id, Input::Start);
        }
    }

    /// Returns the clients, indexed by user.
    pub(crate) const fn clients_mut(&mut self) -> &mut Vec<Client> {
        &mut self.clients
    }

    /// Stops the cluster and returns its clients, once their requests have timed out.
    pub(crate) fn into_clients(mut self) -> Vec<Client> {
        self.remove_hosts(|_| true);
        let is_busy = |client: &Client| client.in_flight() > 0;
        while self.clients.iter().any(is_busy) && self.step(Instant(u64::MAX)) {}
        self.clients
    }

    /// Creates a founding member of `layout`, or without one a node that is ready to join.
    fn unique_host(&mut self, id: NodeId, layout: Option<&Layout>) -> Host {
        let disk = SimulatedDisk::new(self.world.disk, DiskFaults::NONE, disk_seed(self.seed, id));
        let disk = Rc::new(RefCell::new(disk));
        let (time, entropy) = (self.now.since(Instant::ZERO), self.rng.next_u64());
        let options = StartOptions::new(id, ClusterId(self.seed), time, entropy);
        let machine = self.machine(disk.clone());
        let node = match layout {
            Some(layout) => Node::create(&options, self.settings, layout.clone(), machine),
            None => Node::recover(&options, self.settings, machine),
        };
        Host::new(node.expect("a new disk has no faults"), disk)
    }
}
