//! Asks each node about its replicas once a second.
//!
//! This is apart from the refresh of the topology, and each node has its own rhythm, because a replica
//! that does not answer must not delay the decision to go on without it.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Mutex;
use std::time::{Duration, Instant};

use futures_util::StreamExt;
use futures_util::future::join_all;
use futures_util::stream::FuturesUnordered;
use redis::{InfoDict, cmd};
use tokio::time::sleep;

use super::clock::Clock;
use super::endpoint::Address;
use super::identity::Identity;
use super::monitor::Monitor;
use super::pool::lock;
use super::replica::Replica;
use super::shard::{Counts, Report, Shard};
use super::topology::{Node, Topology};
use super::write_probe::probe_writes;

/// The pause between two reports of a node. A replica tells its offset as often.
pub(super) const POLL_INTERVAL: Duration = Duration::from_secs(1);

/// The shard of each node that has answered, by the node's address.
#[derive(Default)]
pub(super) struct Shards(Mutex<BTreeMap<Address, Shard>>);

impl Shards {
    /// Returns the counts of the node at `address`. Until it has answered, those are what `topology` lists.
    pub(super) fn counts(&self, topology: &Topology, address: &Address) -> Counts {
        self.with(address, Shard::counts).unwrap_or_else(|| {
            let listed = topology.replicas_in_shard_of(address);
            Counts {
                required: listed,
                online: listed,
                ..Counts::default()
            }
        })
    }

    /// Returns how many replicas a write needs, if the latest report is from `server` as a primary.
    pub(super) fn required_on(&self, address: &Address, server: &Identity) -> Option<u32> {
        let required = |shard: &Shard| shard.is_led_by(server).then(|| shard.counts().required);
        self.with(address, required)?
    }

    /// See [`Shard::may_be_replaced`].
    pub(super) fn may_be_replaced(&self, address: &Address, server: &Identity) -> bool {
        self.with(address, |shard| shard.may_be_replaced(server))
            .unwrap_or(server.lacks_all_replicas() && !server.is_clustered())
    }

    /// Names each replica that writes no longer wait for.
    pub(super) fn warnings(&self) -> Vec<String> {
        let shards = lock(&self.0);
        let dropped = shards.iter().flat_map(|(primary, shard)| {
            shard.dropped_replicas().map(move |(replica, fault)| {
                format!(
                    "writes to {primary} do not wait for its replica {replica}, which {fault}; \
                     they have one copy fewer until it catches up or is replaced"
                )
            })
        });
        dropped.collect()
    }

    /// Asks every node once. `replicas_max` is what the settings of a primary outside a cluster allow for.
    pub(super) async fn start(&self, monitor: &Monitor, replicas_max: Option<u32>) {
        let topology = monitor.topology();
        let poll = |node| self.poll(monitor, &topology, node, replicas_max);
        join_all(topology.nodes.iter().map(poll)).await;
    }

    /// Keeps asking. Never returns.
    pub(super) async fn follow(&self, monitor: &Monitor) {
        let (mut rounds, mut busy) = (FuturesUnordered::new(), BTreeSet::new());
        let round = async |address: Address| {
            sleep(POLL_INTERVAL).await;
            let topology = monitor.topology();
            if let Some(node) = topology.node_at(&address) {
                self.poll(monitor, &topology, node, None).await;
            } else {
                lock(&self.0).remove(&address);
            }
            address
        };
        loop {
            let addresses = monitor.topology().addresses();
            let idle = addresses.into_iter().filter(|it| busy.insert(it.clone()));
            rounds.extend(idle.map(round));
            match rounds.next().await {
                Some(address) => drop(busy.remove(&address)),
                None => sleep(POLL_INTERVAL).await,
            }
        }
    }

    async fn poll(
        &self,
        monitor: &Monitor,
        topology: &Topology,
        node: &Node,
        replicas_max: Option<u32>,
    ) {
        let replicas_max = match topology.clustered {
            true => Some(topology.replicas_in_shard_of(&node.address)),
            false => replicas_max,
        };
        // The refresh finds out when a node of a cluster is back, and at which address.
        let report = match node.is_up() || !topology.clustered {
            true => self.ask(monitor, node, replicas_max).await,
            false => None,
        };
        let mut shards = lock(&self.0);
        match (shards.get_mut(&node.address), report) {
            (Some(shard), Some(report)) => shard.update(report),
            (Some(shard), None) => shard.miss_update(),
            (None, Some(report)) => drop(shards.insert(node.address.clone(), Shard::new(report))),
            (None, None) => {}
        }
    }

    async fn ask(
        &self,
        monitor: &Monitor,
        node: &Node,
        replicas_max: Option<u32>,
    ) -> Option<Report> {
        let (address, connections) = (&node.address, &monitor.connections);
        let info: InfoDict = connections.query(address, &cmd("INFO")).await.ok()?;
        let server = Identity::from_info(&info);
        // Until it has loaded its data, a replica calls itself a primary.
        if server.is_loading() {
            return None;
        }
        let is_steady = |shard: &Shard| shard.is_led_by(&server) && !shard.is_short();
        let is_in_doubt = server.is_primary() && self.with(address, is_steady) != Some(true);
        let (mut refuses_writes, mut majority_seen_at) = (server.lacks_all_replicas(), None);
        if is_in_doubt && server.is_clustered() {
            let (clock, description) = (Clock::from_info(&info), monitor.describe(address).await);
            majority_seen_at = last_contact_with_majority(&description.ok()?, clock);
        } else if is_in_doubt && server.needs_replicas() && !refuses_writes {
            // `INFO` does not tell how many replicas the primary needs.
            let refusal = probe_writes(monitor.endpoint(), node, server.run_id()).await;
            refuses_writes = refusal.is_some_and(|error| error.code() == Some("NOREPLICAS"));
        }
        Some(Report {
            server,
            replicas: Replica::all_in(&info),
            offset: info.get("master_repl_offset").unwrap_or_default(),
            replicas_max,
            refuses_writes,
            majority_seen_at,
        })
    }

    fn with<T>(&self, address: &Address, read: impl FnOnce(&Shard) -> T) -> Option<T> {
        lock(&self.0).get(address).map(read)
    }
}

/// Returns the latest time since which a node has heard from most primaries, counting itself. `description`
/// is its reply to `CLUSTER NODES`, whose times are by its `clock`.
fn last_contact_with_majority(description: &str, clock: Clock) -> Option<Instant> {
    let nodes = description.lines().filter_map(Node::parse);
    let heard_at = |node: Node| match node.is_source {
        true => Some(Instant::now()),
        false => clock.instant_of(node.pong_received),
    };
    let mut times = Vec::from_iter(nodes.filter(|node| !node.slots.is_empty()).map(heard_at));
    times.sort_unstable_by(|a, b| b.cmp(a));
    *times.get(times.len() / 2)?
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn contact_with_replicas_or_half_of_the_primaries_is_no_majority() {
        let clock = Clock::from_info(&InfoDict::new("server_time_usec:9000000"));
        let contact = |pongs: &[u32]| {
            let mut description = "me a:1@2 myself,master - 0 0 1 connected 0\n".to_owned();
            description += "replica a:1@2 slave me 0 9000 1 connected\n";
            for pong in pongs {
                description += &format!("other a:1@2 master - 0 {pong} 1 connected 1\n");
            }
            last_contact_with_majority(&description, clock)
        };
        assert_eq!(contact(&[1000, 8000]), clock.instant_of(8000));
        assert_eq!(contact(&[1000, 8000, 2000]), clock.instant_of(2000));
        assert!(contact(&[]) >= clock.instant_of(9000));
    }
}
