//! Short descriptions of actions, for markers, branches and buttons.

use ringlab_core::ring::NodeId;

use crate::engine::Engine;
use crate::engine::protocol::{Command, Fault, NewNode, Request, Setting};
use crate::lab::protocol::{Action, ClientFault, Fate, MarkerKind, Skew, Workload};

/// Maximum number of characters of a key or value in a label.
const CHARS_MAX: usize = 32;

/// Describes an action that is about to be taken, and says how the time axis marks it, if at all.
pub(crate) fn describe(action: &Action, engine: &Engine) -> (String, Option<MarkerKind>) {
    use MarkerKind::{Change, Fault, Recovery};
    let (label, kind) = match action {
        Action::Command(command @ Command::Request(..)) => {
            return (command_label(command, engine), None);
        }
        Action::Hold(user, request) => {
            let label = command_label(&Command::Request(*user, request.clone()), engine);
            return (format!("{label}, held"), None);
        }
        Action::Decide(_, Fate::Deliver) => return ("Deliver a message".to_owned(), None),
        Action::Decide(_, Fate::Delay) => ("Delay a message".to_owned(), Fault),
        Action::Decide(_, Fate::Drop) => ("Drop a message".to_owned(), Fault),
        Action::Release => return ("Deliver all messages".to_owned(), None),
        Action::Call(call) => return (format!("Request by {}", call.client), None),
        Action::Abandon(number) => return (format!("Give up on request #{number}"), None),
        Action::Client(client, fault) => match fault {
            ClientFault::Disconnect => (format!("Disconnect {client}"), Fault),
            ClientFault::Delay(0) => (format!("Stop delaying {client}"), Recovery),
            ClientFault::Delay(ms) => (format!("Delay {client} by {ms} ms"), Fault),
            ClientFault::Reconnect => (format!("Reconnect {client}"), Recovery),
            ClientFault::Crash { .. } => (format!("Crash {client}"), Fault),
        },
        Action::Fail(_) => ("The test fails".to_owned(), Fault),
        Action::Command(Command::Fault(fault)) => describe_fault(fault, engine),
        Action::Command(command) => (command_label(command, engine), Change),
        Action::Set(name, value) => (set_label(name, *value), Change),
        Action::Workload(workload) => (workload_label(*workload), MarkerKind::Workload),
        Action::Slow(node, 0) => (format!("Stop slowing {}", engine.name_of(*node)), Recovery),
        Action::Slow(node, ms) => (format!("Slow {} by {ms} ms", engine.name_of(*node)), Fault),
        Action::Cut(from, to) => {
            let [from, to] = [from, to].map(|&node| engine.name_of(node));
            (format!("Cut the link from {from} to {to}"), Fault)
        }
        Action::PacketLoss(0) => ("End packet loss".to_owned(), Recovery),
        Action::PacketLoss(percent) => (format!("Drop {percent}% of packets"), Fault),
        Action::Delay(0) => ("End network delay".to_owned(), Recovery),
        Action::Delay(ms) => (format!("Delay packets by {ms} ms"), Fault),
        Action::AcceptLoss => ("Accept the data loss".to_owned(), Recovery),
    };
    (label, Some(kind))
}

fn describe_fault(fault: &Fault, engine: &Engine) -> (String, MarkerKind) {
    let on = |verb, nodes: &[NodeId]| format!("{verb} {}", names(nodes, engine));
    match *fault {
        Fault::Crash(node) => (on("Crash", &[node]), MarkerKind::Fault),
        Fault::Pause(node) => (on("Pause", &[node]), MarkerKind::Fault),
        Fault::Wipe(node) => (on("Wipe", &[node]), MarkerKind::Fault),
        Fault::Restart(node) => (on("Restart", &[node]), MarkerKind::Recovery),
        Fault::Resume(node) => (on("Resume", &[node]), MarkerKind::Recovery),
        Fault::Partition(ref nodes) if !nodes.is_empty() => {
            (on("Partition", nodes), MarkerKind::Fault)
        }
        Fault::Partition(_) => ("End the partition".to_owned(), MarkerKind::Recovery),
        Fault::Heal => ("Heal all faults".to_owned(), MarkerKind::Recovery),
    }
}

pub(crate) fn command_label(command: &Command, engine: &Engine) -> String {
    match command {
        Command::Open(spec) => format!(
            "Open a cluster of {}",
            count(spec.nodes.len() as u64, "node")
        ),
        Command::Add(nodes) => match &nodes[..] {
            [
                NewNode {
                    name: Some(name), ..
                },
            ] => format!("Add {name}"),
            _ => format!("Add {}", count(nodes.len() as u64, "node")),
        },
        Command::Remove(nodes) => format!("Remove {}", names(nodes, engine)),
        Command::Replace(nodes) => format!("Replace {}", names(nodes, engine)),
        Command::Reweight(node, weight) => {
            format!("Reweight {} to {weight}", engine.name_of(*node))
        }
        Command::Rezone(node, zone) => format!("Move {} to zone {zone}", engine.name_of(*node)),
        Command::Set(values) => match values[..] {
            [(setting, value)] => set_label(setting.name(), value),
            [(Setting::N, 1), (Setting::R, _), (Setting::W, _)] => "Keep 1 copy".to_owned(),
            [(Setting::N, n), (Setting::R, _), (Setting::W, _)] => format!("Keep {n} copies"),
            _ => format!("Change {} settings", values.len()),
        },
        Command::VirtualNodes(number) => format!("Use {}", count((*number).into(), "virtual node")),
        Command::Request(_, Request::Get { key }) => format!("Get {}", shorten(key)),
        Command::Request(_, Request::Put { key, .. }) => format!("Put {}", shorten(key)),
        Command::Request(_, Request::Delete { key }) => format!("Delete {}", shorten(key)),
        Command::Fault(fault) => describe_fault(fault, engine).0,
        Command::Inspect(_) => "Inspect".to_owned(),
        Command::Settle => "Settle".to_owned(),
        Command::Undo => "Undo".to_owned(),
        Command::Redo => "Redo".to_owned(),
    }
}

fn set_label(name: &str, value: u64) -> String {
    match Setting::from_name(name) {
        Ok(setting) => format!("Set {name} to {}", setting.unit().text(value)),
        Err(error) => error.to_string(),
    }
}

fn workload_label(
    Workload {
        rate,
        write_percent,
        skew,
    }: Workload,
) -> String {
    if rate == 0 {
        return "Stop traffic".to_owned();
    }
    let skew = match skew {
        Skew::Dataset => String::new(),
        Skew::Uniform => ", uniform".to_owned(),
        Skew::Zipf(exponent) => format!(", Zipf {}", f64::from(exponent) / 1e3),
        Skew::HotKey(percent) => format!(", {percent}% on one key"),
    };
    format!(
        "{}/s, {write_percent}% writes{skew}",
        count(rate.into(), "request")
    )
}

fn names(nodes: &[NodeId], engine: &Engine) -> String {
    match *nodes {
        [node] => engine.name_of(node),
        _ => count(nodes.len() as u64, "node"),
    }
}

/// Formats a number with a noun that has a regular plural.
pub(crate) fn count(number: u64, noun: &str) -> String {
    format!("{number} {noun}{}", if number == 1 { "" } else { "s" })
}

/// Returns the start of a key or value as one line of printable text.
pub(crate) fn shorten(bytes: &[u8]) -> String {
    shorten_to(bytes, CHARS_MAX)
}

/// Like [`shorten`], with another limit on the number of characters.
pub(super) fn shorten_to(bytes: &[u8], chars_max: usize) -> String {
    // One character more than the limit shows whether there are more.
    let bytes_max = (chars_max + 1) * char::MAX.len_utf8();
    let text = String::from_utf8_lossy(&bytes[..bytes.len().min(bytes_max)]);
    let mut chars = text.chars().map(|c| {
        if c.is_control() {
            char::REPLACEMENT_CHARACTER
        } else {
            c
        }
    });
    let mut short: String = chars.by_ref().take(chars_max).collect();
    short.extend(chars.next().map(|_| '…'));
    short
}
