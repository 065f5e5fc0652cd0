//! An attempt at a chapter's challenge, what it may do, and the worker's verdict on the current run.

pub(crate) mod released;

use ringlab_core::ring::Weight;
use ringlab_core::ring::hash::token;
use ringlab_sim::internal::engine::protocol::{Command, Fault, Request, Setting};
use ringlab_sim::internal::lab::protocol::Action;
use serde::{Deserialize, Serialize};

use super::address::Chapter;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Attempt {
    pub chapter: Chapter,
    /// The student's name or number, which chooses the variant. May be empty.
    pub name: String,
    /// Whether it is an attempt at the challenge as 0.3.0 set it.
    pub is_released: bool,
}

/// A challenge as it is set for one student.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Brief {
    pub goal: String,
    /// The actions that it allows, and which of them count.
    pub rules: String,
    pub hint: String,
    pub budget: u32,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Verdict {
    pub attempt: Attempt,
    pub brief: Brief,
    pub status: Status,
    /// The part of the budget that is spent.
    pub used: u32,
    /// Where the attempt stands.
    pub reason: String,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Status {
    Open,
    Solved,
    /// No further action can solve it.
    Failed,
}

impl Brief {
    pub(super) fn new(goal: String, rules: &str, hint: &str, budget: u32) -> Self {
        Self {
            goal,
            rules: rules.to_owned(),
            hint: hint.to_owned(),
            budget,
        }
    }
}

impl Attempt {
    pub const fn new(chapter: Chapter, name: String) -> Self {
        Self {
            chapter,
            name,
            is_released: false,
        }
    }

    pub fn title(&self) -> &'static str {
        match self.chapter {
            Chapter::VirtualNodes if self.is_released => "Level the columns",
            chapter => chapter.challenge_title(),
        }
    }

    /// Returns the seed of the student's variant, which is 0 without a name.
    pub fn seed(&self) -> u64 {
        match &*self.name {
            "" => 0,
            name => token(name.to_lowercase().as_bytes()).0 >> u32::BITS,
        }
    }

    /// Makes one of the variant's choices, from the byte of the seed at `position`.
    pub fn pick<T: Copy>(&self, position: usize, options: &[T]) -> T {
        options[usize::from(self.seed().to_le_bytes()[position]) % options.len()]
    }

    /// Returns the key that the challenge is about.
    pub fn key(&self) -> &'static str {
        match self.chapter {
            Chapter::Siblings => "cart",
            _ => self.pick(
                0,
                &[
                    "city", "port", "town", "home", "trip", "base", "camp", "stop",
                ],
            ),
        }
    }

    /// Returns whether the rules allow `action`. The page sends no other, however it was asked for.
    pub fn allows(&self, action: &Action) -> bool {
        use Chapter::{
            LostWrites, Quorums, Repair, Replacement, Ring, Siblings, VirtualNodes, Zones,
        };

        if self.is_released {
            return released::cost(self.chapter, action).is_some();
        }
        let command = match action {
            Action::Command(command) => command,
            Action::Hold(_, Request::Delete { .. }) => return false,
            Action::Hold(..) | Action::Decide(..) | Action::Release => {
                return matches!(self.chapter, Quorums | LostWrites | Siblings);
            }
            _ => return false,
        };
        match (self.chapter, command) {
            (_, Command::Request(_, Request::Put { .. })) => true,
            (chapter, Command::Request(_, Request::Get { .. })) => chapter != Repair,
            (Ring | Replacement, Command::Remove(_))
            | (VirtualNodes, Command::VirtualNodes(_) | Command::Reweight(..))
            | (LostWrites | Repair, Command::Fault(Fault::Wipe(_)))
            | (Quorums | Repair, Command::Fault(Fault::Partition(_)))
            | (Quorums | Repair | Zones, Command::Fault(Fault::Heal))
            | (
                Quorums | Repair | Zones | Replacement,
                Command::Fault(Fault::Crash(_) | Fault::Restart(_)),
            )
            | (Zones, Command::Rezone(..))
            | (Replacement, Command::Replace(_)) => true,
            (Zones, Command::Set(values)) => matches!(values[..], [(Setting::Spread, _)]),
            (Replacement, Command::Add(nodes)) => nodes.iter().all(|it| it.weight == Weight::ONE),
            _ => false,
        }
    }
}
