//! A link that waits for the user to load its keys, while the sample stands in for them.

use ringlab_sim::internal::engine::protocol::KeySource;
use ringlab_sim::internal::lab::protocol::Link;

use super::saved_run::SavedRun;
use crate::wire::keys::own_keys;
use crate::wire::link::{Difference, WantedKeys};

pub(super) struct MissingKeys {
    /// The run as it was opened, or as it was when the user loaded other keys.
    pub run: SavedRun,
    /// How the keys that the user has differ from those of the run.
    pub difference: Option<Difference>,
}

impl MissingKeys {
    /// Makes `run` use the sample instead of its own keys.
    pub(super) fn take_from(run: &mut SavedRun, difference: Option<Difference>) -> Self {
        let missing = Self {
            run: run.clone(),
            difference,
        };
        run.set_keys(&KeySource::Sample);
        (run.link.spec.writes, run.link.key_identity) = (Vec::new(), None);
        missing
    }

    /// Describes the keys for the page.
    pub(super) fn wanted(&self) -> Option<WantedKeys> {
        own_keys(&self.run.link.spec.keys).map(|(label, keys)| WantedKeys {
            label: label.to_owned(),
            keys,
            difference: self.difference,
        })
    }

    /// Puts the keys back into the `current` run, keeping whatever the user has done meanwhile.
    pub(super) fn restore(&self, mut current: SavedRun) -> SavedRun {
        let (original, has_sample) = (&self.run.link, current.link.spec.keys == KeySource::Sample);
        current.set_keys(&original.spec.keys);
        if current.link.spec.writes.is_empty() {
            current.link.spec.writes.clone_from(&original.spec.writes);
        }
        current.link.key_identity.clone_from(&original.key_identity);
        // Loading other keys has changed the times of the actions.
        if !has_sample && has_same_actions(&current.link, original) {
            self.run.clone()
        } else {
            current
        }
    }
}

fn has_same_actions(one: &Link, other: &Link) -> bool {
    let [actions, others] = [one, other].map(|link| link.actions.iter().map(|timed| &timed.action));
    one.spec == other.spec && actions.eq(others)
}
