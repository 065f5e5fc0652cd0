//! `ringlab node`: membership changes.

use anyhow::{Result, ensure};
use clap::{ArgGroup, Args, Subcommand};
use ringlab_client::http::{Client, Method, Request};
use ringlab_client::{NewNode, NodeUpdate, Plan, Progress, Transfer};
use serde::Deserialize;
use serde_json::Value;

use crate::output::{Output, key_count, node_list, percent, table};
use crate::{ClientCommand, status};

#[derive(Args)]
pub(crate) struct Node {
    #[command(subcommand)]
    action: Action,
}

#[derive(Subcommand)]
enum Action {
    /// Add a node and move its share of the keys to it
    Add {
        /// The node's name [default: node-ID]
        #[arg(long)]
        name: Option<String>,
        #[command(flatten)]
        placement: Placement,
        #[command(flatten)]
        options: ChangeOptions,
    },
    /// Remove a node, live or dead, and move its keys to the others
    Remove(Member),
    /// Change a node's weight or zone
    #[command(group = ArgGroup::new("change").args(["weight", "zone"]).required(true).multiple(true))]
    Update {
        #[command(flatten)]
        placement: Placement,
        #[command(flatten)]
        member: Member,
    },
    /// Replace a node, live or dead, with a new one
    Replace(Member),
    /// Cancel the change in progress, unless it is already committed
    Cancel,
    /// Accept that a node may have lost data: serve those ranges again, and clear the warning
    AcceptLoss {
        /// The node's id, as shown by `ringlab status`
        id: u32,
    },
}

#[derive(Args)]
struct Member {
    /// The node's id, as shown by `ringlab status`
    id: u32,
    #[command(flatten)]
    options: ChangeOptions,
}

#[derive(Args)]
struct Placement {
    /// Capacity relative to a default node's 1
    #[arg(long, value_parser = parse_weight)]
    weight: Option<f64>,
    /// Failure zone, used by the setting spread=zones
    #[arg(long)]
    zone: Option<String>,
}

#[derive(Args)]
struct ChangeOptions {
    /// Show what would move, and change nothing
    #[arg(long)]
    dry_run: bool,
    /// Return once the change has started
    #[arg(long)]
    no_wait: bool,
    /// Stop all unreachable nodes first. This expels them, even if they still run behind a network
    /// partition, and loses the writes that only they have
    #[arg(long)]
    force: bool,
}

impl ClientCommand for Node {
    fn run(self, client: &Client, output: Output) -> Result<()> {
        let node = |method, id: u32, action: &str| {
            client.request(method, &format!("/v1/admin/nodes/{id}{action}"))
        };
        let (request, options) = match self.action {
            Action::Add {
                name,
                placement,
                options,
            } => {
                let Placement { weight, zone } = placement;
                let body = NewNode { name, weight, zone };
                (
                    client.request(Method::POST, "/v1/admin/nodes").json(&body),
                    options,
                )
            }
            Action::Remove(member) => (node(Method::DELETE, member.id, ""), member.options),
            Action::Update {
                placement: Placement { weight, zone },
                member,
            } => (
                node(Method::PATCH, member.id, "").json(&NodeUpdate { weight, zone }),
                member.options,
            ),
            Action::Replace(member) => (node(Method::POST, member.id, "/replace"), member.options),
            Action::Cancel => {
                client.request(Method::DELETE, "/v1/admin/change").send()?;
                status::wait_for_change(client, output)?;
                return status::Show.run(client, output);
            }
            Action::AcceptLoss { id } => {
                node(Method::POST, id, "/accept-loss").send()?;
                return status::Show.run(client, output);
            }
        };
        options.submit(request, client, output)
    }
}

impl ChangeOptions {
    fn submit(self, request: Request<'_>, client: &Client, output: Output) -> Result<()> {
        let mut document: Value = request
            .query("dry_run", self.dry_run.then_some(true))
            .query("force", self.force.then_some(true))
            .query("wait", Some(0))
            .fetch()?;
        let (mut warnings, mut departing) = (Vec::new(), Vec::new());
        if document["state"] != "preview" && !self.no_wait {
            let status = status::wait_for_change(client, output)?;
            if document["state"] == "running" {
                status::check_applied(&status, Plan::deserialize(&document)?.layout)?;
            }
            warnings.extend(status::warning_lines(&status.warnings));
            // A node in a process of its own is departing only while it holds hints.
            if status.nodes.iter().any(|node| node.address.is_some()) {
                departing = status.departing;
            }
            document["state"] = "done".into();
        }
        let plan = Plan::deserialize(&document)?;
        output.print(&document, &[lines(&plan), warnings].concat())?;
        // A script would go on to stop the process, and lose the writes that it holds for others.
        departing.retain(|id| plan.removed.contains(id));
        ensure!(
            departing.is_empty(),
            "the layout has changed, but hints are left on {}; keep its process running until \
             `ringlab status` no longer warns of them",
            node_list(&departing)
        );
        Ok(())
    }
}

fn lines(plan: &Plan) -> Vec<String> {
    let mut steps = Vec::new();
    for (verb, ids) in [
        ("add", &plan.added),
        ("remove", &plan.removed),
        ("drop dead", &plan.lost),
    ] {
        if !ids.is_empty() {
            steps.push(format!("{verb} {}", node_list(ids)));
        }
    }
    steps.push(format!("copy about {}", key_count(plan.keys_estimated)));
    let state = match plan.state {
        Progress::Preview => "preview",
        Progress::Running => "running",
        Progress::Done => "done",
    };
    let mut lines = vec![format!("{state}: {}", steps.join("; "))];
    if plan.state == Progress::Preview && !plan.transfers.is_empty() {
        let rows = plan.transfers.iter().map(|Transfer { from, to, share }| {
            [from.to_string(), to.to_string(), percent(*share)]
        });
        lines.extend(table(["FROM", "TO", "SHARE"], rows));
    }
    if plan.share_at_risk > 0.0 {
        let share = percent(plan.share_at_risk);
        lines.push(format!("warning: {share} of the keys may lose writes"));
    }
    lines
}

/// Rejects NaN and infinity, which JSON would carry as "no weight".
fn parse_weight(text: &str) -> Result<f64> {
    let weight: f64 = text.parse()?;
    ensure!(weight.is_finite(), "expected a number such as 0.5 or 2");
    Ok(weight)
}
