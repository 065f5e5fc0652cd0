//! Tracks edits that were sent but not yet applied, so that fields can show the requested value.
//! Covers weights, zones, settings, the virtual node count and removals.

use std::rc::Rc;

use ringlab_sim::internal::engine::protocol::{ClusterSpec, Command, Snapshot, Subject};
use yew::AttrValue;

use crate::ui::settings::value_text;

/// The pending edits, at most one per subject. Cheap to clone.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct PendingEdits(Rc<Vec<PendingEdit>>);

#[derive(Clone, Debug, PartialEq)]
struct PendingEdit {
    subject: Subject,
    value: AttrValue,
    /// The number of the poll that carries the command.
    number: u64,
}

impl PendingEdits {
    /// Returns the pending value of `subject`.
    #[must_use]
    pub fn get(&self, subject: &Subject) -> Option<AttrValue> {
        let edit = self.0.iter().find(|edit| edit.subject == *subject)?;
        Some(edit.value.clone())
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
        let others = self.0.iter().filter(|edit| edit.subject != subject);
        let mut edits: Vec<PendingEdit> = others.cloned().collect();
        edits.push(PendingEdit {
            subject,
            value: value.into(),
            number,
        });
        Self(Rc::new(edits))
    }

    /// Returns the edits that `snapshot` shows to be neither applied nor refused.
    pub(super) fn after(&self, snapshot: &Snapshot) -> Self {
        let is_pending = |edit: &&PendingEdit| {
            let is_received = snapshot.number >= edit.number;
            let is_refused = || {
                let mut refusals = snapshot.refusals.iter();
                refusals.any(|refusal| refusal.subject == edit.subject)
            };
            // The frame itself reports a virtual node count that waits.
            let may_wait = snapshot.waiting > 0 && edit.subject != Subject::VirtualNodes;
            !is_received || (may_wait && !is_refused() && !edit.is_applied(snapshot))
        };
        let remaining: Vec<PendingEdit> = self.0.iter().filter(is_pending).cloned().collect();
        if remaining.len() == self.0.len() {
            return self.clone();
        }
        Self(Rc::new(remaining))
    }
}

impl PendingEdit {
    fn is_applied(&self, snapshot: &Snapshot) -> bool {
        if let Subject::Setting(setting) = self.subject {
            let spec = snapshot
                .situation
                .as_ref()
                .map(|spec| spec.settings.get(setting));
            return spec.is_some_and(|value| self.value == value_text(setting, value));
        }
        if let Subject::Removal(removed) = &self.subject {
            let is_present =
                |spec: &ClusterSpec| spec.nodes.iter().any(|node| removed.contains(&node.id));
            return snapshot
                .situation
                .as_deref()
                .is_some_and(|spec| !is_present(spec));
        }
        let mut nodes = snapshot.situation.iter().flat_map(|spec| &spec.nodes);
        nodes.any(|node| match &self.subject {
            Subject::Weight(id) => *id == node.id && self.value == node.weight.to_string(),
            Subject::Zone(id) => *id == node.id && self.value == node.zone.as_str(),
            _ => false,
        })
    }
}
