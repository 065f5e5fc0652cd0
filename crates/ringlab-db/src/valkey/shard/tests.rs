use redis::InfoDict;

use super::*;

const A: &str = "ip=a,port=1,state=online,offset=9,lag=0";
const B: &str = "ip=b,port=1,state=online,offset=9,lag=0";
const MINIMUM: &str = "min_slaves_good_slaves:1";

/// Returns what the server `id` reports at offset 9, with further `fields` of `INFO`.
fn report(id: &str, replicas: &[&str], fields: &str) -> Report {
    let mut info = format!("run_id:{id}\nconnected_slaves:{}\n", replicas.len());
    for (index, replica) in replicas.iter().enumerate() {
        info += &format!("slave{index}:{replica}\n");
    }
    let info = InfoDict::new(&(info + fields));
    let server = Identity::from_info(&info);
    Report {
        refuses_writes: server.lacks_all_replicas(),
        server,
        replicas: Replica::all_in(&info),
        offset: 9,
        replicas_max: Some(2),
        majority_seen_at: None,
    }
}

/// Repeats a report for longer than writes wait for a replica.
fn settle(shard: &mut Shard, replicas: &[&str], fields: &str) {
    for _ in 0..6 {
        let mut report = report("old", replicas, fields);
        report.server.described_at = shard.server.described_at + Duration::from_secs(1);
        shard.update(report);
    }
}

fn dropped(shard: &Shard) -> Vec<String> {
    let describe = |(address, fault)| format!("{address} {fault}");
    shard.dropped_replicas().map(describe).collect()
}

#[test]
fn a_new_gateway_waits_for_an_unseen_replica_unless_the_shard_is_whole() {
    let required = |replicas, fields| {
        Shard::new(report("old", replicas, fields))
            .counts()
            .required
    };
    assert_eq!(required(&[A, B], MINIMUM), 2);
    assert_eq!(required(&[A], MINIMUM), 2);
    assert_eq!(required(&[], "min_slaves_good_slaves:0"), 1);
    assert_eq!(required(&[], ""), 0);
    assert_eq!(required(&[], "cluster_enabled:1"), 2);
}

#[test]
fn backups_and_migrations_are_not_replicas() {
    let backup = "ip=a,port=0,state=online,offset=9,lag=0";
    let second_channel = "ip=a,port=1,state=wait_bgsave,offset=0,lag=0,type=rdb-channel";
    let shard = Shard::new(report("old", &[backup, second_channel, ""], ""));
    assert_eq!((shard.counts().required, dropped(&shard).len()), (0, 0));
}

#[test]
fn a_replica_is_named_once_writes_go_on_without_it() {
    let mut shard = Shard::new(report("old", &[A, B], MINIMUM));
    shard.update(report("old", &[A], MINIMUM));
    assert!(dropped(&shard).is_empty());
    settle(&mut shard, &[A], MINIMUM);
    assert_eq!(dropped(&shard), ["b:1 has disconnected"]);
    let copying = "ip=b,port=1,state=wait_bgsave,offset=0,lag=0";
    settle(&mut shard, &[A, copying], MINIMUM);
    assert_eq!(dropped(&shard), ["b:1 is still copying the data"]);
    let lagging = "ip=b,port=1,state=online,offset=8,lag=0";
    settle(&mut shard, &[A, lagging], MINIMUM);
    assert_eq!(dropped(&shard), ["b:1 is behind or does not answer"]);
    assert_eq!(shard.counts().required, 1);

    settle(&mut shard, &[A, &B.replace("=b", "=c")], MINIMUM);
    assert_eq!((shard.counts().required, dropped(&shard).len()), (2, 0));
}

#[test]
fn only_a_primary_that_has_had_replicas_may_have_been_replaced() {
    let alone = |id| report(id, &[], "min_slaves_good_slaves:0");
    let mut shard = Shard::new(report("old", &[], ""));
    shard.update(alone("old"));
    assert!(!shard.may_be_replaced(&alone("old").server));

    settle(&mut shard, &[A], MINIMUM);
    assert!(!shard.may_be_replaced(&alone("old").server));
    assert!(shard.may_be_replaced(&alone("restarted").server));
    shard.update(alone("old"));
    assert!(shard.may_be_replaced(&alone("old").server));
}

#[test]
fn removing_the_minimum_lets_a_primary_write_alone() {
    let mut shard = Shard::new(report("old", &[A, B], MINIMUM));
    settle(&mut shard, &[], "min_slaves_good_slaves:0");
    assert_eq!(shard.counts().required, 2);
    shard.update(report("old", &[], ""));
    assert_eq!(shard.counts().required, 0);
}

#[test]
fn a_promoted_replica_needs_a_replica_of_its_own() {
    let mut shard = Shard::new(report("new", &[], "role:slave"));
    shard.update(report("new", &[], ""));
    assert_eq!(shard.counts().required, 1);
}
