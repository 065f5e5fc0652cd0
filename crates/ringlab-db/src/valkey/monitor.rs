//! Discovers the topology.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use futures_util::future::join_all;
use redis::{InfoDict, RedisResult, cmd};
use tokio::sync::watch;

use super::clock::Clock;
use super::connections::Connections;
use super::endpoint::{Address, Endpoint};
use super::read_probe::probe_reads;
use super::rejection::AT_MAXCLIENTS;
use super::replicas::is_replica;
use super::topology::{Node, Topology};
use crate::Error;

pub(super) struct Monitor {
    pub(super) connections: Connections,
    probing: Probing,
    latest: watch::Sender<Arc<Topology>>,
}

/// What each refresh tests besides the topology.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Probing {
    Off,
    /// Whether the primaries serve reads.
    Reads,
}

/// Each node's reply to `INFO`, or the reason that it gave none.
type Answers = BTreeMap<Address, Result<(Clock, InfoDict), String>>;

impl Monitor {
    pub(super) async fn connect(endpoint: Endpoint, probing: Probing) -> Result<Self, Error> {
        let monitor = Self {
            connections: Connections::new(endpoint),
            probing,
            latest: watch::Sender::new(Arc::new(Topology::new(String::new(), Vec::new()))),
        };
        let (seed, mut answers) = (&monitor.endpoint().seed, Answers::new());
        let topology = monitor.discover(seed, &mut answers).await;
        let topology = topology.map_err(|problem| {
            if problem == AT_MAXCLIENTS {
                return monitor.endpoint().error(problem);
            }
            let remedy = "check the address, the credentials and whether it expects TLS";
            monitor.endpoint().error(format!("{problem}; {remedy}"))
        })?;
        monitor.publish(topology, &answers).await;
        Ok(monitor)
    }

    pub(super) fn endpoint(&self) -> &Endpoint {
        &self.connections.endpoint
    }

    /// Returns the topology as of the last refresh.
    pub(super) fn topology(&self) -> Arc<Topology> {
        self.latest.borrow().clone()
    }

    /// Returns once the topology meets `condition`.
    pub(super) async fn wait_until(&self, condition: impl Fn(&Topology) -> bool) {
        let mut topologies = self.latest.subscribe();
        // This fails only if the sender is gone, and `self` owns that.
        topologies.wait_for(|it| condition(it)).await.ok();
    }

    /// Takes the topology from the first node that answers, preferring one that is not cut off from
    /// the cluster. If none answers, all are marked as down.
    pub(super) async fn refresh(&self) -> Arc<Topology> {
        let known = self.topology();
        let mut nodes = known.nodes.clone();
        nodes.sort_by_key(|node| !node.is_up());
        // In an outage every address may have changed, with the seed's name pointing at a new one.
        let sources: Vec<_> = nodes
            .iter()
            .filter(|node| node.is_up() || !known.ready)
            .map(|node| node.address.clone())
            .chain((!known.ready).then(|| self.endpoint().seed.clone()))
            .collect();
        // Asking all at once makes any number of silent nodes cost one timeout.
        let mut answers = Answers::new();
        self.ask(&sources, &mut answers).await;
        let mut from_minority = None;
        for source in &sources {
            let problem = match self.discover(source, &mut answers).await {
                Ok(topology) if topology.primaries().next().is_some() => {
                    if !topology.is_from_minority() {
                        return self.publish(topology, &answers).await;
                    }
                    from_minority.get_or_insert(topology);
                    continue;
                }
                // A node that was removed and reset knows no slots.
                Ok(_) => "it knows of no assigned slot".to_owned(),
                Err(problem) => problem,
            };
            if let Some(node) = nodes.iter_mut().find(|node| node.address == *source) {
                node.problem = Some(problem);
            }
        }
        let topology =
            from_minority.unwrap_or_else(|| Topology::new(known.description.clone(), nodes));
        self.publish(topology, &answers).await
    }

    /// Returns the slots that `node` is sending away, each with the id of its target. Only the
    /// nodes involved know of a migration.
    pub(super) async fn migrations(&self, node: &Node) -> RedisResult<Vec<(u16, String)>> {
        let parse = |field: &str| {
            let (slot, target) = field.trim_matches(['[', ']']).split_once("->-")?;
            Some((slot.parse().ok()?, target.to_owned()))
        };
        let description = self.describe(&node.address).await?;
        Ok(description.split_whitespace().filter_map(parse).collect())
    }

    async fn discover(&self, source: &Address, answers: &mut Answers) -> Result<Topology, String> {
        self.ask(std::slice::from_ref(source), answers).await;
        let (_, info) = answers[source].as_ref()?;
        let is_clustered = info.get("cluster_enabled") == Some(1);
        let (description, mut nodes) = if is_clustered {
            let description = self
                .describe(source)
                .await
                .map_err(|error| error.to_string())?;
            let parse = |line| Node::parse(line, self.endpoint().uses_tls());
            let nodes = description.lines().filter_map(parse).collect();
            (description, nodes)
        } else {
            (String::new(), vec![Node::standalone(source.clone())])
        };
        let running: Vec<_> = nodes.iter_mut().filter(|node| node.is_up()).collect();
        let addresses: Vec<_> = running.iter().map(|node| node.address.clone()).collect();
        self.ask(&addresses, answers).await;
        for node in running {
            match &answers[&node.address] {
                Ok((clock, info)) => {
                    node.clock = *clock;
                    node.update(info, self.endpoint().database());
                }
                Err(problem) => node.problem = Some(problem.clone()),
            }
        }
        Ok(Topology::new(description, nodes))
    }

    /// Adds the answers of those nodes that have not been asked yet.
    async fn ask(&self, addresses: &[Address], answers: &mut Answers) {
        let mut addresses: BTreeSet<_> = addresses.iter().cloned().collect();
        addresses.retain(|address| !answers.contains_key(address));
        let ask = |address: Address| async move {
            let info = self.connections.query(&address, &cmd("INFO")).await;
            let info = info.map(|info| (Clock::from_info(&info), info));
            (address, info.map_err(|error| error.to_string()))
        };
        answers.extend(join_all(addresses.into_iter().map(ask)).await);
    }

    /// Returns the reply to `CLUSTER NODES`, with the node's own host filled in. A node learns that
    /// only from its first peer.
    async fn describe(&self, address: &Address) -> RedisResult<String> {
        let command = cmd("CLUSTER").arg("NODES").clone();
        let reply: String = self.connections.query(address, &command).await?;
        let complete = |line: &str| match line.split_once(" :") {
            Some((id, rest)) if rest.contains("myself") => format!("{id} {}:{rest}", address.host),
            _ => line.to_owned(),
        };
        Ok(reply.split_inclusive('\n').map(complete).collect())
    }

    async fn publish(&self, mut topology: Topology, answers: &Answers) -> Arc<Topology> {
        if self.probing == Probing::Reads {
            let is_primary = |node: &Node| {
                let answer = answers.get(&node.address);
                matches!(answer, Some(Ok((_, info))) if !is_replica(info))
            };
            probe_reads(&self.connections, &mut topology, is_primary).await;
        }
        let listed: BTreeSet<_> = topology.nodes.iter().map(|node| &node.address).collect();
        self.connections.retain(|address| listed.contains(address));
        // A single server that has become a replica is dialled again, in case its address has moved.
        if !topology.clustered && !topology.ready {
            self.connections.discard(&self.endpoint().seed);
        }
        topology.continue_from(&self.topology());
        let topology = Arc::new(topology);
        let previous = self.latest.send_replace(topology.clone());
        if previous.serves_all_keys() && !topology.serves_all_keys() {
            tracing::warn!("some slots have no working primary; see `ringlab status`");
        }
        topology
    }
}
