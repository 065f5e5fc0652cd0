//! `ringlab repair`.

use std::collections::{BTreeMap, BTreeSet};
use std::thread;
use std::time::{Duration, Instant, UNIX_EPOCH};

use anyhow::{Result, bail};
use clap::Args;
use ringlab_client::http::{Client, Method};
use ringlab_client::{ApiError, NodeCondition, NodeStatus, Status};
use serde::Deserialize;

use crate::ClientCommand;
use crate::output::{Output, node_list, style, table};
use crate::status::{self, BLOCKED_MAX, POLL_INTERVAL};

#[derive(Args)]
pub(crate) struct Repair {
    /// Repair only the node with this id
    #[arg(long, value_name = "ID")]
    node: Option<u32>,
    /// Return once the repair has started
    #[arg(long)]
    no_wait: bool,
}

impl ClientCommand for Repair {
    fn run(self, client: &Client, output: Output) -> Result<()> {
        let started: Status = client
            .request(Method::POST, "/v1/admin/repair")
            .query("node", self.node)
            .query("wait", Some(0))
            .fetch()?;
        // A node may start another repair at any time, so remember which one to wait for.
        let requested: BTreeMap<_, _> = self
            .chosen(&started)
            .filter(|node| node.state != NodeCondition::Down)
            .filter_map(|node| Some((node.id, node.repair.as_ref()?.requested_at_ms)))
            .collect();
        let bar = output.progress();
        bar.set_style(style("{bar:24} {pos}/{len} replica comparisons, {elapsed}"));
        let mut last_unblocked = Instant::now();
        loop {
            // The answer to the request is a status too, but it lacks some fields.
            let document = status::fetch(client)?;
            let status = Status::deserialize(&document)?;
            let progress = Progress::of(&status, &requested);
            if self.no_wait || progress.involved.is_empty() {
                drop(bar);
                let is_damaged = |node: &&NodeStatus| node.state == NodeCondition::Recovering;
                let damage = self.chosen(&status).filter(is_damaged).find_map(problem);
                if let Some(damage) = damage.filter(|_| !self.no_wait) {
                    let message = format!("the repair could not restore everything: {damage}");
                    bail!(ApiError::new("unavailable", message));
                }
                // Nobody waits for a node that shares no keys.
                let down = self
                    .chosen(&status)
                    .filter(|node| node.state == NodeCondition::Down);
                let down = Vec::from_iter(down.map(|node| node.id));
                if !down.is_empty() && !self.no_wait {
                    let message = format!(
                        "the repair is incomplete: {} must be started or removed, and then repaired",
                        node_list(&down)
                    );
                    bail!(ApiError::new("unavailable", message));
                }
                let header = ["ID", "STATE", "KEYS", "REPAIRED"];
                return output.print(&document, &table(header, self.chosen(&status).map(row)));
            }
            bar.set_length(progress.total);
            bar.set_position(progress.done);
            match progress.obstacle(&status) {
                None => last_unblocked = Instant::now(),
                Some(obstacle) if last_unblocked.elapsed() > BLOCKED_MAX => {
                    let message = format!(
                        "the repair is incomplete, and continues once this is resolved: {obstacle}"
                    );
                    bail!(ApiError::new("unavailable", message));
                }
                Some(_) => {}
            }
            thread::sleep(POLL_INTERVAL);
        }
    }
}

impl Repair {
    fn chosen<'a>(&self, status: &'a Status) -> impl Iterator<Item = &'a NodeStatus> {
        let is_chosen = |node: &&NodeStatus| self.node.is_none_or(|id| id == node.id);
        status.nodes.iter().filter(is_chosen)
    }
}

#[derive(Default)]
struct Progress {
    done: u64,
    total: u64,
    /// The nodes on either side of the remaining comparisons.
    involved: BTreeSet<u32>,
}

impl Progress {
    fn of(status: &Status, requested: &BTreeMap<u32, Option<u64>>) -> Self {
        let mut progress = Self::default();
        for node in &status.nodes {
            let Some(&at) = requested.get(&node.id) else {
                continue;
            };
            let repair = node.repair.clone().unwrap_or_default();
            progress.total += repair.peers;
            progress.done += repair.peers;
            if repair.completed_at_ms < at {
                progress.done -= repair.peers.min(repair.remaining.len() as u64);
                progress
                    .involved
                    .extend(repair.remaining.into_iter().chain([node.id]));
            }
        }
        progress
    }

    /// Explains why the repair cannot finish without an operator, if that is so.
    fn obstacle(&self, status: &Status) -> Option<String> {
        let involved = || {
            status
                .nodes
                .iter()
                .filter(|node| self.involved.contains(&node.id))
        };
        let down = involved().filter(|node| node.state == NodeCondition::Down);
        let down: Vec<_> = down.map(|node| node.id).collect();
        if !down.is_empty() {
            return Some(format!("{} must be started or removed", node_list(&down)));
        }
        let remedy = status
            .change
            .as_ref()
            .and_then(|change| change.remedy.clone());
        remedy.or_else(|| {
            involved()
                .filter(|node| node.state == NodeCondition::Live)
                .find_map(problem)
        })
    }
}

fn problem(node: &NodeStatus) -> Option<String> {
    Some(format!("node {}: {}", node.id, node.problem.as_ref()?))
}

fn row(node: &NodeStatus) -> [String; 4] {
    [
        node.id.to_string(),
        node.state.to_string(),
        node.keys.to_string(),
        summary(node),
    ]
}

/// Says when a node last completed a repair, or how far the current one has got.
pub(crate) fn summary(node: &NodeStatus) -> String {
    let repair = node.repair.clone().unwrap_or_default();
    let last = repair.completed_at_ms.map_or_else(
        || "-".to_owned(),
        |at| {
            let now = UNIX_EPOCH.elapsed().unwrap_or_default();
            format!(
                "{:#} ago",
                indicatif::HumanDuration(now.saturating_sub(Duration::from_millis(at)))
            )
        },
    );
    match repair.remaining.len() {
        left @ 1.. if node.state != NodeCondition::Down => {
            format!("{last} ({left} of {} peers left)", repair.peers)
        }
        _ => last,
    }
}
