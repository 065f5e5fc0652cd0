//! Model checking of a small cluster of real nodes, over every order of message delivery.
//!
//! Loss is covered too, since a lost message is one that has not arrived yet. Time does not
//! advance. Instead, fallback timeouts may fire in any state, and in one configuration so may
//! request deadlines.

mod fencing;
mod hashed;
mod properties;
mod state;
mod transitions;

use ringlab_core::store::model::settings::Strictness;
use stateright::{Checker, HasDiscoveries, Model, Property};

use self::properties::{
    acknowledged_is_stored, has_stale_read, is_regular, no_lost_update, reads_failed_write,
};
use self::state::{Action, System};
use self::transitions::TransitionCache;

/// A client operation, with the id of its coordinator.
#[derive(Clone, Copy, Debug)]
enum Operation {
    Get(u32),
    /// Overwrites the versions that the client has read.
    Put(u32),
}

/// The cluster to check and the operations that each client performs in sequence.
#[derive(Debug)]
struct Config {
    nodes: u32,
    r: u32,
    w: u32,
    strictness: Strictness,
    clients: Vec<Vec<Operation>>,
    /// Whether request deadlines can expire. The client then moves on to its next operation.
    deadlines_expire: bool,
    bug: Bug,
    transitions: TransitionCache,
}

/// An injected bug that the model checker must find.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Bug {
    None,
    /// Coordinators acknowledge a write with W - 1 copies.
    EarlyAcknowledgement,
    /// Clients send a context that covers versions they have not read.
    ForgedContext,
}

const N: u32 = 3;
/// Model checker threads. The result does not depend on their number.
const THREADS: usize = 2;

const REGULAR: &str = "without fallbacks, a read sees all earlier acknowledged writes";
const MISSED: &str = "with fallbacks, a read can miss an acknowledged write";
const STORED: &str = "an acknowledged write is stored on W nodes";
const KEPT: &str = "an acknowledged write is replaced only by a client that read it";
const FAILED: &str = "a failed write can still be read";
const SIBLINGS: &str = "concurrent writes create siblings";
const ENDED: &str = "all clients can finish";

impl Model for Config {
    type State = System;
    type Action = Action;

    fn init_states(&self) -> Vec<System> {
        vec![System::new(self)]
    }

    fn actions(&self, system: &System, actions: &mut Vec<Action>) {
        actions.extend(system.actions(self));
    }

    fn next_state(&self, system: &System, action: Action) -> Option<System> {
        let next = system.after(self, action);
        (next != *system).then_some(next)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        let is_sloppy = self.strictness == Strictness::Sloppy;
        vec![
            Property::always(REGULAR, |_, system| is_regular(system)),
            Property::always(STORED, |config: &Self, system| {
                acknowledged_is_stored(system, config.w)
            }),
            Property::always(KEPT, |_, system| no_lost_update(system)),
            Property::sometimes(ENDED, |config, system: &System| system.has_ended(config)),
            if is_sloppy {
                Property::sometimes(MISSED, |_, system| has_stale_read(system))
            } else if self.deadlines_expire {
                Property::sometimes(FAILED, |_, system| reads_failed_write(system))
            } else {
                Property::sometimes(SIBLINGS, |_, system: &System| system.has_siblings())
            },
        ]
    }
}

/// Three nodes with strict quorums. One client writes then reads; the other reads then writes.
fn strict() -> Config {
    Config {
        nodes: 3,
        r: 2,
        w: 2,
        strictness: Strictness::Strict,
        clients: vec![
            vec![Operation::Put(0), Operation::Get(1)],
            vec![Operation::Get(2), Operation::Put(1)],
        ],
        deadlines_expire: false,
        bug: Bug::None,
        transitions: TransitionCache::default(),
    }
}

/// Strict quorums with expiring deadlines. One client writes then reads; the other only reads.
fn with_deadlines() -> Config {
    Config {
        clients: vec![
            vec![Operation::Put(0), Operation::Get(1)],
            vec![Operation::Get(2)],
        ],
        deadlines_expire: true,
        ..strict()
    }
}

/// Sloppy quorums with one fallback node. One client writes, then reads through another node.
fn sloppy() -> Config {
    Config {
        nodes: 4,
        strictness: Strictness::Sloppy,
        clients: vec![vec![Operation::Put(0), Operation::Get(1)]],
        ..strict()
    }
}

#[test]
#[ignore = "long campaign"]
fn strict_quorums_are_safe() {
    assert_holds(strict(), 591_732);
}

#[test]
#[ignore = "long campaign"]
fn strict_quorums_are_safe_with_timeouts() {
    assert_holds(with_deadlines(), 122_199);
}

/// A replica and a fallback can acknowledge a write while the other two replicas serve the next
/// read (Q3). This is why replies list their fallbacks. The write is not lost.
#[test]
#[ignore = "long campaign"]
fn sloppy_reads_are_stale_only_with_fallbacks() {
    assert_holds(sloppy(), 10_965);
}

#[test]
#[ignore = "long campaign"]
fn catches_early_acknowledgement() {
    for property in [STORED, REGULAR] {
        assert_caught(strict(), Bug::EarlyAcknowledgement, property);
        assert_caught(sloppy(), Bug::EarlyAcknowledgement, property);
    }
}

#[test]
#[ignore = "long campaign"]
fn catches_forged_context() {
    assert_caught(strict(), Bug::ForgedContext, KEPT);
}

/// Explores the whole state space, whose size changes only if the protocol does.
fn assert_holds(config: Config, states: usize) {
    let checker = config.checker().threads(THREADS).spawn_bfs().join();
    checker.assert_properties();
    assert_eq!(checker.unique_state_count(), states);
}

fn assert_caught(config: Config, bug: Bug, property: &'static str) {
    let config = Config { bug, ..config };
    let found = HasDiscoveries::AnyOf([property].into());
    let checker = config.checker().finish_when(found).spawn_bfs().join();
    checker.assert_any_discovery(property);
}
