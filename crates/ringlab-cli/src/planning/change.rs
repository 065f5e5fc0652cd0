//! The flags that describe a change.

use std::path::PathBuf;

use anyhow::{Context, Result, ensure};
use clap::Args;
use ringlab_plan::placement::topology::{Edit, Topology};
use ringlab_plan::plan::{Change, Machines};

use super::cluster::Cluster;
use super::questions::Questions;

#[derive(Args)]
#[command(next_help_heading = "Change (each flag can be repeated)")]
pub(crate) struct ChangeArgs {
    /// Add a node, or a broker of a described Kafka topic
    ///
    /// A node is HOST:PORT, optionally followed by name=, weight= or zone=. For Cassandra,
    /// tokens=16 stands for 16 random tokens, and tokens=-42,97 for those positions.
    /// A server's line from twemproxy, nginx or HAProxy is read as in its file
    #[arg(long, value_name = "NODE", allow_hyphen_values = true)]
    add: Vec<String>,
    /// Remove a node or broker, by name, address or id
    #[arg(long, value_name = "NODE")]
    remove: Vec<String>,
    /// Set a node's weight
    #[arg(long, value_name = "NODE=WEIGHT", value_parser = weight)]
    reweight: Vec<Edit>,
    /// Take a node or broker down, but keep it configured
    #[arg(long, value_name = "NODE")]
    disable: Vec<String>,
    /// Return a node or broker to service
    #[arg(long, value_name = "NODE")]
    enable: Vec<String>,
    /// Grow a Kafka topic to this many partitions
    #[arg(long, value_name = "COUNT", conflicts_with = "to")]
    to_partitions: Option<u16>,
    /// Change to the topology in this file instead
    #[arg(long, value_name = "FILE")]
    #[arg(conflicts_with_all = ["add", "remove", "reweight", "disable", "enable"])]
    pub(super) to: Option<PathBuf>,
    /// Sizes that fair shares follow: resized (to their new weights), unchanged (today's weights)
    /// or equal
    #[arg(long, value_name = "SIZES", default_value = "resized")]
    pub(super) machines: Machines,
}

impl ChangeArgs {
    /// Asks for what the new nodes lack.
    pub(super) fn find_incomplete(&self, topology: &Topology, open: &mut Questions) {
        for node in self.add.iter().filter(|node| !node.starts_with("--")) {
            if let Some((problem, template)) = topology.complete_node(node) {
                open.add_node(node, &problem, template);
            }
        }
    }

    pub(super) fn resolve(self, cluster: &mut Cluster) -> Result<Change> {
        if let Some(after) = cluster.target.take() {
            return Ok(Change::To(after.into()));
        }
        // Removals come first, so that a new node can take over a name.
        let mut edits: Vec<_> = self.remove.into_iter().map(Edit::Remove).collect();
        if let Some(count) = self.to_partitions {
            let edit = [Edit::Partitions(count.into())];
            cluster
                .topology
                .clone()
                .apply(&edit)
                .context("--to-partitions")?;
            edits.extend(edit);
        }
        for node in &self.add {
            edits.push(add(&cluster.topology, node).with_context(|| format!("--add {node}"))?);
        }
        edits.extend(self.reweight);
        edits.extend(self.disable.into_iter().map(Edit::Disable));
        edits.extend(self.enable.into_iter().map(Edit::Enable));
        Ok(Change::Edits(edits))
    }
}

/// A Redis master that has joined but has no slots yet counts as new.
fn add(topology: &Topology, description: &str) -> Result<Edit> {
    // A YAML item starts with a dash, so the parser lets a flag that follows `--add` through too.
    ensure!(
        !description.starts_with("--"),
        "expected a node after --add"
    );
    let node = topology.new_node(description)?;
    Ok(match (topology.slots(), topology.find(&node.name)) {
        (Some(slots), Ok(index))
            if topology.nodes()[index].is_serving() && !slots.contains(&Some(index as u16)) =>
        {
            Edit::Reweight(node.name, node.weight)
        }
        _ => Edit::Add(node),
    })
}

fn weight(text: &str) -> Result<Edit> {
    let (node, weight) = text.rsplit_once('=').context("expected NODE=WEIGHT")?;
    Ok(Edit::Reweight(
        node.to_owned(),
        weight.parse().context("the weight is not a number")?,
    ))
}
