//! `ringlab compact`.

use std::thread;

use anyhow::Result;
use clap::Args;
use indicatif::HumanBytes;
use ringlab_client::http::{Client, Method};
use ringlab_client::{NodeStatus, Status};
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
        client
            .request(Method::POST, "/v1/admin/compact")
            .query("node", self.node)
            .query("wait", Some(0))
            .send()?;
        let spinner = output.progress();
        spinner.set_style(style("{spinner} compacting {msg}, {elapsed}"));
        loop {
            // The answer to the request is a status too, but it lacks some fields.
            let document = status::fetch(client)?;
            let mut nodes = Status::deserialize(&document)?.nodes;
            nodes.retain(|node| self.node.is_none_or(|id| id == node.id));
            let running = nodes.iter().filter(|node| node.compacting);
            let running: Vec<_> = running.map(|node| node.id).collect();
            if running.is_empty() || self.no_wait {
                drop(spinner);
                return output.print(&document, &lines(&nodes));
            }
            spinner.set_message(node_list(&running));
            thread::sleep(status::POLL_INTERVAL);
        }
    }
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
