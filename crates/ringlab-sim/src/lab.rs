//! An interactive cluster with background traffic, metrics and a timeline that can be rewound.
//!
//! A [`Lab`] wraps an [`Engine`]. Its history depends only on the initial state and a log of timed
//! actions: not on how time is divided into polls, on what is inspected, or on seeking. A [`Link`]
//! holds exactly those inputs, so it replays to the same digest on every platform.
//!
//! ```
//! use std::time::Duration;
//! use ringlab::{ring::NodeId, time::Instant};
//! use ringlab_sim::internal::dataset::loading::Loader;
//! use ringlab_sim::internal::engine::protocol::{DatasetSpec, Fault, KeySource, Shape};
//! use ringlab_sim::internal::lab::Lab;
//! use ringlab_sim::internal::lab::protocol::{Control, Link, Watch};
//!
//! let dataset = DatasetSpec { shape: Shape::Uniform, keys: 1_000, seed: 7 };
//! let mut link = Link::fresh(7);
//! link.spec.keys = KeySource::Generated(dataset);
//! let mut lab = Lab::open(link, Loader::generate(dataset)?.finish().keyspace)?;
//!
//! lab.advance(Duration::from_secs(1));
//! lab.control(Fault::Crash(NodeId(3)));
//! assert!(lab.frame(&Watch::default()).health.under_replicated > 0);
//!
//! lab.control(Control::Seek(Instant::ZERO));
//! assert_eq!(lab.frame(&Watch::default()).health.under_replicated, 0);
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```

pub(crate) mod protocol;
pub(crate) mod sampling;
pub(crate) mod test_run;
pub(crate) mod words;

mod goal;
mod loads;
mod replay;
mod run;
mod timeline;
mod undo;
mod view;

#[cfg(test)]
mod tests;

use std::collections::VecDeque;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use ringlab_core::keyspace::Keyspace;
use serde::{Deserialize, Serialize};

use self::goal::Goal;
use self::loads::{Origin, Shelved};
use self::protocol::{
    ACTIONS_MAX, Action, ActionKind, Control, Frame, LabError, Link, LinkError, Poll, RunSummary,
    Sequence, TestHistory, Watch,
};
use self::replay::Replay;
use self::run::{Rejection, command_label};
pub use self::timeline::SavedTimeline;
use self::timeline::Timeline;
use self::undo::Undone;
use self::view::View;
use crate::engine::Engine;
use crate::engine::protocol::{ClusterSpec, Command};
use crate::world::cluster::HOLD_STEP;

/// A simulated cluster driven by [`Control`]s and observed through [`Frame`]s.
#[derive(Debug)]
pub struct Lab {
    timeline: Timeline,
    origin: Origin,
    /// The runs from before each load or fresh start. The latest is last.
    earlier: Vec<Shelved>,
    /// The latest is last.
    undone: Vec<Undone>,
    /// The kind of the last action, if it was recorded and is still the end of the log.
    amendable: Option<ActionKind>,
    deferred: Option<Deferred>,
    goal: Option<Goal>,
    /// The actions that a load has yet to take again. Meanwhile, `goal` is a seek to their estimated end.
    replay: Option<Replay>,
    /// Controls that wait for the goal to be reached.
    queue: VecDeque<Control>,
    view: View,
    rejections: Vec<Rejection>,
}

/// A rebuild would complete the change in progress without a transfer, so it waits outside the log.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
struct Deferred {
    virtual_nodes: u32,
    /// The number of actions before it.
    after: usize,
}

impl Lab {
    /// Builds the link's initial cluster and starts seeking to the link's time.
    ///
    /// The caller must load or generate `keyspace` from `link.spec.keys`.
    ///
    /// # Errors
    ///
    /// Fails if the link exceeds a limit or its nodes do not form a valid ring.
    pub fn open(link: Link, keyspace: Arc<Keyspace>) -> Result<Self, LinkError> {
        link.check()?;
        let target = link.at;
        let timeline = Timeline::new(link, keyspace).map_err(LinkError::Cluster)?;
        Ok(Self {
            goal: timeline
                .is_in_past()
                .then(|| Goal::seek(timeline.now(), target)),
            timeline,
            origin: Origin::default(),
            earlier: Vec::new(),
            replay: None,
            undone: Vec::new(),
            amendable: None,
            deferred: None,
            queue: VecDeque::new(),
            view: View::default(),
            rejections: Vec::new(),
        })
    }

    /// Applies the poll's controls, then seeks or advances, and reports the result.
    ///
    /// `has_time` is called periodically. Once it returns `false`, the simulation stops early. The
    /// next poll continues a seek, but does not make up for the rest of [`Poll::advance`].
    pub fn poll(&mut self, poll: Poll, mut has_time: impl FnMut() -> bool) -> Frame {
        for control in poll.controls {
            self.control(control);
        }
        if self.goal.is_some() {
            self.pursue_goals(&mut has_time);
        } else {
            let until = self.timeline.now() + poll.advance;
            self.timeline.play(until, &mut has_time);
        }
        self.apply_deferred();
        self.timeline.run.engine.continue_report();

        let mut frame = self.view.frame(&mut self.timeline, poll.seen, &poll.watch);
        frame.snapshot.number = poll.number;
        frame.seeking = self
            .goal
            .map(|goal| goal.progress(&self.timeline, &frame.snapshot));
        if let Some((seeking, replay)) = frame.seeking.as_mut().zip(self.replay.as_ref()) {
            [seeking.last_action, _] = replay.remaining(self.timeline.now());
        }
        self.report_undo(&mut frame);
        if let Some(Deferred { virtual_nodes, .. }) = self.deferred {
            frame.queued_virtual_nodes = Some(virtual_nodes);
            frame.queued.push(command_label(
                &Command::VirtualNodes(virtual_nodes),
                self.engine(),
            ));
        }
        for rejection in self.rejections.drain(..) {
            match rejection {
                Rejection::Engine(refusal) => frame.snapshot.refusals.push(refusal),
                Rejection::Lab(error) => frame.errors.push(error),
            }
        }
        frame
    }

    /// Continues a seek between polls, for as long as `has_time` returns `true`.
    pub fn continue_seek(&mut self, mut has_time: impl FnMut() -> bool) {
        self.pursue_goals(&mut has_time);
    }

    /// Returns what an application's test has done up to the current time.
    #[must_use]
    pub fn test_history(&self) -> TestHistory {
        self.timeline.run.application.test_history(self.engine())
    }

    /// Returns the messages of one of that test's operations, if it is among the latest.
    #[must_use]
    pub fn test_sequence(&self, operation: u32) -> Option<&Sequence> {
        self.timeline.run.application.sequence(operation)
    }

    /// Returns whether a seek, a step or a settling is unfinished.
    #[must_use]
    pub const fn is_seeking(&self) -> bool {
        self.goal.is_some()
    }

    /// Applies a control, or queues it behind the seek in progress. If it is rejected, the reason
    /// appears in the next frame.
    pub fn control(&mut self, control: impl Into<Control>) {
        match control.into() {
            control
            @ (Control::CancelSeek | Control::Act(Action::Command(Command::Inspect(_)))) => {
                self.apply(control)
            }
            _ if self.queue.len() == ACTIONS_MAX => self.rejections.push(LabError::LogFull.into()),
            control => self.queue.push_back(control),
        }
        self.apply_queued();
    }

    /// Finishes any seek, then runs for `duration` of simulated time, or until a message is held.
    pub fn advance(&mut self, duration: Duration) {
        self.pursue_goals(&mut || true);
        self.timeline
            .play(self.timeline.now() + duration, &mut || true);
    }

    /// Finishes any seek and returns a frame with every section.
    pub fn frame(&mut self, watch: &Watch) -> Frame {
        self.poll(
            Poll {
                watch: watch.clone(),
                ..Poll::default()
            },
            || true,
        )
    }

    /// Returns a link that replays the current branch up to the current time.
    #[must_use]
    pub fn link(&self) -> Link {
        self.timeline.link()
    }

    /// Like [`link`](Self::link), but during a seek or a replay the link leads to where that will end.
    #[must_use]
    pub fn destination(&self) -> Link {
        match (&self.replay, self.goal) {
            (Some(replay), _) => {
                let mut link = self.link();
                replay.extend(&mut link);
                link
            }
            (None, Some(Goal::Seek { target, .. })) => self.timeline.link_to(target),
            _ => self.link(),
        }
    }

    /// Returns what the run has come to so far. Unlike a frame, this consumes no news.
    #[must_use]
    pub fn summary(&self) -> RunSummary {
        view::summary(&self.timeline.run)
    }

    /// Returns the engine at the current time.
    #[must_use]
    pub const fn engine(&self) -> &Engine {
        &self.timeline.run.engine
    }

    /// Returns the current nodes, settings and written keys.
    #[must_use]
    pub fn spec(&self) -> Arc<ClusterSpec> {
        Arc::new(self.engine().full_spec())
    }

    fn pursue_goals(&mut self, has_time: &mut dyn FnMut() -> bool) {
        while self.pursue_replay(has_time)
            && let Some(goal) = self.goal
            && goal.pursue(&mut self.timeline, has_time)
        {
            self.goal = None;
            self.apply_deferred();
            self.apply_queued();
        }
    }

    fn apply_queued(&mut self) {
        let moves = |control: &Control| matches!(control, Control::Seek(_) | Control::Switch(_));
        while let Some(control) = self
            .queue
            .pop_front_if(|next| self.goal.is_none() || moves(next))
        {
            self.apply(control);
        }
    }

    fn apply(&mut self, control: Control) {
        if matches!(control, Control::Seek(_) | Control::Switch(_)) {
            (self.deferred, self.amendable) = (None, None);
            self.origin.lineage = Rc::default();
        }
        if matches!(
            control,
            Control::Seek(_) | Control::Switch(_) | Control::CancelSeek
        ) {
            self.stop_replay();
        }
        match control {
            Control::Undo { keep } => self.undo(keep),
            Control::UndoFrom(index) => self.undo_from(index as usize),
            Control::Redo => self.redo(),
            Control::Amend(action) => self.amend(action),
            Control::Act(action) => self.act(action),
            Control::Step => self.goal = Some(Goal::Step),
            Control::RunToReply => self.goal = Some(Goal::reply(self.timeline.now())),
            Control::Seek(target) => {
                self.timeline.jump_towards(target);
                self.goal = Some(Goal::seek(self.timeline.now(), target));
            }
            Control::CancelSeek => self.goal = None,
            Control::Switch(branch) => match self.timeline.switch(branch) {
                Ok(end) => self.goal = Some(Goal::seek(self.timeline.now(), end)),
                Err(error) => self.rejections.push(error.into()),
            },
            Control::ClearHistory => self.clear_history(),
        }
    }

    fn act(&mut self, action: Action) {
        match action {
            Action::Command(command @ Command::Inspect(_)) => {
                self.timeline.run.engine.handle(command)
            }
            Action::Command(Command::Settle) => self.goal = Some(Goal::settle(self.timeline.now())),
            Action::Command(command) if self.crosses_load(&command) => {
                if command == Command::Undo {
                    self.undo_load();
                } else {
                    self.redo();
                }
            }
            action => {
                if self.record(action) {
                    self.undone.clear();
                }
            }
        }
    }

    /// Takes an action or defers it. Returns `false` if it is rejected.
    fn record(&mut self, action: Action) -> bool {
        let (kind, is_about_messages) = (action.kind(), action.is_about_messages());
        let mut deferred = None;
        if let Action::Command(Command::VirtualNodes(virtual_nodes)) = action {
            let after = self.timeline.taken().len();
            (self.deferred, deferred) = (
                None,
                Some(Deferred {
                    virtual_nodes,
                    after,
                }),
            );
        }
        // In the past, the action takes the place of those that a load brought along.
        self.origin.actions = self.origin.actions.min(self.timeline.taken().len());
        let result = self.timeline.act(action);
        self.amendable = result.is_ok().then_some(kind);
        match result {
            Err(Rejection::Lab(LabError::RebuildDuringChange)) if deferred.is_some() => {
                self.deferred = deferred
            }
            Err(rejection) => {
                self.rejections.push(rejection);
                return false;
            }
            Ok(()) if is_about_messages || self.timeline.run.has_held_messages() => {
                let until = self.timeline.now() + HOLD_STEP;
                self.goal = Some(Goal::React { until });
            }
            Ok(()) => {}
        }
        self.origin.lineage = Rc::default();
        true
    }

    fn apply_deferred(&mut self) {
        let is_due = self.goal.is_none() && !self.engine().is_changing();
        if let Some(deferred) = self.deferred.take_if(|_| is_due) {
            self.record(Command::VirtualNodes(deferred.virtual_nodes).into());
        }
    }
}
