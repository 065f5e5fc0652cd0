//! The rules of 0.3.0's challenges, by which the solutions that users hold are still judged.

use ringlab_sim::internal::engine::protocol::{Command, Fault, Setting};
use ringlab_sim::internal::lab::protocol::Action;

use crate::curriculum::address::Chapter;

/// Returns how much of the budget `action` takes, or `None` if the rules forbid it.
pub(crate) fn cost(chapter: Chapter, action: &Action) -> Option<u32> {
    let Action::Command(command) = action else {
        return None;
    };
    let nodes = |count: usize| Some(count as u32);
    match (chapter, command) {
        (Chapter::Siblings, Command::Request(..)) => Some(1),
        (_, Command::Request(..)) => Some(0),
        (Chapter::VirtualNodes, Command::VirtualNodes(_)) => Some(1),
        (Chapter::Quorums, Command::Fault(Fault::Wipe(_))) => None,
        (Chapter::VirtualNodes | Chapter::Siblings, _) => None,
        (_, Command::Fault(_)) => Some(1),
        (Chapter::Zones, Command::Set(values)) => {
            let is_quorum = |&(setting, _): &(Setting, u64)| setting.is_layout_setting();
            values.iter().all(is_quorum).then_some(values.len() as u32)
        }
        (Chapter::Replacement, Command::Add(new)) => nodes(new.len()),
        (Chapter::Replacement, Command::Remove(old) | Command::Replace(old)) => nodes(old.len()),
        _ => None,
    }
}
