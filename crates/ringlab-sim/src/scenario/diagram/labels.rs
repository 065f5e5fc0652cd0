//! Short diagram labels for commands, messages and events. Labels contain no Mermaid syntax.

use ringlab_core::internal::model::Fallback;
use ringlab_core::internal::protocol::{
    AntiEntropyMessage, Command, MembershipMessage, Message, TombstoneGcMessage,
};
use ringlab_core::ring::NodeId;
use ringlab_core::store::model::pair::{Key, Value};
use ringlab_core::store::model::version::{Dot, Siblings};
use ringlab_core::store::protocol::layout::Step;
use ringlab_core::store::{Event, Outcome};

pub(super) fn command_label(command: &Command) -> String {
    match command {
        Command::Get { key } => format!("get {}", key_label(key)),
        Command::Put { key, value, .. } => {
            format!("put {} = {}", key_label(key), value_label(value))
        }
        Command::Delete { key, .. } => format!("delete {}", key_label(key)),
    }
}

pub(super) fn outcome_label(outcome: &Outcome) -> String {
    match outcome {
        Outcome::Stored(answer) => {
            format!(
                "stored by {}",
                responders(&answer.replicas, &answer.fallbacks)
            )
        }
        Outcome::Values(answer) => {
            let responders = responders(&answer.replicas, &answer.fallbacks);
            format!("{}, by {responders}", record_label(&answer.siblings))
        }
        Outcome::QuorumUnreachable {
            needed,
            answered,
            replicas,
            fallbacks,
            ..
        } => match responders(replicas, fallbacks) {
            empty if empty.is_empty() => format!("none of {needed} answered"),
            responders => format!("only {answered} of {needed} answered: {responders}"),
        },
        _ => "refused".to_owned(),
    }
}

/// Returns a message's label, or `None` for background traffic.
pub(super) fn message_label(message: &Message) -> Option<String> {
    Some(match message {
        Message::Gossip { .. }
        | Message::Settings(_)
        | Message::Checkpoint { .. }
        | Message::CheckpointReply { .. }
        | Message::MissedWrites { .. }
        | Message::MissedWritesAck { .. }
        | Message::LossLog { .. } => return None,
        Message::Read {
            key,
            intended: None,
            ..
        } => format!("read {}", key_label(key)),
        Message::Read {
            key,
            intended: Some(replica),
            ..
        } => {
            format!("read hint of {} for node {}", key_label(key), replica.0)
        }
        Message::ReadReply { siblings, .. } => record_label(siblings),
        Message::Write {
            write,
            intended: replica,
            ..
        } => {
            let value = write.value.as_ref().map_or_else(tombstone, value_label);
            match replica {
                None => format!("write {value}"),
                Some(NodeId(replica)) => format!("write {value} as a hint for node {replica}"),
            }
        }
        Message::Written { siblings, .. } => {
            format!("stored, record is {}", record_label(siblings))
        }
        Message::Replicate {
            siblings,
            intended: None,
            ..
        } => format!("replicate {}", record_label(siblings)),
        Message::Replicate {
            siblings,
            intended: Some(replica),
            ..
        } => {
            format!(
                "store {} as a hint for node {}",
                record_label(siblings),
                replica.0
            )
        }
        Message::Replicated { .. } | Message::HintStored { .. } => stored(),
        Message::Declined { .. } => "declined".to_owned(),
        Message::WrongGeneration { .. } => "declined, node has restarted".to_owned(),
        Message::TooManySiblings { .. } => "too many siblings".to_owned(),
        Message::SiblingsTooLarge { .. } => "siblings too large".to_owned(),
        Message::Repair { siblings, .. } => format!("repair with {}", record_label(siblings)),
        Message::Hint {
            siblings,
            intended: None,
            ..
        } => format!("deliver hint {}", record_label(siblings)),
        Message::Hint {
            siblings,
            intended: Some(replica),
            ..
        } => {
            format!(
                "take over hint {} for node {}",
                record_label(siblings),
                replica.0
            )
        }
        Message::Membership(message) => membership_label(message),
        Message::AntiEntropy(message) => anti_entropy_label(message),
        Message::TombstoneGc(message) => tombstone_gc_label(message),
    })
}

/// Returns an event's label, or `None` if the arrows already convey it.
pub(super) fn event_label(event: &Event) -> Option<String> {
    Some(match event {
        Event::DotAssigned { dot, .. } => format!("assigns dot {}", dot_label(*dot)),
        Event::Stored { .. } => "synced to disk".to_owned(),
        Event::QuorumReached { .. } => "quorum reached".to_owned(),
        Event::FallbacksAsked { fallbacks, .. } => {
            let labels = fallbacks
                .iter()
                .map(|fallback| format!("node {} for node {}", fallback.node.0, fallback.place.0));
            format!(
                "timeout, falls back to {}",
                labels.collect::<Vec<_>>().join(", ")
            )
        }
        Event::HintStored {
            intended: replica, ..
        } => format!("stores a hint for node {}", replica.0),
        Event::HintRemoved {
            intended: replica, ..
        } => {
            format!("deletes its hint for node {}", replica.0)
        }
        Event::ChangeBegan { version, .. } => format!("plans layout {version} and leads"),
        Event::ChangeEnded { version } => format!("change to layout {version} complete"),
        Event::Released { load, .. } if load.keys > 0 => format!("deletes {}", keys(load.keys)),
        Event::ExchangeBegan { with, .. } => format!("starts an exchange with node {}", with.0),
        Event::ExchangeEnded { stats, .. } => {
            format!(
                "done, {} received and {} sent",
                records(stats.received),
                stats.sent
            )
        }
        Event::TombstoneCheckBegan { .. } => "tombstone GC round".to_owned(),
        Event::TombstonesPurged { .. } => "purges the tombstone".to_owned(),
        _ => return None,
    })
}

fn membership_label(message: &MembershipMessage) -> String {
    match message {
        MembershipMessage::ChangeRequest(_) => "change request".to_owned(),
        MembershipMessage::AbortRequest(_) => "abort request".to_owned(),
        MembershipMessage::Abort(change, _) => {
            format!("abort layout {}", change.version)
        }
        MembershipMessage::Takeover(change, _) => {
            format!("take over the change to layout {}", change.version)
        }
        MembershipMessage::TakeoverAck { .. } => "leader accepted".to_owned(),
        MembershipMessage::Layout { version, .. } => format!("layout {version} is current"),
        MembershipMessage::Refused(_) => "refused".to_owned(),
        MembershipMessage::Announce(change) => {
            format!("announce layout {}", change.version)
        }
        MembershipMessage::Advance(stage) => match stage.step {
            Step::Announced => "announce",
            Step::Withdrawn => "abort",
            Step::Committed => "commit",
            Step::Retired => "retire the old layout",
            Step::Released => "release unowned ranges",
        }
        .to_owned(),
        MembershipMessage::AnnounceAck(_) => step_ack_label(Step::Announced),
        MembershipMessage::AdvanceAck(stage) => step_ack_label(stage.step),
        MembershipMessage::Stream { .. } => "start transfer".to_owned(),
        MembershipMessage::Streaming { .. } => "transfer started".to_owned(),
        MembershipMessage::Streamed { .. } => "transfer complete".to_owned(),
        MembershipMessage::Batch(batch) => format!("batch of {}", keys(batch.load.keys)),
        MembershipMessage::BatchStored { .. } => stored(),
        MembershipMessage::Poll { .. } => "poll stage".to_owned(),
        MembershipMessage::PollReply { .. } => "current stage".to_owned(),
    }
}

fn step_ack_label(step: Step) -> String {
    match step {
        Step::Announced => "announced, older requests drained",
        Step::Withdrawn | Step::Committed => "acknowledged",
        Step::Retired => "retired, older requests drained",
        Step::Released => "released",
    }
    .to_owned()
}

fn anti_entropy_label(message: &AntiEntropyMessage) -> String {
    match message {
        AntiEntropyMessage::Digests {
            height, digests, ..
        } => match digests.len() {
            1 => format!("1 digest at height {height}"),
            count => format!("{count} digests at height {height}"),
        },
        AntiEntropyMessage::Differing { nodes, .. } => format!("{} differing", nodes.len()),
        AntiEntropyMessage::Keys { keys: entries, .. } => {
            format!("digests of {}", keys(entries.len() as u64))
        }
        AntiEntropyMessage::Records { difference, .. } => format!(
            "send {}, request {}",
            records(difference.records.len() as u64),
            difference.lacking.len()
        ),
        AntiEntropyMessage::Push {
            records: entries, ..
        } => {
            format!("push {}", records(entries.len() as u64))
        }
        AntiEntropyMessage::Pushed { .. } => stored(),
        AntiEntropyMessage::Fetch { .. } | AntiEntropyMessage::FetchIfDifferent { .. } => {
            "refill request".to_owned()
        }
        AntiEntropyMessage::Fetched {
            records: entries, ..
        } => records(entries.len() as u64),
        AntiEntropyMessage::Refused { .. } => "refused".to_owned(),
    }
}

fn tombstone_gc_label(message: &TombstoneGcMessage) -> String {
    match message {
        TombstoneGcMessage::Check { .. } => "safe to purge?".to_owned(),
        TombstoneGcMessage::Confirm { indices, .. } if indices.is_empty() => "not safe".to_owned(),
        TombstoneGcMessage::Confirm { .. } => "safe".to_owned(),
        TombstoneGcMessage::Purge { .. } => "purge".to_owned(),
    }
}

fn responders(replicas: &[NodeId], fallbacks: &[Fallback]) -> String {
    let replicas = replicas.iter().map(|node| format!("node {}", node.0));
    let fallbacks = fallbacks
        .iter()
        .map(|fallback| format!("node {} for node {}", fallback.node.0, fallback.place.0));
    replicas.chain(fallbacks).collect::<Vec<_>>().join(", ")
}

fn record_label(siblings: &Siblings) -> String {
    let versions = siblings.versions().iter();
    let texts = versions.map(|version| version.value.as_ref().map_or_else(tombstone, value_label));
    match texts.collect::<Vec<_>>().join(" and ") {
        empty if empty.is_empty() => "nothing".to_owned(),
        texts => texts,
    }
}

fn dot_label(dot: Dot) -> String {
    format!("{} of node {}", dot.counter, dot.actor.node.0)
}

fn key_label(key: &Key) -> String {
    sanitize(key.bytes())
}

fn value_label(value: &Value) -> String {
    sanitize(value.bytes())
}

/// Replaces the characters that Mermaid treats as line ends or entity codes.
fn sanitize(bytes: &[u8]) -> String {
    String::from_utf8_lossy(bytes).replace([';', '#', '\n', '\r'], " ")
}

fn tombstone() -> String {
    "a tombstone".to_owned()
}

fn stored() -> String {
    "stored".to_owned()
}

fn keys(count: u64) -> String {
    format!("{count} {}", if count == 1 { "key" } else { "keys" })
}

fn records(count: u64) -> String {
    format!("{count} {}", if count == 1 { "record" } else { "records" })
}
