//! Variants of a trial that give a deleted value its best chances to return: corruption after its
//! tombstone has been purged, and contexts that have reached their limit.

use std::time::Duration;

use ringlab_core::store::model::settings::{HintSettings, Setting, Strictness};

use super::{SALT, Trial, TrialAction, draw_node};
use crate::fault::{NodeIndex, ScriptedFault};
use crate::script::{Action, Choice};
use crate::workload::api::Restart;
use crate::workload::{Operation, Size};
use ringlab_sim::internal::world::random::SimRng;

/// The number of keys in these variants. It keeps the few deletion markers a small share of a
/// node's tables, so that they do not trigger a compaction.
const ROWS: u32 = 48;
/// The rows that only these variants change.
const DELETED_ROWS: std::ops::Range<u32> = ROWS - 3..ROWS;
const SHORT_DOWNTIME: Duration = Duration::from_millis(10);
/// Enough restarts of all nodes to give a key more actors than a context may name.
const RESTARTS: u32 = 64;
const RESTART_INTERVAL: Duration = Duration::from_millis(80);

impl Trial {
    /// Pauses the steps while a few keys are deleted and purged, and then corrupts the table in which
    /// one node has the deletion markers. An older table still has the values.
    pub(super) fn with_corruption_after_purges(mut self) -> Self {
        let mut rng = SimRng::new(self.seed ^ SALT.rotate_left(52));
        self.setup.rows = ROWS;
        let grace = self.setup.swarm.max_duration() * 3 + Duration::from_secs(2);
        let settings = &mut self.setup.settings;
        if settings.w < 2 {
            (settings.replication.n, settings.r, settings.w) = (3, 2, 2);
        }
        // A hint would expire within the short grace period, and may be the last copy of a write.
        settings.strictness = Strictness::Strict;
        settings.tombstone_grace = grace;
        settings.hints = HintSettings::DEFAULT.within(grace);
        self.drop_changes_of(Setting::Strictness);

        let (node, at) = (draw_node(&mut rng), self.draw_time(&mut rng) / 2);
        let second = Duration::from_secs(1);
        let purged_at = at + second + grace * 5 / 2;
        self.pause_steps(at, purged_at + second - at);
        // A node writes its log to a table when it starts.
        self.steps.push((at, crash(node, SHORT_DOWNTIME)));
        let deletes = DELETED_ROWS.map(|row| (at + second, operate(Operation::Delete(row))));
        self.steps.extend(deletes);
        self.steps.extend([
            (purged_at, crash(node, SHORT_DOWNTIME)),
            (purged_at + second / 2, TrialAction::CorruptTable(node)),
        ]);
        if rng.up_to(1) == 0 {
            // The node then finds the damage at startup, instead of in a read.
            let restart = crash(node, SHORT_DOWNTIME);
            self.steps.push((purged_at + second / 2, restart));
        }
        self.steps.sort_by_key(|(at, _)| *at);
        self
    }

    /// Begins with enough restarts to fill the context of a key. One node then misses another
    /// restart, several puts and a delete of that key.
    pub(super) fn with_full_contexts(mut self) -> Self {
        let mut rng = SimRng::new(self.seed ^ SALT.rotate_left(56));
        self.drop_changes_of(Setting::ClockPairs);
        let put = operate(Operation::Modify(0, Size::Small));
        let mut steps = Vec::new();
        let mut at = Duration::ZERO;
        for _ in 0..RESTARTS {
            steps.push((at, TrialAction::RestartProcess(Restart::default())));
            steps.extend([(at + RESTART_INTERVAL / 4, put); 2]);
            at += RESTART_INTERVAL;
        }
        // A node that starts waits two seconds for a peer that is down.
        let (wait, absence) = (Duration::from_millis(2_500), Duration::from_secs(5));
        let absent = draw_node(&mut rng);
        steps.push((at, crash(absent, absence)));
        let others = (1..self.setup.nodes).map(|offset| NodeIndex(absent.0 + offset));
        steps.extend(others.map(|node| (at, crash(node, SHORT_DOWNTIME))));
        steps.extend([(at + wait, put); 5]);
        steps.push((at + wait, operate(Operation::Delete(0))));
        self.pause_steps(Duration::ZERO, at + absence);
        self.steps.splice(0..0, steps);
        self
    }

    fn drop_changes_of(&mut self, setting: Setting) {
        self.steps.retain(|(_, action)| match action {
            TrialAction::Script(Action::Choose(Choice(values), _)) => {
                values.iter().all(|&(other, _)| other != setting)
            }
            TrialAction::RestartInTurn(..) => false,
            _ => true,
        });
    }

    /// Inserts a pause at the time `from`: every step from then on happens `pause` later.
    fn pause_steps(&mut self, from: Duration, pause: Duration) {
        for (at, _) in self.steps.iter_mut().filter(|(at, _)| *at >= from) {
            *at += pause;
        }
        self.setup.span += pause;
    }
}

const fn crash(node: NodeIndex, downtime: Duration) -> TrialAction {
    TrialAction::Script(Action::Fault(ScriptedFault::Crash(node), downtime))
}

const fn operate(operation: Operation) -> TrialAction {
    TrialAction::Script(Action::Operate(0, operation))
}
