//! Compares what a student has done in a step with what its task asks.

use ringlab_sim::internal::engine::protocol::{Command, Fault, NewNode, Request};
use ringlab_sim::internal::lab::protocol::{Action, Fate};

use super::findings::{Facts, Finding};
use super::step::{Step, Subtask};

impl Step {
    /// Returns what has come of the step, once its task is done or can no longer be.
    pub(super) fn outcome(&self, facts: &Facts<'_>) -> Option<Finding> {
        let finding = (self.finding)(facts);
        match (undone(&(self.subtasks)(facts), facts), finding) {
            (_, finding) if self.choices.is_empty() => finding,
            (Some(undone), finding) if undone.is_empty() || finding.is_none() => finding,
            (_, finding) => Finding::off_task(finding.map(|it| it.text).unwrap_or_default()),
        }
    }

    /// Returns what is left for the step's button to do.
    pub(super) fn remaining(&self, facts: &Facts<'_>) -> Vec<Subtask> {
        let mut subtasks = (self.subtasks)(facts);
        let undone = undone(&subtasks, facts).unwrap_or_default();
        subtasks.retain(|subtask| match subtask {
            Subtask::Act(action) => {
                let parts = parts(action);
                parts.is_empty() || parts.iter().any(|part| undone.contains(part))
            }
            Subtask::Show(_) => true,
            Subtask::ByHand(_) => false,
        });
        subtasks
    }
}

/// Returns the parts of the task that are still to do, or `None` if the run has left the task.
///
/// Faults can come in any order, and so can puts, but a request must follow whatever else precedes it.
fn undone(subtasks: &[Subtask], facts: &Facts<'_>) -> Option<Vec<Action>> {
    let asked = subtasks.iter().flat_map(|subtask| match subtask {
        Subtask::Act(action) | Subtask::ByHand(action) => parts(action),
        Subtask::Show(_) => Vec::new(),
    });
    let mut undone: Vec<_> = asked.collect();
    let moves_slider = subtasks.iter().any(|subtask| {
        matches!(
            subtask,
            Subtask::Act(Action::Command(Command::VirtualNodes(_)))
        )
    });
    let frame = &facts.state.frame;
    let taken = frame.actions.saturating_sub(facts.since) as usize;
    let mut apart = Vec::new();
    for action in &frame.recent_actions[frame.recent_actions.len().saturating_sub(taken)..] {
        let mut done = parts(action);
        match action {
            Action::Command(Command::VirtualNodes(_)) if !moves_slider => return None,
            // A partition lists the nodes that were cut off before it too.
            Action::Command(Command::Fault(Fault::Partition(_))) => {
                let before = std::mem::replace(&mut apart, done.clone());
                if !before.iter().all(|part| done.contains(part)) {
                    return None;
                }
                done.retain(|part| !before.contains(part));
            }
            _ => {}
        }
        for part in done {
            let index = undone.iter().position(|asked| *asked == part)?;
            let is_put = |it: &Action| {
                matches!(
                    it,
                    Action::Command(Command::Request(_, Request::Put { .. }))
                )
            };
            if matches!(part, Action::Command(Command::Request(..)))
                && !undone[..index].iter().all(is_put)
            {
                return None;
            }
            undone.remove(index);
        }
    }
    Some(undone)
}

/// Reduces an action to the parts that matter, in one form however they were given.
fn parts(action: &Action) -> Vec<Action> {
    match action {
        Action::Hold(user, request) | Action::Command(Command::Request(user, request)) => {
            let mut request = request.clone();
            if let Request::Put { value, .. } = &mut request {
                value.retain(u8::is_ascii_alphanumeric);
                value.make_ascii_lowercase();
            }
            vec![Command::Request(*user, request).into()]
        }
        Action::Command(Command::Fault(Fault::Partition(nodes))) => nodes
            .iter()
            .map(|&node| Fault::Partition(vec![node]).into())
            .collect(),
        Action::Command(Command::Add(nodes)) => nodes
            .iter()
            .map(|node| {
                Command::Add(vec![NewNode {
                    name: None,
                    ..node.clone()
                }])
                .into()
            })
            .collect(),
        // A slider reports every stop on its way, so the finding checks where it ends.
        Action::Command(Command::VirtualNodes(_) | Command::Settle)
        | Action::Decide(_, Fate::Deliver)
        | Action::Release => Vec::new(),
        other => vec![other.clone()],
    }
}
