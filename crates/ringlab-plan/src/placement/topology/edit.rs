//! Changes to a topology, with the effect that editing the system's configuration would have.

use std::ops::RangeInclusive;
use std::sync::Arc;

use ringlab_core::ring::NODES_MAX;

use super::node::find;
use super::overweight::name_heaviest;
use super::server_line::{unquoted, without_markup};
use super::{Node, Role, Topology, invalid, slips, unused};
use crate::placement::PlacementError;

/// One change. Nodes are named as for [`Topology::find`]. If a Kafka topic names its
/// [brokers](Topology::brokers), it is those that are added, removed, disabled and enabled. The
/// address of a process that has several names removes, disables or enables all of them.
#[derive(Clone, Debug, PartialEq)]
#[non_exhaustive]
pub enum Edit {
    /// Appends a node. A Redis master starts without slots, and a Cassandra node needs tokens.
    ///
    /// A node that takes the name of one removed earlier in the batch takes its place and id too.
    Add(Node),
    /// Deletes a node. A Redis master takes its replicas with it, and the same batch must move its
    /// slots away.
    Remove(String),
    /// Sets a node's weight. For Redis this only records the share that the node should get.
    Reweight(String, f64),
    /// Takes a node out of service but keeps its line, like `down` or `disabled`.
    Disable(String),
    /// Returns a node to service.
    Enable(String),
    /// Assigns Redis slots to another master.
    MoveSlots {
        /// The slots to move.
        slots: RangeInclusive<u16>,
        /// The new master.
        to: String,
    },
    /// Grows a Kafka topic to this many partitions.
    Partitions(usize),
}

impl Topology {
    /// Parses a node for [`Edit::Add`]: a name or address, followed by attributes such as
    /// `weight=2 zone=a`. A server's line from twemproxy, nginx or HAProxy is read as in its file,
    /// and HAProxy's `name host:port` works too.
    /// The weight defaults as it would in the configuration. For Cassandra, `tokens=16` stands
    /// for 16 random tokens, while `tokens=-42,97` and `token=16` are positions.
    ///
    /// # Errors
    ///
    /// Fails if an attribute is unknown or malformed, if the proxy's file could not have such a
    /// server, or if it lacks a port that the other servers have.
    pub fn new_node(&self, description: &str) -> Result<Node, PlacementError> {
        let line = without_markup(description);
        if let Some(node) = self.read_server_line(line) {
            return node.map_err(invalid);
        }
        let node = self.described_node(description)?;
        let problem = (self.missing_port(&node)).or_else(|| self.check_server(&node).err());
        problem.map_or(Ok(node), |problem| Err(invalid(problem)))
    }

    /// Parses a name or address, followed by attributes.
    pub(super) fn described_node(&self, description: &str) -> Result<Node, PlacementError> {
        let line = unquoted(without_markup(description));
        if lists_several_nodes(&line) {
            return Err(invalid(format!(
                "{description:?} lists several nodes: give one at a time"
            )));
        }
        if is_mapping(&line) {
            return Err(invalid(format!(
                "{description:?} is YAML or JSON: give a name or address, and then attributes such as weight=2"
            )));
        }
        self.router.parse_node(&line).map_err(invalid)
    }

    /// Applies the edits in order, or none of them.
    ///
    /// # Errors
    ///
    /// Fails if a node is unknown or already exists, or the system cannot make the change.
    pub fn apply(&mut self, edits: &[Edit]) -> Result<(), PlacementError> {
        let mut edits = self.expand_addresses(edits);
        if self.kafka.is_empty() {
            return self.edit_members(edits, name_heaviest);
        }
        let mut changed = self.clone();
        let warnings = Arc::make_mut(&mut changed.kafka).apply(&mut changed.nodes, &mut edits)?;
        changed.warnings.extend(warnings);
        changed.edit_members(edits, name_heaviest)?;
        *self = changed;
        Ok(())
    }

    /// Applies an edit with the errors that [`Placement`](crate::placement::Placement) documents.
    pub(super) fn edit_member(&mut self, edit: Edit) -> Result<(), PlacementError> {
        self.edit_members(vec![edit], |error, _| error)
    }

    /// Applies edits that name the topology's own nodes. `explain` gets an error of the router, and
    /// the nodes that caused it.
    fn edit_members(
        &mut self,
        mut edits: Vec<Edit>,
        explain: fn(PlacementError, &[Node]) -> PlacementError,
    ) -> Result<(), PlacementError> {
        let mut nodes = self.nodes.clone();
        self.replace_in_place(&mut nodes, &mut edits)?;
        for edit in &mut edits {
            self.edit_nodes(&mut nodes, edit)?;
        }
        let mut changed = Self::build(nodes, |nodes| {
            let router = self.router.rebuilt(nodes, &edits);
            router.map_err(|error| explain(error, nodes))
        })?;
        changed.replicas = self.replicas;
        changed.pool = self.pool.take();
        changed.lacks_topic = self.lacks_topic;
        changed.kafka = self.kafka.clone();
        changed.hashed = self.hashed.take();
        changed.warnings = std::mem::take(&mut self.warnings);
        if edits.iter().any(|edit| matches!(edit, Edit::Add(_))) {
            changed
                .warnings
                .extend(slips::added(&self.nodes, &changed.nodes));
        }
        for warning in edits.iter().flat_map(|edit| self.warnings_about(edit)) {
            if !changed.warnings.contains(&warning) {
                changed.warnings.push(warning);
            }
        }
        *self = changed;
        Ok(())
    }

    /// Carries out each pair of edits that gives a name to another machine. The router sees at most
    /// a new weight, as it would if the address on the node's line were changed.
    fn replace_in_place(
        &self,
        nodes: &mut [Node],
        edits: &mut Vec<Edit>,
    ) -> Result<(), PlacementError> {
        if self.slots().is_some() {
            return Ok(());
        }
        for added in (0..edits.len()).rev() {
            let Some(Edit::Add(node)) = edits.get(added) else {
                continue;
            };
            let Some(index) = nodes
                .iter()
                .position(|old| old.name == node.name && old.tokens.is_empty())
            else {
                continue;
            };
            let removes_it =
                |edit: &Edit| matches!(edit, Edit::Remove(name) if find(nodes, name) == Ok(index));
            let Some(removed) = edits[..added].iter().position(removes_it) else {
                continue;
            };
            let mut node = node.clone();
            self.complete(&mut node)?;
            node.id = node.id.or(nodes[index].id.take());
            let reweight = (node.weight != nodes[index].weight)
                .then(|| Edit::Reweight(node.name.clone(), node.weight));
            nodes[index] = node;
            edits.splice(added..=added, reweight);
            edits.remove(removed);
        }
        Ok(())
    }

    /// Applies `edit` to the node list, and replaces any alias in it with the node's name.
    fn edit_nodes(&self, nodes: &mut Vec<Node>, edit: &mut Edit) -> Result<(), PlacementError> {
        match edit {
            Edit::Add(node) => {
                self.admit(node, nodes)?;
                nodes.push(node.clone());
            }
            Edit::Remove(name) => {
                resolve(nodes, name)?;
                nodes.retain(|node| node.name != *name && !node.is_replica_of(name));
            }
            Edit::Reweight(name, weight) => resolve(nodes, name)?.weight = *weight,
            Edit::Disable(name) => resolve(nodes, name)?.is_down = true,
            Edit::Enable(name) => {
                let node = resolve(nodes, name)?;
                (node.is_down, node.has_failed) = (false, false);
            }
            Edit::MoveSlots { to, .. } => {
                if self.slots().is_none() {
                    return Err(self.unable("move slots: only Redis Cluster has them"));
                }
                resolve(nodes, to)?;
            }
            &mut Edit::Partitions(count) => {
                if !self.profile().has_partitions {
                    return Err(
                        self.unable("add partitions: only Kafka has them, so add nodes instead")
                    );
                } else if count <= nodes.len() || count > NODES_MAX {
                    return Err(invalid(format!(
                        "Kafka can only add partitions: expected more than today's {} and at most \
                         {NODES_MAX}, found {count}",
                        nodes.len()
                    )));
                }
                nodes.extend((nodes.len()..count).map(|number| Node::new(number.to_string())));
            }
        }
        Ok(())
    }

    /// Checks that `node` can join `nodes`, and fills in its defaults.
    fn admit(&self, node: &mut Node, nodes: &mut [Node]) -> Result<(), PlacementError> {
        let is_same = |other: &&Node| other.name == node.name || other.endpoint() == node.name;
        if let Some(existing) = nodes.iter().find(is_same) {
            return Err(PlacementError::NameTaken(existing.name.parse()?));
        }
        if let Role::Replica { of } = &mut node.role {
            if self.slots().is_none() {
                return Err(self.unable("add a replica of one node: only Redis Cluster has them"));
            }
            resolve(nodes, of)?;
            node.weight = 0.0;
        }
        self.complete(node)
    }

    fn complete(&self, node: &mut Node) -> Result<(), PlacementError> {
        match self.missing_attributes(node) {
            Some(problem) => Err(invalid(problem)),
            None => self.router.admit(node, &self.nodes),
        }
    }

    fn warnings_about(&self, edit: &Edit) -> Vec<String> {
        let mut warnings = unused::in_edit(self, edit);
        warnings.extend(self.router.warning(edit, &self.nodes));
        if let Edit::Add(node) = edit {
            warnings.extend(self.forgotten_weight(node));
        }
        warnings
    }

    fn forgotten_weight(&self, node: &Node) -> Option<String> {
        let serving = self.nodes.iter().filter(|node| node.is_serving());
        let lightest = serving.map(|node| node.weight).reduce(f64::min)?;
        (self.weights().is_some() && node.weight == 1.0 && lightest >= 2.0).then(|| {
            format!(
                "{} has weight 1, while every other node has at least {lightest}",
                node.name
            )
        })
    }
}

/// Recognizes `name: a` and `{"name":"a"}`, whose first word would pass for a name.
fn is_mapping(description: &str) -> bool {
    let is_label = |word: &str| {
        word.strip_suffix(':')
            .is_some_and(|it| !it.contains([':', '/']))
    };
    description.starts_with('{')
        || description
            .split_once(' ')
            .is_some_and(|(first, _)| is_label(first))
}

/// Recognizes `a;b` and `a,b`, in which the second word would pass for a part of the first node.
fn lists_several_nodes(description: &str) -> bool {
    let is_name = |word: &str| {
        !word.contains(['=', ' '])
            && word.parse::<f64>().is_err()
            && !matches!(word, "backup" | "down" | "disabled")
    };
    let starts_with_two_names = description.split_once(',').is_some_and(|(first, rest)| {
        let second = rest.split([',', ' ']).find(|word| !word.is_empty());
        is_name(first.trim()) && second.is_some_and(is_name)
    });
    starts_with_two_names || description.trim_end_matches([';', ' ']).contains(';')
}

fn resolve<'a>(nodes: &'a mut [Node], name: &mut String) -> Result<&'a mut Node, PlacementError> {
    let node = &mut nodes[find(nodes, name)?];
    name.clone_from(&node.name);
    Ok(node)
}
