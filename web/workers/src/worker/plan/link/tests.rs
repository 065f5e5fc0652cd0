//! Tests of links to plans.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use ringlab_plan::placement::Topology;

use super::super::topology::{change, choices, default_to_text, open};
use super::*;
use crate::wire::plan::{Config, Question};

fn topology(config: &Config) -> Topology {
    open(config, &choices(config), &ClusterSpec::fresh(1)).unwrap()
}

fn share(text: &str, changes: Vec<Staged>) -> Result<SharedPlan, String> {
    let mut inputs = Inputs {
        changes,
        ..Inputs::default()
    };
    inputs.config.text = text.to_owned();
    inputs.config.haproxy_version = "3.0.11".to_owned();
    let fragment = encode(
        SharedPlan {
            inputs,
            tab: Question::Failures,
        },
        &ClusterSpec::fresh(1),
        "v3.run",
    )?;
    let (plan, run) = decode(&fragment).unwrap();
    assert_eq!(run, "v3.run");
    Ok(plan.unwrap())
}

#[test]
fn every_system_is_shared_without_the_pasted_text() {
    for text in [
        include_str!("../../../../../src/views/plan/examples/nginx.conf"),
        include_str!("../../../../../src/views/plan/examples/haproxy.cfg"),
        include_str!("../../../../../src/views/plan/examples/envoy.yaml"),
        include_str!("../../../../../src/views/plan/examples/twemproxy.yml"),
        include_str!("../../../../../src/views/plan/examples/redis.txt"),
        include_str!("../../../../../src/views/plan/examples/cassandra.txt"),
        include_str!("../../../../../src/views/plan/examples/nodes.csv"),
        "upstream a { server x:80 down; server y:80; server z:80 backup; hash $arg_id; }\nserver { auth_basic hunter2; }",
        "upstream a { hash $uri; server x:80; server y:80; server x:80; }",
        "upstream a { ip_hash; server 10.0.0.1; server 10.0.0.2 weight=3; }",
        "backend b\n balance source\n stats auth me:hunter2\n default-server weight 5\n server a 10.0.0.1:80 cookie hunter2\n server b 10.0.0.2:80 disabled",
        "backend b\n mode http\n balance url_param id # hunter2\n hash-type consistent djb2\n server a 10.0.0.1:80\n server b 10.0.0.2:80",
        "p:\n  redis_auth: hunter2\n  hash_tag: \"{}\"\n  distribution: modula\n  servers:\n   - 10.0.0.1:11211:1\n   - 10.0.0.2:6379:2",
        "Topic: t PartitionCount: 2 Configs: min.insync.replicas=2,password=hunter2\nTopic: t Partition: 0 Leader: 2 Replicas: 1,2 Isr: 1,2\nTopic: t Partition: 1 Leader: 1 Replicas: 1,2 Isr: 1,2",
        "[relay]\nRELAY_METHOD = consistent-hashing\nDESTINATIONS = 10.0.0.1:2004:a, 10.0.0.2:2004:b\nAMQP_PASSWORD = hunter2",
        "cluster c fnv1a_ch replication 2 10.0.0.1:2003=a 10.0.0.2:2003=b 10.0.0.3:2003=c ; # hunter2",
        "name,weight,password\na,1,hunter2\nb,2,hunter2",
        r#"{"algorithm": "jump", "nodes": ["a", "b", "c"]}"#,
    ] {
        let shared = share(text, Vec::new()).unwrap_or_else(|error| panic!("{error}\n{text}"));
        assert!(!format!("{shared:?}").contains("hunter2"), "{shared:?}");
        assert_eq!(share(&shared.inputs.config.text, Vec::new()), Ok(shared));
    }
}

#[test]
fn a_shared_topic_still_takes_a_partitioner() {
    let text = include_str!("../../../../../src/views/plan/examples/kafka.txt");
    let mut config = share(text, Vec::new()).unwrap().inputs.config;
    assert!(topology(&config).assumes_partitioner());
    config.algorithm = Some("kafka-sarama".to_owned());
    assert_eq!(topology(&config).name(), "kafka-sarama");
}

#[test]
fn an_added_server_is_shared_without_its_comment() {
    let add = |line: &str| vec![Staged::Add(line.to_owned())];
    for server in [r#"- "192.0.2.4:6379:1 cache-4""#, "server a:80;"] {
        for comment in ["  # auth hunter2", "#hunter2"] {
            let shared = share("a\nb", add(&format!("{server}{comment}"))).unwrap();
            assert_eq!(shared.inputs.changes, add(server));
        }
    }
}

#[test]
fn a_shared_backend_keeps_its_release() {
    let text = include_str!("../../../../../src/views/plan/examples/haproxy.cfg");
    let shared = topology(&share(text, Vec::new()).unwrap().inputs.config);
    assert!(shared.description().contains("early 3.x"));
}

#[test]
fn a_plan_from_before_a_question_existed_has_its_usual_answer() {
    let keys = ringlab_sim::internal::lab::words::keyspace();
    for text in [
        include_str!("../../../../../src/views/plan/examples/haproxy.cfg"),
        include_str!("../../../../../src/views/plan/examples/cassandra.txt"),
        "main\ndb-1\n",
    ] {
        let mut config: Config =
            serde_json::from_value(serde_json::json!({ "text": text })).unwrap();
        for is_saved in [true, false] {
            config.has_defaults = is_saved;
            let opened = open(&config, &choices(&config), &ClusterSpec::fresh(1));
            let is_settled = opened.is_ok_and(|mut topology| {
                default_to_text(&mut topology, &config, &keys).unwrap();
                !topology.assumes_text()
            });
            assert_eq!(is_settled, is_saved, "{text}");
        }
    }
}

#[test]
fn an_invalid_topology_is_not_shared() {
    let error = share("upstream a {", Vec::new()).unwrap_err();
    assert!(error.contains("correct the topology"));
}

#[test]
fn the_second_format_still_opens() {
    let fragment =
        include_str!("../../../../../../crates/dev/ringlab-compat/fixtures/link-plan2/link.txt");
    let Inputs {
        config, changes, ..
    } = decode(fragment.trim()).unwrap().0.unwrap().inputs;
    let topic = topology(&config);
    assert_eq!(topic.topics(), ["audit", "trips"]);
    assert!(!topic.assumes_partitioner());
    let after = change(&topic, &changes)
        .unwrap()
        .apply(&topic, &[])
        .unwrap();
    assert_eq!(after.nodes()[0].brokers.as_ref().unwrap().leader(), None);
}

#[test]
fn damaged_links_are_refused() {
    for fragment in ["plan1.", "plan1.AAAA.v3.x", "plan1.ä.v3.x"] {
        assert_eq!(decode(fragment), Err(LinkError::Broken), "{fragment}");
    }
}

#[test]
fn the_first_format_still_opens() {
    let fragment =
        include_str!("../../../../../../crates/dev/ringlab-compat/fixtures/link-plan1/link.txt");
    let (plan, run) = decode(fragment.trim()).unwrap();
    let SharedPlan { inputs, tab } = plan.unwrap();
    assert!(inputs.config.text.contains("- 10.0.0.6:11211:1 cache6"));
    assert_eq!(topology(&inputs.config).name(), "twemproxy");
    assert!(matches!(
        inputs.changes[..],
        [Staged::Add(_), Staged::Remove(_), Staged::Reweight(_, 2.0)]
    ));
    assert_eq!(tab, Question::Failures);
    assert_eq!(
        ringlab_sim::internal::lab::protocol::Link::from_fragment(run)
            .unwrap()
            .view,
        "plan"
    );
}

#[test]
fn the_third_format_still_opens() {
    let fragment =
        include_str!("../../../../../../crates/dev/ringlab-compat/fixtures/link-plan3/link.txt");
    let plan = decode(fragment.trim()).unwrap().0.unwrap();
    let Inputs {
        config, changes, ..
    } = &plan.inputs;
    assert_eq!(plan.inputs.machine_sizes().len(), changes.len());
    let pool = topology(config);
    change(&pool, changes).unwrap().apply(&pool, &[]).unwrap();
    assert!(pack_plan(&plan).unwrap().starts_with("plan3."));
}

#[test]
fn an_address_has_a_prefix_for_a_valid_plan_that_is_not_empty() {
    let prefix = |text: &str| {
        let mut plan = SharedPlan::default();
        plan.inputs.config.text = text.to_owned();
        encode_prefix(plan, &ClusterSpec::fresh(1))
    };
    assert_eq!(prefix(""), Some(Ok(String::new())));
    assert_eq!(prefix("upstream a {"), None);
    let prefix = prefix("a\nb").unwrap().unwrap();
    assert_eq!(prefix_of(&format!("{prefix}v9.run.keys")), prefix);
    assert_eq!(prefix_of("v9.run.keys"), "");
}
