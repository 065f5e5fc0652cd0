//! Checks that every returned version has the value and context that a client wrote, for any R and
//! W (Q4 and Q6).
//!
//! If a value came with another version's context, the client's next write would supersede data it
//! never saw.

use std::collections::BTreeMap;

use ringlab::store::model::pair::Key;
use ringlab::store::model::version::{Dot, Version};
use ringlab::store::protocol::message::{Command, Event, Outcome, RequestId};

use super::{Check, CheckContext, Checker, Violations};
use crate::world::cluster::Observation;

#[derive(Default)]
pub(super) struct Versions {
    commands: BTreeMap<RequestId, Command>,
    writers: BTreeMap<(Key, Dot), RequestId>,
}

impl Checker for Versions {
    fn saw(
        &mut self,
        observation: &Observation,
        context: &CheckContext<'_>,
        violations: &mut Violations,
    ) {
        match observation {
            Observation::Asked(_, id, command) => {
                self.commands.insert(*id, command.clone());
            }
            Observation::Event(_, Event::Named { request, dot }) => {
                if let Some(command) = self.commands.get(request) {
                    self.writers.insert((command.key().clone(), *dot), *request);
                }
            }
            Observation::Replied(_, id, Outcome::Values(answer) | Outcome::Stored(answer)) => {
                let Some(key) = self.commands.get(id).map(Command::key) else {
                    return;
                };
                let versions = answer.siblings.versions().iter();
                for version in versions.filter(|version| version.dot != Dot::PRELOADED) {
                    if let Some(reason) = self.find_violation(key, version, context) {
                        let message = format!("{key:?}: {id:?} returned {version:?}, {reason}");
                        violations.report(Check::ToldAsWritten, context.now(), message);
                    }
                }
            }
            _ => {}
        }
    }
}

impl Versions {
    fn find_violation(
        &self,
        key: &Key,
        version: &Version,
        run: &CheckContext<'_>,
    ) -> Option<&'static str> {
        let writer = self.writers.get(&(key.clone(), version.dot));
        let (context, value) = match writer.and_then(|writer| self.commands.get(writer)) {
            Some(Command::Put { context, value, .. }) => (context, Some(value)),
            Some(Command::Delete { context, .. }) => (context, None),
            Some(Command::Get { .. }) | None => return Some("which was never written"),
        };
        if version.value.as_ref() != value {
            return Some("which was written with a different value");
        }
        // Under last-writer-wins, a version's context also covers the versions it dropped. That of a
        // replacing write is not the client's.
        let is_replacing = writer.is_some_and(|&id| run.oracle.read_before(id).is_some());
        let covers_more = run.chosen.may_drop_writes() || is_replacing;
        // A context may be truncated, but never covers more than its writer had read.
        (!covers_more && !context.covers(&version.context))
            .then_some("whose context exceeds its writer's")
    }
}
