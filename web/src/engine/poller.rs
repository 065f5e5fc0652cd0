//! Decides when to poll the worker and what to ask for.

#[cfg(test)]
mod tests;

use ringlab_sim::internal::engine::protocol::{Command, Revisions};
use ringlab_sim::internal::lab::protocol::{Action, Control, Frame, Poll, Watch};

use super::pace::{Pacer, Playback, Speedometer, catch_up};

/// How often text and tables follow a running simulation. Faster updates would be unreadable.
const REFRESH_MS: f64 = 200.0;
/// How long polls keep up with the display after anything has happened.
const ACTIVE_MS: f64 = 1_000.0;
/// The least time between polls of a light run. Dots and traffic move by their own clock, so only the
/// simulated time's display could show more.
const LIGHT_POLL_MS: f64 = 45.0;
/// The most nodes and requests per second of a light run. A heavier one needs the time of every poll to keep up.
const LIGHT_MAX: (u32, u32) = (32, 100);

/// The polling state. At most one poll is in flight.
#[derive(Default)]
pub(super) struct Poller {
    /// The next poll, as far as it is known.
    next: Poll,
    /// Whether the user is waiting for the next poll, so that it is due even while paused.
    is_dirty: bool,
    /// Whether the worker has work that continues while paused.
    is_working: bool,
    in_flight: bool,
    refresh_due: bool,
    playback: Playback,
    pacer: Pacer,
    speedometer: Speedometer,
    speed_reached: Option<f64>,
    last_poll_ms: Option<f64>,
    last_refresh_ms: f64,
    /// When there last was an action, a transfer, a request or a handoff.
    last_active_ms: f64,
    /// Whether the page shows the clock and the traffic, which never stand still.
    is_animated: bool,
    /// Whether the run is light enough for fewer polls than frames.
    is_light: bool,
}

impl Poller {
    /// Queues `control` and returns the number of the poll that will carry it.
    pub(super) fn push(&mut self, control: Control) -> u64 {
        if is_inspection(&control) {
            self.next.controls.retain(|queued| !is_inspection(queued));
        }
        if !matches!(control, Control::Act(_)) {
            // The clock may jump.
            self.speedometer = Speedometer::default();
        }
        self.next.controls.push(control);
        self.is_dirty = true;
        self.next.number + 1
    }

    pub(super) fn watch(&mut self) -> &mut Watch {
        self.is_dirty = true;
        &mut self.next.watch
    }

    pub(super) fn set_playback(&mut self, playback: Playback) {
        self.playback = playback;
        self.speedometer = Speedometer::default();
        self.last_poll_ms = None;
        self.is_dirty = true;
    }

    pub(super) fn pause(&mut self) {
        self.set_playback(Playback {
            paused: true,
            ..self.playback
        });
    }

    /// Schedules a poll because the cluster changed outside one.
    pub(super) fn invalidate(&mut self) {
        self.is_dirty = true;
    }

    /// Starts over with a new cluster, which ignores any poll in flight.
    pub(super) fn reset(&mut self) {
        self.next.seen = Revisions::default();
        self.speed_reached = None;
        self.in_flight = false;
        self.set_playback(self.playback);
    }

    pub(super) fn has_work(&self) -> bool {
        self.is_dirty || self.is_working || !self.playback.paused
    }

    pub(super) const fn set_animated(&mut self, is_animated: bool) {
        self.is_animated = is_animated;
    }

    /// Returns whether nothing on screen moves, so that the next poll can wait.
    pub(super) fn is_still(&self) -> bool {
        !self.is_dirty && self.was_still()
    }

    fn was_still(&self) -> bool {
        let is_quiet = self
            .last_poll_ms
            .is_some_and(|ms| ms - self.last_active_ms > ACTIVE_MS);
        is_quiet && !self.is_animated && self.playback.speed <= 1.0
    }

    /// Returns the poll to send in this animation frame, if any.
    pub(super) fn poll(&mut self, now_ms: f64) -> Option<Poll> {
        let can_wait = self.is_light && !self.is_dirty && self.playback.speed <= 1.0;
        let is_early = can_wait
            && self
                .last_poll_ms
                .is_some_and(|ms| now_ms - ms < LIGHT_POLL_MS);
        if self.in_flight || !self.has_work() || is_early {
            return None;
        }
        self.in_flight = true;
        let is_still = self.is_still();
        if self.is_dirty {
            if self.was_still() {
                // Time passes after the controls, and a whole wait would skip a change's animation.
                self.last_poll_ms = None;
            }
            self.last_active_ms = now_ms;
        }
        self.refresh_due =
            std::mem::take(&mut self.is_dirty) || now_ms - self.last_refresh_ms >= REFRESH_MS;
        if self.refresh_due {
            self.last_refresh_ms = now_ms;
        }
        let frame_ms = now_ms - self.last_poll_ms.replace(now_ms).unwrap_or(now_ms);
        self.next.number += 1;
        self.next.advance = if is_still {
            catch_up(frame_ms, self.playback.speed)
        } else {
            self.pacer.tick(frame_ms, self.playback)
        };
        let poll = self.next.clone();
        self.next.controls.clear();
        Some(poll)
    }

    /// Records the reply to a poll. Returns whether text and tables should show it.
    pub(super) fn receive(&mut self, frame: &Frame) -> bool {
        let snapshot = &frame.snapshot;
        self.in_flight = false;
        self.next.seen = snapshot.revisions;
        let transfer = snapshot
            .transfer
            .as_ref()
            .filter(|transfer| !transfer.is_stalled);
        self.pacer
            .observe(transfer.map(|transfer| (transfer.version, transfer.remaining)));
        let has_request =
            frame.held.is_empty() && frame.user_requests.iter().any(|it| it.answer.is_none());
        let has_handoff = frame.health.hints > 0 && frame.health.down.is_empty();
        if transfer.is_some() || frame.seeking.is_some() || has_request || has_handoff {
            self.last_active_ms = self.last_poll_ms.unwrap_or_default();
        }
        self.is_light = frame.seeking.is_none()
            && frame.health.nodes <= LIGHT_MAX.0
            && frame.workload.rate <= LIGHT_MAX.1;
        let was_working = std::mem::replace(&mut self.is_working, frame.seeking.is_some());
        self.refresh_due || was_working != self.is_working
    }

    /// Returns the speed that the simulation reaches, if that is news. It is `None` unless it falls
    /// short of the chosen one.
    pub(super) fn measure_speed(&mut self, frame: &Frame) -> Option<Option<f64>> {
        let Playback { paused, speed } = self.playback;
        let is_slow_motion = frame.snapshot.transfer.is_some() && speed <= 1.0;
        let reached = match self.last_poll_ms {
            Some(wall_ms) if !(paused || is_slow_motion || frame.seeking.is_some()) => {
                self.speedometer.observe(wall_ms, frame.snapshot.now, speed)
            }
            _ => {
                self.speedometer = Speedometer::default();
                None
            }
        };
        (std::mem::replace(&mut self.speed_reached, reached) != reached).then_some(reached)
    }
}

/// Returns whether `control` only selects what to report.
pub(super) const fn is_inspection(control: &Control) -> bool {
    matches!(control, Control::Act(Action::Command(Command::Inspect(_))))
}
