//! Attributes a refusal to the input that caused it.

use ringlab_core::ring::RingError;

use crate::engine::protocol::{Command, CommandError, Subject};

/// Returns the default subject for a refusal of `command`.
pub(super) fn for_command(command: &Command) -> Subject {
    match command {
        Command::Open(_) | Command::Inspect(_) | Command::Settle => Subject::Situation,
        Command::Add(_) => Subject::NewNodes,
        Command::Remove(ids) => Subject::Removal(ids.clone()),
        Command::Replace(ids) => Subject::Replacement(ids.clone()),
        Command::Reweight(id, _) => Subject::Weight(*id),
        Command::Rezone(id, _) => Subject::Zone(*id),
        Command::Set(values) => values.first().map_or(Subject::Situation, |(first, _)| {
            // Report the setting being changed, even if another setting's value forbids it.
            Subject::Setting(*first)
        }),
        Command::VirtualNodes(_) => Subject::VirtualNodes,
        Command::Request(..) => Subject::Key,
        Command::Fault(_) => Subject::Fault,
        Command::Undo | Command::Redo => Subject::Undo,
    }
}

/// Narrows `subject` if `reason` identifies a specific field.
pub(super) fn narrow(subject: Subject, reason: &CommandError) -> Subject {
    match (subject, reason) {
        (Subject::NewNodes, CommandError::Ring(RingError::NameTaken(_))) => Subject::NewName,
        (Subject::Key, CommandError::ValueTooLong { .. }) => Subject::Value,
        (subject, _) => subject,
    }
}
