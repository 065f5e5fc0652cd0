//! Turns slot moves into a shell script. `valkey-cli --cluster reshard` cannot be told which slots
//! to move, so the script follows the migration protocol itself.

use ringlab::placement::topology::{Node, Topology};
use ringlab::plan::SlotMove;
use ringlab::plan::format::plural;

const FUNCTIONS: &str = include_str!("reshard.sh");

pub(super) fn script(before: &Topology, after: &Topology, moves: &[SlotMove]) -> String {
    let is_in = |topology: &Topology, node: &Node| {
        topology.nodes().iter().any(|other| other.name == node.name)
    };
    let address = |name: &str| {
        let node = after
            .nodes()
            .iter()
            .chain(before.nodes())
            .find(|node| node.name == name);
        quote(
            node.and_then(|node| node.address.as_deref())
                .unwrap_or(name),
        )
    };
    let mut lines = vec![FUNCTIONS.to_owned()];
    for slots in moves {
        let nodes = format!("{} {}", address(&slots.from), address(&slots.to));
        lines.push(format!(
            "# {}, {}",
            plural(slots.slots.into(), "slot"),
            plural(slots.load.keys, "key")
        ));
        lines.push(format!("introduce {nodes}"));
        lines.extend(
            slots
                .ranges
                .iter()
                .map(|(first, last)| format!("move_slots {nodes} {first} {last}")),
        );
    }
    for node in before.nodes().iter().filter(|node| !is_in(after, node)) {
        lines.push(format!("retire {}", address(&node.name)));
    }
    lines.join("\n") + "\n"
}

fn quote(text: &str) -> String {
    format!("'{}'", text.replace('\'', r"'\''"))
}
