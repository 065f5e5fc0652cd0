//! Model checking of fencing tokens: one key on three real nodes, behind a real sequencer.
//!
//! One client makes the calls of a script in turn. Each round of a call reaches any set of the nodes, and
//! what it writes may stay on its coordinator. Calls that overlap are left to `sim --api`.

mod history;
mod replicas;
mod system;

use std::time::Duration;

use ringlab_core::internal::node::Attempt;
use ringlab_core::store::model::pair::{Key, Value};
use ringlab_core::store::{Outcome, Request, Sequencer};
use stateright::{Checker, HasDiscoveries, Model, Property};

use self::Call::{Delete, Expire, Get, LoseEpoch, Put, PutToOne, Restart, Touch, Wait, Watch};
use self::replicas::{KEY, Reach, Replicas};
use self::system::{Action, System};

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
enum Call {
    Put,
    /// A put with `r=1` and `w=1`.
    PutToOne,
    Delete,
    Touch,
    Get,
    Watch,
    /// Passes the deadline of the key's first value, but not that of a touch.
    Expire,
    Restart,
    /// Restarts without the saved epoch, and with a clock that has gone back.
    LoseEpoch,
    Wait,
}

/// The calls that the client can choose from at each step. All replicas start with a value.
type Script = &'static [&'static [Call]];

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Bug {
    /// A write with `w=1` keeps its token.
    TokenOnOneCopy,
    /// A start without a saved epoch trusts its clock.
    EpochFromClock,
    /// A get hears only two replicas, although all are up.
    ReadsOnlyQuorum,
    /// A get confirms no expiry, and a watch finishes no touch.
    UncheckedReads,
    /// A touch is acknowledged without its seal.
    NoSeal,
}

struct Config {
    script: Script,
    bug: Option<Bug>,
}

const KEPT: &str = "only a put, a delete or its deadline ends an acknowledged value";
const FENCED: &str = "a failed write does not outlast a later acknowledged one";
const SINGLE: &str = "writes with the usual quorums leave no siblings, even if all fail";
const GONE: &str = "a value that was reported as expired stays gone";
const FORWARD: &str = "a watch never goes backwards";
const CLEAN: &str = "a get writes nothing if all replicas agree, and confirms an expiry once";
const JOIN: &str = "the replicas merge to the same record in any order";

const WATCHES: Script = &[
    &[Put, PutToOne, Delete],
    &[Touch],
    &[Restart, Wait],
    &[Watch],
    &[Watch],
];
const EXPIRY: Script = &[
    &[PutToOne, Touch, Wait],
    &[Expire],
    &[Restart, Wait],
    &[Get],
    &[Restart],
    &[Get],
];
const MIXED_QUORUMS: Script = &[&[PutToOne], &[Put], &[Touch, Put]];
const UNREAD_PUTS: Script = &[&[Put], &[Put], &[Touch], &[Touch, Watch]];
const LOST_EPOCH: Script = &[&[Restart], &[Put], &[LoseEpoch], &[Put]];

impl Model for Config {
    type State = System;
    type Action = Action;

    fn init_states(&self) -> Vec<System> {
        vec![System::new()]
    }

    fn actions(&self, system: &System, actions: &mut Vec<Action>) {
        actions.extend(system.actions(self.script));
    }

    fn next_state(&self, system: &System, action: Action) -> Option<System> {
        Some(system.after(action, self.bug))
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![
            Property::always(KEPT, |_, it: &System| {
                it.history.keeps_acknowledged(&it.converged_values())
            }),
            Property::always(FENCED, |_, it: &System| {
                it.history.excludes_failed(&it.converged_values())
            }),
            Property::always(SINGLE, |config: &Self, it: &System| {
                config.script != UNREAD_PUTS || it.converged_values().len() == 1
            }),
            Property::always(GONE, |_, it: &System| it.history.keeps_expiry()),
            Property::always(FORWARD, |_, it: &System| it.history.is_watch_monotonic()),
            Property::always(CLEAN, |_, it: &System| it.has_clean_gets()),
            Property::always(JOIN, |_, it: &System| it.replicas.merge_in_any_order()),
            Property::sometimes("every call can succeed", |config: &Self, it: &System| {
                it.history.successes() > config.script.len()
            }),
        ]
    }
}

#[test]
#[ignore = "slow: explores every state"]
fn fences_keep_their_promises() {
    for script in [WATCHES, EXPIRY, MIXED_QUORUMS, UNREAD_PUTS, LOST_EPOCH] {
        let checker = Config { script, bug: None }.checker().spawn_dfs().join();
        checker.assert_properties();
    }
}

/// The epoch has gone back unnoticed, and the coordinator has missed the fence.
#[test]
fn a_replica_does_not_acknowledge_a_write_that_an_older_fence_drops() {
    let mut replicas = Replicas::new();
    let mut put = |epoch, request, nodes| {
        let mut sequencer = Sequencer::<()>::default();
        sequencer.begin_epoch(epoch);
        let request = sequencer.start(&mut Attempt::new(request, 2));
        let outcome = replicas.run(
            request,
            Reach {
                nodes,
                ..Reach::ALL
            },
            Duration::ZERO,
        );
        matches!(outcome, Some(Outcome::Stored(_)))
    };
    let blind = Request::put(Key::new(KEY).unwrap(), Value::new(b"v").unwrap());
    assert!(put(9, blind.clone().replacing(), &[1, 2]));
    assert!(!put(2, blind, &[0, 1, 2]));
}

#[test]
#[ignore = "slow: explores many states"]
fn catches_each_bug() {
    for (bug, script, property) in [
        (Bug::TokenOnOneCopy, WATCHES, KEPT),
        (Bug::EpochFromClock, LOST_EPOCH, KEPT),
        (Bug::ReadsOnlyQuorum, EXPIRY, CLEAN),
        (Bug::UncheckedReads, WATCHES, FORWARD),
        (Bug::UncheckedReads, EXPIRY, GONE),
        (Bug::NoSeal, WATCHES, FENCED),
    ] {
        let bug = Some(bug);
        let found = HasDiscoveries::AnyOf([property].into());
        let checker = Config { script, bug }.checker().finish_when(found);
        checker.spawn_dfs().join().assert_any_discovery(property);
    }
}
