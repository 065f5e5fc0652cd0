//! What each system hashes, against the answers of the real programs.

use ringlab_plan::placement::topology::Unhashed;
use serde_json::{Value, from_str, from_value};

use super::*;

#[test]
fn proxies_hash_the_same_part_of_a_request() {
    let mut differences = Vec::new();
    for case in from_str::<Vec<Value>>(&fixture("requests.json")).unwrap() {
        let topology = parse(case["config"].as_str().unwrap())
            .unwrap_or_else(|error| panic!("{}: {error}", case["name"]));
        let digit = |key: String| match topology.owner(key.as_bytes()) {
            Some(node) => node.to_string(),
            None if topology.unhashed(key.as_bytes()) == Some(Unhashed::Absent) => "-".to_owned(),
            None => "?".to_owned(),
        };
        let owners: String = from_value::<Vec<String>>(case["keys"].clone())
            .unwrap()
            .into_iter()
            .map(digit)
            .collect();
        if owners != case["owners"] {
            differences.push(format!("{}\n{owners:?}\n{}", case["name"], case["owners"]));
        }
    }
    assert!(differences.is_empty(), "{}", differences.join("\n"));
}

#[test]
fn typed_keys_get_the_drivers_tokens() {
    for line in fixture("cassandra-key-types.tsv").lines() {
        let [key_type, key, token] = line.split('\t').collect::<Vec<_>>()[..] else {
            panic!("{line}")
        };
        let mut options = for_planner();
        (options.replicas, options.key_type) = (Some(1), Some(key_type.parse().unwrap()));
        let ring = Topology::parse(
            b"Datacenter: a\n10.0.0.1 r1 Up Normal 1 KiB ? 42\n",
            &options,
        )
        .unwrap();
        let position = token.parse::<i64>().unwrap().cast_unsigned() ^ (1 << 63);
        assert_eq!(ring.position(key.as_bytes()), Some(position), "{line}");
        assert_eq!(ring.owner(b"words").is_some(), key_type == "text", "{line}");
    }
}

#[test]
fn graphite_configurations_give_the_relays_replicas() {
    let read = |name: &str| fixture(&format!("../systems/{name}.txt"));
    for (name, template) in [
        (
            "carbon_ch-diverse",
            "[cache]\nUSER =\n[relay]\nRELAY_METHOD = consistent-hashing\nREPLICATION_FACTOR = 3\nDESTINATIONS = @\n",
        ),
        (
            "fnv1a_ch-instances",
            "RELAY_METHOD=consistent-hashing\nROUTER_HASH_TYPE=fnv1a_ch\nREPLICATION_FACTOR=2\nDIVERSE_REPLICAS=False\nDESTINATIONS=@",
        ),
        (
            "c-relay-carbon_ch-instances",
            "cluster c # main\n carbon_ch replication 2\n @\n ;\nmatch * send to c;",
        ),
    ] {
        let recording = read(name);
        let names: Vec<_> = recording
            .lines()
            .filter_map(|line| line.strip_prefix("node ")?.split(' ').next())
            .collect();
        let list = if name.starts_with("c-relay") {
            names
                .join(" proto tcp ")
                .replace(":a", "=a")
                .replace(":b", "=b")
        } else {
            names.join(", ")
        };
        let topology = parse(&template.replace('@', &list)).unwrap();
        let mut digits = recording.lines().skip(names.len() + 2).flat_map(str::bytes);
        for key in read("keys").lines() {
            let mut owners = [0; 4];
            let found = topology.owners(key.as_bytes(), &mut owners);
            let all = b"0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz";
            let recorded: Vec<_> = digits.by_ref().take(topology.replicas()).collect();
            // This recording is of the relay's test mode, which does not cleanse names.
            let is_clean = |part: &str| {
                !part.is_empty()
                    && part
                        .chars()
                        .all(|c| c.is_alphanumeric() || "-_:#".contains(c))
            };
            if name.starts_with("c-relay") && !key.split('.').all(is_clean) {
                continue;
            }
            assert!(
                owners[..found].iter().map(|&node| all[node]).eq(recorded),
                "{name}: {key}"
            );
        }
    }
}

#[test]
fn configurations_are_read_inside_manifests() {
    let read = |name: &str| fixture(&format!("../planner/{name}"));
    let (plain, manifest) = (read("nutcracker.yml"), read("nutcracker-configmap.yaml"));
    for text in [
        format!("kind: Service\n---\n{manifest}"),
        format!(
            "replicaCount: 2\nconfig:\n  {}",
            plain.replace('\n', "\n  ")
        ),
        serde_json::json!({ "kind": "ConfigMap", "data": { "a.yml": plain } }).to_string(),
    ] {
        assert_eq!(
            parse(&text).unwrap().nodes(),
            parse(&plain).unwrap().nodes(),
            "{text}"
        );
    }
    let error = parse(&manifest.replace("murmur", "mumble"))
        .unwrap_err()
        .to_string();
    assert!(error.starts_with("line 9,"), "{error}");
    assert_eq!(
        parse(&read("envoy-config-dump.json"))
            .unwrap()
            .nodes()
            .len(),
        3
    );
}
