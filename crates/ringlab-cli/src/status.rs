//! `ringlab status`, and following a membership change through the same document.

mod valkey;

use std::thread;
use std::time::{Duration, Instant};

use anyhow::{Result, bail, ensure};
use clap::Args;
use indicatif::HumanBytes;
use serde::Deserialize;
use serde_json::Value;
use ureq::http::Method;

use crate::ClientCommand;
use crate::client::{ApiError, Client};
use crate::output::{Output, escape, node_list, percent, set_total, table};

const POLL_INTERVAL: Duration = Duration::from_millis(100);
/// How long a change may stay blocked before a command stops waiting for it.
const BLOCKED_MAX: Duration = Duration::from_secs(10);

#[derive(Args)]
pub(crate) struct Show;

impl ClientCommand for Show {
    fn run(self, client: &Client, output: Output) -> Result<()> {
        let document = fetch(client)?;
        let lines = match document["backend"].as_str() {
            Some("valkey") => valkey::Status::deserialize(&document)?.lines(),
            _ => Status::deserialize(&document)?.lines(),
        };
        output.print(&document, &lines)
    }
}

#[derive(Deserialize)]
pub(crate) struct Status {
    cluster: String,
    ready: bool,
    pub(crate) layout: u64,
    last_cancelled: Option<u64>,
    n: u32,
    r: u32,
    w: u32,
    nodes: Vec<Node>,
    change: Option<Change>,
    #[serde(default)]
    standby: Vec<String>,
}

#[derive(Deserialize)]
struct Node {
    id: u32,
    name: String,
    state: String,
    weight: f64,
    zone: String,
    share: f64,
    keys: u64,
    bytes: u64,
    hints: u64,
    address: Option<String>,
    problem: Option<String>,
}

#[derive(Deserialize)]
struct Change {
    layout: u64,
    phase: String,
    keys_copied: u64,
    keys_estimated: u64,
    waiting_for: Vec<u32>,
    remedy: Option<String>,
}

impl Status {
    /// Fails if the change to `layout` was rolled back.
    pub(crate) fn check_applied(&self, layout: u64) -> Result<()> {
        let error = ApiError::new("conflict", "the change was cancelled".into());
        ensure!(self.last_cancelled != Some(layout), error);
        Ok(())
    }

    fn lines(&self) -> Vec<String> {
        let Self {
            cluster,
            layout,
            n,
            r,
            w,
            ..
        } = self;
        let ready = if self.ready { "ready" } else { "not ready" };
        let mut lines = vec![format!(
            "cluster {cluster}: {ready}, layout {layout}, N={n} R={r} W={w}"
        )];
        let has_addresses = self.nodes.iter().any(|node| node.address.is_some());
        let address = if has_addresses { "ADDRESS" } else { "" };
        let header = [
            "ID", "NAME", "STATE", "WEIGHT", "ZONE", "SHARE", "KEYS", "HINTS", "SIZE", address,
        ];
        lines.extend(table(header, self.nodes.iter().map(Node::row)));
        lines.extend(
            self.standby
                .iter()
                .map(|address| format!("standby: {address}")),
        );
        for node in &self.nodes {
            lines.extend(
                node.problem
                    .iter()
                    .map(|problem| format!("node {}: {problem}", node.id)),
            );
        }
        if let Some(change) = &self.change {
            lines.push(format!(
                "changing to layout {}: {}; copied {} of about {} keys",
                change.layout,
                change.activity(),
                change.keys_copied,
                change.keys_estimated
            ));
            lines.extend(change.remedy.clone());
        }
        lines
    }
}

impl Node {
    fn row(&self) -> [String; 10] {
        let zone = if self.zone.is_empty() {
            "-"
        } else {
            &self.zone
        };
        [
            self.id.to_string(),
            self.name.clone(),
            self.state.clone(),
            self.weight.to_string(),
            zone.to_owned(),
            percent(self.share),
            self.keys.to_string(),
            self.hints.to_string(),
            HumanBytes(self.bytes).to_string(),
            self.address.clone().unwrap_or_default(),
        ]
    }
}

impl Change {
    fn activity(&self) -> String {
        match self.waiting_for.as_slice() {
            [] => self.phase.clone(),
            nodes => format!("{}, waiting for {}", self.phase, node_list(nodes)),
        }
    }
}

/// Shows the current change's progress until it ends, and fails if it stays blocked.
pub(crate) fn wait_for_change(client: &Client, output: Output) -> Result<Status> {
    let bar = output.progress();
    let mut last_unblocked = Instant::now();
    loop {
        let status = Status::deserialize(fetch(client)?)?;
        let Some(change) = &status.change else {
            return Ok(status);
        };
        set_total(&bar, change.keys_estimated.max(change.keys_copied));
        bar.set_position(change.keys_copied);
        bar.set_message(escape(&change.activity()));
        match &change.remedy {
            None => last_unblocked = Instant::now(),
            Some(remedy) if last_unblocked.elapsed() > BLOCKED_MAX => {
                let message = format!("the change has started, but is blocked: {remedy}");
                bail!(ApiError::new("change_blocked", message));
            }
            Some(_) => {}
        }
        thread::sleep(POLL_INTERVAL);
    }
}

fn fetch(client: &Client) -> Result<Value> {
    client.request(Method::GET, "/v1/admin/status").fetch()
}
