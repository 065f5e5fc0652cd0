//! Counts what a run's actions cost. An action on several nodes costs what it would one at a time.

use ringlab_core::ring::NodeId;
use ringlab_sim::internal::engine::protocol::{Command, Fault};
use ringlab_sim::internal::lab::protocol::{Action, Fate, TimedAction};

use crate::curriculum::address::Chapter;
use crate::curriculum::attempt::{Attempt, released};

/// The faults that a list of actions has injected and not ended.
#[derive(Default)]
pub(crate) struct Faults {
    stopped: Vec<NodeId>,
    apart: Vec<NodeId>,
}

impl Faults {
    pub(crate) fn is_reachable(&self, node: NodeId) -> bool {
        !self.stopped.contains(&node) && !self.apart.contains(&node)
    }

    /// Applies a fault, and returns the number of nodes that it breaks or repairs.
    pub(crate) fn apply(&mut self, fault: &Fault) -> usize {
        match fault {
            Fault::Crash(node) | Fault::Wipe(node) | Fault::Restart(node) => {
                self.stopped.retain(|other| other != node);
                self.stopped
                    .extend((*fault != Fault::Restart(*node)).then_some(node));
                1
            }
            Fault::Partition(nodes) => {
                let before = std::mem::replace(&mut self.apart, nodes.clone());
                let missing = |all: &[NodeId], from: &[NodeId]| {
                    all.iter().filter(|it| !from.contains(it)).count()
                };
                missing(&before, nodes) + missing(nodes, &before)
            }
            Fault::Heal => self.stopped.drain(..).chain(self.apart.drain(..)).count(),
            Fault::Pause(_) | Fault::Resume(_) => 1,
        }
    }
}

/// Returns the cost of the actions that follow `prepared`, or `None` if the rules forbid one.
pub(super) fn spent(
    attempt: &Attempt,
    prepared: &[TimedAction],
    own: &[TimedAction],
) -> Option<u32> {
    let mut faults = Faults::default();
    for timed in prepared {
        cost(attempt.chapter, &timed.action, &mut faults);
    }
    let costs = own.iter().map(|TimedAction { action, .. }| {
        if attempt.is_released {
            return released::cost(attempt.chapter, action);
        }
        (attempt.allows(action)).then(|| cost(attempt.chapter, action, &mut faults) as u32)
    });
    costs.sum()
}

fn cost(chapter: Chapter, action: &Action, faults: &mut Faults) -> usize {
    match action {
        Action::Hold(..) | Action::Command(Command::Request(..)) => {
            usize::from(chapter == Chapter::Siblings)
        }
        // A slider reports every stop to the arrow keys, but only the last to a pointer.
        Action::Command(Command::VirtualNodes(_))
        | Action::Decide(_, Fate::Deliver)
        | Action::Release => 0,
        Action::Command(Command::Fault(fault)) => faults.apply(fault),
        Action::Command(Command::Add(nodes)) => nodes.len(),
        Action::Command(Command::Remove(nodes) | Command::Replace(nodes)) => nodes.len(),
        _ => 1,
    }
}
