//! Clients that race to update a few keys. Their history must be linearizable on both targets.

use std::collections::BTreeMap;
use std::thread;

use fastrand::Rng;
use ringlab_sim::internal::lab::protocol::{Operation, OperationKind};

use super::targets::{Answer, RealServer, Simulation, operation};
use crate::crash::linearizability::history::{Action, Expected, History, Outcome, Record};

/// With the default, a read may return before a quorum has the value that it returns.
const SETTINGS: &[(&str, &str)] = &[("read-repair", "blocking")];
const SEEDS: u64 = 10;
const CLIENTS: usize = 4;
/// Each round has a key of its own, which keeps each history short enough to check.
const ROUNDS: u32 = 2;
const UPDATES_PER_ROUND: u32 = 4;

/// Reads a key and then writes it, again and again.
struct Client<'a> {
    id: usize,
    seed: u64,
    rng: Rng,
    history: &'a History,
    updates: u32,
    /// The first half of the current update.
    read: Option<Expected>,
    /// The key, the start and the action of the request in flight.
    sent: Option<(String, u64, Action)>,
}

#[test]
fn concurrent_programs_are_linearizable_on_the_server() {
    check_server(&RealServer::start(SETTINGS));
}

pub(super) fn check_server(server: &RealServer) {
    let history = History::default();
    for seed in 1..=SEEDS {
        thread::scope(|scope| {
            for mut client in clients(seed, &history) {
                scope.spawn(move || {
                    while let Some(operation) = client.next_operation() {
                        client.receive(&server.request(&[operation])[0]);
                    }
                });
            }
        });
    }
    check(&history);
}

#[test]
fn concurrent_programs_are_linearizable_in_the_simulation() {
    let history = History::default();
    for seed in 1..=SEEDS {
        let mut simulation = Simulation::start(seed, SETTINGS);
        let (mut idle, mut waiting) = (clients(seed, &history), BTreeMap::new());
        loop {
            for mut client in idle.drain(..) {
                if let Some(operation) = client.next_operation() {
                    let number = simulation.0.send(&client.id.to_string(), vec![operation]);
                    waiting.insert(number.unwrap(), client);
                }
            }
            if waiting.is_empty() {
                break;
            }
            let (number, answers) = simulation.receive();
            let mut client = waiting.remove(&number).unwrap();
            client.receive(&answers[0]);
            idle.push(client);
        }
    }
    check(&history);
    assert!(history.count(&Outcome::ConditionFailed) > 0);
}

fn check(history: &History) {
    assert!(history.count(&Outcome::Stored) > 0);
    if let Some(records) = history.reused_etag() {
        panic!("one ETag succeeded twice:\n{records}");
    }
    if let Some(records) = history.nonlinearizable_key() {
        panic!("this history is not linearizable:\n{records}");
    }
}

fn clients(seed: u64, history: &History) -> Vec<Client<'_>> {
    let mut rng = Rng::with_seed(seed);
    let client = |id| Client {
        id,
        seed,
        rng: rng.fork(),
        history,
        updates: 0,
        read: None,
        sent: None,
    };
    (0..CLIENTS).map(client).collect()
}

impl Client<'_> {
    fn next_operation(&mut self) -> Option<Operation> {
        let round = Some(self.updates / UPDATES_PER_ROUND).filter(|&round| round < ROUNDS)?;
        let key = format!("seed-{}-round-{round}", self.seed);
        let called = self.history.tick();
        let mut operation = operation(OperationKind::Get, key.as_bytes());
        let mut action = Action::Read;
        if let Some(read) = self.read.take() {
            let value = (self.rng.u8(..8) > 0).then_some(called);
            let expected = self.rng.bool().then_some(read);
            operation.op = value.map_or(OperationKind::Delete, |_| OperationKind::Put);
            operation.value = value
                .map(|value| value.to_string().into())
                .unwrap_or_default();
            if let Some(Expected { etag, .. }) = &expected {
                operation.if_match.clone_from(etag);
                operation.if_none_match = etag.is_none().then(|| "*".to_owned());
            }
            action = Action::Write { value, expected };
            self.updates += 1;
        }
        self.sent = Some((key, called, action));
        Some(operation)
    }

    fn receive(&mut self, answer: &Answer) {
        let (key, called, action) = self.sent.take().unwrap();
        let outcome = match answer.status {
            200 | 300 | 404 => {
                let parse = |bytes| str::from_utf8(bytes).unwrap().parse::<u64>().unwrap();
                let read = self.read.insert(Expected {
                    values: answer
                        .values
                        .iter()
                        .map(|value| parse(&value.bytes))
                        .collect(),
                    etag: answer.etag.clone(),
                });
                Outcome::Values(read.values.clone())
            }
            204 => Outcome::Stored,
            412 => Outcome::ConditionFailed,
            _ => panic!("{key}: {action:?} failed without a fault: {answer:?}"),
        };
        let record = Record {
            user: self.id,
            called,
            returned: self.history.tick(),
            action,
            outcome,
        };
        self.history.add(&key, record);
    }
}
