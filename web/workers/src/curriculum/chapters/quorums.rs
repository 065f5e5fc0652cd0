//! The runs with which the steps of chapter 3 start, and its challenge.

use ringlab_core::ring::NodeId;
use ringlab_sim::internal::engine::protocol::{Fault, Setting};
use ringlab_sim::internal::lab::protocol::UserRequest;

use super::{missed_by, porto, replicas, values};
use crate::curriculum::attempt::{Attempt, Brief};
use crate::curriculum::judge::{Run, Task, open, solved};
use crate::setup::{BY_HAND, ONE_COPY, Setup, node_name};

pub(super) const STARTS: [fn() -> Setup; 4] = [
    || porto(3, &[&[BY_HAND], ONE_COPY].concat()),
    || porto(3, &[BY_HAND]),
    || missed_by(2, porto(3, &[BY_HAND])).then(Fault::Crash(NodeId(1))),
    || missed_by(2, porto(3, &[BY_HAND, (Setting::R, 1)])),
];

pub(super) fn challenge(attempt: &Attempt) -> Task {
    let (key, setup) = (attempt.key(), Setup::new(3, 1, &[BY_HAND, (Setting::R, 1)]));
    let [.., node] = replicas(attempt, &setup);
    let name = node_name(node);
    let brief = Brief::new(
        format!(
            "A put waits for 2 of 3 replicas, but a get for only 1. Make {name} answer a get of “{key}” with an old value, after a newer put has succeeded."
        ),
        "Breaking or repairing a node is an action, and so is dropping or delaying a message.",
        "Put one value. Keep the next from that node. Then make it the first, or the only one, to answer.",
        5,
    );
    Task::new(setup, brief, move |Run { summary, .. }| {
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
