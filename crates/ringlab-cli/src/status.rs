//! `ringlab status`, and following a membership change through the same document.

mod valkey;

use std::collections::BTreeMap;
use std::thread;
use std::time::{Duration, Instant};

use anyhow::{Result, bail, ensure};
use clap::Args;
use indicatif::HumanBytes;
use ringlab_client::http::{Client, Method};
use ringlab_client::{
    ApiError, ChangeStatus, Health, NodeRelease, NodeStatus, Status, StoreStatus,
};
use serde::Deserialize;
use serde_json::Value;

use crate::output::{Output, escape, node_list, percent, set_total, table};
use crate::{ClientCommand, repair};

pub(crate) const POLL_INTERVAL: Duration = Duration::from_millis(100);
/// How long a change may stay blocked before a command stops waiting for it.
pub(crate) const BLOCKED_MAX: Duration = Duration::from_secs(10);

#[derive(Args)]
pub(crate) struct Show;

impl ClientCommand for Show {
    fn run(self, client: &Client, output: Output) -> Result<()> {
        let document = fetch(client)?;
        let lines = match StoreStatus::deserialize(&document)? {
            StoreStatus::Ringlab(status) => {
                let health = client.request(Method::GET, "/v1/admin/health").fetch()?;
                lines(&status, &health)
            }
            StoreStatus::Valkey(status) => valkey::lines(&status),
        };
        output.print(&document, &lines)
    }
}

/// Fails if the change to `layout` was rolled back.
pub(crate) fn check_applied(status: &Status, layout: u64) -> Result<()> {
    let error = ApiError::new("conflict", "the change was cancelled");
    ensure!(status.last_cancelled != Some(layout), error);
    Ok(())
}

fn lines(status: &Status, health: &Health) -> Vec<String> {
    let (cluster, layout) = (&status.cluster, status.layout);
    let Health { n, r, w, .. } = health;
    let ready = if health.ready { "ready" } else { "not ready" };
    let mut lines = vec![format!(
        "cluster {cluster}: {ready}, layout {layout}, N={n} R={r} W={w}"
    )];
    let has_addresses = status.nodes.iter().any(|node| node.address.is_some());
    let address = if has_addresses { "ADDRESS" } else { "" };
    let header = [
        "ID", "NAME", "STATE", "WEIGHT", "ZONE", "SHARE", "KEYS", "HINTS", "SIZE", "DISK",
        "REPAIRED", address,
    ];
    lines.extend(table(header, status.nodes.iter().map(row)));
    lines.extend(release_lines(&status.releases));
    lines.extend(
        status
            .standby
            .iter()
            .map(|address| format!("standby: {address}")),
    );
    lines.extend_from_slice(&health.problems);
    for node in &status.nodes {
        lines.extend(
            node.problem
                .iter()
                .map(|problem| format!("node {}: {problem}", node.id)),
        );
    }
    lines.extend(warning_lines(&status.warnings));
    if let Some(change) = &status.change {
        lines.push(format!(
            "changing to layout {}: {}; copied {} of about {} keys",
            change.layout,
            activity(change),
            change.keys_copied,
            change.keys_estimated
        ));
        lines.extend(change.remedy.clone());
    }
    lines
}

/// Returns one line for each release that some nodes run, oldest first.
fn release_lines(releases: &[NodeRelease]) -> impl Iterator<Item = String> {
    let mut nodes = BTreeMap::<_, Vec<u32>>::new();
    for release in releases {
        let key = (release.level, release.version.as_deref());
        nodes.entry(key).or_default().push(release.node);
    }
    nodes.into_iter().map(|((level, version), nodes)| {
        let name = version.map_or_else(
            || "an older release".to_owned(),
            |version| format!("release {version}"),
        );
        format!("{name}, protocol level {level}: {}", node_list(&nodes))
    })
}

pub(crate) fn warning_lines(warnings: &[String]) -> impl Iterator<Item = String> {
    warnings.iter().map(|warning| format!("warning: {warning}"))
}

fn row(node: &NodeStatus) -> [String; 12] {
    let zone = if node.zone.is_empty() {
        "-"
    } else {
        &node.zone
    };
    [
        node.id.to_string(),
        node.name.clone(),
        node.state.to_string(),
        node.weight.to_string(),
        zone.to_owned(),
        percent(node.share),
        node.keys.to_string(),
        node.hints.to_string(),
        HumanBytes(node.bytes).to_string(),
        HumanBytes(node.disk_bytes).to_string(),
        repair::summary(node),
        node.address.clone().unwrap_or_default(),
    ]
}

fn activity(change: &ChangeStatus) -> String {
    match change.waiting_for.as_slice() {
        [] => change.phase.clone(),
        nodes => format!("{}, waiting for {}", change.phase, node_list(nodes)),
    }
}

/// Shows the current change's progress until it ends and any removed node is done. Fails if it stays
/// blocked.
pub(crate) fn wait_for_change(client: &Client, output: Output) -> Result<Status> {
    let bar = output.progress();
    let mut last_unblocked = Instant::now();
    loop {
        let status = Status::deserialize(fetch(client)?)?;
        let Some(change) = &status.change else {
            if status.departing.is_empty() || last_unblocked.elapsed() > BLOCKED_MAX {
                return Ok(status);
            }
            thread::sleep(POLL_INTERVAL);
            continue;
        };
        set_total(&bar, change.keys_estimated.max(change.keys_copied));
        bar.set_position(change.keys_copied);
        bar.set_message(escape(&activity(change)));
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

pub(crate) fn fetch(client: &Client) -> Result<Value> {
    Ok(client.request(Method::GET, "/v1/admin/status").fetch()?)
}
