//! Evaluates the alert rules with promtool, on the metrics of real processes.

use std::collections::BTreeSet;
use std::fs;

use ringlab_testkit::{Node, tool};
use serde_json::json;

use crate::support::{Server, wait_until};

const RULES: &str = include_str!("../../../../../../docs/examples/alerts.yml");
/// How long each state lasts. It exceeds the longest `for` of a rule.
const MINUTES: u32 = 7 * 60;
const BATCH: &str = r#"{"operations":[{"op":"put","key":"k","value":"eA=="}]}"#;
const INCREMENT: &str = r#"{"key":"k"}"#;

/// Metrics whose values are replaced, each with promtool's notation for a start and a step.
type Overrides = &'static [(&'static str, &'static str)];

fn scrape(server: &Server) -> String {
    let (status, metrics) = server.http().send("GET", "/metrics", "").unwrap();
    assert_eq!(status, 200);
    metrics + "up{job=\"ringlab\"} 1\n"
}

/// Asserts which alerts fire if gauges keep their values, and each minute repeats the requests so far.
#[track_caller]
fn assert_firing(metrics: &str, overrides: Overrides, expected: &[&str]) {
    let samples = metrics.lines().filter(|line| !line.starts_with('#'));
    let samples = samples.filter(|line| !line.contains("_bucket{"));
    let series = samples.map(|line| {
        let (series, value) = line.rsplit_once(' ').unwrap();
        let name = series.split('{').next().unwrap();
        let values = match overrides.iter().find(|(metric, _)| *metric == name) {
            Some((_, values)) => (*values).to_owned(),
            None if name.ends_with("_total") || name.ends_with("_count") => format!("0+{value}"),
            None => format!("{value}+0"),
        };
        json!({"series": series, "values": format!("{values}x{MINUTES}")})
    });
    let sample = |name| json!({"labels": format!("{{alertname={name:?}}}"), "value": 1});
    let check = json!({
        "expr": r#"group by (alertname) (ALERTS{alertstate="firing"})"#,
        "eval_time": format!("{MINUTES}m"),
        "exp_samples": Vec::from_iter(expected.iter().map(sample)),
    });
    let test = json!({
        "rule_files": ["rules.yml"],
        "tests": [{"interval": "1m", "input_series": Vec::from_iter(series), "promql_expr_test": [check]}],
    });
    let workspace = Server::new(&[]);
    fs::write(workspace.path("rules.yml"), RULES).unwrap();
    fs::write(workspace.path("test.yml"), test.to_string()).unwrap();
    let mut promtool = workspace.command(tool("promtool"));
    let output = promtool
        .args(["test", "rules", "test.yml"])
        .output()
        .unwrap();
    assert!(output.status.success(), "{overrides:?}: {output:?}");
}

/// Returns the metrics of a healthy cluster, some of whose requests were the client's mistake.
fn healthy_metrics() -> String {
    let server = Server::start(&["--set=strictness=sloppy"]);
    server.ok(&["put", "key", "value"]);
    server.fails(&["get", "missing"], 3, "not found");
    let http = server.http();
    assert_eq!(http.status("POST", "/v1/batch", BATCH), Some(200));
    let conditional = BATCH.replace(r#""key""#, r#""if_none_match":"*","key""#);
    let (_, results) = http.send("POST", "/v1/batch", &conditional).unwrap();
    assert!(results.contains(r#""status":501"#), "{results}");
    server.fails(&["put", "key", "value", "--if-absent"], 1, "condition");
    assert_eq!(http.status("DELETE", "/coordinator/9", ""), Some(500));
    let mut metrics = String::new();
    wait_until("the repair that follows a start has ended", || {
        metrics = scrape(&server);
        let count = |name: &str, end: &str| {
            let lines = metrics.lines().filter(|line| line.starts_with(name));
            lines.filter(|line| line.ends_with(end)).count()
        };
        count("ringlab_node_last_repair", "") == 3
            && count("ringlab_node_repair_peers_remaining", " 0") == 3
            && count("ringlab_node_healthy", " 1") == 3
    });
    metrics
}

#[test]
#[ignore = "needs other servers"]
fn each_alert_fires_for_its_own_cause_and_none_on_a_healthy_cluster() {
    const DISK: &str = "ringlab_node_disk_bytes";
    const FREE: &str = "ringlab_node_available_bytes";
    const REPAIRING: (&str, &str) = ("ringlab_node_repair_peers_remaining", "1+0");
    const REPAIRED: &str = "ringlab_node_last_repair_timestamp_seconds";
    const CHANGING: (&str, &str) = ("ringlab_change_in_progress", "1+0");
    let cases: &[(Overrides, &[&str])] = &[
        (&[], &[]),
        (&[("up", "0+0")], &["RinglabProcessDown"]),
        (&[("ringlab_ready", "0+0")], &["RinglabNoQuorum"]),
        (
            &[("ringlab_node_healthy", "0+0")],
            &["RinglabNodeUnhealthy"],
        ),
        (&[(DISK, "80+0"), (FREE, "20+0")], &[]),
        (&[(DISK, "81+0"), (FREE, "19+0")], &["RinglabDiskFilling"]),
        (&[("ringlab_warnings", "1+0")], &["RinglabWarning"]),
        (
            &[("ringlab_limit_refusals_total", "0+1")],
            &["RinglabLimitReached"],
        ),
        (&[CHANGING, REPAIRING], &["RinglabChangeStuck"]),
        (&[REPAIRING], &["RinglabRepairStuck"]),
        (&[REPAIRING, (REPAIRED, "0+60")], &[]),
    ];
    let metrics = healthy_metrics();
    let mut untested: BTreeSet<_> = RULES
        .lines()
        .filter_map(|line| line.trim().strip_prefix("- alert: "))
        .collect();
    for (overrides, expected) in cases {
        assert_firing(&metrics, overrides, expected);
        untested.retain(|name| !expected.contains(name));
    }
    // The next test has this one.
    assert_eq!(untested, ["RinglabErrors"].into());
}

#[test]
#[ignore = "nightly: needs other servers"]
fn failures_fire_an_alert_on_every_route_and_inside_batches() {
    let full = Node::start(&["--maxmemory", "1"]);
    for (method, path, body, expected) in [
        ("GET", "/v1/keys/k", "", &[][..]),
        ("PUT", "/v1/keys/k", "x", &["RinglabErrors"]),
        ("POST", "/v1/batch", BATCH, &["RinglabErrors"]),
        ("POST", "/v1/increment", INCREMENT, &["RinglabErrors"]),
        ("POST", "/client/put/k", "value=x", &["RinglabErrors"]),
        ("POST", "/coordinator/k", "value=x", &["RinglabErrors"]),
    ] {
        let gateway = Server::start(&["--backend", &full.url()]);
        let url = format!("{}{path}", gateway.url);
        gateway.shell(&format!("curl -s -X {method} -d '{body}' {url}"));
        assert_firing(&scrape(&gateway), &[], expected);
    }
}
