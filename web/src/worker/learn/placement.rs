//! Lessons on where keys go. Each key has a single copy.

use ringlab::ring::NodeId;
use ringlab::ring::hash::token;
use ringlab_sim::engine::protocol::{Command, Condition, Request, User};
use ringlab_sim::lab::protocol::Workload;

use super::sandbox::{Sandbox, Setup, TICK, numbered_key};
use super::script::{Answered, Script};
use crate::ui::numbers::{count, factor, ratio};
use crate::ui::text::plural;
use crate::wire::learn::{Item, Mark, NodeContents, Picture, node_name};
use crate::worker::start::ONE_COPY;

const FRUIT: [&str; 12] = [
    "banana", "cherry", "date", "fig", "grape", "guava", "kiwi", "lemon", "lime", "mango", "olive",
    "plum",
];
const READS: u64 = 400;
const HOT_KEY: &str = "video";

type Counts = Vec<(NodeId, u64)>;

pub(super) fn modulo_and_ring(script: &mut Script) -> Answered {
    let mut cluster = Sandbox::new(&Setup {
        nodes: 3,
        virtual_nodes: 1,
        settings: ONE_COPY,
        keys: 0,
    });
    for key in FRUIT {
        cluster.put(User::Ada, key, "ripe");
    }
    let mut keys = Placements::default();
    let pictures = keys.update(&mut cluster);
    script.show(
        format!(
            "The same {} keys are placed on {} nodes in two ways.",
            FRUIT.len(),
            cluster.nodes().len()
        ),
        pictures,
    );

    script.wait("Modulo divides a key’s hash by the number of nodes, and the remainder picks the node. On a ring, each node owns an arc of hashes. Which moves fewer keys when a node joins?", "Add a fourth node")?;
    cluster.add_nodes(1);
    let pictures = keys.update(&mut cluster);
    script.show(keys.comparison(), pictures);

    let leaving = script.choose("A new divisor changes most remainders, so keys move even between the old nodes. On the ring, the new node took part of one arc. Now take a node away.", &cluster.nodes()[..3], |node| format!("Remove {}", node_name(node)))?;
    cluster.complete(Command::Remove(vec![leaving]));
    let pictures = keys.update(&mut cluster);
    script.show(
        format!("{} left. {}", node_name(leaving), keys.comparison()),
        pictures,
    );
    Ok(())
}

struct PlacedKey {
    name: String,
    owner: NodeId,
    moved_from: Option<NodeId>,
}

/// The same keys under both schemes.
#[derive(Default)]
struct Placements {
    modulo: Vec<PlacedKey>,
    ring: Vec<PlacedKey>,
}

impl Placements {
    fn update(&mut self, cluster: &mut Sandbox) -> [Picture; 2] {
        let nodes = cluster.nodes();
        self.modulo = place(&self.modulo, |key| {
            nodes[(token(key.as_bytes()).0 % nodes.len() as u64) as usize]
        });
        self.ring = place(&self.ring, |key| cluster.copies(key)[0].node);
        let contents = nodes.iter().map(|&node| {
            let keys = self.modulo.iter().filter(|key| key.owner == node);
            let items = keys.map(|key| Item {
                text: key.name.clone(),
                mark: key.moved_from.map(Mark::MovedFrom),
            });
            NodeContents {
                node,
                condition: Condition::Well,
                items: items.collect(),
            }
        });
        [
            Picture::Contents {
                title: format!("Modulo: hash mod {}", nodes.len()),
                nodes: contents.collect(),
            },
            Picture::Ring {
                title: "Ring: one arc per node".to_owned(),
                placement: cluster.placement(),
            },
        ]
    }

    fn comparison(&self) -> String {
        format!(
            "Modulo moved {} of {} keys. The ring moved {}.",
            moved(&self.modulo),
            FRUIT.len(),
            moved(&self.ring)
        )
    }
}

fn place(before: &[PlacedKey], mut owner_of: impl FnMut(&str) -> NodeId) -> Vec<PlacedKey> {
    let keys = FRUIT.into_iter().enumerate().map(|(index, key)| {
        let owner = owner_of(key);
        let previous = before.get(index).map(|key| key.owner);
        PlacedKey {
            name: key.to_owned(),
            owner,
            moved_from: previous.filter(|&node| node != owner),
        }
    });
    keys.collect()
}

fn moved(keys: &[PlacedKey]) -> usize {
    keys.iter().filter(|key| key.moved_from.is_some()).count()
}

pub(super) fn virtual_nodes(script: &mut Script) -> Answered {
    let mut cluster = Sandbox::new(&Setup {
        nodes: 5,
        virtual_nodes: 1,
        settings: ONE_COPY,
        keys: 10_000,
    });
    let mut counts = show_balance(script, &mut cluster, Counts::new());
    for (text, options) in [
        (
            "Each node’s arc ends at a point chosen by a hash, so some arcs are far longer than others. Give each node several points, called virtual nodes.",
            [16, 8],
        ),
        (
            "A node’s long and short arcs begin to cancel out, but luck still matters. Try many more.",
            [256, 1_024],
        ),
    ] {
        let points = script.choose(text, &options, |points: u32| {
            format!("Use {} points", count(points.into()))
        })?;
        cluster.complete(Command::VirtualNodes(points));
        counts = show_balance(script, &mut cluster, counts);
    }
    Ok(())
}

fn show_balance(script: &mut Script, cluster: &mut Sandbox, before: Counts) -> Counts {
    let rows = cluster.rows();
    let counts: Counts = rows.iter().map(|row| (row.id, row.held.keys)).collect();
    let each = plural(rows[0].virtual_nodes.into(), "point", "points");
    script.show(
        format!("With {each} per node, {}.", busiest(&counts, "keys")),
        [
            Picture::Ring {
                title: "Who owns the ring".to_owned(),
                placement: cluster.placement(),
            },
            Picture::Bars {
                title: "Keys per node".to_owned(),
                counts: counts.clone(),
                before,
            },
        ],
    );
    counts
}

fn busiest(counts: &Counts, unit: &str) -> String {
    let values = counts.iter().map(|&(_, value)| value);
    let (total, most) = (values.clone().sum(), values.max().unwrap_or(0));
    let excess = factor(ratio(most * counts.len() as u64, total));
    format!(
        "the busiest node gets {} of {} {unit}, {excess} its fair share",
        count(most),
        count(total)
    )
}

pub(super) fn hot_key(script: &mut Script) -> Answered {
    let mut cluster = Sandbox::new(&Setup {
        nodes: 4,
        virtual_nodes: 64,
        settings: ONE_COPY,
        keys: READS,
    });
    let mut before = Counts::new();
    let mut show = |script: &mut Script, situation: &str, counts: Counts| {
        let result = format!("With {situation}, {}.", busiest(&counts, "reads"));
        let before = std::mem::replace(&mut before, counts.clone());
        script.show(
            result,
            [Picture::Bars {
                title: "Reads per node".to_owned(),
                counts,
                before,
            }],
        );
    };
    show(
        script,
        "equally popular keys",
        send_reads(&mut cluster, &[]),
    );

    script.wait("Every key was read once, so the work is spread as evenly as the keys. Now one key, “video”, becomes popular.", "Send half the reads to one key")?;
    let hot = [HOT_KEY.to_owned()];
    cluster.put(User::Ada, HOT_KEY, "cats");
    show(script, "one hot key", send_reads(&mut cluster, &hot));

    script.wait(
        "One node is doing most of the work. Will more machines help it?",
        "Double the cluster",
    )?;
    cluster.add_nodes(4);
    show(script, "twice the nodes", send_reads(&mut cluster, &hot));

    let copies = script.choose("One key has one hash, so its reads still go to one node. Store the value as “video#0”, “video#1” and so on, and read those in turn.", &[32, 4], |copies| format!("Split it into {copies} keys"))?;
    let split: Vec<_> = (0..copies)
        .map(|copy| format!("{HOT_KEY}#{copy}"))
        .collect();
    for key in &split {
        cluster.put(User::Ada, key, "cats");
    }
    show(
        script,
        &format!("the key split {copies} ways"),
        send_reads(&mut cluster, &split),
    );
    Ok(())
}

/// Sends [`READS`] reads, half of them for the `hot` keys if any, and counts where they arrive.
fn send_reads(cluster: &mut Sandbox, hot: &[String]) -> Counts {
    // Setting the workload resets the counters.
    cluster.apply(Workload::OFF);
    let popular = hot.iter().cloned().cycle().take(READS as usize / 2);
    for key in popular.chain((0..).map(numbered_key)).take(READS as usize) {
        cluster.apply(Command::Request(
            User::Ada,
            Request::Get { key: key.into() },
        ));
        cluster.run(TICK);
    }
    cluster.frame().served
}
