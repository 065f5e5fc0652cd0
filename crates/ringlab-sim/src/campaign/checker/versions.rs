//! Q4 and Q6: each version in an answer is one that a client wrote, with its own value and its own
//! context, whatever R and W are. A client that gets a value with the context of another one would
//! replace what it never saw with its next write.

use std::collections::BTreeMap;

use ringlab::store::model::pair::Key;
use ringlab::store::model::version::{Dot, Version};
use ringlab::store::protocol::message::{Command, Event, Outcome, RequestId};

use super::{Check, Checker, Found, Scene};
use crate::world::cluster::Sight;

#[derive(Default)]
pub(super) struct Versions {
    asked: BTreeMap<RequestId, Command>,
    named: BTreeMap<(Key, Dot), RequestId>,
}

impl Checker for Versions {
    fn saw(&mut self, sight: &Sight, scene: &Scene<'_>, found: &mut Found) {
        match sight {
            Sight::Asked(_, id, command) => {
                self.asked.insert(*id, command.clone());
            }
            Sight::Event(_, Event::Named { request, dot }) => {
                if let Some(command) = self.asked.get(request) {
                    self.named.insert((command.key().clone(), *dot), *request);
                }
            }
            Sight::Replied(_, id, Outcome::Values(answer) | Outcome::Stored(answer)) => {
                let Some(key) = self.asked.get(id).map(Command::key) else {
                    return;
                };
                // Where the last writer wins, a version covers what it dropped.
                let covers_more = scene.chosen.drops();
                let versions = answer.siblings.versions().iter();
                for version in versions.filter(|version| version.dot != Dot::LOADED) {
                    if let Some(wrong) = self.wrong(key, version, covers_more) {
                        let what = format!("{key:?}: {id:?} is told {version:?}, {wrong}");
                        found.report(Check::ToldAsWritten, scene.now(), what);
                    }
                }
            }
            _ => {}
        }
    }
}

impl Versions {
    fn wrong(&self, key: &Key, version: &Version, covers_more: bool) -> Option<&'static str> {
        let writer = self.named.get(&(key.clone(), version.dot));
        let (context, value) = match writer.and_then(|writer| self.asked.get(writer)) {
            Some(Command::Put { context, value, .. }) => (context, Some(value)),
            Some(Command::Delete { context, .. }) => (context, None),
            Some(Command::Get { .. }) | None => return Some("which nobody wrote"),
        };
        if version.value.as_ref() != value {
            return Some("which has another value");
        }
        // A context may be cut short, but never covers more than its writer had read.
        (!covers_more && !context.covers(&version.context)).then_some("whose writer had read less")
    }
}
