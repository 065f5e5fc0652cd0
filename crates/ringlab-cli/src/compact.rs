//! `ringlab compact`.

use std::collections::BTreeSet;
use std::thread;

use anyhow::{Result, bail};
use clap::Args;
use indicatif::HumanBytes;
use ringlab_client::http::{Client, Method};
use ringlab_client::{ApiError, NodeCondition, NodeStatus, Status};
use ringlab_core::internal::supervision::Problem;
use ringlab_core::ring::NodeId;
use serde::Deserialize;

use crate::output::{Output, node_list, style, table};
use crate::{ClientCommand, status};

#[derive(Args)]
pub(crate) struct Compact {
    /// Compact only the node with this id
    #[arg(long, value_name = "ID")]
    node: Option<u32>,
    /// Return once the compaction has started
    #[arg(long)]
    no_wait: bool,
}

impl ClientCommand for Compact {
    fn run(self, client: &Client, output: Output) -> Result<()> {
        let started: Status = client
            .request(Method::POST, "/v1/admin/compact")
            .query("node", self.node)
            .query("wait", Some(0))
            .fetch()?;
        let is_chosen = |node: &NodeStatus| self.node.is_none_or(|id| id == node.id);
        let unable = |nodes: &[NodeStatus]| {
            let unable = nodes
                .iter()
                .filter(|node| is_chosen(node) && !can_compact(node));
            BTreeSet::from_iter(unable.map(|node| node.id))
        };
        let mut skipped = unable(&started.nodes);
        let spinner = output.progress();
        spinner.set_style(style("{spinner} compacting {msg}, {elapsed}"));
        loop {
            // The answer to the request is a status too, but it lacks some fields.
            let document = status::fetch(client)?;
            let mut nodes = Status::deserialize(&document)?.nodes;
            nodes.retain(is_chosen);
            skipped.extend(unable(&nodes));
            let running = nodes.iter().filter(|node| node.compacting);
            let running: Vec<_> = running.map(|node| node.id).collect();
            if running.is_empty() || self.no_wait {
                drop(spinner);
                output.print(&document, &lines(&nodes))?;
                break;
            }
            spinner.set_message(node_list(&running));
            thread::sleep(status::POLL_INTERVAL);
        }
        if !skipped.is_empty() {
            let message = format!(
                "could not compact {}: a node must be up and have disk space; see `ringlab status`, or \
                 choose one with --node",
                node_list(&Vec::from_iter(skipped))
            );
            bail!(ApiError::new("unavailable", message));
        }
        Ok(())
    }
}

/// A node that is only low on space can, and the status tells it from a full one only by its problem.
fn can_compact(node: &NodeStatus) -> bool {
    let disk_full = Problem::DiskFull.describe(NodeId(node.id));
    node.state != NodeCondition::Down && node.problem != Some(disk_full)
}

fn lines(nodes: &[NodeStatus]) -> Vec<String> {
    let rows = nodes.iter().map(|node| {
        let state = if node.compacting {
            "compacting".to_owned()
        } else {
            node.state.to_string()
        };
        let [live, disk] = [node.live_bytes, node.disk_bytes].map(|n| HumanBytes(n).to_string());
        [node.id.to_string(), state, live, disk]
    });
    let mut lines = table(["ID", "STATE", "LIVE", "DISK"], rows);
    for node in nodes {
        let problem = node.problem.iter();
        lines.extend(problem.map(|problem| format!("node {}: {problem}", node.id)));
    }
    lines
}
