//! Parser for the `CLUSTER SHARDS` output of Redis Cluster and Valkey. Accepts the raw, terminal,
//! `--csv` and `--json` formats of `redis-cli`, which all list the same values in the same order.

use std::iter::Peekable;
use std::vec::IntoIter;

use super::values::{check_complete, values};
use super::{Entry, ImportError, REDIS_SLOTS, Word, claim_slots};

pub(super) fn read(text: &str) -> Result<Vec<Entry<'_>>, ImportError> {
    let mut values = Values(values(text).into_iter().peekable());
    let mut taken = [false; REDIS_SLOTS as usize];
    let mut entries = Vec::new();
    while let Some(start) = values.next_non_empty() {
        if start.text != "slots" {
            return Err(start.expected("\"slots\""));
        }
        let mut ranges = Vec::new();
        let mut word = values.expect_next(start)?;
        while word.text != "nodes" {
            let last = values.expect_next(word)?;
            ranges.push(claim_slots(word, last, &mut taken)?);
            word = values.expect_next(last)?;
        }
        let mut nodes = match values.nodes(word) {
            // A node that has just joined or left can be listed as an incomplete shard of its own.
            Err(_) if ranges.is_empty() && values.0.peek().is_some() => continue,
            nodes => nodes?,
        };
        nodes[0].slots = ranges;
        entries.extend(nodes);
    }
    check_complete(text)?;
    Ok(entries)
}

/// A cursor over the remaining values.
struct Values<'a>(Peekable<IntoIter<Word<'a>>>);

impl<'a> Values<'a> {
    /// Returns the next non-empty value.
    fn next_non_empty(&mut self) -> Option<Word<'a>> {
        self.0.find(|word| !word.text.is_empty())
    }

    /// Returns the next non-empty value, or an error at `previous` if the input ends.
    fn expect_next(&mut self, previous: Word<'a>) -> Result<Word<'a>, ImportError> {
        self.next_non_empty()
            .ok_or_else(|| previous.expected_after("another value"))
    }

    /// Parses a shard's nodes, master first.
    fn nodes(&mut self, start: Word<'a>) -> Result<Vec<Entry<'a>>, ImportError> {
        let mut nodes: Vec<NodeFields<'a>> = Vec::new();
        while let Some(name) = self.0.next_if(|word| word.text != "slots") {
            if name.text.is_empty() {
                continue;
            }
            let value = self
                .0
                .next()
                .ok_or_else(|| name.expected_after("a value"))?;
            if name.text == "id" {
                nodes.push(NodeFields::new(name, value.text));
            }
            let Some(node) = nodes.last_mut() else {
                return Err(name.expected("\"id\""));
            };
            match name.text {
                "port" => node.port = Some(value),
                "tls-port" => node.tls_port = Some(value),
                "ip" => node.ip = Some(value),
                "role" => node.role = Some(value),
                "health" => node.health = Some(value),
                "availability-zone" => node.zone = value.text,
                _ => {}
            }
        }
        // Valkey 9 puts the shard's own id after its nodes.
        nodes.pop_if(|last| last.ip.or(last.port).or(last.tls_port).is_none());
        let masters = nodes.iter().filter(|node| node.is_master()).count();
        if masters > 1 {
            // After a failover, the failed master is still listed next to its replacement.
            nodes.retain(|node| !(node.is_master() && node.has_failed()));
        }
        let (mut master, mut replicas) = (None, Vec::new());
        for node in nodes {
            let (role, named) = node.finish()?;
            match role.text {
                "master" if master.is_some() => {
                    return Err(role.error("this shard has more than one master: ask again after the failover, or give CLUSTER NODES"));
                }
                "master" => master = Some(named),
                "replica" | "slave" => replicas.push(named),
                _ => return Err(role.expected("master or replica")),
            }
        }
        let missing = || start.error("this shard has no node with the role \"master\"");
        let master = master.ok_or_else(missing)?;
        for replica in &mut replicas {
            replica.master = Some(master.id);
        }
        replicas.insert(0, master);
        Ok(replicas)
    }
}

/// The fields parsed so far for one node.
struct NodeFields<'a> {
    start: Word<'a>,
    id: &'a str,
    ip: Option<Word<'a>>,
    port: Option<Word<'a>>,
    tls_port: Option<Word<'a>>,
    role: Option<Word<'a>>,
    health: Option<Word<'a>>,
    zone: &'a str,
}

impl<'a> NodeFields<'a> {
    const fn new(start: Word<'a>, id: &'a str) -> Self {
        Self {
            start,
            id,
            ip: None,
            port: None,
            tls_port: None,
            role: None,
            health: None,
            zone: "",
        }
    }

    fn is_master(&self) -> bool {
        self.role.is_some_and(|role| role.text == "master")
    }

    fn has_failed(&self) -> bool {
        self.health
            .is_some_and(|health| matches!(health.text, "fail" | "failed"))
    }

    /// Returns the node's role and its entry.
    fn finish(self) -> Result<(Word<'a>, Entry<'a>), ImportError> {
        let (Some(ip), Some(port), Some(role)) = (self.ip, self.port.or(self.tls_port), self.role)
        else {
            let message = "expected \"ip\", \"port\" and \"role\" after this \"id\"";
            return Err(self.start.error(message));
        };
        if ip.text.is_empty() {
            return Err(ip.error("missing ip: query a node that has joined the cluster"));
        }
        let entry = Entry::new(self.id, format!("{}:{}", ip.text, port.text), ip);
        Ok((
            role,
            Entry {
                has_failed: self.has_failed(),
                is_loading: self.health.is_some_and(|health| health.text == "loading"),
                zone: self.zone,
                ..entry
            },
        ))
    }
}
