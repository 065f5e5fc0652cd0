//! Keeps the user's own run while the course is open, and the reverse.

use std::sync::Arc;
use std::time::Duration;

use ringlab_core::keyspace::Keyspace;
use ringlab_sim::internal::engine::protocol::KeySource;

use super::course::named;
use super::saved_run::SavedRun;
use crate::curriculum::address::{Address, PLAY, RESUME};
use crate::linked::LinkedView;
use crate::route::Route;
use crate::setup::{NEW, first_visit};

/// How much of the time after a run's last action is replayed on returning to it.
const IDLE_MAX: Duration = Duration::from_secs(120);

#[derive(Default)]
pub(super) struct ParkedRuns {
    own: Option<SavedRun>,
    /// The keys of that run, which may have come from a file.
    own_keys: Option<(KeySource, Arc<Keyspace>)>,
    course: Option<(Address, SavedRun)>,
}

impl ParkedRuns {
    pub(super) fn park(&mut self, mut run: SavedRun, view: &str, keys: (KeySource, Arc<Keyspace>)) {
        let view = LinkedView {
            route: Route::default(),
            ..LinkedView::parse(view)
        };
        if run.timeline.is_none() {
            let last_action = run.link.actions.last().map(|it| it.at).unwrap_or_default();
            run.link.at = run.link.at.min(last_action + IDLE_MAX);
        }
        run.link.view = view.to_string();
        match view.course {
            Some(course) => self.course = Some((course.address(), run)),
            None => {
                self.own = Some(run);
                self.own_keys = Some(keys);
            }
        }
    }

    /// Returns the run that `fragment` returns to, if it starts over, or leaves or resumes the course.
    pub(super) fn find(&self, fragment: &str) -> Option<SavedRun> {
        if fragment == PLAY || fragment == NEW {
            let mut fresh = first_visit().0;
            fresh.view = LinkedView::default().to_string();
            return Some(
                self.own
                    .clone()
                    .filter(|_| fragment == PLAY)
                    .unwrap_or(fresh.into()),
            );
        }
        let address = Address::parse(fragment.strip_prefix(RESUME)?)?;
        let parked = self
            .course
            .as_ref()
            .filter(|(parked, _)| *parked == address);
        Some(parked.map_or_else(|| named(address).into(), |(_, run)| run.clone()))
    }

    pub(super) fn keys(&self) -> Option<(KeySource, Arc<Keyspace>)> {
        self.own_keys.clone()
    }
}
