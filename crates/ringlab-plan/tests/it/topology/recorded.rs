//! Comparisons with the answers of the real programs. See `vectors/README.md`.

use std::collections::BTreeMap;

use serde_json::{Value, from_str, from_value};

use super::*;

const REFUSED: [(&str, &str); 6] = [
    ("haproxy-use-server.cfg", "overrides the hash"),
    ("haproxy-misspelt-weight.cfg", "did you mean \"weight\""),
    ("nginx-misspelt-weight.conf", "did you mean \"weight=\""),
    (
        "nginx-missing-semicolon.conf",
        "line 3, column 12: expected \";\"",
    ),
    (
        "twemproxy-misspelt-setting.yml",
        "did you mean \"hash_tag\"",
    ),
    ("cassandra-cut-short.txt", "truncated"),
];

fn options(file: &str) -> ParseOptions {
    let mut options = recorded_release(&fixture(file));
    match file {
        "cassandra-two-datacenters.txt" => {
            options.datacenters = vec![("east".into(), 2), ("west".into(), 2)]
        }
        "cassandra-datacenter-with-space.txt" => options.datacenters = vec![("east".into(), 2)],
        _ if file.starts_with("cassandra") => {
            (options.replicas, options.simple_strategy) = (Some(2), true)
        }
        _ => {
            options.algorithm = file
                .split_once("-names")
                .map(|(name, _)| name.parse().unwrap())
        }
    }
    options
}

fn recorded_owners() -> BTreeMap<String, BTreeMap<String, String>> {
    let mut files: BTreeMap<String, _> = from_str(&fixture("owners.json")).unwrap();
    files.retain(|file, _| REFUSED.iter().all(|(refused, _)| refused != file));
    files
}

fn as_saved_or_pasted(text: &str) -> [Vec<u8>; 7] {
    let windows = format!("\u{feff}{}", text.replace('\n', " \r\n"));
    [
        text.trim_end().into(),
        windows.encode_utf16().flat_map(u16::to_le_bytes).collect(),
        windows.encode_utf16().flat_map(u16::to_be_bytes).collect(),
        windows.into(),
        text.replace('\n', "\r").into(),
        format!("\x1b[32mops@box:~\x1b[0m$ cat file\n{text}\n[root@box etc]#  \n").into(),
        format!("```\nPS C:\\> type file\nWarning: old client\n\n{text}\n```\n").into(),
    ]
}

#[test]
fn utf_16_needs_its_byte_order_mark() {
    let unmarked: Vec<_> = "a\nb\n".encode_utf16().flat_map(u16::to_le_bytes).collect();
    let error = Topology::parse(&unmarked, &ParseOptions::default()).unwrap_err();
    assert_eq!(
        error.to_string(),
        "line 1, column 2: found a zero byte: save the file as UTF-8, or as UTF-16 with a byte order mark"
    );
}

#[test]
fn owners_match_however_the_file_is_saved() {
    for (file, owners) in recorded_owners() {
        for (variant, bytes) in as_saved_or_pasted(&fixture(&file)).iter().enumerate() {
            let topology = Topology::parse(bytes, &options(&file))
                .unwrap_or_else(|error| panic!("{file}, variant {variant}: {error}"));
            for (key, expected) in &owners {
                assert_eq!(
                    owner(&topology, key),
                    expected,
                    "{file}, variant {variant}: {key}"
                );
            }
        }
    }
}

#[test]
fn layouts_agree_with_lookups() {
    for (file, owners) in recorded_owners() {
        let topology = Topology::parse(fixture(&file).as_bytes(), &options(&file)).unwrap();
        let ranges = topology.layout().unwrap().ranges;
        for key in owners.keys().map(String::as_bytes) {
            let position = topology.position(key).unwrap();
            let range = &ranges[ranges.partition_point(|range| range.last < position)];
            let is_down = topology.nodes()[range.owner.unwrap()].is_down;
            assert_eq!(range.owner == topology.owner(key), !is_down, "{file}");
        }
    }
}

#[test]
fn refuses_broken_files() {
    for (file, reason) in REFUSED {
        let error = parse(&fixture(file)).unwrap_err().to_string();
        assert!(error.contains(reason), "{file}: {error}");
    }
}

#[test]
fn truncated_output_never_gives_other_owners() {
    let is_checkable = |file: &str| {
        ["redis", "valkey", "nginx", "cassandra-random"]
            .iter()
            .any(|kind| file.starts_with(kind))
    };
    for (file, owners) in recorded_owners()
        .into_iter()
        .filter(|(file, _)| is_checkable(file))
    {
        let (text, mut options) = (fixture(&file), options(&file));
        options.system = file.split('-').next().unwrap().parse().ok();
        for length in (0..text.len()).step_by(13) {
            if let Ok(topology) = Topology::parse(&text.as_bytes()[..length], &options) {
                assert!(
                    owners
                        .iter()
                        .all(|(key, node)| owner(&topology, key) == node),
                    "{file} cut at {length}"
                );
            }
        }
    }
}

fn edit(topology: &Topology, step: &str) -> Option<Edit> {
    Some(match step.split_once(' ')? {
        ("add", node) => Edit::Add(topology.new_node(node).unwrap()),
        ("disable", name) => Edit::Disable(name.into()),
        ("remove", name) => Edit::Remove(name.into()),
        (_, change) => {
            let (name, weight) = change.split_once(' ').unwrap();
            Edit::Reweight(name.into(), weight.parse().unwrap())
        }
    })
}

#[test]
fn edits_match_editing_the_configuration() {
    let recording: Value = from_str(&fixture("edits.json")).unwrap();
    let mut differences = Vec::new();
    for case in recording["cases"].as_array().unwrap() {
        let keys: Vec<String> =
            from_value(recording["keys"][case["keys"].as_str().unwrap()].clone()).unwrap();
        let names = case["nodes"].as_array().unwrap();
        let digits = |topology: &Topology| -> String {
            let digit = |key| {
                names
                    .iter()
                    .position(|name| name == owner(topology, key))
                    .unwrap()
            };
            keys.iter().map(|key| digit(key).to_string()).collect()
        };
        let mut topology = parse(case["config"].as_str().unwrap()).unwrap();
        for (step, expected) in from_value::<Vec<(String, String)>>(case["steps"].clone()).unwrap()
        {
            let edit = edit(&topology, &step);
            if let Some(Edit::Disable(name)) = &edit {
                let outage = topology.with_down(&[topology.find(name).unwrap()]).unwrap();
                assert_eq!(digits(&outage), expected, "outage in {}", case["config"]);
            }
            topology.apply(edit.as_slice()).unwrap();
            if digits(&topology) != expected {
                differences.push(format!(
                    "{step} in {}:\n{}\n{expected}",
                    case["config"],
                    digits(&topology)
                ));
                break;
            }
        }
    }
    assert!(differences.is_empty(), "{}", differences.join("\n"));
}

#[test]
fn all_redis_forms_describe_the_same_cluster() {
    let forms: BTreeMap<String, String> = from_str(&fixture("redis-forms.json")).unwrap();
    let summary = |form: &str| {
        let topology = parse(&forms[form]).unwrap_or_else(|error| panic!("{form}: {error}"));
        let mut nodes = topology.nodes().to_vec();
        let masters: Vec<_> = topology
            .slots()
            .unwrap()
            .iter()
            .map(|master| nodes[usize::from(master.unwrap())].name.clone())
            .collect();
        nodes.sort_by_key(|node| node.name.clone());
        (nodes, masters)
    };
    let expected = summary("nodes.conf");
    assert_eq!(expected.0.len(), 6);
    for form in forms.keys() {
        assert!(summary(form) == expected, "{form}");
    }
}
