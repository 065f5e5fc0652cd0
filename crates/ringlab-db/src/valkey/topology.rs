//! The nodes of a deployment, as `CLUSTER NODES` and `INFO` describe them.

use redis::{InfoDict, RedisError};
use ringlab_client::{ValkeyNode, ValkeyStatus};

use super::addressing::{self, Announcement};
use super::clock::Clock;
use super::endpoint::Address;
use super::expiry::ExpiryCommand;
use super::identity::Identity;
use super::replica::Replica;
use super::slot::{SLOTS, slot_of};

/// Enough to find a key even for a node that has one slot.
const KEY_CANDIDATES_MAX: u32 = 1 << 18;

#[derive(Clone, Debug)]
pub(crate) struct Topology {
    pub(crate) clustered: bool,
    /// Whether every slot has a primary that answers.
    pub(crate) ready: bool,
    /// The nodes, by address. Without a cluster, only the primary is listed.
    pub(crate) nodes: Vec<Node>,
    /// The reply to `CLUSTER NODES`.
    pub(crate) description: String,
    /// Whether the address in the URL has moved to other data, so that the gateway refuses requests.
    pub(super) is_left_behind: bool,
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Node {
    /// The node's id in the cluster, or empty.
    pub(crate) id: String,
    /// The address in use, which is one of `candidates`.
    pub(crate) address: Address,
    /// The addresses at which the node may be reached, best first.
    pub(super) candidates: Vec<Address>,
    pub(super) announced: Announcement,
    /// Whether this is the node that described the cluster.
    pub(super) is_source: bool,
    /// The id of the primary that this node replicates.
    pub(crate) replica_of: Option<String>,
    /// The first and last slot of each range that the node serves.
    pub(crate) slots: Vec<[u16; 2]>,
    /// Keys of all types.
    pub(crate) keys: u64,
    /// The memory in use.
    pub(crate) bytes: u64,
    /// Commands processed since the node started.
    pub(crate) commands: u64,
    /// The replicas that are connected.
    pub(crate) replicas: u32,
    pub(crate) problem: Option<String>,
    pub(super) reads: Reads,
    /// Whether the node that described the cluster cannot reach this one.
    is_suspected: bool,
    /// When that node last heard from this one, in Unix milliseconds.
    pub(super) pong_received: u64,
    /// Changes when the node restarts.
    pub(super) run_id: String,
    pub(super) clock: Clock,
    pub(super) version: Vec<u32>,
    pub(super) is_loading: bool,
    /// Whether it deletes keys when it is full.
    pub(super) evicts: bool,
    /// Whether the node has described itself as a primary.
    pub(super) is_primary: bool,
}

/// What a primary answered when it was asked for a key.
#[derive(Clone, Debug, Default, PartialEq)]
pub(super) enum Reads {
    #[default]
    Untested,
    Served,
    Refused(String),
}

impl Topology {
    /// Takes an empty `description` if there is no cluster.
    pub(super) fn new(description: String, mut nodes: Vec<Node>) -> Self {
        nodes.sort_by(|a, b| a.address.cmp(&b.address));
        let served: usize = nodes
            .iter()
            .filter(|node| node.is_up())
            .map(Node::slot_count)
            .sum();
        Self {
            clustered: !description.is_empty(),
            ready: served == usize::from(SLOTS),
            nodes,
            description,
            is_left_behind: false,
        }
    }

    pub(crate) fn status(&self) -> ValkeyStatus {
        let node = |node: &Node| ValkeyNode {
            id: node.id.clone(),
            address: node.address.to_string(),
            replica_of: node.replica_of.clone(),
            slots: node.slots.clone(),
            keys: node.keys,
            bytes: node.bytes,
            commands: node.commands,
            replicas: node.replicas,
            problem: node.fault().map(str::to_owned),
        };
        ValkeyStatus {
            clustered: self.clustered,
            ready: self.serves_all_keys(),
            nodes: self.nodes.iter().map(node).collect(),
            write_refusals: Vec::new(),
            warnings: Vec::new(),
        }
    }

    pub(super) fn serves_all_keys(&self) -> bool {
        self.ready && !self.is_left_behind && self.primaries().all(|node| node.fault().is_none())
    }

    /// Returns whether at least some keys can be read from their primary.
    pub(crate) fn serves_any_keys(&self) -> bool {
        !self.is_left_behind && self.primaries().any(|node| node.reads == Reads::Served)
    }

    /// Returns whether the node that described the cluster reaches no majority of the primaries. The
    /// others may have promoted replicas without its knowledge.
    pub(super) fn is_from_minority(&self) -> bool {
        let suspected = self.primaries().filter(|node| node.is_suspected).count();
        2 * suspected >= self.primaries().count()
    }

    /// Returns the nodes that serve slots.
    pub(crate) fn primaries(&self) -> impl Iterator<Item = &Node> {
        self.nodes.iter().filter(|node| !node.slots.is_empty())
    }

    pub(super) fn primary_of(&self, key: &[u8]) -> Option<&Node> {
        let slot = slot_of(key);
        self.nodes.iter().find(|node| node.serves(slot))
    }

    pub(super) fn node_at(&self, address: &Address) -> Option<&Node> {
        self.nodes.iter().find(|node| node.address == *address)
    }

    pub(super) fn addresses(&self) -> Vec<Address> {
        self.nodes.iter().map(|node| node.address.clone()).collect()
    }

    /// Returns how many replicas the shard of the node at `address` has. A cluster also lists those that
    /// are down.
    pub(super) fn replicas_in_shard_of(&self, address: &Address) -> u32 {
        let Some(node) = self.node_at(address) else {
            return 0;
        };
        let primary = node.replica_of.as_ref().and_then(|id| self.node(id));
        let primary = primary.unwrap_or(node);
        let follows = |other: &&Node| other.replica_of.as_ref() == Some(&primary.id);
        let listed = self.nodes.iter().filter(follows).count() as u32;
        listed.max(primary.replicas)
    }

    pub(super) fn clock_of(&self, key: &[u8]) -> Clock {
        self.primary_of(key)
            .map(|node| node.clock)
            .unwrap_or_default()
    }

    /// Returns the address to send a key's commands to. If the key's slot has no primary, any node
    /// will explain that.
    pub(super) fn route(&self, key: &[u8]) -> Address {
        let node = self
            .primary_of(key)
            .or_else(|| self.nodes.iter().find(|node| node.is_up()));
        node.or(self.nodes.first())
            .map(|node| node.address.clone())
            .unwrap_or_default()
    }

    /// Returns the address to dial for the `target` of a redirect that came from `sender`.
    pub(super) fn resolve(&self, target: &str, sender: &Address) -> Option<Address> {
        addressing::resolve(target, sender, &self.nodes)
    }

    /// Returns whether `error` shows that another node has taken over the address of its `sender`: it
    /// redirects to that same address. Open connections still lead to the former node.
    pub(super) fn is_replaced(&self, sender: &Address, error: &RedisError) -> bool {
        let target = error.redirect_node();
        let address = target.and_then(|(target, _)| self.resolve(target, sender));
        error.code() == Some("MOVED") && address.as_ref() == Some(sender)
    }

    pub(super) fn node(&self, id: &str) -> Option<&Node> {
        self.nodes.iter().find(|node| node.id == id)
    }

    /// Returns whether any of `nodes` is in this cluster.
    pub(super) fn has_any(&self, nodes: &[Node]) -> bool {
        nodes.iter().any(|node| self.node(&node.id).is_some())
    }

    /// Returns whether `server` is one of the nodes that have answered.
    pub(super) fn has_server(&self, server: &Identity) -> bool {
        self.nodes.iter().any(|node| node.run_id == server.run_id())
    }

    pub(crate) fn keys(&self) -> u64 {
        self.primaries().map(|node| node.keys).sum()
    }

    /// Returns the best command for reading an expiry that all nodes have.
    pub(super) fn expiry_command(&self) -> ExpiryCommand {
        let majors = self.nodes.iter().filter_map(|node| node.version.first());
        match majors.min() {
            Some(7..) => ExpiryCommand::Absolute,
            _ => ExpiryCommand::Relative,
        }
    }

    /// Returns whether the nodes run a script with the flag `no-writes` while they pause writes.
    pub(super) fn has_read_only_scripts(&self) -> bool {
        let versions = self.nodes.iter().map(|node| node.version.as_slice());
        let oldest = versions.filter(|version| !version.is_empty()).min();
        oldest.is_some_and(|version| version >= [7, 0, 1].as_slice())
    }

    /// Returns whether this is a cluster of Redis 6.2, in which a primary that `CLUSTER FAILOVER` has
    /// demoted may stay paused. Meanwhile it neither redirects writes, nor confirms the new primary's.
    pub(super) fn stays_paused_after_failover(&self) -> bool {
        self.clustered
            && self
                .nodes
                .iter()
                .any(|node| node.version.first() == Some(&6))
    }

    /// Returns whether a node is a Redis before 6.2.7, whose scripts write even with fewer replicas
    /// than `min-replicas-to-write`.
    pub(super) fn scripts_ignore_min_replicas(&self) -> bool {
        let mut versions = self.nodes.iter().map(|node| node.version.as_slice());
        versions.any(|version| matches!(version, [6, 2, ..=6]))
    }
}

impl Node {
    pub(super) fn standalone(address: Address) -> Self {
        Self {
            candidates: vec![address.clone()],
            address,
            slots: vec![[0, SLOTS - 1]],
            ..Self::default()
        }
    }

    /// Parses a line of the reply to `CLUSTER NODES`.
    pub(super) fn parse(line: &str) -> Option<Self> {
        let fields: Vec<_> = line.split_whitespace().collect();
        let [id, address, flags, primary, _, pong, _, _, slots @ ..] = fields.as_slice() else {
            return None;
        };
        let announced = Announcement::parse(address)?;
        // Slots in migration are listed again in brackets, which this skips.
        let range = |text: &&str| {
            let (first, last) = text.split_once('-').unwrap_or((text, text));
            Some([first.parse().ok()?, last.parse().ok()?])
        };
        let failure = flags
            .split(',')
            .find(|flag| matches!(*flag, "fail" | "noaddr" | "handshake"));
        Some(Self {
            id: (*id).to_owned(),
            address: announced.ip_address(),
            announced,
            is_source: flags.split(',').any(|flag| flag == "myself"),
            replica_of: (*primary != "-").then(|| (*primary).to_owned()),
            slots: slots.iter().filter_map(range).collect(),
            is_suspected: flags.split(',').any(|flag| flag.starts_with("fail")),
            pong_received: pong.parse().unwrap_or_default(),
            problem: failure.map(|flag| format!("the cluster has flagged it `{flag}`")),
            ..Self::default()
        })
    }

    pub(super) fn update(&mut self, server: &Identity, info: &InfoDict, database: i64) {
        let text = |name: &str| info.get::<String>(name).unwrap_or_default();
        let keyspace = text(&format!("db{database}"));
        self.keys = keyspace
            .split(',')
            .find_map(|field| field.strip_prefix("keys=")?.parse().ok())
            .unwrap_or_default();
        self.bytes = info.get("used_memory").unwrap_or_default();
        self.commands = info.get("total_commands_processed").unwrap_or_default();
        self.replicas = Replica::all_in(info).len() as u32;
        server.run_id().clone_into(&mut self.run_id);
        self.version = text("redis_version")
            .split('.')
            .flat_map(str::parse)
            .collect();
        self.is_loading = server.is_loading();
        self.evicts = evicts(info);
        self.is_primary = server.is_primary();
        if self.is_loading {
            self.problem = Some("it is loading its data".into());
        } else if !self.is_primary && !self.slots.is_empty() {
            self.problem = Some("it is a replica, and accepts no writes".into());
        }
    }

    pub(crate) fn is_up(&self) -> bool {
        self.problem.is_none()
    }

    /// Returns why the node is down, or else why it refuses reads.
    pub(super) fn fault(&self) -> Option<&str> {
        match (&self.problem, &self.reads) {
            (Some(reason), _) | (None, Reads::Refused(reason)) => Some(reason),
            (None, Reads::Untested | Reads::Served) => None,
        }
    }

    /// Returns a key that starts with `prefix` and belongs to this node.
    pub(super) fn find_key(&self, prefix: &str) -> Option<String> {
        let mut keys = (0..KEY_CANDIDATES_MAX).map(|index| format!("{prefix}{index}"));
        keys.find(|key| self.serves(slot_of(key.as_bytes())))
    }

    pub(super) fn serves(&self, slot: u16) -> bool {
        self.slots
            .iter()
            .any(|&[first, last]| (first..=last).contains(&slot))
    }

    pub(crate) fn slot_count(&self) -> usize {
        self.slots
            .iter()
            .map(|&[first, last]| (first..=last).len())
            .sum()
    }
}

/// Returns whether a node deletes keys when it is full. The policy has no effect without a limit.
pub(super) fn evicts(info: &InfoDict) -> bool {
    let policy = info.get::<String>("maxmemory_policy");
    info.get::<u64>("maxmemory") != Some(0) && policy.is_some_and(|it| it != "noeviction")
}
