//! Crosses the flags and node attributes with the systems. Each must change the answer, or be
//! refused or noted by name.

use std::fs;

use serde_json::Value;

use super::{words, workspace};
use crate::support::Server;

/// A system's file, the flags that it needs, an existing node and a new one.
struct System(&'static str, &'static str, &'static str, &'static str);

#[rustfmt::skip]
const SYSTEMS: [System; 9] = [
    System("a:81\nb:81\nc:81\n", "", "b:81", "d:81"),
    System("p:\n distribution: ketama\n servers:\n - a:81:1\n - b:81:1\n", "", "b:81", "d:81"),
    System("upstream p { hash $http_key consistent; server a:81; server b:81; }", "", "b:81", "d:81"),
    System("backend p\n balance hdr(key)\n hash-type consistent\n server a a:81\n server b b:81\n", " --haproxy-version 2.6", "b", "d"),
    System(include_str!("../../../../../web/src/views/plan/examples/envoy.yaml"), "", "10.0.0.2", "192.0.2.9:81"),
    System("cluster p carbon_ch a b c;", "", "b", "d"),
    System(include_str!("../../../../ringlab-plan/vectors/planner/cluster-nodes.txt"), "", "192.0.2.2", "192.0.2.9:81"),
    System(include_str!("../../../../ringlab-plan/vectors/planner/ring.txt"), " --replicas east=2 --key-type text", "192.0.2.2", "192.0.2.9,rack=r1,token=77"),
    System(include_str!("../../../../ringlab-plan/vectors/questions/orders.txt"), " --partitioner java", "2", "9"),
];

/// Each flag, after the command that has it. `OLD` and `NEW` stand for the system's nodes.
const FLAGS: [&str; 33] = [
    "locate --system nodes",
    "locate --system kafka",
    "locate --pool other",
    "locate --replicas 3",
    "locate --algorithm rendezvous",
    "locate --virtual-nodes 3",
    "locate --partitioner sarama",
    "locate --key-type long",
    "locate --algorithms rendezvous",
    "locate --rate 5",
    "locate --rows 1",
    "locate --format json",
    "locate --skip-lines 2",
    "locate --header no",
    "locate --key-column hits",
    "plan --requests-column none",
    "plan --bytes-column hits --requests-column none",
    "plan --by requests",
    "plan --bandwidth 1kB/s",
    "plan --default-bytes 1kB",
    "plan --hot-keys 1",
    "plan --add NEW",
    "plan --remove OLD",
    "plan --reweight OLD=3",
    "plan --disable OLD",
    "plan --enable OLD",
    "plan --to-partitions 9",
    "balance --by keys",
    "balance --budget 0",
    "failures --read-quorum 3",
    "failures --write-quorum 3",
    "failures --datacenter west",
    "failures --pairs 0",
];

/// An address besides a name is tested apart, because it matters only to `failures`.
const ATTRIBUTES: [&str; 8] = [
    "name=other",
    "weight=3",
    "zone=z",
    "dc=z",
    "id=77",
    "tokens=16",
    "replica-of=OLD",
    "state=backup",
];

fn cli() -> Server {
    let rows = (1..=200).map(|n| format!("user:{n},{}\n", 1 + 400 / n));
    workspace(&[("keys", &format!("key,hits\n{}", rows.collect::<String>()))])
}

/// Returns the figures and the sentences of an answer, or the refusal.
fn run(cli: &Server, command: &str) -> Result<(Value, String), String> {
    let output = cli.run(&words(&format!("{command} --json")), b"");
    let text = |bytes| String::from_utf8(bytes).unwrap();
    if !output.status.success() {
        assert!(
            matches!(output.status.code(), Some(1 | 2)),
            "{command}: {output:?}"
        );
        return Err(text(output.stdout) + &text(output.stderr));
    }
    let mut figures: Value = text(output.stdout).parse().unwrap();
    let sentences = [figures["summary"].take(), figures["notes"].take()];
    // That a change was given, or a value echoed, is no effect.
    for echo in ["hasChange", "bandwidth"] {
        figures[echo] = Value::Null;
    }
    Ok((figures, format!("{sentences:?}")))
}

/// Returns a complaint unless `command` differs from `base`, is refused, or has a note with `name`.
fn ignored(cli: &Server, base: &(Value, String), command: &str, name: &str) -> Option<String> {
    let (figures, sentences) = run(cli, command).ok()?;
    let mentions = |text: &str| {
        let words = text.split(|char: char| !char.is_alphanumeric() && char != '-');
        words
            .filter(|word| word.trim_start_matches('-') == name)
            .count()
    };
    let is_noted =
        mentions(&sentences) > mentions(&base.1) || name == "budget" && mentions(&sentences) > 0;
    (figures == base.0 && !is_noted).then(|| command.to_owned())
}

#[test]
#[ignore = "nightly: runs many plans"]
fn no_system_ignores_a_flag_or_an_attribute() {
    let (cli, mut complaints) = (cli(), Vec::new());
    for (index, System(text, needed, old, new)) in SYSTEMS.into_iter().enumerate() {
        let file = format!("system-{index}");
        fs::write(cli.path(&file), text).unwrap();
        let complete = |command: &str| {
            let command = command.replace("OLD", old).replace("NEW", new);
            let needed = needed.split(" --").skip(1);
            let needed = needed.filter(|flag| !command.contains(words(flag)[0]));
            let needed = String::from_iter(needed.map(|flag| format!(" --{flag}")));
            format!("{command} --topology {file} --keys keys{needed}")
        };
        for group in FLAGS.chunk_by(|a, b| words(a)[0] == words(b)[0]) {
            let base = run(&cli, &complete(words(group[0])[0])).unwrap();
            // These two name the system that is detected anyway.
            let is_default = |flag: &str| [(0, FLAGS[0]), (8, FLAGS[1])].contains(&(index, flag));
            for flag in group.iter().filter(|flag| !is_default(flag)) {
                complaints.extend(ignored(&cli, &base, &complete(flag), &words(flag)[1][2..]));
            }
        }
        let base = run(&cli, &complete("plan --add NEW")).unwrap();
        for attribute in ATTRIBUTES {
            let (name, _) = attribute.split_once('=').unwrap();
            let command = complete(&format!("plan --add NEW,{attribute}"));
            complaints.extend(ignored(&cli, &base, &command, name));
        }
    }
    assert_eq!(complaints, [""; 0]);
}

#[test]
#[ignore = "nightly: runs many plans"]
fn no_algorithm_ignores_an_attribute_in_a_node_list() {
    let (cli, mut complaints) = (cli(), Vec::new());
    fs::write(cli.path("plain"), "a:81\nb:81\nc:81\n").unwrap();
    fs::write(cli.path("shared"), "a:81\nb:81\nc:81 address=a:82\n").unwrap();
    for algorithm in [
        "ring",
        "rendezvous",
        "jump",
        "nginx",
        "haproxy --haproxy-version 2.8",
        "dalli",
        "carbon_ch",
    ] {
        let command = |file: &str| {
            format!("locate --topology {file} --algorithm {algorithm} --replicas 2 --keys keys")
        };
        let base = run(&cli, &command("plain")).unwrap();
        let (failures, _) = run(&cli, &command("shared").replace("locate", "failures")).unwrap();
        assert_eq!(
            failures["hosts"].as_array().unwrap().len(),
            2,
            "{algorithm}"
        );
        for attribute in ATTRIBUTES.map(|attribute| attribute.replace("OLD", "a:81")) {
            let (name, _) = attribute.split_once('=').unwrap();
            let shared = if name == "zone" { &attribute } else { "" };
            fs::write(
                cli.path(name),
                format!("a:81\nb:81 {shared}\nc:81 {attribute}\n"),
            )
            .unwrap();
            complaints.extend(ignored(&cli, &base, &command(name), name));
        }
    }
    assert_eq!(complaints, [""; 0]);
}

#[test]
fn flags_without_their_input_are_refused_or_noted() {
    let cli = cli();
    cli.fails(
        &words("locate --system kafka --nodes 6 a"),
        1,
        "--partitions",
    );
    cli.fails(
        &words("locate --system redis --partitions 6 a"),
        1,
        "leave out --system",
    );
    cli.fails(
        &words("locate --system nginx --nodes 6 a"),
        1,
        "--algorithm nginx",
    );
    cli.ok(&words(
        "locate --system nginx --nodes 6 --algorithm nginx a",
    ));
    let flags = "--by requests --hot-keys 1 --default-bytes 1 --encoding utf-8 --decimal . --keep-totals \
         --rate 5 --backend-ca-cert ca.pem --backend-cert cert.pem --backend-key key.pem";
    let (_, notes) = run(&cli, &format!("plan --nodes 2 {flags}")).unwrap();
    for name in words(flags)
        .iter()
        .filter_map(|word| word.strip_prefix("--"))
    {
        assert!(
            notes.contains(&format!("option {name} ")) || notes.contains(&format!("--{name}")),
            "{name}: {notes}"
        );
    }
}

#[test]
#[ignore = "nightly: runs many plans"]
fn without_keys_every_system_gives_shares_of_the_hash_space() {
    let cli = workspace(&[]);
    for System(text, needed, old, _) in SYSTEMS {
        fs::write(cli.path("system"), text).unwrap();
        let command = format!("plan --topology system --remove {old} --by bytes{needed}");
        let report = cli.ok(&words(&command));
        assert!(report.contains("% of the hash space") || report.contains("No key changes"));
        let mut table = report
            .lines()
            .skip_while(|line| !line.contains("Keys before"));
        assert!(table.nth(1).unwrap().ends_with('%'), "{report}");
        assert!(!report.contains("Copies to make"), "{report}");
    }
}

#[test]
fn without_keys_a_redis_plan_counts_only_slots() {
    let cli = workspace(&[("system", SYSTEMS[6].0)]);
    let command = "plan --topology system --add 192.0.2.9:81 --commands script";
    let report = cli.ok(&words(command));
    assert!(
        report.contains("moves 25.0% of the hash space, in 4,096 slots."),
        "{report}"
    );
    let script = fs::read_to_string(cli.path("script")).unwrap();
    assert!(script.contains("\n# 1,365 slots\n"), "{script}");
    cli.fails(
        &words(&format!("{command} --moves moves")),
        1,
        "give --keys",
    );
}
