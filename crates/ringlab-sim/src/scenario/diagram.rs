//! Renders observations of a cluster as a Mermaid sequence diagram.
//!
//! Arrows are ordered by send time and labelled with the time since the first arrow. A node's
//! messages to itself bypass the network and are not drawn.

mod labels;

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use ringlab_core::ring::NodeId;
use ringlab_core::store::{Event, RequestId};
use ringlab_core::time::Instant;

use crate::world::cluster::Observed;

/// A sequence diagram built from observations. Its `Display` output is Mermaid source.
#[derive(Clone, Debug, Default)]
pub(crate) struct Diagram {
    /// When the first arrow was drawn.
    began: Option<Instant>,
    nodes: BTreeSet<NodeId>,
    /// The coordinator of each client request.
    coordinators: BTreeMap<RequestId, NodeId>,
    lines: Vec<String>,
}

impl Diagram {
    /// Adds an observation to the diagram. Background traffic, such as gossip, is omitted.
    pub(crate) fn observe(&mut self, at: Instant, observation: &Observed) {
        match observation {
            Observed::Requested(to, id, request) => {
                self.coordinators.insert(*id, *to);
                let to = self.participant(*to);
                self.arrow(at, "client", &to, &labels::command_label(request.command()));
            }
            Observed::Sent(from, to, message) => {
                if let Some(label) = labels::message_label(message.contents()) {
                    let (from, to) = (self.participant(*from), self.participant(*to));
                    self.arrow(at, &from, &to, &label);
                }
            }
            Observed::Received(id, outcome) => {
                if let Some(&from) = self.coordinators.get(id) {
                    let from = self.participant(from);
                    self.arrow(at, &from, "client", &labels::outcome_label(outcome));
                }
            }
            Observed::Event(node, event) => self.event(*node, event),
            Observed::Crashed(node) => self.note(*node, "crashes"),
            _ => {}
        }
    }

    /// Adds a note over `node`.
    pub(crate) fn note(&mut self, node: NodeId, text: &str) {
        let node = self.participant(node);
        self.lines.push(format!("Note over {node}: {text}"));
    }

    fn event(&mut self, node: NodeId, event: &Event) {
        if let Some(label) = labels::event_label(event) {
            self.note(node, &label);
        }
    }

    fn arrow(&mut self, at: Instant, from: &str, to: &str, label: &str) {
        let began = *self.began.get_or_insert(at);
        let micros = at.since(began).as_micros();
        let time = format!("{}.{:02} ms", micros / 1_000, micros % 1_000 / 10);
        self.lines.push(format!("{from}->>{to}: {label} [{time}]"));
    }

    fn participant(&mut self, node: NodeId) -> String {
        self.nodes.insert(node);
        format!("n{}", node.0)
    }
}

impl fmt::Display for Diagram {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "sequenceDiagram")?;
        if !self.coordinators.is_empty() {
            writeln!(f, "    participant client")?;
        }
        for node in &self.nodes {
            writeln!(f, "    participant n{} as node {}", node.0, node.0)?;
        }
        for line in &self.lines {
            writeln!(f, "    {line}")?;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests;
