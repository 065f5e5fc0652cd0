//! Tracks edits that were sent but not yet applied, so that fields can show the requested value.
//! Covers weights, zones, settings, the virtual node count and removals.

use std::rc::Rc;

use ringlab_sim::engine::protocol::{Command, Situation, Snapshot, Subject};
use yew::AttrValue;

use crate::panels::settings::model::value_text;

/// The pending edits, at most one per subject. Cheap to clone.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Wanted(Rc<Vec<Wish>>);

#[derive(Clone, Debug, PartialEq)]
struct Wish {
    subject: Subject,
    value: AttrValue,
    /// The number of the poll that carries the command.
    number: u64,
}

impl Wanted {
    /// Returns the pending value of `subject`.
    #[must_use]
    pub fn of(&self, subject: &Subject) -> Option<AttrValue> {
        let wish = self.0.iter().find(|wish| wish.subject == *subject)?;
        Some(wish.value.clone())
    }

    /// Returns a copy that includes the edit made by `command`, if it makes one.
    pub(super) fn with(&self, command: &Command, number: u64) -> Self {
        let (subject, value) = match command {
            Command::Reweight(node, weight) => (Subject::Weight(*node), weight.to_string()),
            Command::Rezone(node, zone) => (Subject::Zone(*node), zone.to_string()),
            Command::VirtualNodes(count) => (Subject::VirtualNodes, count.to_string()),
            Command::Remove(nodes) => (Subject::Removal(nodes.clone()), String::new()),
            Command::Set(values) => match values.first() {
                Some(&(setting, value)) => (Subject::Setting(setting), value_text(setting, value)),
                None => return self.clone(),
            },
            _ => return self.clone(),
        };
        let others = self.0.iter().filter(|wish| wish.subject != subject);
        let mut wishes: Vec<Wish> = others.cloned().collect();
        wishes.push(Wish {
            subject,
            value: value.into(),
            number,
        });
        Self(Rc::new(wishes))
    }

    /// Returns the edits that `snapshot` shows to be neither applied nor refused.
    pub(super) fn after(&self, snapshot: &Snapshot) -> Self {
        let waits = |wish: &&Wish| {
            let is_known = snapshot.number >= wish.number;
            let is_refused = || {
                let mut refusals = snapshot.refusals.iter();
                refusals.any(|refusal| refusal.subject == wish.subject)
            };
            // A new virtual node count is never queued behind another change.
            let may_wait = snapshot.waiting > 0 && wish.subject != Subject::VirtualNodes;
            !is_known || (may_wait && !is_refused() && !wish.stands(snapshot))
        };
        let left: Vec<Wish> = self.0.iter().filter(waits).cloned().collect();
        if left.len() == self.0.len() {
            return self.clone();
        }
        Self(Rc::new(left))
    }
}

impl Wish {
    fn stands(&self, snapshot: &Snapshot) -> bool {
        if let Subject::Setting(setting) = self.subject {
            let now = snapshot
                .situation
                .as_ref()
                .map(|now| now.settings.get(setting));
            return now.is_some_and(|value| self.value == value_text(setting, value));
        }
        if let Subject::Removal(gone) = &self.subject {
            let is_there = |now: &Situation| now.nodes.iter().any(|node| gone.contains(&node.id));
            return snapshot
                .situation
                .as_deref()
                .is_some_and(|now| !is_there(now));
        }
        let mut nodes = snapshot.situation.iter().flat_map(|now| &now.nodes);
        nodes.any(|node| match &self.subject {
            Subject::Weight(id) => *id == node.id && self.value == node.weight.to_string(),
            Subject::Zone(id) => *id == node.id && self.value == node.zone.as_str(),
            _ => false,
        })
    }
}
