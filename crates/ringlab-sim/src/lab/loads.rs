//! Puts another run in place of the current one, and keeps the earlier ones for Undo.

use std::rc::Rc;
use std::sync::Arc;

use ringlab_core::keyspace::Keyspace;
use ringlab_core::time::Instant;

use super::goal::Goal;
use super::protocol::Link;
use super::replay::Replay;
use super::run::Rejection;
use super::timeline::Timeline;
use super::view::View;
use super::{Deferred, Lab};
use crate::engine::protocol::{KeySource, Refusal, Subject};

/// The most earlier runs that are kept.
const EARLIER_MAX: usize = 20;
/// The most keys that they may hold together, besides those of the latest.
const EARLIER_KEYS_MAX: u64 = 5_000_000;

/// How a run began.
#[derive(Debug, Default)]
pub(super) struct Origin {
    /// What Undo calls it.
    pub(super) label: &'static str,
    /// The number of actions that it took over from the run before it.
    pub(super) actions: usize,
    /// Whether it also took over a [`Deferred`] rebuild.
    pub(super) has_deferred: bool,
    /// See [`Frame::notices`](super::protocol::Frame::notices).
    pub(super) notices: Vec<String>,
    /// An identity, compared by pointer. A load passes it on to the new run, and an action, an undo or a
    /// seek replaces it. So two runs share it only if the user has done nothing but load keys in between.
    pub(super) lineage: Rc<()>,
}

/// A run that Undo or Redo returns to.
#[derive(Debug)]
pub(super) struct Shelved {
    timeline: Timeline,
    pub(super) origin: Origin,
    deferred: Option<Deferred>,
    /// Whether it was left on its way to a later time.
    was_seeking: bool,
}

impl Shelved {
    pub(super) fn keyspace(&self) -> &Arc<Keyspace> {
        self.timeline.run.engine.keyspace()
    }

    fn key_source(&self) -> &KeySource {
        self.timeline.run.engine.key_source()
    }

    /// Returns the source of its keys if only the user can load them again.
    pub(super) fn own_keys(&self) -> Option<&KeySource> {
        Some(self.key_source()).filter(|keys| is_own(keys))
    }
}

fn is_own(keys: &KeySource) -> bool {
    matches!(keys, KeySource::Own { keys: 1.., .. })
        && ![KeySource::words(), KeySource::small_sample()].contains(keys)
}

impl Lab {
    /// Starts a new timeline that takes the run's actions again on other keys, which can take several polls.
    /// The other branches stay, with the times of their actions. Undo returns to the previous timeline.
    ///
    /// An action waits for the changes that had ended before it, and long pauses are shortened. If an
    /// action is refused, [`Frame::notices`](super::protocol::Frame::notices) says so. If only loads have
    /// followed a run on the same built-in keys, that run returns as it was left.
    pub fn load(&mut self, keys: KeySource, keyspace: Arc<Keyspace>) {
        let mut link = self.destination();
        let has_actions_ahead = link.actions.len() > self.timeline.taken().len();
        let mut replay = match &self.replay {
            None if has_actions_ahead => Replay::exact(&link),
            unfinished => Replay::paced(&self.timeline, unfinished.as_ref()),
        };
        replay.set_keys(&keys);
        link.set_keys(&keys);
        let known = self.earlier_run(&link);
        let origin = Origin {
            label: "Load keys",
            actions: link.actions.len(),
            has_deferred: self.deferred.is_some(),
            notices: known
                .map(|it| it.origin.notices.clone())
                .unwrap_or_default(),
            lineage: self.origin.lineage.clone(),
        };
        let known = known.map(|it| it.timeline.clone());
        let replay = known.is_none().then_some(replay);
        link.spec.writes.clear();
        (link.actions, link.at) = (Vec::new(), Instant::ZERO);
        let Some(timeline) = known.or_else(|| {
            let mut timeline = self.new_timeline(link, keyspace)?;
            timeline.inherit_branches(&self.timeline, origin.actions);
            Some(timeline)
        }) else {
            return;
        };
        self.undone.clear();
        let previous = self.exchange(Shelved {
            timeline,
            origin,
            deferred: self.deferred,
            was_seeking: false,
        });
        self.shelve(previous);
        self.goal = Some(Goal::seek(self.timeline.now(), self.timeline.now()));
        self.replay = replay;
        self.apply_queued();
    }

    /// Makes [`Control::Undo`](super::protocol::Control::Undo) at the start of this lab return to the
    /// `previous` one.
    pub fn start_after(&mut self, mut previous: Self) {
        previous.stop_replay();
        previous.timeline.drop_checkpoints();
        self.undone.clear();
        self.origin.label = "Start over";
        self.earlier = previous.earlier;
        self.shelve(Shelved {
            timeline: previous.timeline,
            origin: previous.origin,
            deferred: previous.deferred,
            was_seeking: previous.goal.is_some(),
        });
    }

    /// Starts again with the current nodes, settings, written keys and workload. Undo takes that back.
    pub(super) fn clear_history(&mut self) {
        let link = Link {
            workload: self.timeline.run.workload(),
            ..Link::new(self.engine().full_spec())
        };
        if let Some(timeline) = self.new_timeline(link, self.engine().keyspace().clone()) {
            let previous = self.exchange(Shelved {
                timeline,
                origin: Origin {
                    label: "Clear history",
                    ..Origin::default()
                },
                deferred: None,
                was_seeking: false,
            });
            self.undone.clear();
            self.shelve(previous);
        }
    }

    /// Continues the replay of a load, and returns whether none is left.
    pub(super) fn pursue_replay(&mut self, has_time: &mut dyn FnMut() -> bool) -> bool {
        let Some(replay) = &mut self.replay else {
            return true;
        };
        let is_over = replay.pursue(&mut self.timeline, &mut self.origin.notices, has_time);
        let [_, end] = replay.remaining(self.timeline.now());
        self.goal = Some(Goal::seek(Instant::ZERO, end));
        self.timeline.run.discard_output();
        self.replay.take_if(|_| is_over);
        is_over
    }

    /// Leaves the rest of a load's replay ahead of the timeline, like the rest of a link.
    pub(super) fn stop_replay(&mut self) {
        if self.replay.is_some() {
            self.timeline.schedule(self.destination());
            self.replay = None;
        }
    }

    /// Makes `next` the current run, and returns the one that was.
    pub(super) fn exchange(&mut self, mut next: Shelved) -> Shelved {
        self.stop_replay();
        let engine = &mut next.timeline.run.engine;
        engine.continue_snapshots_of(self.engine());
        self.timeline.drop_checkpoints();
        // A run that was left during its replay goes on to its last action.
        let was_seeking = self.goal.is_some();
        let goal = (next.was_seeking && next.timeline.taken().len() < next.origin.actions)
            .then(|| Goal::seek(next.timeline.now(), next.timeline.branch().info.end));
        (self.goal, self.amendable, self.view) = (goal, None, View::default());
        Shelved {
            timeline: std::mem::replace(&mut self.timeline, next.timeline),
            origin: std::mem::replace(&mut self.origin, next.origin),
            deferred: std::mem::replace(&mut self.deferred, next.deferred),
            was_seeking,
        }
    }

    fn new_timeline(&mut self, link: Link, keyspace: Arc<Keyspace>) -> Option<Timeline> {
        let refusal = |reason| {
            self.rejections.push(Rejection::Engine(Refusal {
                subject: Subject::Situation,
                reason,
            }))
        };
        Timeline::new(link, keyspace).map_err(refusal).ok()
    }

    /// Finds the run on the keys of `link` that the current one was loaded from, directly or through
    /// other loads, provided that it had come to the same action.
    fn earlier_run(&self, link: &Link) -> Option<&Shelved> {
        // Two files can have the same name and number of keys.
        if is_own(&link.spec.keys) {
            return None;
        }
        self.earlier.iter().rfind(|run| {
            Rc::ptr_eq(&run.origin.lineage, &self.origin.lineage)
                && run.timeline.link().spec == link.spec
                && run.timeline.taken().len() == link.actions.len()
                && !run.was_seeking
                // A run without keys may stand in for a sample that could not be downloaded.
                && !run.keyspace().is_empty()
        })
    }

    /// Keeps a run for Undo. If too many runs or keys are then kept, earlier runs are dropped, and those
    /// with the user's own keys are dropped last.
    fn shelve(&mut self, run: Shelved) {
        let keys = |run: &Shelved| u64::from(run.keyspace().len());
        while self.earlier.iter().map(keys).sum::<u64>() > EARLIER_KEYS_MAX {
            let largest = (0..self.earlier.len()).max_by_key(|&index| keys(&self.earlier[index]));
            self.drop_earlier(largest.unwrap_or(0));
        }
        self.earlier.push(run);
        if self.earlier.len() > EARLIER_MAX {
            let older = &self.earlier[..EARLIER_MAX];
            let replaceable = older.iter().position(|run| run.own_keys().is_none());
            self.drop_earlier(replaceable.unwrap_or(0));
        }
    }

    fn drop_earlier(&mut self, index: usize) {
        let run = self.earlier.remove(index);
        let is_same = |keys| Arc::ptr_eq(keys, run.keyspace());
        if !is_same(self.engine().keyspace())
            && !self.earlier.iter().map(Shelved::keyspace).any(is_same)
            && let Some(KeySource::Own { label, .. }) = run.own_keys()
        {
            let notice = format!("Undo can no longer return to your earlier keys from {label}.");
            self.origin.notices.push(notice);
        }
    }
}
