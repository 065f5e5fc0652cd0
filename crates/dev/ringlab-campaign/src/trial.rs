//! Trials: a script, run on nodes that start as the server's do.
//!
//! [`Script`] and its actions are exhaustive. Whatever has been added to the random runs since their
//! release is generated here, from random numbers of its own.

mod api;
mod deletes;
mod outages;
mod recovery;

use std::fmt;
use std::time::Duration;

use ringlab_core::ring::{NodeId, Spread};
use ringlab_core::store::model::settings::{Setting, Settings, Strictness};

use crate::checker::Clocks;
use crate::fault::{NodeIndex, ScriptedFault};
use crate::script::{Action, Choice, Script, Setup};
use crate::workload::api::{ApiKey, Call, Quorums, Restart};
use crate::workload::{HUGE_BYTES, Operation};
use ringlab_sim::internal::world::disk::{LogLoss, ReadOutage};
use ringlab_sim::internal::world::random::SimRng;

/// Keeps a trial's random numbers independent of its script's.
const SALT: u64 = 0x0074_7269_616c;
/// A downtime within which requests from before the crash are still in flight.
const SHORT_DOWNTIME: Duration = Duration::from_millis(20);
/// The most that a filling disk has left: twice what a node with a small memtable reserves.
const FREE_BYTES_MAX: u32 = 128 << 10;
/// A memtable that fills many times in a run, so that flushes and compactions meet the faults.
const SMALL_MEMTABLE_BYTES: u64 = 1 << 10;

/// A limit on the size of siblings that only two huge values exceed.
pub(super) const SIBLING_BYTES_LIMIT: u64 = HUGE_BYTES as u64 * 3 / 2;

/// The configuration and timed steps of one run.
///
/// ```
/// use ringlab_campaign::{script::Keep, trial::Trial};
///
/// assert_eq!(Trial::from_seed(7).run(&Keep::All).violations, []);
/// ```
#[derive(Clone, Debug)]
pub struct Trial {
    pub(super) seed: u64,
    pub(super) setup: Setup,
    /// The number of zones that the nodes are spread over, or 0 for none.
    pub(super) zones: u32,
    /// Whether restores may be unflagged even if peers cannot notice them.
    pub(super) has_unsafe_restores: bool,
    /// Whether any number of nodes may lose data, instead of only one.
    pub(super) has_widespread_damage: bool,
    /// Whether every node starts with enough data to fill 80% of its disk.
    pub(super) has_tight_disks: bool,
    /// Whether requests and messages travel in batches, and nodes compact in the background.
    pub(super) has_batches: bool,
    /// Whether no fault destroys a byte, so that nothing may be lost whatever the operator accepts.
    pub(super) keeps_every_byte: bool,
    /// In chronological order.
    pub(super) steps: Vec<(Duration, TrialAction)>,
}

/// An action in a trial.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum TrialAction {
    Script(Action),
    /// Queues a put or delete for a user, which supersedes whatever its coordinator reads first.
    Replace(usize, Operation),
    /// Stops a node as part of a rolling restart, and starts it after the downtime.
    RestartInTurn(NodeId, Duration),
    /// Sets `sibling-bytes-max` to [`SIBLING_BYTES_LIMIT`].
    LimitSiblingBytes,
    /// Erases a node's disk, and restarts the node after the downtime.
    Refill(NodeIndex, Duration),
    /// Copies a node's disk, as a snapshot of its volume would.
    BackUp(NodeIndex),
    /// Restarts a node from the latest copy of its disk.
    Restore {
        /// Selects one of the nodes that have a copy.
        node: NodeIndex,
        downtime: Duration,
        /// Whether the node is told that the copy is old. It also is if its peers might not notice.
        is_flagged: bool,
    },
    /// Moves a node to the zone with this number.
    Rezone(NodeIndex, u32),
    /// Stops a node, damages one of its logs, and restarts it after the downtime.
    LoseLog(NodeIndex, LogLoss, Duration),
    /// Flips a bit in the first block of a node's newest table.
    CorruptTable(NodeIndex),
    /// Leaves only this many bytes free on a node's disk, for a time.
    FillDisk(NodeIndex, u32, Duration),
    /// Starts or ends failures of reads, on one disk or else on all.
    FailReads(Option<NodeIndex>, Option<ReadOutage>),
    /// Deletes the key files and the saved counts on a node's disk, or corrupts this byte of each.
    DamageDerivedFiles(NodeIndex, Option<u32>),
    /// Reads a key, and then races conditional writes to it.
    RaceWrites,
    /// Calls the key-value API.
    CallApi(ApiKey, Call, Quorums),
    /// Crashes this replica of [`ApiKey::IN_OUTAGES`], and restarts it after the downtime.
    CrashReplica(u32, Duration),
    /// Crashes the next coordinator that stores the result of its read, before any other node has.
    InterruptRepair(Duration),
    /// Crashes the first node to store the next write, and restarts it after the downtime.
    InterruptWrite(Duration),
    /// Stalls all disks at once, for this long.
    StallDisks(Duration),
    /// Kills and restarts a process that holds all nodes.
    RestartProcess(Restart),
    /// Starts a process that keeps trying to join.
    StartJoiner,
    /// Sets a node's wall clock this many seconds ahead of the right time.
    SetWallClock(NodeIndex, i64),
}

impl Trial {
    /// Generates the trial for `seed`. It is based on [`Script::from_seed`].
    #[must_use]
    pub fn from_seed(seed: u64) -> Self {
        let mut trial = Self::without_batches(seed);
        // The modulus is odd so that these seeds include every kind of trial.
        trial.has_batches = seed % 7 >= 4;
        if seed % 7 == 6 && !trial.has_tight_disks {
            trial.setup.settings.memtable_bytes = SMALL_MEMTABLE_BYTES;
        }
        if seed % 7 == 6 && seed.is_multiple_of(3) || trial.has_tight_disks {
            trial.add_damage_to_derived_files();
        }
        if seed % 8 == 4 {
            return trial.with_read_outages();
        }
        trial
    }

    pub(super) fn without_batches(seed: u64) -> Self {
        let trial = Self::with_common_steps(seed);
        match seed % 128 {
            3 => trial.with_tight_disks(),
            kind if kind % 8 == 6 => trial.with_conditional_writes().with_wrong_clock(),
            kind if kind % 4 == 2 => trial.with_conditional_writes(),
            kind if kind % 4 == 1 => trial.with_widespread_damage(),
            kind if kind % 16 == 7 => trial.with_corruption_after_purges(),
            kind if kind % 32 == 15 => trial.with_full_contexts(),
            _ => trial,
        }
    }

    /// Extends the seed's script with the steps that every kind of trial starts from.
    fn with_common_steps(seed: u64) -> Self {
        let mut trial = Self::from(&Script::from_seed(seed));
        let mut rng = SimRng::new(seed ^ SALT);
        trial.add_zones(&mut rng);
        trial.add_refills(&mut rng);
        trial.add_restores(&mut rng);
        trial.add_replacing_writes(&mut rng);
        trial.add_rolling_restart(&mut rng);
        trial.add_sibling_bytes_limit(&mut rng);
        trial.add_lost_logs(&mut rng);
        trial.add_filling_disks(&mut rng);
        trial.add_joiners(&mut rng);
        trial.steps.sort_by_key(|(at, _)| *at);
        trial
    }

    /// Also restores copies that neither the node nor its peers may notice, because they are recent
    /// or the peers are unreachable. The store does not always survive those.
    #[must_use]
    pub const fn with_unsafe_restores(mut self) -> Self {
        self.has_unsafe_restores = true;
        self
    }

    /// Replaces half of the operations with racing conditional writes and values that expire, and
    /// adds restarts of all nodes at once. Quorums stay strict and overlapping. Every fourth seed's
    /// trial is like this already.
    #[must_use]
    pub fn with_conditional_writes(mut self) -> Self {
        if self
            .steps
            .iter()
            .any(|&(_, action)| action == TrialAction::RaceWrites)
        {
            return self;
        }
        let mut rng = SimRng::new(self.seed ^ !SALT);
        let settings = &mut self.setup.settings;
        settings.strictness = Strictness::Strict;
        settings.clock_pairs = Settings::DEFAULT.clock_pairs;
        if !settings.quorum_config().intersect() {
            (settings.replication.n, settings.r, settings.w) = (3, 2, 2);
        }
        self.steps.retain_mut(|(_, action)| match *action {
            TrialAction::Script(Action::Operate(..)) | TrialAction::Replace(..)
                if rng.up_to(1) == 0 =>
            {
                *action = TrialAction::RaceWrites;
                true
            }
            TrialAction::Script(Action::Choose(choice, _)) => keeps_reads_regular(choice),
            TrialAction::RestartInTurn(..) => false,
            _ => true,
        });
        for _ in 0..rng.up_to(3) {
            let at = self.draw_time(&mut rng);
            self.steps
                .push((at, TrialAction::RestartProcess(Restart::default())));
        }
        self.steps.sort_by_key(|(at, _)| *at);
        self
    }

    /// Returns how much the steps disturb the nodes' clocks.
    pub(super) fn clocks(&self) -> Clocks {
        let mut clocks = Clocks::Exact;
        for (_, action) in &self.steps {
            match action {
                TrialAction::Script(Action::Fault(
                    ScriptedFault::Skew(..) | ScriptedFault::Drift(..) | ScriptedFault::Strobe(..),
                    _,
                )) => return Clocks::Inexact,
                TrialAction::SetWallClock(..) => clocks = Clocks::OneWrong,
                _ => {}
            }
        }
        clocks
    }

    /// Returns the seed that generated the trial.
    #[must_use]
    pub const fn seed(&self) -> u64 {
        self.seed
    }

    /// Returns the time and a description of each step. [`Keep`](super::script::Keep) selects steps
    /// by their index here.
    pub fn steps(&self) -> impl ExactSizeIterator<Item = (Duration, impl fmt::Display)> {
        self.steps.iter().copied()
    }

    fn add_zones(&mut self, rng: &mut SimRng) {
        self.zones = [0, 0, 2, 3][rng.up_to(3) as usize];
        if self.zones == 0 {
            return;
        }
        if rng.up_to(3) > 0 {
            self.setup.settings.replication.spread = Spread::Zones;
        }
        if rng.up_to(2) == 0 {
            // The zone after the last one is new.
            let rezone = TrialAction::Rezone(draw_node(rng), rng.up_to(self.zones));
            self.steps.push((self.draw_time(rng), rezone));
        }
    }

    fn add_refills(&mut self, rng: &mut SimRng) {
        for _ in 0..rng.up_to(5).saturating_sub(3) {
            let refill = TrialAction::Refill(draw_node(rng), self.draw_downtime(rng));
            self.steps.push((self.draw_time(rng), refill));
        }
    }

    fn add_restores(&mut self, rng: &mut SimRng) {
        for _ in 0..rng.up_to(5).saturating_sub(3) {
            let (one, other) = (self.draw_time(rng), self.draw_time(rng));
            let restore = TrialAction::Restore {
                node: NodeIndex(0),
                downtime: self.draw_downtime(rng),
                is_flagged: rng.up_to(1) == 0,
            };
            let back_up = TrialAction::BackUp(draw_node(rng));
            self.steps
                .extend([(one.min(other), back_up), (one.max(other), restore)]);
        }
    }

    /// Turns none, half or all of the writes that start without a context into replacing writes.
    fn add_replacing_writes(&mut self, rng: &mut SimRng) {
        use Operation::{Delete, Modify, PutBlind};
        let halves = rng.up_to(2);
        for (_, action) in &mut self.steps {
            if let TrialAction::Script(Action::Operate(user, operation)) = *action
                && matches!(operation, Modify(..) | PutBlind(_) | Delete(_))
                && rng.up_to(1) < halves
            {
                *action = TrialAction::Replace(user, operation);
            }
        }
    }

    /// Restarts most of the nodes, each at its own time, in a quarter of the clusters.
    fn add_rolling_restart(&mut self, rng: &mut SimRng) {
        if rng.up_to(3) > 0 {
            return;
        }
        for node in (0..self.setup.nodes).map(NodeId) {
            if rng.up_to(7) > 0 {
                let restart = TrialAction::RestartInTurn(node, self.draw_downtime(rng) / 4);
                self.steps.push((self.draw_time(rng), restart));
            }
        }
    }

    fn add_sibling_bytes_limit(&mut self, rng: &mut SimRng) {
        if self.setup.mix.huge_one_in > 0 {
            self.steps
                .push((self.draw_time(rng), TrialAction::LimitSiblingBytes));
        }
    }

    fn add_lost_logs(&mut self, rng: &mut SimRng) {
        for _ in 0..rng.up_to(5).saturating_sub(3) {
            let loss = draw_log_loss(rng);
            let lose = TrialAction::LoseLog(draw_node(rng), loss, self.draw_downtime(rng));
            self.steps.push((self.draw_time(rng), lose));
        }
    }

    fn add_filling_disks(&mut self, rng: &mut SimRng) {
        for _ in 0..rng.up_to(6).saturating_sub(3) {
            let free = rng.up_to(FREE_BYTES_MAX) >> rng.up_to(4);
            let fill = TrialAction::FillDisk(draw_node(rng), free, self.draw_time(rng));
            self.steps.push((self.draw_time(rng), fill));
        }
    }

    fn add_joiners(&mut self, rng: &mut SimRng) {
        for _ in 0..rng.up_to(7).saturating_sub(5) {
            self.steps
                .push((self.draw_time(rng), TrialAction::StartJoiner));
        }
    }

    fn draw_time(&self, rng: &mut SimRng) -> Duration {
        Duration::from_micros(rng.micros_up_to(self.setup.span).into())
    }

    fn draw_downtime(&self, rng: &mut SimRng) -> Duration {
        let max = match rng.up_to(1) {
            0 => SHORT_DOWNTIME,
            _ => self.setup.span / 2,
        };
        Duration::from_micros(rng.micros_up_to(max).into())
    }
}

/// Returns whether reads still see every acknowledged write, and no superseded one, after `choice`.
fn keeps_reads_regular(Choice(values): Choice) -> bool {
    let sets = |setting| values.iter().any(|&(other, _)| other == setting);
    // The choices that set N, R and W together all overlap.
    let quorums = [Setting::N, Setting::R, Setting::W].map(sets);
    (quorums == [true; 3] || quorums == [false; 3])
        && !sets(Setting::Strictness)
        && !sets(Setting::ClockPairs)
}

fn draw_log_loss(rng: &mut SimRng) -> LogLoss {
    LogLoss {
        suffix: [".wal", ".wal", ".journal"][rng.up_to(2) as usize],
        kept_quarters: rng.up_to(4).checked_sub(1),
    }
}

fn draw_node(rng: &mut SimRng) -> NodeIndex {
    NodeIndex(rng.up_to(63))
}

/// Runs exactly the script's steps.
impl From<&Script> for Trial {
    fn from(script: &Script) -> Self {
        let steps = script.steps.iter();
        let steps = steps.map(|step| (step.at, TrialAction::Script(step.act)));
        Self {
            seed: script.seed,
            setup: script.setup.clone(),
            zones: 0,
            has_unsafe_restores: false,
            has_widespread_damage: false,
            has_tight_disks: false,
            has_batches: false,
            keeps_every_byte: false,
            steps: steps.collect(),
        }
    }
}

impl fmt::Display for Trial {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "seed {}: {}", self.seed, self.setup)?;
        if self.zones > 0 {
            let spread = self.setup.settings.replication.spread;
            write!(f, ", {} zones, spread {spread:?}", self.zones)?;
        }
        if self.has_widespread_damage {
            f.write_str(", damage to several nodes")?;
        }
        if self.has_tight_disks {
            f.write_str(", disks 80% full")?;
        }
        if self.has_batches {
            f.write_str(", in batches")?;
        }
        Ok(())
    }
}

impl fmt::Display for TrialAction {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Script(action) => action.fmt(f),
            Self::Replace(user, operation) => write!(f, "user {user}, in one request: {operation}"),
            Self::RestartInTurn(NodeId(node), downtime) => {
                write!(f, "stop node {node}, restart after {downtime:?}")
            }
            Self::LimitSiblingBytes => {
                write!(f, "operator: sibling-bytes-max {SIBLING_BYTES_LIMIT}")
            }
            Self::Refill(node, downtime) => write!(f, "wipe {node}, restart after {downtime:?}"),
            Self::BackUp(node) => write!(f, "back up {node}"),
            Self::Restore { node, downtime, .. } => {
                write!(f, "restore backup {}, restart after {downtime:?}", node.0)
            }
            Self::Rezone(node, zone) => write!(f, "operator: move {node} to zone {zone}"),
            Self::LoseLog(node, loss, downtime) => {
                write!(f, "{loss} of {node}, restart after {downtime:?}")
            }
            Self::CorruptTable(node) => write!(f, "corrupt the newest table of {node}"),
            Self::FailReads(_, None) => f.write_str("let all reads succeed"),
            Self::FailReads(None, Some(outage)) => write!(f, "fail reads everywhere: {outage:?}"),
            Self::FailReads(Some(node), Some(outage)) => {
                write!(f, "fail reads on {node}: {outage:?}")
            }
            Self::DamageDerivedFiles(node, None) => write!(f, "delete the derived files of {node}"),
            Self::DamageDerivedFiles(node, Some(at)) => {
                write!(f, "corrupt byte {at} of the derived files of {node}")
            }
            Self::RaceWrites => f.write_str("read a key, then race conditional writes"),
            Self::CallApi(key, call, quorums) => {
                write!(f, "API: {call:?} of {key}, {:?}", quorums.asked)
            }
            Self::CrashReplica(place, downtime) => {
                let key = ApiKey::IN_OUTAGES;
                write!(f, "crash replica {place} of {key} for {downtime:?}")
            }
            Self::InterruptRepair(downtime) => {
                write!(f, "interrupt the next repair, restart after {downtime:?}")
            }
            Self::InterruptWrite(downtime) => {
                write!(f, "interrupt the next write, restart after {downtime:?}")
            }
            Self::StallDisks(duration) => write!(f, "stall all disks for {duration:?}"),
            Self::RestartProcess(restart) => write!(f, "kill and restart all nodes, {restart:?}"),
            Self::StartJoiner => f.write_str("start a process that joins"),
            Self::SetWallClock(node, seconds) => {
                write!(f, "set the wall clock of {node} {seconds} s ahead")
            }
            Self::FillDisk(node, free, duration) => {
                write!(f, "leave {free} bytes free on {node} for {duration:?}")
            }
        }
    }
}
