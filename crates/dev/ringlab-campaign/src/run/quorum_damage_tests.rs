//! Crosses each kind of damage to one disk with each change of quorums and each phase of that change.
//!
//! Every case must settle under the status's advice, and report any write that it loses. If the quorums
//! kept two copies of every write when the damage struck, it must neither lose one nor warn that it has.

use ringlab_core::store::AdminCommand;
use ringlab_core::store::model::settings::{Settings, Strictness};
use ringlab_core::store::protocol::layout::{Layout, Step};

use super::*;
use crate::script::Script;
use crate::workload::{Keys, Operation, Size};
use ringlab_sim::internal::world::disk::{LogLoss, ReadOutage, SimulatedDisk};
use ringlab_sim::internal::world::network::{Endpoint, LinkSelector, NetworkFault};
use ringlab_sim::internal::world::settings::SMALL_SETTINGS;

/// N, R and W.
type Quorums = [u32; 3];

const QUORUMS: [Quorums; 7] = [
    [3, 2, 2],
    [3, 1, 3],
    [3, 3, 1],
    [3, 1, 2],
    [4, 2, 3],
    [2, 1, 2],
    [1, 1, 1],
];
/// Shares no factor with the number of phases or of damages, so that the sample has each pair of those.
const SAMPLE_STRIDE: usize = 13;
const KEYS: u32 = 8;
const LEADER: NodeId = NodeId(0);
const DOWNTIME: Duration = Duration::from_millis(20);
/// Longer than a node waits before it gives a sector up.
const OUTAGE: Duration = Duration::from_secs(10);

#[derive(Clone, Copy, Debug, PartialEq)]
enum Damage {
    Wipe,
    DeadNode,
    Restore,
    RestoreWithBadSector,
    LostLog,
    LostJournal,
    CorruptBlock,
    BadSector,
    SectorOutage,
    DiskOutage,
    FullDisk,
}

const DAMAGES: [Damage; 11] = [
    Damage::Wipe,
    Damage::DeadNode,
    Damage::Restore,
    Damage::RestoreWithBadSector,
    Damage::LostLog,
    Damage::LostJournal,
    Damage::CorruptBlock,
    Damage::BadSector,
    Damage::SectorOutage,
    Damage::DiskOutage,
    Damage::FullDisk,
];

/// The damage strikes before the change is requested, or as soon as the victim has taken this step.
const PHASES: [Option<Step>; 6] = [
    None,
    Some(Step::Announced),
    Some(Step::Withdrawn),
    Some(Step::Committed),
    Some(Step::Retired),
    Some(Step::Released),
];

#[derive(Clone, Copy, Debug)]
struct Case {
    nodes: u32,
    victim: NodeId,
    from: Quorums,
    to: Quorums,
    damage: Damage,
    phase: Option<Step>,
}

fn cases() -> Vec<Case> {
    let mut cases = Vec::new();
    for (nodes, victim) in [(3, LEADER), (3, NodeId(1)), (4, LEADER), (4, NodeId(2))] {
        let quorums = || QUORUMS.into_iter().filter(|&[n, ..]| n <= nodes);
        for from in quorums() {
            for to in quorums().filter(|&to| to != from) {
                for damage in DAMAGES {
                    cases.extend(PHASES.map(|phase| Case {
                        nodes,
                        victim,
                        from,
                        to,
                        damage,
                        phase,
                    }));
                }
            }
        }
    }
    cases
}

/// Returns whether every acknowledged write is sure to be on two replicas.
fn is_redundant([n, r, w]: Quorums) -> bool {
    r + w > n && r < n
}

impl Case {
    /// Returns whether the damaged disk may have held the only copy of a write.
    fn may_lose_writes(self) -> bool {
        use Damage::{DiskOutage, FullDisk, SectorOutage};
        let has_single_copies = match self.phase {
            None | Some(Step::Announced | Step::Withdrawn) => !is_redundant(self.from),
            // The damage may erase the only record of the commit.
            Some(Step::Committed) => !is_redundant(self.from) || !is_redundant(self.to),
            Some(Step::Retired | Step::Released) => !is_redundant(self.to),
        };
        has_single_copies && ![SectorOutage, DiskOutage, FullDisk].contains(&self.damage)
    }

    fn trial(self, seed: u64) -> Trial {
        let mut trial = Trial::from(&Script::from_seed(seed));
        trial.steps.clear();
        trial.has_widespread_damage = self.may_lose_writes();
        trial.keeps_every_byte = !self.may_lose_writes();
        let setup = &mut trial.setup;
        (setup.nodes, setup.virtual_nodes, setup.users) = (self.nodes, 4, 1);
        (setup.rows, setup.mix.keys, setup.mix.sets) = (KEYS, Keys::Uniform(KEYS), 0);
        setup.has_patron = false;
        setup.settings = Settings {
            strictness: Strictness::Strict,
            gossips: true,
            compares: true,
            ..SMALL_SETTINGS
        };
        let settings = &mut setup.settings;
        [settings.replication.n, settings.r, settings.w] = self.from;
        trial
    }

    fn run(self, seed: u64, is_traced: bool) -> Vec<Violation> {
        let trial = self.trial(seed);
        let mut print = |line| println!("{line}");
        let mut run = Run::new(&trial, is_traced.then_some(&mut print));
        (run.victim, run.layout_changes) = (Some(self.victim), true);
        // A node that starts moves the records of its log into a table.
        wait(&mut run, DOWNTIME);
        run.restart_process(Default::default());
        wait(&mut run, Duration::from_secs(1));
        let backup = run.cluster.disk(self.victim).unwrap().borrow().clone();
        use_every_key(&mut run);
        wait(&mut run, Duration::from_secs(1));
        if let Some(step) = self.phase {
            self.request_change(&mut run);
            self.run_to(step, &mut run);
            self.strike(&mut run, &backup);
        } else {
            self.strike(&mut run, &backup);
            wait(&mut run, DOWNTIME);
            self.request_change(&mut run);
        }
        use_every_key(&mut run);
        wait(&mut run, OUTAGE);
        run.run_liveness_phase();
        run.verdict().violations
    }

    fn request_change(self, run: &mut Run<'_>) {
        let [n, r, w] = self.to.map(u64::from);
        let values = [(Setting::N, n), (Setting::R, r), (Setting::W, w)];
        run.settings_bounds.add(&values);
        run.operator.request_settings(&values, &mut run.cluster);
    }

    fn run_to(self, step: Step, run: &mut Run<'_>) {
        if step == Step::Withdrawn {
            self.run_to(Step::Announced, run);
            run.cluster.abort_change(LEADER, &[]);
        }
        let deadline = run.cluster.now() + Duration::from_secs(1);
        let stage = |run: &Run<'_>| run.cluster.node(self.victim)?.layout().map(Layout::stage);
        run.process_observations();
        while stage(run) != Some(Stage { version: 2, step }) {
            assert!(run.cluster.step(deadline), "{self:?} misses its phase");
            run.process_observations();
        }
    }

    fn strike(self, run: &mut Run<'_>, backup: &SimulatedDisk) {
        let (victim, index) = (self.victim, NodeIndex(self.victim.0));
        let lose = |suffix| {
            let kept_quarters = None;
            Fault::LoseLog(
                victim,
                LogLoss {
                    suffix,
                    kept_quarters,
                },
            )
        };
        let damage_tables = |run: &Run<'_>, is_unreadable| {
            let mut disk = run.cluster.disk(victim).unwrap().borrow_mut();
            assert!(disk.damage_tables(is_unreadable) > 0, "{self:?}");
        };
        match self.damage {
            Damage::Wipe | Damage::DeadNode => run.cluster.inject(Fault::Wipe(victim)),
            Damage::Restore => run.cluster.restore(victim, backup, true),
            Damage::RestoreWithBadSector => {
                run.cluster.restore(victim, backup, true);
                damage_tables(run, true);
            }
            Damage::LostLog => run.cluster.inject(lose(".wal")),
            Damage::LostJournal => run.cluster.inject(lose(".journal")),
            Damage::CorruptBlock | Damage::BadSector => {
                damage_tables(run, self.damage == Damage::BadSector);
                // To the store, this damage happens when it is found. So the victim is isolated, and
                // stays in its phase, until a repair has read the table.
                run.cluster.command(victim, AdminCommand::Repair);
                let (ways, one_in) = (LinkSelector::Of(Endpoint::Node(victim)), 1);
                run.cluster
                    .inject(Fault::Network(0, NetworkFault::Loses { ways, one_in }));
                wait(run, DOWNTIME);
                run.cluster.inject(Fault::EndNetwork(0));
            }
            Damage::SectorOutage => run.fail_reads(Some(index), Some(ReadOutage::Sectors)),
            Damage::DiskOutage => run.fail_reads(Some(index), Some(ReadOutage::AllFiles)),
            Damage::FullDisk => run.fill_disk(0, index, 0, OUTAGE),
        }
        if self.damage == Damage::DeadNode {
            run.dead = Some(victim);
        } else if !run.cluster.is_up(victim) {
            run.restart_after(0, victim, DOWNTIME);
        }
    }
}

/// Writes half of the keys and reads the others, which therefore exist only in tables.
fn use_every_key(run: &mut Run<'_>) {
    for key in 0..KEYS {
        let operation = match key % 2 {
            0 => Operation::Modify(key, Size::Small),
            _ => Operation::Get(key),
        };
        run.act_as_scripted(0, Action::Operate(0, operation));
    }
}

fn wait(run: &mut Run<'_>, time: Duration) {
    run.run_until(run.cluster.now() + time);
}

/// Runs a sample. `RINGLAB_CASE=all` runs every case, and a number traces that one.
#[test]
#[ignore = "long campaign"]
fn every_damage_is_survived_in_every_phase() {
    let cases = cases();
    let numbers: Vec<usize> = match std::env::var("RINGLAB_CASE").as_deref() {
        Ok("all") => (0..cases.len()).collect(),
        Ok(number) => vec![number.parse().expect("RINGLAB_CASE is a number or `all`")],
        Err(_) => (0..cases.len()).step_by(SAMPLE_STRIDE).collect(),
    };
    let mut failures = Vec::new();
    for &number in &numbers {
        let case = cases[number];
        if let Some(violation) = case.run(number as u64, numbers.len() == 1).first() {
            failures.push(format!("RINGLAB_CASE={number} {case:?}: {violation}"));
        }
    }
    assert!(failures.is_empty(), "\n{}", failures.join("\n"));
}
