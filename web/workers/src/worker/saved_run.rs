//! A run that is not open: its link, and the rest of its timeline.

use ringlab_sim::internal::engine::protocol::KeySource;
use ringlab_sim::internal::lab::protocol::Link;
use ringlab_sim::internal::lab::{Lab, SavedTimeline};
use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct SavedRun {
    pub link: Link,
    /// `None` if the link holds all of it.
    pub timeline: Option<SavedTimeline>,
}

impl SavedRun {
    /// Saves the run so far, or to the end of its replay.
    pub(super) fn of(lab: &Lab) -> Self {
        Self {
            link: lab.destination(),
            timeline: lab.saved_timeline(),
        }
    }

    /// Makes the run name other keys.
    pub(super) fn set_keys(&mut self, keys: &KeySource) {
        if self.link.spec.keys != *keys {
            self.link.set_keys(keys);
            if let Some(timeline) = &mut self.timeline {
                timeline.set_keys(keys);
            }
        }
    }
}

impl From<Link> for SavedRun {
    fn from(link: Link) -> Self {
        let timeline = None;
        Self { link, timeline }
    }
}
