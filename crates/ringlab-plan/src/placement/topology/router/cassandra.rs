//! A Cassandra keyspace under `Murmur3Partitioner` or `RandomPartitioner`.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use md5::{Digest, Md5};

use super::super::node::list;
use super::super::{
    Edit, Failover, Hashed, KeyKind, KeyType, Node, RangeLayout, Unhashed, invalid,
};
use super::{Built, Router, Settings, fill, require_active};
use crate::placement::cassandra::{FIXED_TOPOLOGY, unsigned};
use crate::placement::{
    Cassandra, CassandraNode, CassandraStrategy, PlacementError, cassandra_token,
};

/// The most that Cassandra accepts for `num_tokens`.
const NUM_TOKENS_MAX: usize = 1_536;

#[derive(Clone, Copy, Debug)]
enum Partitioner {
    Murmur3,
    Random,
}

impl Partitioner {
    #[inline]
    fn token(self, key: &[u8]) -> i128 {
        match self {
            Self::Murmur3 => cassandra_token(key).into(),
            Self::Random => i128::from_be_bytes(Md5::digest(key).into()).saturating_abs(),
        }
    }

    fn accepts(self, token: i128) -> bool {
        match self {
            Self::Murmur3 => i64::try_from(token).is_ok(),
            Self::Random => token >= 0,
        }
    }

    const fn position(self, token: i128) -> u64 {
        match self {
            Self::Murmur3 => unsigned(token as i64),
            Self::Random => (token >> 63) as u64,
        }
    }
}

pub(crate) struct TokenRouter {
    partitioner: Partitioner,
    strategy: CassandraStrategy,
    /// All tokens in ascending order.
    tokens: Vec<i128>,
    /// The owner of the range that ends at each token.
    owners: Vec<Option<usize>>,
    /// Replicas depend only on the order of the tokens, so this holds their ranks, which fit in 64
    /// bits under either partitioner.
    ranked: Cassandra,
    most_replicas: usize,
    datacenters: Vec<(String, usize)>,
    /// `None` means text.
    key_type: Option<KeyType>,
}

impl TokenRouter {
    /// Builds the ring, inferring the partitioner from the size of the tokens.
    pub(crate) fn build(
        nodes: &[Node],
        strategy: CassandraStrategy,
        key_type: Option<KeyType>,
    ) -> Built {
        let mut tokens = nodes.iter().flat_map(|node| &node.tokens);
        let is_random = tokens.any(|&token| token > u64::MAX.into());
        let partitioner = if is_random {
            Partitioner::Random
        } else {
            Partitioner::Murmur3
        };
        Self::with_partitioner(nodes, strategy, partitioner, key_type)
    }

    fn with_partitioner(
        nodes: &[Node],
        strategy: CassandraStrategy,
        partitioner: Partitioner,
        key_type: Option<KeyType>,
    ) -> Built {
        require_active("Cassandra", nodes)?;
        let tokens = sorted_tokens(nodes, partitioner)?;
        let rank = |token: &i128| tokens.partition_point(|other| other < token) as i64;
        let mut ranked = Vec::new();
        for node in nodes {
            ranked.push(CassandraNode {
                name: node.name.parse()?,
                datacenter: node.datacenter.clone().unwrap_or_default(),
                rack: node.zone.clone().unwrap_or_default(),
                tokens: node.tokens.iter().map(rank).collect(),
            });
        }
        let ranked = Cassandra::new(&ranked, &strategy)?;
        let counts = (0..tokens.len()).map(|range| ranked.replicas_at(range).len());
        let datacenters = match strategy {
            CassandraStrategy::Simple(_) => Vec::new(),
            _ => copies_by_datacenter(nodes, &ranked, tokens.len()),
        };
        Ok(Arc::new(Self {
            partitioner,
            datacenters,
            key_type,
            strategy,
            most_replicas: counts.fold(1, usize::max),
            owners: (0..tokens.len())
                .map(|range| ranked.range_owner_at(range))
                .collect(),
            tokens,
            ranked,
        }))
    }

    #[inline]
    fn token(&self, key: &[u8]) -> Option<i128> {
        Some(match &self.key_type {
            Some(key_type) => self.partitioner.token(&key_type.encode(key)?),
            None => self.partitioner.token(key),
        })
    }

    #[inline]
    fn range(&self, key: &[u8]) -> Option<usize> {
        let token = self.token(key)?;
        Some(self.tokens.partition_point(|&end| end < token) % self.tokens.len())
    }

    fn replicas_at(&self, range: usize) -> impl Iterator<Item = usize> {
        self.ranked
            .replicas_at(range)
            .iter()
            .map(|&node| node.into())
    }
}

/// Returns the most copies of any range in each datacenter that has some.
fn copies_by_datacenter(nodes: &[Node], ring: &Cassandra, ranges: usize) -> Vec<(String, usize)> {
    let mut most = BTreeMap::<&String, usize>::new();
    for range in 0..ranges {
        let names = || {
            ring.replicas_at(range)
                .iter()
                .flat_map(|&node| &nodes[usize::from(node)].datacenter)
        };
        for name in names() {
            let copies = most.entry(name).or_default();
            *copies = names().filter(|&other| other == name).count().max(*copies);
        }
    }
    most.into_iter()
        .map(|(name, copies)| (name.clone(), copies))
        .collect()
}

fn sorted_tokens(nodes: &[Node], partitioner: Partitioner) -> Result<Vec<i128>, PlacementError> {
    let mut tokens = BTreeSet::new();
    for Node {
        name, tokens: own, ..
    } in nodes
    {
        for &token in own {
            if !partitioner.accepts(token) {
                return Err(invalid(format!(
                    "token {token} of {name} is out of range for {partitioner:?}Partitioner"
                )));
            }
            if !tokens.insert(token) {
                return Err(invalid(format!(
                    "token {token} of {name} is already in the ring"
                )));
            }
        }
    }
    if tokens.is_empty() {
        return Err(invalid("a Cassandra ring needs at least one node"));
    }
    Ok(tokens.into_iter().collect())
}

/// Returns the distinct values of an attribute.
fn values<'a>(values: impl Iterator<Item = &'a Option<String>>) -> BTreeSet<&'a String> {
    values.flatten().collect()
}

impl Router for TokenRouter {
    fn name(&self) -> &'static str {
        "cassandra"
    }

    fn description(&self) -> String {
        let strategy = match &self.strategy {
            CassandraStrategy::Simple(factor) => format!("SimpleStrategy {factor}"),
            CassandraStrategy::NetworkTopology(factors) => {
                let factors: Vec<_> = factors
                    .iter()
                    .map(|(name, factor)| format!("{name}={factor}"))
                    .collect();
                format!("NetworkTopologyStrategy {}", factors.join(" "))
            }
            CassandraStrategy::Listed(_) => "replicas as listed".to_owned(),
        };
        format!("Cassandra ({:?}Partitioner, {strategy})", self.partitioner)
    }

    fn failover(&self) -> Failover {
        Failover::Replicas
    }

    fn replicas(&self) -> Option<usize> {
        Some(self.most_replicas)
    }

    fn owner(&self, key: &[u8]) -> Option<usize> {
        self.owners[self.range(key)?]
    }

    fn preference(&self, key: &[u8], nodes: &mut [usize]) -> usize {
        self.range(key)
            .map_or(0, |range| fill(nodes, self.replicas_at(range)))
    }

    fn copies(&self, key: &[u8], nodes: &mut [usize]) -> usize {
        let Some(range) = self.range(key) else {
            return 0;
        };
        let owner = self.owners[range];
        let others = self.replicas_at(range).filter(|&node| Some(node) != owner);
        fill(nodes, owner.into_iter().chain(others))
    }

    fn hashed(&self) -> Hashed {
        let name = self
            .key_type
            .as_ref()
            .map_or_else(|| "text".to_owned(), KeyType::to_string);
        let composite = self
            .key_type
            .clone()
            .filter(|key_type| key_type.width() > 1);
        Hashed::of_kind(
            composite.map_or(KeyKind::Plain, KeyKind::Composite),
            format!("the partition key, of type {name}"),
        )
    }

    fn unhashed(&self, key: &[u8]) -> Option<Unhashed> {
        self.key_type
            .as_ref()?
            .encode(key)
            .is_none()
            .then_some(Unhashed::Mismatched)
    }

    fn key_type(&self) -> Option<&KeyType> {
        self.key_type.as_ref()
    }

    fn replication_factor(&self, datacenter: Option<&str>) -> Option<usize> {
        match &self.strategy {
            CassandraStrategy::Simple(factor) => Some(*factor),
            CassandraStrategy::NetworkTopology(factors) => {
                let counted = factors
                    .iter()
                    .filter(|(name, _)| datacenter.is_none_or(|wanted| wanted == name.as_str()));
                Some(counted.fold(0, |sum, (_, factor)| factor.saturating_add(sum)))
            }
            CassandraStrategy::Listed(_) => None,
        }
    }

    fn assumes_text(&self) -> bool {
        self.key_type.is_none()
    }

    fn datacenters(&self) -> &[(String, usize)] {
        &self.datacenters
    }

    fn layout(&self) -> Option<RangeLayout> {
        let position = |&token: &i128| self.partitioner.position(token);
        Some(RangeLayout::ring(self.tokens.iter().map(position), |end| {
            let range = self.tokens.partition_point(|token| position(token) < end);
            self.owners[range % self.tokens.len()]
        }))
    }

    fn position(&self, key: &[u8]) -> Option<u64> {
        Some(self.partitioner.position(self.token(key)?))
    }

    fn settings(&self) -> Option<Settings> {
        Some(Settings::Cassandra {
            strategy: self.strategy.clone(),
            key_type: self.key_type.clone(),
        })
    }

    fn rebuilt(&self, nodes: &[Node], edits: &[Edit]) -> Built {
        let is_listed = matches!(self.strategy, CassandraStrategy::Listed(_));
        for edit in edits {
            let what = match edit {
                Edit::Reweight(..) => "reweight a node: its tokens decide its share",
                Edit::Add(_) | Edit::Remove(_) if is_listed => {
                    "be changed from `nodetool describering`, which omits the replication strategy: \
                     use `nodetool ring`"
                }
                _ => continue,
            };
            return Err(PlacementError::Unable {
                algorithm: "Cassandra",
                what,
            });
        }
        Self::with_partitioner(
            nodes,
            self.strategy.clone(),
            self.partitioner,
            self.key_type.clone(),
        )
    }

    fn random_tokens(&self, name: &str, count: usize) -> Vec<i128> {
        let token = |index: usize| {
            let random = seahash::hash(format!("{name}#{index}").as_bytes());
            match self.partitioner {
                Partitioner::Murmur3 => i128::from(random.cast_signed()),
                Partitioner::Random => i128::from(random) << 63,
            }
        };
        (0..count).map(token).collect()
    }

    /// Takes a small number after `tokens=` for `num_tokens`, since no ring has such a position.
    fn parse_node(&self, description: &str) -> Result<Node, String> {
        let mut node = Node::parse(description, 1.0)?;
        if let [only] = node.tokens[..]
            && let Ok(count @ 1..=NUM_TOKENS_MAX) = usize::try_from(only)
            && description.contains("tokens=")
        {
            node.tokens = self.random_tokens(&node.name, count);
        }
        if node.weight != 1.0 && node.weight != node.tokens.len() as f64 {
            return Err("Cassandra has no weight: give a larger node more tokens".to_owned());
        }
        Ok(node)
    }

    fn warning(&self, edit: &Edit, _: &[Node]) -> Option<String> {
        let Edit::Add(Node { name, tokens, .. }) = edit else {
            return None;
        };
        let count = tokens.len();
        (*tokens == self.random_tokens(name, count)).then(|| {
            format!(
                "tokens={count} gives {name} that many random tokens, so the real node's figures \
                 will differ; to give positions, write tokens=T1,T2,... or token=T"
            )
        })
    }

    fn missing(&self, node: &Node, members: &[Node]) -> Vec<(&'static str, String)> {
        let mut missing = Vec::new();
        if node.tokens.is_empty() {
            let hint = "a number of random tokens, or their positions as T1,T2,...";
            missing.push(("tokens=COUNT", hint.to_owned()));
        }
        if matches!(self.strategy, CassandraStrategy::NetworkTopology(_)) {
            let datacenters = values(members.iter().map(|member| &member.datacenter));
            let is_local =
                |it: &&Node| node.datacenter.is_none() || it.datacenter == node.datacenter;
            let racks = values(members.iter().filter(is_local).map(|member| &member.zone));
            for (attribute, given, known) in [
                ("dc=NAME", &node.datacenter, datacenters),
                ("rack=NAME", &node.zone, racks),
            ] {
                if given.is_none() && known.len() > 1 {
                    missing.push((attribute, format!("the ring has: {}", list(known))));
                }
            }
        }
        missing
    }

    fn admit(&self, node: &mut Node, members: &[Node]) -> Result<(), PlacementError> {
        node.weight = node.tokens.len() as f64;
        if !matches!(self.strategy, CassandraStrategy::NetworkTopology(_)) {
            return Ok(());
        }
        // What is not missing is the same for every member.
        let is_local = |it: &&Node| node.datacenter.is_none() || it.datacenter == node.datacenter;
        let Some(local) = members.iter().find(is_local) else {
            let name = node.datacenter.as_deref().unwrap_or_default();
            return Err(invalid(format!("the ring has no datacenter {name:?}")));
        };
        node.datacenter.clone_from(&local.datacenter);
        node.zone = node.zone.take().or_else(|| local.zone.clone());
        Ok(())
    }

    fn check_automatic(&self) -> Result<(), PlacementError> {
        Err(FIXED_TOPOLOGY)
    }
}
