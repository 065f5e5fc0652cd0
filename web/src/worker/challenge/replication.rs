//! The challenges about the copies of one key.

use ringlab::ring::NodeId;
use ringlab_sim::engine::protocol::{Answer, Command, Fault, Request, Setting, User};
use ringlab_sim::lab::protocol::{Action, UserRequest};

use super::budget::Faults;
use super::{Facts, Standing, Task, brief, clockwise, failed, open, solved};
use crate::wire::challenge::Attempt;
use crate::worker::start::{BY_HAND, Setup, node_name, put};

/// Returns the key's replicas with the variant's node last. That is never the primary, which a put
/// cannot do without until its failure is known.
fn replicas(attempt: &Attempt, setup: &Setup) -> [NodeId; 3] {
    let all = clockwise(&setup.0.spec, attempt.key(), 3);
    let rank = attempt.pick(1, &[1, 2]);
    [all[0], all[3 - rank], all[rank]]
}

fn values(request: &UserRequest) -> &[Vec<u8>] {
    match &request.answer {
        Some(Answer::Values(values)) => values,
        _ => &[],
    }
}

const fn is_stored(request: &UserRequest) -> bool {
    matches!(request.answer, Some(Answer::Stored { .. }))
}

fn has_wiped(facts: &Facts<'_>, node: NodeId) -> bool {
    let wipe = Fault::Wipe(node).into();
    facts.actions.iter().any(|timed| timed.action == wipe)
}

pub(super) fn stale_read(attempt: &Attempt) -> Task {
    let (key, setup) = (attempt.key(), Setup::new(3, 1, &[BY_HAND, (Setting::R, 1)]));
    let [.., node] = replicas(attempt, &setup);
    let name = node_name(node);
    let brief = brief(
        format!(
            "A put waits for 2 of 3 replicas, but a get for only 1. Make {name} answer a get of “{key}” with an old value, after a newer put has succeeded."
        ),
        "Breaking or repairing a node is an action, and so is dropping or delaying a message.",
        "Put one value. Keep the next from that node. Then make it the first, or the only one, to answer.",
        5,
    );
    Task::new(setup, brief, move |Facts { summary, .. }| {
        let stale = || summary.requests.iter().filter(|get| get.is_stale);
        let is_wanted =
            |get: &UserRequest| get.request.key() == key.as_bytes() && get.counted == [node];
        if stale().any(|get| is_wanted(get) && !values(get).is_empty()) {
            solved("The get missed a put. With R + W ≤ N, the two need not share a replica.")
        } else if stale().any(is_wanted) {
            open(format!(
                "{name} missed a put, but had no older value to return."
            ))
        } else if stale().next().is_some() {
            open(format!(
                "A get was stale, but it was not one of “{key}” that {name} answered."
            ))
        } else {
            open("No get has missed a put yet.")
        }
    })
}

pub(super) fn lost_write(attempt: &Attempt) -> Task {
    let (key, setup) = (attempt.key(), Setup::new(3, 1, &[BY_HAND]));
    let [.., node] = replicas(attempt, &setup);
    let name = node_name(node);
    let brief = brief(
        format!(
            "A put waits for 2 of 3 replicas. Make a put of “{key}” succeed, and then destroy every copy of it, without touching {name}."
        ),
        "Wiping a disk is an action, and so is dropping or delaying a message. No node may be crashed or cut off.",
        "Hold the put’s messages. It can succeed although one replica never hears of it.",
        3,
    );
    Task::new(setup, brief, move |facts| {
        let (health, requests) = (&facts.summary.health, &facts.summary.requests);
        if has_wiped(facts, node) {
            failed(format!("The disk of {name} was wiped."))
        } else if requests
            .iter()
            .any(|it| is_stored(it) && it.request.key() != key.as_bytes())
        {
            failed(format!("A key other than “{key}” was put."))
        } else if health.lost_keys + health.lost_writes > 0 {
            solved("The write is gone. A put promises W copies, not N.")
        } else {
            open("No acknowledged write has lost its last copy.")
        }
    })
}

/// Returns whether a cart lists exactly `items`, in any order and with any punctuation.
fn lists(cart: &[u8], items: &[&str]) -> bool {
    let text = String::from_utf8_lossy(cart).to_lowercase();
    let words = || {
        text.split(|it: char| !it.is_alphanumeric())
            .filter(|word| !["", "and"].contains(word))
    };
    words().all(|word| items.contains(&word))
        && items.iter().all(|item| words().any(|word| word == *item))
}

pub(super) fn siblings(attempt: &Attempt) -> Task {
    let hers = attempt.pick(1, &["jam", "rice", "salt", "figs", "soap"]);
    let his = attempt.pick(2, &["eggs", "oil", "nuts", "peas", "kale"]);
    let brief = brief(
        format!(
            "The cart holds “bread”. Let Ada add {hers} and Ben add {his}, so that a get returns both carts. Then leave one cart with all three items."
        ),
        "Each request is an action, and so is dropping or delaying a message.",
        "A put replaces only what its user has seen. Ben has yet to get the cart, and a put without a get reads it first.",
        6,
    );
    let setup = Setup::new(3, 1, &[BY_HAND]).then(put(User::Ada, "cart", "bread"));
    Task::new(setup, brief, move |Facts { summary, .. }| {
        let requests = || {
            summary
                .requests
                .iter()
                .filter(|it| it.request.key() == b"cart")
        };
        let wrote = |request: &UserRequest, items: &[&str]| matches!(&request.request, Request::Put { value, .. } if lists(value, items));
        let has_added = |get: &UserRequest, user, item| {
            let mut puts = requests().filter(|put| put.user == user && put.id < get.id);
            puts.any(|put| wrote(put, &["bread", item]))
                && values(get).iter().any(|cart| lists(cart, &["bread", item]))
        };
        let conflicts = || {
            requests()
                .filter(|get| has_added(get, User::Ada, hers) && has_added(get, User::Ben, his))
        };
        let all = ["bread", hers, his];
        let follows_conflict =
            |put: &UserRequest| conflicts().any(|get| get.user == put.user && get.id < put.id);
        let is_merged =
            requests().any(|put| wrote(put, &all) && is_stored(put) && follows_conflict(put));
        match &*summary.successors {
            _ if conflicts().next().is_none() => open(format!(
                "No get has returned Ada’s “bread, {hers}” beside Ben’s “bread, {his}” yet."
            )),
            [cart] if is_merged && lists(cart, &all) => {
                solved("The siblings are merged, and neither edit was lost.")
            }
            [_] => open("The siblings are gone, but what replaced them is not their three items."),
            _ => open("The cart has siblings. Let the user who got them merge them."),
        }
    })
}

pub(super) fn hint(attempt: &Attempt) -> Task {
    let (key, setup) = (attempt.key(), Setup::new(5, 1, &[(Setting::Strictness, 1)]));
    let replicas = replicas(attempt, &setup);
    let [first, second, last] = replicas.map(node_name);
    let brief = brief(
        format!(
            "Put “{key}” so that {last} misses it. Then wipe the other two replicas, {first} and {second}, and still get the value onto {last}."
        ),
        "Breaking or repairing a node is an action. Gets are not allowed, and anti-entropy is off.",
        "While a replica cannot be reached, the next node on the ring keeps a hint for it. Wait until you see one.",
        4,
    );
    Task::new(setup, brief, move |facts| {
        saved_by_hint(facts, key, replicas)
    })
}

fn saved_by_hint(facts: &Facts<'_>, key: &str, [first, second, last]: [NodeId; 3]) -> Standing {
    let name = node_name(last);
    let requests = || {
        facts
            .summary
            .requests
            .iter()
            .filter(|it| it.request.key() == key.as_bytes())
    };
    let Some(sent) = requests().next().map(|put| put.action) else {
        return open(format!("“{key}” has not been put yet."));
    };
    let acknowledged = requests()
        .filter(|put| is_stored(put))
        .filter_map(|put| put.answered)
        .min();
    let (mut faults, mut wiped) = (Faults::default(), Vec::new());
    for (index, timed) in (0..).zip(facts.actions) {
        match &timed.action {
            Action::Command(Command::Fault(fault)) => {
                faults.apply(fault);
                if let Fault::Wipe(node) = fault {
                    wiped.extend(acknowledged.filter(|&at| at <= index).map(|_| *node));
                }
            }
            _ if !wiped.is_empty() => return failed("A put came after a disk was wiped."),
            _ => {}
        }
        if index >= sent
            && faults.is_reachable(last)
            && !(wiped.contains(&first) && wiped.contains(&second))
        {
            return failed(format!(
                "{name} could be reached before the put had succeeded and both disks were wiped."
            ));
        }
    }
    let copies = facts
        .summary
        .followed
        .iter()
        .filter(|it| it.key == key.as_bytes());
    let mut copies = copies.flat_map(|it| &it.replicas);
    if copies.any(|copy| copy.node == last && !copy.is_hint && !copy.versions.is_empty()) {
        solved(format!(
            "{name} has the value. Only a hint can have brought it."
        ))
    } else {
        open(format!("{name} does not have “{key}” yet."))
    }
}
