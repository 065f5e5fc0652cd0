//! The runs with which the steps of chapter 4 start, and its challenge.

use ringlab_core::ring::NodeId;
use ringlab_sim::internal::engine::protocol::{Fault, Request, User};
use ringlab_sim::internal::lab::protocol::{Action, Fate};

use super::{CITY, is_stored, missed_by, porto, replicas};
use crate::curriculum::attempt::{Attempt, Brief};
use crate::curriculum::judge::{Run, Task, failed, open, solved};
use crate::setup::{BY_HAND, Setup, node_name};

/// The second message of a held put is its primary's answer.
pub const DROP_ANSWER: Action = Action::Decide(2, Fate::Drop);

pub(super) const STARTS: [fn() -> Setup; 3] = [
    || porto(3, &[BY_HAND]),
    || {
        let (key, value) = (CITY.into(), "Lisbon".into());
        porto(3, &[BY_HAND])
            .then(Action::Hold(User::Ada, Request::Put { key, value }))
            .then(Action::Decide(1, Fate::Deliver))
            .then(DROP_ANSWER)
            .then(Action::Release)
            .wait(1_000)
    },
    || missed_by(2, porto(3, &[BY_HAND])),
];

pub(super) fn challenge(attempt: &Attempt) -> Task {
    let (key, setup) = (attempt.key(), Setup::new(3, 1, &[BY_HAND]));
    let [.., node] = replicas(attempt, &setup);
    let name = node_name(node);
    let brief = Brief::new(
        format!(
            "A put waits for 2 of 3 replicas. Make a put of “{key}” succeed, and then destroy every copy of it, without touching {name}."
        ),
        "Wiping a disk is an action, and so is dropping or delaying a message. No node may be crashed or cut off.",
        "Hold the put’s messages. It can succeed although one replica never hears of it.",
        3,
    );
    Task::new(setup, brief, move |run| {
        let (health, requests) = (&run.summary.health, &run.summary.requests);
        if has_wiped(run, node) {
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

fn has_wiped(run: &Run<'_>, node: NodeId) -> bool {
    let wipe = Fault::Wipe(node).into();
    run.actions.iter().any(|timed| timed.action == wipe)
}
