//! Checks the headlines of outages in Redis Cluster, Cassandra and Kafka against a direct count,
//! over random clusters that may already have failed nodes.

use std::fmt::Write;

use proptest::collection::vec;
use proptest::prelude::*;
use ringlab_plan::internal::format::percent;
use ringlab_plan::placement::redis_slot;
use ringlab_plan::plan::{self, Change, Failures, Location, Options, Outage};

use super::headlines::{KEYS, keys, run, runner, sentences};
use super::*;

/// Whether the cluster stops, and the keys without a copy, a write quorum and a read quorum.
type Effect = (bool, [usize; 3]);

fn count_keys(test: impl Fn(&str) -> bool) -> usize {
    keys().filter(|key| test(key)).count()
}

fn share(keys: usize) -> String {
    percent(keys as f64 / KEYS as f64)
}

/// Checks the sentence about the worst of `outages`, which must be all those of their kind.
#[track_caller]
fn check_worst(
    summary: &str,
    kind: &str,
    outages: &[&Outage],
    effect: &impl Fn(&[String]) -> Effect,
) {
    let Some(worst) = outages.iter().map(|outage| effect(&outage.nodes)).max() else {
        return assert!(!summary.contains(&format!("worst {kind}")), "{summary}");
    };
    assert_eq!(effect(&outages[0].nodes), worst, "{kind}: {summary}");
    let subject = format!("Losing the worst {kind}, {}, ", outages[0].name);
    let claim = match worst {
        (true, _) if summary.contains(&format!("Losing any one {kind} stops")) => {
            return assert!(outages.iter().all(|outage| effect(&outage.nodes).0));
        }
        (true, [copy, ..]) if copy > 0 && !outages[0].loses_majority => format!(
            "{subject}leaves {} of the keys without a copy, and so by default stops",
            share(copy)
        ),
        (true, _) => format!("{subject}stops the whole cluster"),
        (_, [0, 0, 0]) => format!("Every key keeps its quorums if any one {kind} fails."),
        (_, [0, write, _]) => format!(
            "{subject}leaves {} of the keys without a write",
            share(write)
        ),
        (_, [copy, write, _]) => {
            let first = format!("{subject}leaves {} of the keys without a copy", share(copy));
            let both = format!("{first}, and {} of the keys without a write", share(write));
            if write > copy { both } else { first }
        }
    };
    assert!(summary.contains(&claim), "{summary}\n{claim}");
}

#[track_caller]
fn check(report: &Failures, node: &str, live: usize, effect: impl Fn(&[String]) -> Effect) {
    let text = sentences(&report.summary, &report.notes);
    let pairs = live * live.saturating_sub(1) / 2;
    assert_eq!((report.nodes.len(), report.pairs.len()), (live, pairs));
    let (datacenters, racks): (Vec<_>, _) =
        report.zones.iter().partition(|zone| zone.is_datacenter);
    for (kind, outages) in [
        (node, report.nodes.iter().collect()),
        ("pair", report.pairs.iter().collect()),
        ("rack", racks),
        ("datacenter", datacenters),
    ] {
        check_worst(&text, kind, &outages, &effect);
    }
    let claims = [
        ", which leaves",
        ", which stops",
        "With no further failure",
        "Even with every node up",
    ];
    let claims_loss_today = claims.iter().any(|claim| text.contains(claim));
    assert_eq!(
        claims_loss_today,
        effect(&[]) != Effect::default(),
        "{}",
        report.summary
    );
}

/// Checks what the plan says about disabling `nodes`, given each key's live copies without them.
#[track_caller]
fn check_disabling(
    topology: &Topology,
    nodes: &[String],
    stops_cluster: bool,
    copies: impl Fn(&str, &[String]) -> usize,
) {
    let change = Change::Edits(nodes.iter().cloned().map(Edit::Disable).collect());
    // Refused if no node would serve.
    let Ok(analysis) = plan::plan(topology, &change, &Options::default()) else {
        return;
    };
    let plan = run(analysis);
    let summary = sentences(&plan.summary, &plan.notes);
    assert_eq!(
        plan.summary.contains("The change stops"),
        stops_cluster,
        "{summary}"
    );
    let stranded = count_keys(|key| copies(key, nodes) == 0 && copies(key, &[]) > 0);
    let degraded = count_keys(|key| (1..copies(key, &[])).contains(&copies(key, nodes)));
    let (_, losses) = summary.split_once("The change ").unwrap();
    for (keys, loss) in [
        (stranded, "without a server"),
        (degraded, "with fewer copies"),
    ] {
        let claim = format!("leaves {keys} of {KEYS} keys ({}) {loss}", share(keys));
        assert_eq!(losses.contains(loss), keys > 0, "{summary}");
        assert!(keys == 0 || losses.contains(&claim), "{summary}\n{claim}");
    }
}

#[test]
fn redis_headlines_follow_from_the_shards() {
    // Each shard's master, then its replicas.
    let flags = prop::sample::select(&["", "", "", "", ",fail", ",nofailover"][..]);
    let property = |shards: Vec<Vec<&str>>| {
        let name = |shard: usize, member: usize| format!("10.0.{shard}.{member}:6379");
        let width = 16_384_usize.div_ceil(shards.len());
        let mut text = String::new();
        for (shard, members) in shards.iter().enumerate() {
            for (member, flags) in members.iter().enumerate() {
                let (id, master) = (100 * shard + member, format!("{:040}", 100 * shard));
                let slots = format!(
                    "{}-{}",
                    shard * width,
                    (shard * width + width - 1).min(16_383)
                );
                let (role, master, slots) = match member {
                    0 => ("master", "-", slots.as_str()),
                    _ => ("slave", master.as_str(), ""),
                };
                let address = name(shard, member);
                writeln!(
                    text,
                    "{id:040} {address}@1 {role}{flags} {master} 0 0 1 connected {slots}"
                )?;
            }
        }
        let survivors = |shard: usize, down: &[String]| -> Vec<usize> {
            let is_live = |&member: &usize| {
                shards[shard][member] != ",fail" && !down.contains(&name(shard, member))
            };
            (0..shards[shard].len()).filter(is_live).collect()
        };
        let shard_of = |key: &str| usize::from(redis_slot(key.as_bytes())) / width;
        let copies = |key: &str, down: &[String]| survivors(shard_of(key), down).len();
        let stops = |down: &[String]| {
            let masters = (0..shards.len()).filter(|&shard| survivors(shard, down).contains(&0));
            let is_uncovered = |shard: usize| {
                let is_passive =
                    |&member: &usize| member > 0 && shards[shard][member] == ",nofailover";
                survivors(shard, down).iter().all(is_passive)
            };
            2 * masters.count() <= shards.len() || (0..shards.len()).any(is_uncovered)
        };
        let topology = parse(&text)?;
        let pair = [name(0, 0), name(shards.len() - 1, 0)];
        check_disabling(&topology, &pair, stops(&pair) && !stops(&[]), copies);
        let Ok(analysis) = plan::failures(&topology, &Options::default()) else {
            prop_assert!(shards.iter().all(|members| members[0] == ",fail"));
            return Ok(());
        };
        let live = shards.iter().flatten().filter(|&&flags| flags != ",fail");
        check(&run(analysis), "node", live.count(), |down| {
            let unserved = if stops(down) { KEYS as usize } else { 0 };
            (
                stops(down),
                [count_keys(|key| copies(key, down) == 0), unserved, unserved],
            )
        });
        Ok(())
    };
    runner()
        .run(&vec(vec(flags, 1..4), 1..5), property)
        .unwrap();
}

#[test]
#[ignore = "slow"]
fn cassandra_headlines_follow_from_the_replicas() {
    // Each datacenter's replication factor, and its nodes' racks, failures and tokens.
    let node = (0..3_u8, prop::bool::weighted(0.15), any::<i64>());
    let datacenters = vec((1..5_usize, vec(node, 1..6)), 1..3);
    let property = |(datacenters, is_local): (Vec<(usize, Vec<_>)>, bool)| {
        let (mut text, mut failed, mut parsing) = (String::new(), Vec::new(), for_planner());
        for (datacenter, (factor, nodes)) in datacenters.iter().enumerate() {
            writeln!(text, "Datacenter: dc{datacenter}")?;
            parsing
                .datacenters
                .push((format!("dc{datacenter}"), *factor));
            for (node, &(rack, has_failed, token)) in nodes.iter().enumerate() {
                let (name, status) = (
                    format!("10.{datacenter}.0.{node}"),
                    if has_failed { "Down" } else { "Up" },
                );
                writeln!(text, "{name} r{rack} {status} Normal 1 KiB ? {token}")?;
                failed.extend(has_failed.then_some(name));
            }
        }
        parsing.key_type = "text".parse().ok();
        let topology = Topology::parse(text.as_bytes(), &parsing)?;
        let copies_in = |prefix: &str, key: &str, down: &[String]| {
            let owners = Location::new(&topology, key.as_bytes()).owners;
            let is_live = |node: &&String| !failed.contains(node) && !down.contains(node);
            owners
                .iter()
                .filter(is_live)
                .filter(|node| node.starts_with(prefix))
                .count()
        };
        check_disabling(&topology, &["10.0.0.0".into()], false, |key, down| {
            copies_in("", key, down)
        });
        let live = topology.nodes().len() - failed.len();
        prop_assume!(live > 0);
        let factors = datacenters.iter().map(|(factor, _)| *factor);
        let scopes: Vec<_> = if is_local {
            (0..)
                .map(|number| format!("10.{number}."))
                .zip(factors)
                .collect()
        } else {
            vec![(String::new(), factors.sum())]
        };
        let mut options = Options::default();
        options.local_quorum = is_local;
        let report = run(plan::failures(&topology, &options)?);
        prop_assert_eq!(&report.already_down, &failed);
        check(&report, "node", live, |down| {
            let short = |(prefix, factor): &(String, usize)| {
                count_keys(|key| copies_in(prefix, key, down) <= factor / 2)
            };
            let no_quorum = scopes.iter().map(short).max().unwrap();
            (
                false,
                [
                    count_keys(|key| copies_in("", key, down) == 0),
                    no_quorum,
                    no_quorum,
                ],
            )
        });
        Ok(())
    };
    runner()
        .run(&(datacenters, any::<bool>()), property)
        .unwrap();
}

#[test]
fn kafka_headlines_follow_from_the_in_sync_replicas() {
    // Whether each of a partition's three replicas is in sync.
    let partitions = vec(prop::array::uniform3(prop::bool::weighted(0.85)), 3..9);
    let property = |(partitions, minimum): (Vec<[bool; 3]>, usize)| {
        let replicas =
            |partition: usize| [0, 1, 2].map(|offset| ((partition + offset) % 5).to_string());
        let in_sync = |partition: usize| -> Vec<_> {
            let brokers = replicas(partition).into_iter().zip(partitions[partition]);
            brokers
                .filter_map(|(id, is_in_sync)| is_in_sync.then_some(id))
                .collect()
        };
        let mut text = format!(
            "Topic: t\tTopicId: x\tPartitionCount: {}\tReplicationFactor: 3\tConfigs: segment.ms=1,min.insync.replicas={minimum}\n",
            partitions.len()
        );
        for partition in 0..partitions.len() {
            let (all, live) = (replicas(partition).join(","), in_sync(partition));
            let leader = live.first().map_or("none", String::as_str);
            writeln!(
                text,
                "\tTopic: t\tPartition: {partition}\tLeader: {leader}\tReplicas: {all}\tIsr: {}\tElr: \tLastKnownElr: ",
                live.join(",")
            )?;
        }
        let topic = java_topic(&text);
        let report = run(plan::failures(&topic, &Options::default())?);
        let lagging = partitions
            .iter()
            .filter(|flags| flags.contains(&false) && flags.contains(&true))
            .count();
        let claim = format!("{lagging} of {} partitions", partitions.len());
        let text = sentences(&report.summary, &report.notes);
        prop_assert_eq!(text.contains(&claim), lagging > 0);
        let first = report.summary.split('.').next().unwrap();
        prop_assert_eq!(first.ends_with("offline"), partitions.contains(&[false; 3]));
        check(&report, "broker", 5, |down| {
            let survivors = |key: &str| {
                let brokers = in_sync(topic.owner(key.as_bytes()).unwrap());
                brokers.iter().filter(|id| !down.contains(id)).count()
            };
            (
                false,
                [1, minimum.min(3), 1].map(|needed| count_keys(|key| survivors(key) < needed)),
            )
        });
        Ok(())
    };
    runner().run(&(partitions, 1..5_usize), property).unwrap();
}

#[test]
fn kafka_elects_the_first_in_sync_replica_in_assignment_order() {
    let text = "Topic:t PartitionCount:1 ReplicationFactor:3 Configs:\n\
                Topic: t Partition: 0 Leader: 7 Replicas: 8,9,7,10 Isr: 7,10,9 Adding Replicas: 8 Removing Replicas:";
    let report = run(plan::failures(&java_topic(text), &Options::default()).unwrap());
    let leader = report
        .nodes
        .iter()
        .find(|outage| outage.name == "7")
        .unwrap();
    assert_eq!(leader.heirs[0].name, "9");

    let unassigned = parse("algorithm: kafka-java\nnodes: ['0', '1']").unwrap();
    let error = plan::failures(&unassigned, &Options::default()).unwrap_err();
    assert!(error.to_string().contains("kafka-topics --describe"));
}
