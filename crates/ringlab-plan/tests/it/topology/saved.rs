//! A serialized topology comes back with the same nodes, settings and owners.

use ringlab_plan::placement::registry;
use ringlab_plan::plan::Location;
use serde_json::Value;

use super::*;

#[track_caller]
fn check(topology: &Topology) {
    let json = serde_json::to_string(topology).unwrap();
    let restored: Topology = serde_json::from_str(&json).unwrap();
    assert_eq!(restored.nodes(), topology.nodes());
    assert_eq!(restored.description(), topology.description());
    assert_eq!(restored.hashed(), topology.hashed());
    for down in [&[][..], &[0]] {
        let [one, other] = [topology, &restored].map(|side| side.with_down(down).unwrap());
        for n in 0..30 {
            for key in [
                format!("{n}"),
                format!("192.0.2.{n}"),
                format!("sys.web{n}/{{a}}?id={n}"),
            ] {
                let key = key.as_bytes();
                assert_eq!(
                    Location::new(&one, key),
                    Location::new(&other, key),
                    "{json}"
                );
            }
        }
    }
}

#[test]
#[ignore = "slow"]
fn every_recorded_file_and_placement_survives() {
    let mut checked = 0;
    for folder in ["topologies", "planner", "reports"] {
        let folder = format!("{}/vectors/{folder}", env!("CARGO_MANIFEST_DIR"));
        for file in std::fs::read_dir(folder).unwrap() {
            let text = std::fs::read(file.unwrap().path()).unwrap();
            let mut options = recorded_release(&String::from_utf8_lossy(&text));
            options.all_topics = true;
            let needs_replicas =
                Topology::inspect(&text, None).is_ok_and(|file| file.needs_replicas);
            options.replicas = needs_replicas.then_some(2);
            options.simple_strategy = needs_replicas;
            if let Ok(topology) = Topology::parse(&text, &options) {
                check(&topology);
                checked += 1;
            }
        }
    }
    assert!(checked > 70, "{checked}");
    let relays: Value = fixture("c-relay-routes.json").parse().unwrap();
    for case in relays["cases"].as_array().unwrap() {
        check(&parse(case["config"].as_str().unwrap()).unwrap());
    }
    for placement in registry::all() {
        let list = format!("algorithm: {placement}\nnodes: ['0', '1', '2']");
        let mut options = for_planner();
        options.haproxy_version = "2.6".parse().ok().filter(|_| list.contains("haproxy"));
        check(&Topology::parse(list.as_bytes(), &options).unwrap());
    }
}

#[test]
fn a_changed_or_history_dependent_one_is_refused() {
    let saved = serde_json::to_string(&parse("cluster c carbon_ch a b;").unwrap()).unwrap();
    for (from, to, message) in [
        ("\"ringlabTopology\":1", "\"ringlabTopology\":2", "upgrade"),
        ("\"replicas\":1", "\"replicas\":4000000000", "replicas"),
        ("b:2003", "a:2003", "already exists"),
    ] {
        let error = serde_json::from_str::<Topology>(&saved.replace(from, to)).unwrap_err();
        assert!(error.to_string().contains(message), "{error}");
    }
    let mut anchor = parse("algorithm: anchor\nnodes: [a, b, c]").unwrap();
    anchor.apply(&[Edit::Remove("a".into())]).unwrap();
    assert!(serde_json::to_string(&anchor).is_err());
}
