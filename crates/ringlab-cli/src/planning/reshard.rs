//! Turns slot moves into a shell script. `valkey-cli --cluster reshard` cannot be told which slots
//! to move, so the script follows the migration protocol itself.

use std::net::Ipv6Addr;

use ringlab_plan::internal::format::plural;
use ringlab_plan::placement::topology::{Node, Topology};
use ringlab_plan::plan::SlotMove;

const FUNCTIONS: &str = include_str!("reshard.sh");
const DEFAULT_PORT: u16 = 6379;

/// Unless `has_keys`, the loads of `moves` stand for the hash space, and are left out.
pub(super) fn script(
    before: &Topology,
    after: &Topology,
    moves: &[SlotMove],
    has_keys: bool,
) -> String {
    let is_in = |topology: &Topology, node: &Node| {
        topology.nodes().iter().any(|other| other.name == node.name)
    };
    let address = |name: &str| {
        let node = after
            .nodes()
            .iter()
            .chain(before.nodes())
            .find(|node| node.name == name);
        address_word(
            node.and_then(|node| node.address.as_deref())
                .unwrap_or(name),
        )
    };
    let mut lines = vec![FUNCTIONS.to_owned()];
    for slots in moves {
        let ranges = slots
            .ranges
            .iter()
            .map(|(first, last)| format!(" {first}-{last}"));
        let (from, to) = (address(&slots.from), address(&slots.to));
        lines.push(format!("check {from} {to}{}", ranges.collect::<String>()));
    }
    for slots in moves {
        let nodes = format!("{} {}", address(&slots.from), address(&slots.to));
        let mut comment = format!("# {}", plural(slots.slots.into(), "slot"));
        if has_keys {
            comment += &format!(", {}", plural(slots.load.keys, "key"));
        }
        lines.push(comment);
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

/// Returns a shell word of the form `HOST:PORT`, without the brackets that the client rejects.
fn address_word(address: &str) -> String {
    let is_host =
        |host: &str| !host.contains(':') || host.ends_with(']') || host.parse::<Ipv6Addr>().is_ok();
    let (host, port) = address
        .rsplit_once(':')
        .and_then(|(host, port)| Some((host, port.parse().ok()?)))
        .filter(|(host, _)| is_host(host))
        .unwrap_or((address, DEFAULT_PORT));
    match host.trim_matches(['[', ']']) {
        "" => format!("\"$REDIS_HOST:{port}\""),
        host => quote(&format!("{host}:{port}")),
    }
}

fn quote(text: &str) -> String {
    format!("'{}'", text.replace('\'', r"'\''"))
}
