//! Discovers the topology.

use std::collections::{BTreeMap, BTreeSet};
use std::mem;
use std::sync::{Arc, Mutex, PoisonError, RwLock};

use futures_util::future::join_all;
use redis::{InfoDict, RedisResult, Value, cmd};

use super::address_check::LEFT_BEHIND;
use super::addressing::{Addressing, EndpointType, with_own_host};
use super::clock::Clock;
use super::connections::Connections;
use super::diversion::Absence;
use super::endpoint::{Address, Endpoint};
use super::identity::Identity;
use super::pool::lock;
use super::read_probe::{KEY_PREFIX, probe_reads};
use super::rejection::AT_MAXCLIENTS;
use super::server_check::{ANOTHER_SERVER, MAY_BE_REPLACED};
use super::shard::Counts;
use super::shards::Shards;
use super::topology::{Node, Reads, Topology};
use crate::Error;

pub(super) struct Monitor {
    pub(super) connections: Connections,
    pub(super) shards: Shards,
    probing: Probing,
    /// What the cluster's latest redirect of a probe has shown.
    endpoint_type: Mutex<Option<EndpointType>>,
    /// In a cluster, how long the address in the URL has led to other data.
    pub(super) seed_absence: Mutex<Absence>,
    latest: RwLock<Arc<Topology>>,
}

/// What each refresh tests besides the topology.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Probing {
    Off,
    /// Whether the primaries serve reads.
    Reads,
}

/// Each node's reply to `INFO`, or the reason that it gave none.
type Answers = BTreeMap<Address, Result<Answer, String>>;

struct Answer {
    info: InfoDict,
    server: Identity,
    clock: Clock,
    /// The server's id in a cluster, if it has been asked for that.
    node_id: Option<Result<String, String>>,
}

impl Monitor {
    pub(super) async fn connect(endpoint: Endpoint, probing: Probing) -> Result<Self, Error> {
        let monitor = Self {
            connections: Connections::new(endpoint),
            shards: Shards::default(),
            probing,
            endpoint_type: Mutex::default(),
            seed_absence: Mutex::default(),
            latest: RwLock::new(Arc::new(Topology::new(String::new(), Vec::new()))),
        };
        let (seed, mut answers) = (&monitor.endpoint().seed, Answers::new());
        let topology = monitor.discover(seed, &mut answers).await;
        let topology = topology.map_err(|problem| {
            if problem == AT_MAXCLIENTS {
                return monitor.endpoint().error(problem);
            }
            let remedy = "check the address, the credentials and whether it expects TLS, and that any \
                          proxy passes TCP through, which twemproxy does not";
            monitor.endpoint().error(format!("{problem}; {remedy}"))
        })?;
        monitor.publish(topology, &answers).await;
        Ok(monitor)
    }

    pub(super) fn endpoint(&self) -> &Endpoint {
        &self.connections.endpoint
    }

    /// Returns whether `server` is a primary that may have a successor. A survey, and a gateway that
    /// waits for no replica, use any primary.
    pub(super) fn distrusts(&self, address: &Address, server: &Identity) -> bool {
        self.probing == Probing::Reads
            && self.endpoint().options.w > 1
            && self.shards.may_be_replaced(address, server)
    }

    /// Returns the numbers of replicas of the node at `address`.
    pub(super) fn counts(&self, address: &Address) -> Counts {
        self.shards.counts(&self.topology(), address)
    }

    /// Returns the topology as of the last refresh.
    pub(super) fn topology(&self) -> Arc<Topology> {
        let latest = self.latest.read().unwrap_or_else(PoisonError::into_inner);
        latest.clone()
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
        let down = nodes.iter().filter(|node| !node.is_up() && !known.ready);
        let alternatives = down.flat_map(|node| &node.candidates);
        self.ask(sources.iter().chain(alternatives), &mut answers)
            .await;
        let mut from_minority = None;
        for (index, source) in sources.iter().enumerate() {
            // Only the address in the URL, as the last resort, may lead out of the cluster.
            let may_leave = !known.clustered || (!known.ready && index + 1 == sources.len());
            let problem = match self.discover(source, &mut answers).await {
                Ok(topology) if !may_leave && !known.has_any(&topology.nodes) => {
                    ANOTHER_SERVER.to_owned()
                }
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
        self.identify(&mut answers).await;
        let topology =
            from_minority.unwrap_or_else(|| Topology::new(known.description.clone(), nodes));
        self.publish(topology, &answers).await
    }

    /// Returns the slots that the node at `address` is sending away, each with the id of its target.
    /// `CLUSTER NODES` shows a migration only on its source and target, so this asks that node itself.
    pub(super) async fn migrations(&self, address: &Address) -> RedisResult<Vec<(u16, String)>> {
        let parse = |field: &str| {
            let (slot, target) = field.trim_matches(['[', ']']).split_once("->-")?;
            Some((slot.parse().ok()?, target.to_owned()))
        };
        let description = self.describe(address).await?;
        Ok(description.split_whitespace().filter_map(parse).collect())
    }

    async fn discover(&self, source: &Address, answers: &mut Answers) -> Result<Topology, String> {
        self.ask([source], answers).await;
        let is_clustered = answers[source].as_ref()?.server.is_clustered();
        let (description, mut nodes) = if is_clustered {
            let description = self
                .describe(source)
                .await
                .map_err(|error| error.to_string())?;
            let mut nodes: Vec<_> = description.lines().filter_map(Node::parse).collect();
            self.list_candidates(source, &mut nodes).await;
            (description, nodes)
        } else {
            (String::new(), vec![Node::standalone(source.clone())])
        };
        self.choose_addresses(&mut nodes, answers).await;
        for node in nodes.iter_mut().filter(|node| node.is_up()) {
            match answer_of(node, &node.address, answers) {
                Ok(answer) => {
                    node.clock = answer.clock;
                    node.update(&answer.server, &answer.info, self.endpoint().database());
                }
                Err(problem) => node.problem = Some(problem.to_owned()),
            }
        }
        Ok(Topology::new(description, nodes))
    }

    /// Lists the addresses at which each of the `nodes` that `source` has described may be reached.
    async fn list_candidates(&self, source: &Address, nodes: &mut [Node]) {
        // An outage may have come with another setting.
        let is_current = lock(&self.endpoint_type).is_some() && self.topology().ready;
        if !is_current && let Some(found) = self.probe_endpoint_type(source, nodes).await {
            *lock(&self.endpoint_type) = Some(found);
        }
        let addressing = Addressing {
            preferred: *lock(&self.endpoint_type),
            uses_tls: self.endpoint().uses_tls(),
            source,
            seed: &self.endpoint().seed,
        };
        for index in 0..nodes.len() {
            nodes[index].candidates = addressing.candidates(&nodes[index], nodes);
        }
    }

    /// Asks `source` for a key of another primary, and reads the redirect.
    async fn probe_endpoint_type(&self, source: &Address, nodes: &[Node]) -> Option<EndpointType> {
        let is_other_primary = |node: &&Node| !node.is_source && !node.slots.is_empty();
        let key = nodes.iter().find(is_other_primary)?.find_key(KEY_PREFIX)?;
        // A gateway and a survey are granted different commands.
        let command = match self.probing {
            Probing::Reads => cmd("GETRANGE").arg((key, 0, 0)).clone(),
            Probing::Off => cmd("MEMORY").arg(("USAGE", key)).clone(),
        };
        let reply = self.connections.query::<Value>(source, &command).await;
        EndpointType::of_redirect(reply.err()?.redirect_node()?.0, nodes)
    }

    /// Chooses each node's address from its candidates, and adds their replies to `INFO` to `answers`. A
    /// node that was up at the last refresh keeps its address. One that the cluster has flagged is not asked.
    async fn choose_addresses(&self, nodes: &mut [Node], answers: &mut Answers) {
        let known = self.topology();
        let is_clustered = nodes.iter().any(|node| !node.id.is_empty());
        let (mut addresses, mut undecided) = (Vec::new(), Vec::new());
        for node in nodes {
            let before = known.node(&node.id);
            let before = before.filter(|before| node.candidates.contains(&before.address));
            node.address = before.map_or(&node.candidates[0], |it| &it.address).clone();
            if !node.is_up() {
                continue;
            }
            addresses.push(node.address.clone());
            match before {
                Some(before) if before.is_up() => continue,
                // It is probably still down, and asking in turn would cost a timeout for each address.
                Some(_) => addresses.extend_from_slice(&node.candidates),
                None => {}
            }
            undecided.push(node);
        }
        self.ask(&addresses, answers).await;
        if !is_clustered {
            return;
        }
        self.identify(answers).await;
        let is_unreached = |node: &&&mut Node| answer_of(node, &node.address, answers).is_err();
        let unreached = undecided.iter().filter(is_unreached);
        let alternatives: Vec<_> = unreached.flat_map(|node| &node.candidates).collect();
        self.ask(alternatives, answers).await;
        self.identify(answers).await;
        for node in undecided {
            let has_answered = |address: &&Address| answer_of(node, address, answers).is_ok();
            if let Some(address) = node.candidates.iter().find(has_answered) {
                node.address = address.clone();
            }
        }
    }

    /// Adds the answers of those nodes that have not been asked yet.
    async fn ask(&self, addresses: impl IntoIterator<Item = &Address>, answers: &mut Answers) {
        let mut addresses: BTreeSet<_> = addresses.into_iter().cloned().collect();
        addresses.retain(|address| !answers.contains_key(address));
        let ask = |address: Address| async move {
            let info = self.connections.query(&address, &cmd("INFO")).await;
            let answer = info.map(|info| Answer {
                server: Identity::from_info(&info),
                clock: Clock::from_info(&info),
                info,
                node_id: None,
            });
            (address, answer.map_err(|error| error.to_string()))
        };
        answers.extend(join_all(addresses.into_iter().map(ask)).await);
    }

    /// Adds its node id to each answer from a cluster. A process that is in the topology is not asked again.
    async fn identify(&self, answers: &mut Answers) {
        let known = &self.topology();
        let answers = answers
            .iter_mut()
            .filter_map(|(address, answer)| Some((address, answer.as_mut().ok()?)));
        let unidentified =
            answers.filter(|(_, it)| it.server.is_clustered() && it.node_id.is_none());
        let identifications = unidentified.map(|(address, answer)| async move {
            let is_same = |node: &&Node| node.run_id == answer.server.run_id();
            answer.node_id = Some(match known.nodes.iter().find(is_same) {
                Some(node) => Ok(node.id.clone()),
                None => self
                    .ask_node_id(address)
                    .await
                    .map_err(|error| error.to_string()),
            });
        });
        join_all(identifications).await;
    }

    async fn ask_node_id(&self, address: &Address) -> RedisResult<String> {
        let description = self.describe(address).await?;
        let mut nodes = description.lines().filter_map(Node::parse);
        Ok(nodes.find(|node| node.is_source).unwrap_or_default().id)
    }

    /// Returns the reply to `CLUSTER NODES`, with the node's own host filled in.
    pub(super) async fn describe(&self, address: &Address) -> RedisResult<String> {
        let command = cmd("CLUSTER").arg("NODES").clone();
        let reply: String = self.connections.query(address, &command).await?;
        let complete = |line| with_own_host(line, &address.host);
        Ok(reply.split_inclusive('\n').map(complete).collect())
    }

    async fn publish(&self, mut topology: Topology, answers: &Answers) -> Arc<Topology> {
        let server_of = |node: &Node| Some(&answer_of(node, &node.address, answers).ok()?.server);
        if self.probing == Probing::Reads {
            let is_primary = |node: &Node| server_of(node).is_some_and(Identity::is_primary);
            probe_reads(&self.connections, &mut topology, is_primary).await;
        }
        let listed: BTreeSet<_> = topology.nodes.iter().map(|node| &node.address).collect();
        self.connections.retain(|address| listed.contains(address));
        // A primary's address may have moved if a replica or another node answers there.
        for node in topology.primaries() {
            let has_answer = answers.get(&node.address).is_some_and(Result::is_ok);
            let is_replaced = has_answer && !server_of(node).is_some_and(Identity::is_primary);
            if is_replaced || !(topology.clustered || topology.ready) {
                self.connections.discard(&node.address);
            }
        }
        if let [node] = &mut topology.nodes[..]
            && server_of(node).is_some_and(|server| self.distrusts(&node.address, server))
        {
            (node.problem, node.reads) = (Some(MAY_BE_REPLACED.to_owned()), Reads::Untested);
            topology.ready = false;
        }
        topology.is_left_behind = if topology.clustered {
            lock(&self.seed_absence).is_left_behind()
        } else {
            self.connections.is_left_behind(&self.endpoint().seed)
        };
        let topology = Arc::new(topology);
        let mut latest = self.latest.write().unwrap_or_else(PoisonError::into_inner);
        let previous = mem::replace(&mut *latest, topology.clone());
        drop(latest);
        if topology.is_left_behind && !previous.is_left_behind {
            tracing::error!("{LEFT_BEHIND}");
        } else if previous.serves_all_keys() && !topology.serves_all_keys() {
            tracing::warn!("some slots have no working primary; see `ringlab status`");
        }
        topology
    }
}

/// Returns the answer at `address`, if that has come from `node`.
fn answer_of<'a>(
    node: &Node,
    address: &Address,
    answers: &'a Answers,
) -> Result<&'a Answer, &'a str> {
    let answer = answers.get(address).ok_or("it has not been asked")?;
    let answer = answer.as_ref().map_err(String::as_str)?;
    match &answer.node_id {
        // Only the nodes of a cluster have ids.
        _ if node.id.is_empty() => Ok(answer),
        Some(Ok(id)) if *id == node.id => Ok(answer),
        Some(Err(problem)) => Err(problem),
        _ => Err(ANOTHER_SERVER),
    }
}
