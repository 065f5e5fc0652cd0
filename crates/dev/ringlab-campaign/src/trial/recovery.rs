//! Variants of a trial that test recovery: damage to several nodes, failing reads, nearly full disks
//! and a wrong wall clock.

use std::time::Duration;

use ringlab_core::store::model::settings::{Setting, Strictness};

use super::{SALT, SMALL_MEMTABLE_BYTES, Trial, TrialAction, draw_log_loss, draw_node};
use crate::fault::{NodeIndex, ScriptedFault};
use crate::script::{Action, Choice, MembershipAction};
use crate::workload::{Operation, Size};
use ringlab_sim::internal::world::disk::ReadOutage;
use ringlab_sim::internal::world::random::SimRng;

/// The most that a wrong wall clock is off by.
const CLOCK_ERROR_DAYS_MAX: u32 = 3;
const DAY_SECONDS: i64 = 24 * 60 * 60;

impl Trial {
    /// Generates a trial that starts with two nodes, both of which must store each write. One of them
    /// is damaged before the layout first changes, and the store must warn of every write that it loses.
    #[doc(hidden)]
    #[must_use]
    pub fn two_nodes_from_seed(seed: u64) -> Self {
        let mut trial = Self::with_common_steps(seed);
        let mut rng = SimRng::new(seed ^ SALT.rotate_left(48));
        trial.setup.nodes = 2;
        trial.has_widespread_damage = true;
        let settings = &mut trial.setup.settings;
        let quorums = [(3, 2, 2), (2, 2, 2), (2, 1, 2)];
        (settings.replication.n, settings.r, settings.w) = quorums[rng.up_to(2) as usize];
        settings.strictness = Strictness::Strict;
        trial.keep_noticeable_faults(|setting| setting != Setting::Strictness);
        let damaged_at = trial.draw_time(&mut rng);
        trial.steps.retain(|(at, action)| match action {
            TrialAction::Script(Action::Move(_) | Action::Choose(..)) => *at > damaged_at,
            _ => true,
        });
        trial.add_damage(damaged_at, &mut rng);
        for (_, action) in &mut trial.steps {
            // A single peer cannot be relied on to notice a restore, since its own disk may be full.
            if let TrialAction::Restore { is_flagged, .. } = action {
                *is_flagged = true;
            }
        }
        trial.steps.sort_by_key(|(at, _)| *at);
        trial
    }

    /// Wipes, restores and truncates the logs of two or three nodes at about the same time, once or
    /// twice. That can lose writes, so the run requires only that the store says where.
    ///
    /// The store cannot notice the loss of a hint or of a write that a disk only claimed to sync, so
    /// quorums stay strict and disks do not lie.
    pub(super) fn with_widespread_damage(mut self) -> Self {
        let mut rng = SimRng::new(self.seed ^ SALT.rotate_left(8));
        self.has_widespread_damage = true;
        self.setup.settings.strictness = Strictness::Strict;
        self.keep_noticeable_faults(|setting| setting != Setting::Strictness);
        for _ in 0..=rng.up_to(1) {
            let at = self.draw_time(&mut rng);
            for _ in 0..2 + rng.up_to(1) {
                let delay = self.draw_downtime(&mut rng) / 4;
                self.add_damage((at + delay).min(self.setup.span), &mut rng);
            }
        }
        self.steps.sort_by_key(|(at, _)| *at);
        self
    }

    /// Fails reads on one disk or on all at once, briefly or for most of the run, and drops the faults
    /// that destroy data. A small memtable makes sure that there are tables to read.
    pub(super) fn with_read_outages(mut self) -> Self {
        let mut rng = SimRng::new(self.seed ^ SALT.rotate_left(32));
        self.keeps_every_byte = true;
        self.setup.settings.memtable_bytes = SMALL_MEMTABLE_BYTES;
        self.steps.retain(|(_, action)| match action {
            TrialAction::Script(Action::Fault(fault, _)) => fault.data_loss_target().is_none(),
            TrialAction::Refill(..) | TrialAction::Restore { .. } | TrialAction::LoseLog(..) => {
                false
            }
            _ => true,
        });
        for _ in 0..=rng.up_to(1) {
            let kinds = [
                ReadOutage::AllFiles,
                ReadOutage::Tables,
                ReadOutage::Sectors,
            ];
            let outage = kinds[rng.up_to(2) as usize];
            let node = (rng.up_to(1) == 0).then(|| draw_node(&mut rng));
            let from = self.draw_time(&mut rng);
            let until = from + self.draw_downtime(&mut rng) * 2;
            self.steps.extend([
                (from, TrialAction::FailReads(node, Some(outage))),
                (
                    until.min(self.setup.span),
                    TrialAction::FailReads(None, None),
                ),
            ]);
        }
        self.steps.sort_by_key(|(at, _)| *at);
        self
    }

    /// Deletes and corrupts key files and saved counts. The last time is at the end, so that the final
    /// listing meets the damage.
    pub(super) fn add_damage_to_derived_files(&mut self) {
        let mut rng = SimRng::new(self.seed ^ SALT.rotate_left(40));
        let times = [self.draw_time(&mut rng), self.draw_time(&mut rng)];
        for at in times.into_iter().chain([self.setup.span]) {
            let byte = (rng.up_to(1) == 0).then(|| rng.up_to(999));
            let damage = TrialAction::DamageDerivedFiles(draw_node(&mut rng), byte);
            self.steps.push((at, damage));
        }
        self.steps.sort_by_key(|(at, _)| *at);
    }

    /// Starts three nodes whose disks are 80% full, and has one refilled or restored and one replaced.
    pub(super) fn with_tight_disks(mut self) -> Self {
        let mut rng = SimRng::new(self.seed ^ SALT.rotate_left(16));
        self.has_tight_disks = true;
        self.setup.nodes = 3;
        self.setup.mix.huge_one_in = 0;
        let settings = &mut self.setup.settings;
        (settings.replication.n, settings.r, settings.w) = (3, 2, 2);
        // With the default settings, these are the proportions of a disk of 640 MB.
        (settings.memtable_bytes, settings.log_segment_bytes) = (128 << 10, 128 << 10);
        self.keep_noticeable_faults(|setting| setting != Setting::MemtableBytes);
        for (_, action) in &mut self.steps {
            if let TrialAction::Replace(_, operation)
            | TrialAction::Script(Action::Operate(_, operation)) = action
                && let Operation::Modify(_, size) | Operation::Put(_, size) = operation
            {
                *size = Size::Small;
            }
        }
        self.add_damage(self.draw_time(&mut rng), &mut rng);
        let replace = Action::Move(MembershipAction::Replace(draw_node(&mut rng)));
        self.steps
            .push((self.draw_time(&mut rng), TrialAction::Script(replace)));
        self.steps.sort_by_key(|(at, _)| *at);
        self
    }

    /// Sets one node's wall clock days ahead or behind for part of the run.
    pub(super) fn with_wrong_clock(mut self) -> Self {
        let mut rng = SimRng::new(self.seed ^ SALT.rotate_left(24));
        let days = i64::from(1 + rng.up_to(CLOCK_ERROR_DAYS_MAX - 1));
        let seconds = days * DAY_SECONDS * if rng.up_to(3) == 0 { -1 } else { 1 };
        let (node, from) = (draw_node(&mut rng), self.draw_time(&mut rng) / 2);
        let until = from + self.draw_time(&mut rng);
        self.steps.extend([
            (from, TrialAction::SetWallClock(node, seconds)),
            (
                until.min(self.setup.span),
                TrialAction::SetWallClock(node, 0),
            ),
        ]);
        self.steps.sort_by_key(|(at, _)| *at);
        self
    }

    /// Drops the rolling restart, the disk faults that a node may not notice,
    /// and the changes to settings that are not allowed.
    fn keep_noticeable_faults(&mut self, is_allowed: impl Fn(Setting) -> bool) {
        self.steps.retain(|(_, action)| match action {
            TrialAction::Script(Action::Fault(fault, _)) => {
                matches!(fault, ScriptedFault::Wipe(_)) || fault.data_loss_target().is_none()
            }
            TrialAction::Script(Action::Choose(Choice(values), _)) => {
                values.iter().all(|&(setting, _)| is_allowed(setting))
            }
            TrialAction::RestartInTurn(..) => false,
            _ => true,
        });
    }

    /// Adds a wipe, the loss of a log, or a restore and the backup before it.
    pub(super) fn add_damage(&mut self, at: Duration, rng: &mut SimRng) {
        let (node, downtime) = (draw_node(rng), self.draw_downtime(rng));
        let action = match rng.up_to(2) {
            0 => TrialAction::Refill(node, downtime),
            1 => TrialAction::LoseLog(node, draw_log_loss(rng), downtime),
            _ => {
                let taken = Duration::from_micros(rng.micros_up_to(at).into());
                self.steps.push((taken, TrialAction::BackUp(node)));
                TrialAction::Restore {
                    node: NodeIndex(rng.up_to(63)),
                    downtime,
                    is_flagged: rng.up_to(1) == 0,
                }
            }
        };
        self.steps.push((at, action));
    }
}
