//! Puts a plan into words: what is already broken, what would break, and then what moves.

mod brokers;

use ringlab_core::keyspace::Load;

use super::Plan;
use super::kafka::{UNASSIGNED, moves_keys};
use crate::placement::Topology;
use crate::plan::dump::Recorded;
use crate::plan::format::{count, percent, plural, verb};
use crate::plan::headline::{Headline, Rank};
use crate::plan::majority::{Masters, Stoppage};
use crate::plan::tally::Tally;
use crate::plan::{Measure, NodeLoad, health};

/// `sides` are the topologies before and after the change.
pub(super) fn summary(
    plan: &Plan,
    tally: &Tally,
    sides: [&Topology; 2],
    recorded: Option<&Recorded>,
) -> Headline {
    let (total, mut headline) = (plan.input.total, Headline::default());
    headline.extend_led(Rank::Finding, Rank::Context, today(plan, tally, sides[0]));
    let is_empty = |node: &NodeLoad| node.before.keys + node.after.keys == 0;
    if total.keys == 0 && recorded.is_none() {
        headline.extend(Rank::Answer, stoppage(plan, sides[1]));
        headline.push(
            Rank::Answer,
            match moved_slots(plan) {
                0 => "There are no keys to place.".to_owned(),
                slots => format!("The change moves {}.", plural(slots, "slot")),
            },
        );
        let note = "The input is empty, so fair shares are listed instead of loads.";
        headline.push(Rank::Detail, note);
    } else if plan.input.unhashed == total {
        // The caveats in front of the summary say why.
    } else if plan.nodes.iter().all(is_empty) && recorded.is_none() {
        let sentence = format!(
            "None of these keys has any {}; check that they are what this placement hashes.",
            plan.input.terms.owner
        );
        headline.push(Rank::Answer, sentence);
    } else if plan.lacks_new_owners() {
        let sentence = format!(
            "What the change moves is unknown, because the new system hashes {}, which these keys \
             do not give.",
            sides[1].hashed().description
        );
        headline.push(Rank::Answer, sentence);
    } else {
        if plan.has_change {
            headline.append(if plan.brokers.is_empty() {
                losses(plan, tally, sides[1])
            } else {
                brokers::changes(plan, sides)
            });
            headline.append(movement(plan));
        } else {
            headline.extend_led(Rank::Answer, Rank::Context, busiest(plan));
        }
        if let Some(recorded) = recorded.filter(|_| moves_keys(sides)) {
            headline.append(forecast(plan, recorded, sides[0]));
        }
        if has_replicas(plan) {
            headline.push(Rank::Context, "Replicas are included.");
        }
    }
    headline
}

/// States what the loads after a change assume, when those before it come from a dump.
fn forecast(plan: &Plan, recorded: &Recorded, topic: &Topology) -> Headline {
    let mut headline = Headline::default();
    if !recorded.agrees() {
        let sentence = format!(
            "Today's load is the dump's, but what moves and the load afterwards assume {}.",
            topic.description()
        );
        headline.push(Rank::Warning, sentence);
    }
    if plan.input.counts_records() {
        let sentence = "Records whose key is missing or binary are taken to stay in their \
                        partitions, although producers may send new ones elsewhere.";
        headline.push(Rank::Detail, sentence);
    }
    headline
}

/// Says what is broken before the change.
fn today(plan: &Plan, tally: &Tally, topology: &Topology) -> Vec<String> {
    let down = topology.nodes().iter().filter(|node| !node.is_live());
    let down: Vec<_> = down.map(|node| node.name.clone()).collect();
    let Some(subject) = health::down_nodes(&down, topology.profile().node) else {
        return health::partitions(topology);
    };
    if let Some(stoppage) = Masters::new(topology).stoppage(&[]) {
        return vec![format!("{subject}, and that {}.", stoppage.predicate())];
    }
    let losses = tally
        .unavailable
        .into_iter()
        .zip(["a live copy", "a quorum"]);
    let losses: Vec<_> = losses
        .filter(|(load, _)| load.keys > 0)
        .map(|(load, what)| format!("{} without {what}", amount(plan, load)))
        .collect();
    vec![if losses.is_empty() {
        format!("{subject}.")
    } else {
        format!("{subject}, which leaves {}.", losses.join(", and "))
    }]
}

/// Returns whether keys have several copies, so that the nodes' loads add up to more than the input.
fn has_replicas(plan: &Plan) -> bool {
    let copies: u64 = plan.nodes.iter().map(|node| node.before.keys).sum();
    copies > plan.input.total.keys && !plan.input.is_recorded
}

/// Names the busiest node. That is by requests if the input has some, even in a plan by keys.
fn busiest(plan: &Plan) -> Vec<String> {
    let (nodes, input) = (
        plural(plan.nodes.len() as u64, &plan.input.terms.node),
        &plan.input,
    );
    let by = if plan.adds_requests() {
        Measure::Requests
    } else {
        plan.by
    };
    let portion = |by: Measure, load: Load| {
        let is_copy = by != Measure::Requests && has_replicas(plan);
        let whole = if input.is_hash_space {
            "hash space".to_owned()
        } else {
            by.to_string()
        };
        let share = percent(by.share(load, input.total));
        format!(
            "{}{share} of the {whole}",
            if is_copy { "a copy of " } else { "" }
        )
    };
    let most = |by: Measure| plan.nodes.iter().max_by_key(|node| by.of(node.before));
    let mut sentences = Vec::new();
    if plan.records_stay && input.is_hash_space {
        sentences.push(format!("The hash space is divided evenly among {nodes}."));
    } else if let Some(node) = most(by) {
        let leader = node.leader_before.as_ref();
        let leader = leader.map(|id| format!("; its leader is broker {id}"));
        sentences.push(format!(
            "The busiest of {nodes} is {}, with {}{}.",
            node.name,
            portion(by, node.before),
            leader.unwrap_or_default()
        ));
    }
    if let Some(node) = most(plan.by).filter(|_| by != plan.by) {
        sentences.push(format!(
            "By keys, the fullest is {}, with {}.",
            node.name,
            portion(plan.by, node.before)
        ));
    }
    let leaders = plan
        .brokers
        .iter()
        .filter(|broker| broker.name != UNASSIGNED);
    let leaders = leaders.filter(|broker| by.of(broker.before) > 0 && !input.is_hash_space);
    sentences.extend(
        leaders
            .max_by_key(|broker| by.of(broker.before))
            .map(|broker| {
                format!(
                    "The busiest broker is {}, which leads {}.",
                    broker.name,
                    portion(by, broker.before)
                )
            }),
    );
    sentences
}

fn stoppage(plan: &Plan, after: &Topology) -> Option<String> {
    let stoppage = plan
        .stops_cluster
        .then(|| Masters::new(after).stoppage(&[]))??;
    let remedy = match stoppage {
        Stoppage::Majority => ", unless you fail them over first",
        Stoppage::Coverage => "",
    };
    Some(format!("The change {}{remedy}.", stoppage.predicate()))
}

fn losses(plan: &Plan, tally: &Tally, after: &Topology) -> Headline {
    let mut sentences = Vec::from_iter(stoppage(plan, after));
    let server = if plan.records_stay {
        "an available partition"
    } else {
        "a server"
    };
    for (load, loss) in [
        (plan.stranded, format!("without {server}")),
        (
            plan.lost_quorum,
            format!("without a quorum of {} copies", tally.quorums[1]),
        ),
        (plan.degraded, "with fewer copies than today".to_owned()),
    ] {
        let affected = affected(plan, load);
        sentences.extend(affected.map(|amount| format!("The change leaves {amount} {loss}.")));
    }
    let mut headline = Headline::default();
    headline.extend_led(Rank::Answer, Rank::Finding, sentences);
    headline
}

fn movement(plan: &Plan) -> Headline {
    let mut headline = Headline::default();
    if plan.records_stay && plan.moved.keys == 0 {
        headline.push(Rank::Context, "No key changes partition.");
        return headline;
    }
    let verb_phrase = if plan.records_stay {
        "gives another partition to"
    } else {
        "moves"
    };
    let mut sentence = format!("The change {verb_phrase} {}", amount(plan, plan.moved));
    if plan.input.is_hash_space && !plan.slot_moves.is_empty() {
        sentence += &format!(", in {}", plural(moved_slots(plan), "slot"));
    }
    if plan.has_requests() {
        let share = percent(Measure::Requests.share(plan.moved, plan.input.total));
        sentence += &format!(", which get {share} of the requests");
    }
    headline.push(Rank::Answer, sentence + ".");
    if plan.records_stay {
        let order = "Old records stay where they are, so the keys that move lose their order \
                     across the change.";
        headline.push(Rank::Finding, order);
    }
    if plan.gained.keys > 0 {
        let number = if plan.input.is_hash_space {
            1
        } else {
            plan.gained.keys
        };
        let predicate = verb(number, "stays in place and gains", "stay in place and gain");
        let sentence = format!("{} {predicate} a copy.", amount(plan, plan.gained));
        headline.push(Rank::Finding, sentence);
    }
    headline
}

fn moved_slots(plan: &Plan) -> u64 {
    let moves = plan.slot_moves.iter();
    moves.map(|slots| u64::from(slots.slots)).sum()
}

/// Describes the keys that suffer a loss, unless there are none. A dump may have only records.
fn affected(plan: &Plan, load: Load) -> Option<String> {
    if !plan.input.counts_records() {
        return (load.keys > 0).then(|| amount(plan, load));
    }
    let total = plan.input.total;
    (load.requests > 0).then(|| {
        format!(
            "{} of {} ({})",
            count(load.requests),
            plural(total.requests, "record"),
            percent(Measure::Requests.share(load, total))
        )
    })
}

fn amount(plan: &Plan, load: Load) -> String {
    let total = plan.input.total;
    let share = percent(Measure::Keys.share(load, total));
    if plan.input.is_hash_space {
        format!("{share} of the hash space")
    } else {
        format!(
            "{} of {} ({share})",
            count(load.keys),
            plural(total.keys, "key")
        )
    }
}
