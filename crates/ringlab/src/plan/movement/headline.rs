//! Puts a plan into words: what is already broken, what would break, and then what moves.

mod brokers;

use super::Plan;
use super::kafka::UNASSIGNED;
use crate::keyspace::Load;
use crate::placement::Topology;
use crate::plan::format::{count, percent, plural, verb};
use crate::plan::majority::Masters;
use crate::plan::tally::Tally;
use crate::plan::{Measure, NodeLoad, health};

/// `sides` are the topologies before and after the change.
pub(super) fn summary(plan: &Plan, tally: &Tally, sides: [&Topology; 2]) -> String {
    let total = plan.input.total;
    let mut sentences = today(plan, tally, sides[0]);
    let is_empty = |node: &NodeLoad| node.before.keys + node.after.keys == 0;
    if total.keys == 0 {
        let slots = plan.slot_moves.iter().map(|slots| u64::from(slots.slots));
        sentences.push(match slots.sum() {
            0 => "There are no keys to place.".to_owned(),
            slots => format!("The change moves {}.", plural(slots, "slot")),
        });
    } else if plan.input.unhashed == total {
        // The caveats in front of the summary say why.
    } else if plan.nodes.iter().all(is_empty) {
        sentences.push(format!(
            "None of these keys has any {}; check that they are what this placement hashes.",
            plan.input.terms.owner
        ));
    } else {
        if !plan.has_change {
            sentences.extend(busiest(plan));
        } else if plan.brokers.is_empty() {
            sentences.extend([losses(plan, tally), movement(plan)].concat());
        } else {
            sentences.extend([brokers::changes(plan, sides), movement(plan)].concat());
        }
        sentences.extend(has_replicas(plan).then(|| "Replicas are included.".to_owned()));
    }
    sentences.join(" ")
}

/// Says what is broken before the change.
fn today(plan: &Plan, tally: &Tally, topology: &Topology) -> Vec<String> {
    let down = topology.nodes().iter().filter(|node| !node.is_live());
    let down: Vec<_> = down.map(|node| node.name.clone()).collect();
    let Some(subject) = health::down_nodes(&down, topology.profile().node) else {
        return health::partitions(topology);
    };
    if Masters::new(topology).lack_majority(&[]) {
        return vec![format!(
            "{subject}, which stops the whole cluster, because it needs a majority of its masters."
        )];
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
    plan.nodes.iter().map(|node| node.before.keys).sum::<u64>() > plan.input.total.keys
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
        let leader = leader.map(|id| format!(" Its leader is broker {id}."));
        sentences.push(format!(
            "The busiest of {nodes} is {}, with {}.{}",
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

fn losses(plan: &Plan, tally: &Tally) -> Vec<String> {
    let outage = "The change stops the whole cluster, which needs a majority of its masters, \
                  unless you fail them over first.";
    let mut sentences = Vec::from_iter(plan.stops_cluster.then(|| outage.to_owned()));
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
        if load.keys > 0 {
            sentences.push(format!("The change leaves {} {loss}.", amount(plan, load)));
        }
    }
    sentences
}

fn movement(plan: &Plan) -> Vec<String> {
    if plan.records_stay && plan.moved.keys == 0 {
        return vec!["No key changes partition.".to_owned()];
    }
    let verb_phrase = if plan.records_stay {
        "gives another partition to"
    } else {
        "moves"
    };
    let mut sentence = format!("The change {verb_phrase} {}", amount(plan, plan.moved));
    if plan.has_requests() {
        let share = percent(Measure::Requests.share(plan.moved, plan.input.total));
        sentence += &format!(", which get {share} of the requests");
    }
    let mut sentences = vec![sentence + "."];
    if plan.records_stay {
        let order = "Their old records stay where they are, so those keys lose their order \
                     across the change.";
        sentences.push(order.to_owned());
    }
    if plan.gained.keys > 0 {
        let number = if plan.input.is_hash_space {
            1
        } else {
            plan.gained.keys
        };
        let predicate = verb(number, "stays in place and gains", "stay in place and gain");
        sentences.push(format!("{} {predicate} a copy.", amount(plan, plan.gained)));
    }
    sentences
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
