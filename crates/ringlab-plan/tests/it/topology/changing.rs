//! Dumps that were taken while the cluster was changing.

use ringlab_plan::placement::topology::Role;
use ringlab_plan::plan::{self, Change, Options};

use super::headlines::{run, sentences};
use super::*;

fn topic(partition: &str) -> Topology {
    let heading =
        "Topic: t\tPartitionCount: 1\tReplicationFactor: 3\tConfigs: min.insync.replicas=2";
    java_topic(&format!(
        "{heading}\n\tTopic: t\tPartition: 0\tLeader: 1\t{partition}\n"
    ))
}

fn names(topology: &Topology) -> Vec<&str> {
    let nodes = topology.nodes().iter();
    nodes.map(|node| node.name.as_str()).collect()
}

#[test]
fn kafka_does_not_count_new_replicas_in_the_replication_factor() {
    for (replicas, in_sync, adding, removing, is_under_replicated, copies) in [
        ("1,2,4,3", "1,2,3", "4", "3", false, 3),
        ("1,2,4,3", "1,2", "4", "3", true, 3),
        ("1,2,4,3", "1,2,4", "4", "3", false, 3),
        ("4,5,6,1,2,3", "1,2,3,4", "4,5,6", "1,2,3", false, 4),
        ("1,2,3", "1,2", "3", "", false, 2),
        ("1,2,3", "1,2", "", "3", true, 3),
        ("1,2", "1", "2", "", false, 2),
    ] {
        let partition = format!(
            "Replicas: {replicas}\tIsr: {in_sync}\tAdding Replicas: {adding}\tRemoving Replicas: {removing}\tElr: N/A"
        );
        let report = run(plan::failures(&topic(&partition), &Options::default()).unwrap());
        let text = sentences(&report.summary, &report.notes);
        assert!(text.contains("Partition 0 is being reassigned"), "{text}");
        let found = (text.contains("under-replicated"), report.copies);
        assert_eq!(found, (is_under_replicated, copies), "{partition}");
    }
}

#[test]
fn the_end_of_a_reassignment_is_no_loss() {
    let during =
        topic("Replicas: 1,4,5,2,3\tIsr: 1,2,3,4\tAdding Replicas: 4,5\tRemoving Replicas: 2,3");
    let change = Change::To(topic("Replicas: 1,4,5\tIsr: 1,4,5").into());
    let plan = run(plan::plan(&during, &change, &Options::default()).unwrap());
    assert_eq!(plan.degraded.keys, 0);
    assert!(sentences(&plan.summary, &plan.notes).contains("have to copy partition 0"));
}

#[test]
fn redis_nodes_are_read_during_a_failover_and_a_migration() {
    let cluster = parse(
        &"A 10.0.0.1:1@2 myself,master - 0 0 5 connected 0-8000 [7->-B] [9000-<-B]\n\
          B 10.0.0.2:1@2 master - 0 0 2 connected 8001-16383\n\
          C 10.0.0.3:1@2 slave A 0 0 5 connected\n\
          D 10.0.0.4:1@2 slave C 0 0 1 connected\n\
          E 10.0.0.5:1@2 slave,fail B 0 0 2 disconnected\n\
          F 10.0.0.5:1@2 slave B 0 0 2 connected\n\
          G 10.0.0.6:1@2 master,fail - 0 0 1 disconnected\n\
          H 10.0.0.7:1@2 handshake - 0 0 0 disconnected\n"
            .chars()
            .map(|char| match char {
                'A'..='H' => (char as u8 - b'A').to_string().repeat(40),
                other => other.to_string(),
            })
            .collect::<String>(),
    )
    .unwrap();
    let hosts = [1, 3, 4, 2, 5].map(|host| format!("10.0.0.{host}:1"));
    assert_eq!(names(&cluster), hosts);
    let of = hosts[0].clone();
    assert_eq!(cluster.nodes()[2].role, Role::Replica { of });
    assert!(cluster.nodes().iter().all(|node| !node.has_failed));
    let slots = cluster.slots().unwrap();
    assert_eq!([slots[7], slots[9_000]], [Some(0), Some(3)]);
    let warnings = cluster.warnings().concat();
    assert!(warnings.contains("owners: 7, 9000;") && warnings.contains("failed node 10.0.0.6:1"));
}

#[test]
fn cassandra_nodes_own_their_tokens_until_a_change_ends() {
    let mut options = for_planner();
    (options.replicas, options.simple_strategy) = (Some(1), true);
    let text = "Datacenter: a\n\
                10.0.0.1 r Up   Normal  1 KiB ? 1\n\
                10.0.0.2 r Up   Joining ?     ? 2\n\
                10.0.0.3 r Down Leaving 1 KiB ? 3\n\
                10.0.0.4 r Up   Moving  1 KiB ? 4\n";
    let ring = Topology::parse(text.as_bytes(), &options).unwrap();
    assert_eq!(names(&ring), ["10.0.0.1", "10.0.0.3", "10.0.0.4"]);
    assert!(ring.nodes()[1].has_failed);
    for state in [
        "2 is still joining",
        "3 is leaving",
        "3 has failed",
        "4 is moving",
    ] {
        assert!(ring.warnings().concat().contains(state), "{state}");
    }
}

#[test]
fn envoy_hashes_as_its_active_listener_does() {
    let listener = |header| {
        format!(
            "{{ listener: {{ routes: [{{ match: {{}}, route: {{ cluster: p, \
             hash_policy: [{{ header: {{ header_name: {header} }} }}] }} }}] }} }}"
        )
    };
    let [old, active, new] = ["x-old", "x-active", "x-new"].map(listener);
    let dump = format!(
        "configs:\n\
         - dynamic_listeners: [{{ draining_state: {old}, active_state: {active}, warming_state: {new} }}]\n\
         - name: p\n  lb_policy: MAGLEV\n  load_assignment: {{ endpoints: [{{ lb_endpoints: [{{ endpoint: \
         {{ address: {{ socket_address: {{ address: 10.0.0.1, port_value: 80 }} }} }} }}] }}] }}\n"
    );
    let hashed = parse(&dump).unwrap().hashed().description;
    assert!(hashed.contains("x-active"), "{hashed}");
}
