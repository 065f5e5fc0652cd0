//! Lessons on how a replica catches up with the writes it missed.

use ringlab::ring::NodeId;
use ringlab::store::protocol::merkle::FAN_OUT;
use ringlab_sim::engine::protocol::{Answer, Command, Setting, User};

use super::sandbox::{Sandbox, Setup, crash_label, numbered_key};
use super::script::{Answered, Script};
use crate::ui::numbers::count;
use crate::ui::text::plural;
use crate::wire::learn::{Item, Mark, NodeContents, Picture, node_name};

const FRUIT: [&str; 6] = ["cherry", "fig", "grape", "kiwi", "lemon", "plum"];
const MERKLE_KEYS: u64 = 10_000;
const LEAVES: u32 = 256;

pub(super) fn hinted_handoff(script: &mut Script) -> Answered {
    let cluster = &mut Sandbox::new(&Setup {
        nodes: 5,
        virtual_nodes: 16,
        settings: &[(Setting::Strictness, 1)],
        keys: 0,
    });
    let nodes = cluster.nodes();
    script.show(
        format!(
            "{} nodes are running, and nothing is stored yet.",
            nodes.len()
        ),
        [contents(cluster, &[], nodes[0])],
    );

    let down = script.choose(
        "Every key belongs on three of these nodes. Take one down before the writes arrive.",
        &nodes[..3],
        crash_label,
    )?;
    let name = node_name(down);
    cluster.crash(down);
    script.show(format!("{name} is down."), [contents(cluster, &[], down)]);

    script.wait("This cluster uses sloppy quorums: if a replica does not answer, the next node on the ring stands in for it.", "Write six keys")?;
    let answers = FRUIT.map(|key| cluster.put(User::Ada, key, "ripe"));
    let stored = answers
        .iter()
        .filter(|answer| matches!(answer, Answer::Stored { .. }))
        .count();
    let hints = cluster.details(down).hints_waiting;
    let result = format!(
        "{stored} of {} writes succeeded. Other nodes hold {} for {name}.",
        FRUIT.len(),
        plural(hints, "hint", "hints")
    );
    script.show(result, [contents(cluster, &FRUIT, down)]);

    script.wait("Each missing key has a hint elsewhere: a copy labelled with the node it was meant for. Its holder keeps trying to deliver it.", &format!("Restart {name}"))?;
    cluster.restart(down);
    cluster.run_until(|cluster| cluster.details(down).hints_waiting == 0);
    let copies = FRUIT.iter().flat_map(|key| cluster.copies(key));
    let received = copies
        .filter(|copy| copy.node == down && !copy.is_stale)
        .count();
    let left = cluster.details(down).hints_waiting;
    let result = format!(
        "{name} received the {} it missed, leaving {}.",
        plural(received as u64, "key", "keys"),
        plural(left, "hint", "hints")
    );
    script.show(result, [contents(cluster, &FRUIT, down)]);
    Ok(())
}

/// Lists each node's copies of `keys`. All hints are for `down`, the only node that failed.
fn contents(cluster: &mut Sandbox, keys: &[&str], down: NodeId) -> Picture {
    let copies: Vec<_> = keys.iter().map(|&key| (key, cluster.copies(key))).collect();
    let nodes = cluster.rows().into_iter().map(|row| {
        let items = copies.iter().filter_map(|(key, copies)| {
            let copy = copies.iter().find(|copy| copy.node == row.id)?;
            let mark = if copy.is_hint {
                Some(Mark::HintFor(down))
            } else {
                copy.versions.is_empty().then_some(Mark::Missing)
            };
            Some(Item {
                text: (*key).to_owned(),
                mark,
            })
        });
        NodeContents {
            node: row.id,
            condition: row.condition,
            items: items.collect(),
        }
    });
    Picture::Contents {
        title: "Keys on each node".to_owned(),
        nodes: nodes.collect(),
    }
}

pub(super) fn merkle_repair(script: &mut Script) -> Answered {
    const BEHIND: NodeId = NodeId(2);
    let settings = &[
        (Setting::N, 2),
        (Setting::R, 1),
        (Setting::W, 1),
        (Setting::BucketCount, LEAVES.into()),
        (Setting::AntiEntropyInterval, 10_000),
    ];
    let cluster = &mut Sandbox::new(&Setup {
        nodes: 2,
        virtual_nodes: 1,
        settings,
        keys: MERKLE_KEYS,
    });
    let show = |script: &mut Script, cluster: &mut Sandbox, event: String| {
        let differing = cluster.differing_leaves(BEHIND);
        let state = match differing.len() {
            0 => "The trees match.".to_owned(),
            leaves => format!("The trees differ in {leaves} of {LEAVES} leaves."),
        };
        script.show(
            format!("{event} {state}"),
            [Picture::Tree {
                leaves: LEAVES,
                fan_out: FAN_OUT,
                differing,
            }],
        );
    };
    let (name, total) = (node_name(BEHIND), count(MERKLE_KEYS));
    show(
        script,
        cluster,
        format!("Two replicas hold the same {total} keys."),
    );

    script.wait("Each replica keeps a tree of hashes. A leaf covers a slice of the keys, a branch covers its leaves, and the root covers everything.", &crash_label(BEHIND))?;
    cluster.crash(BEHIND);
    show(script, cluster, format!("{name} is down."));

    let writes = script.choose("Change a few keys on the other replica. This cluster keeps no hints, so nothing records what was missed.", &[3, 20], |writes| format!("Change {writes} keys"))?;
    for key in (0..writes).map(numbered_key) {
        cluster.put(User::Ada, &key, "changed");
    }
    show(script, cluster, format!("{name} missed {writes} writes."));

    script.wait("A changed key changes every hash above it. Repair starts at the root and follows only the hashes that differ.", &format!("Restart {name} and repair"))?;
    cluster.restart(BEHIND);
    cluster.apply(Command::Set(vec![(Setting::AntiEntropy, 1)]));
    cluster.run_until(|cluster| {
        cluster
            .details(BEHIND)
            .exchanges
            .iter()
            .any(|exchange| exchange.completed)
    });
    let exchanges = cluster.details(BEHIND).exchanges;
    let hashes: u64 = exchanges.iter().map(|exchange| exchange.digests).sum();
    let copied: u64 = exchanges.iter().map(|exchange| exchange.received).sum();
    show(
        script,
        cluster,
        format!("Repair compared {hashes} tree hashes and copied {copied} of {total} keys."),
    );
    Ok(())
}
