//! The model's state, and the driver that takes it from one round to the next.

use std::hash::{Hash, Hasher};
use std::time::Duration;

use ringlab_core::internal::api::{Deployment, Object, Quorum, Touch, Update, Write, record_of};
use ringlab_core::internal::node::Attempt;
use ringlab_core::store::model::settings::Settings;
use ringlab_core::store::model::version::{ClusterId, Siblings};
use ringlab_core::store::{Outcome, Request, Sequencer, next_epoch};

use super::history::{History, Told};
use super::replicas::{KEY, Reach, Replicas};
use super::{Bug, Call, Script};

const API: Deployment = Deployment::new(ClusterId(1), true);
const FIRST_TTL: Duration = Duration::from_secs(10);
const TOUCH_TTL_SECONDS: u64 = 100;
/// The clock at each start, until the epoch is lost.
const FAST_CLOCK_SECONDS: u64 = 1_000;

/// The next round of a call.
pub(super) type Action = (Call, Reach);

#[derive(Clone, Debug)]
pub(super) struct System {
    pub(super) replicas: Replicas,
    /// A call in progress is its last entry, as one that may be stored.
    pub(super) history: History,
    sequencer: Sequencer<()>,
    attempt: Option<Attempt>,
    now: Duration,
    /// The tombstones that gets have stored on a quorum.
    confirmations: u32,
    has_needless_write: bool,
}

impl System {
    pub(super) fn new() -> Self {
        let empty = Self {
            replicas: Replicas::new(),
            history: History::default(),
            sequencer: Sequencer::default(),
            attempt: None,
            now: Duration::ZERO,
            confirmations: 0,
            has_needless_write: false,
        };
        empty.after((Call::Put, Reach::ALL), None)
    }

    pub(super) fn actions(&self, script: Script) -> Vec<Action> {
        let calls = match self.attempt {
            Some(_) => &[self.history.0[self.index()].0],
            None => script.get(self.index()).copied().unwrap_or_default(),
        };
        let rounds = |&call| Reach::each().map(move |reach| (call, reach));
        calls.iter().flat_map(rounds).collect()
    }

    pub(super) fn after(&self, (call, reach): Action, bug: Option<Bug>) -> Self {
        let mut next = self.clone();
        let attempt = next.attempt.take();
        if let Some(attempt) = attempt.or_else(|| next.begin(call, reach, bug)) {
            next.run_round(attempt, (call, reach), bug);
        }
        let [a, b, c] = &self.replicas.records;
        let is_clean_get = (call, reach) == (Call::Get, Reach::ALL) && a == b && b == c;
        next.has_needless_write |= is_clean_get && next.replicas.records != self.replicas.records;
        next
    }

    /// Returns the values that the key would have after a repair.
    pub(super) fn converged_values(&self) -> Vec<usize> {
        let mut record = self.replicas.merged([0, 1, 2]);
        record.expire(self.now.as_millis() as u64);
        values(&record)
    }

    pub(super) fn has_clean_gets(&self) -> bool {
        !self.has_needless_write && self.confirmations <= 1
    }

    /// Starts a call, and returns its attempt if it has a request to make.
    fn begin(&mut self, call: Call, reach: Reach, bug: Option<Bug>) -> Option<Attempt> {
        self.history.0.push((call, Told::NoEffect));
        let (usual, sizes) = (Quorum::default(), Settings::default().quorum_config());
        let request = match call {
            Call::Put if self.index() == 0 => self.put(usual).with_ttl(FIRST_TTL),
            Call::Put => self.put(usual),
            Call::PutToOne => {
                let w = (bug != Some(Bug::TokenOnOneCopy)).then_some(1);
                self.put(Quorum::new(Some(1), w).unwrap())
            }
            Call::Delete => write(None, usual),
            Call::Touch => self.touch(reach)?,
            Call::Get => API.read_request(KEY, usual).unwrap(),
            Call::Watch => API.watch_request(KEY, sizes).unwrap(),
            Call::Expire | Call::Restart | Call::LoseEpoch | Call::Wait => {
                self.pass_time(call, reach, bug);
                self.tell(Told::Done(Vec::new()));
                return None;
            }
        };
        Some(Attempt::new(request, sizes.r))
    }

    fn put(&self, quorum: Quorum) -> Request {
        let object = Object::new(String::new(), vec![self.index() as u8].into(), None);
        write(object.ok(), quorum)
    }

    /// Reads the key, and returns the write that renews its value.
    fn touch(&mut self, reach: Reach) -> Option<Request> {
        let touch = Touch::new(KEY.into(), TOUCH_TTL_SECONDS, Quorum::default());
        let mut update = Update::touch(touch.unwrap());
        let read = API.request(update.operation()?).unwrap();
        let found = record_of(self.replicas.run(read, reach, self.now)?).ok()?;
        update.on_read(&API.versions(KEY, &found).unwrap()).ok()?;
        API.request(update.operation()?).ok()
    }

    fn pass_time(&mut self, call: Call, reach: Reach, bug: Option<Bug>) {
        let epoch = match call {
            Call::Expire => return self.now += FIRST_TTL,
            Call::Restart => next_epoch(Some(self.sequencer.epoch()), FAST_CLOCK_SECONDS, []),
            Call::LoseEpoch if bug == Some(Bug::EpochFromClock) => next_epoch(None, 2, []),
            Call::LoseEpoch => next_epoch(None, 2, self.replicas.highest_epochs(reach)),
            _ => return,
        };
        self.sequencer = Sequencer::default();
        self.sequencer.begin_epoch(epoch);
    }

    fn run_round(&mut self, mut attempt: Attempt, (call, mut reach): Action, bug: Option<Bug>) {
        let mut request = self.sequencer.start(&mut attempt);
        match (bug, call) {
            (Some(Bug::UncheckedReads), Call::Get | Call::Watch) => {
                request = attempt.request().clone();
            }
            (Some(Bug::ReadsOnlyQuorum), Call::Get) => reach.nodes = &[0, 1],
            _ => {}
        }
        let mut outcome = self.replicas.run(request, reach, self.now);
        self.confirmations +=
            u32::from(call == Call::Get && matches!(outcome, Some(Outcome::Stored(_))));
        let continues = self.sequencer.conclude(&mut attempt, outcome.as_mut());
        if continues && !(bug == Some(Bug::NoSeal) && attempt.has_stored()) {
            self.attempt = Some(attempt);
            return self.tell(Told::MayBeStored);
        }
        let Some(outcome) = outcome else {
            return self.tell(Told::MayBeStored);
        };
        let has_its_copy = (bug, call) == (Some(Bug::TokenOnOneCopy), Call::PutToOne);
        self.tell(match record_of(outcome) {
            Err(error) if !error.may_be_stored => Told::NoEffect,
            Err(_) if !has_its_copy => Told::MayBeStored,
            Ok(record) if !matches!(call, Call::Put | Call::PutToOne) => {
                Told::Done(values(&record))
            }
            _ => Told::Done(vec![self.index()]),
        });
    }

    /// Returns the index of the latest call.
    fn index(&self) -> usize {
        self.history.0.len() - 1
    }

    fn tell(&mut self, told: Told) {
        let index = self.index();
        self.history.0[index].1 = told;
    }
}

fn write(object: Option<Object>, quorum: Quorum) -> Request {
    API.write_request(&Write::replacing(KEY.into(), object, quorum))
        .unwrap()
}

fn values(record: &Siblings) -> Vec<usize> {
    let objects = API.versions(KEY, record).unwrap().objects;
    objects
        .iter()
        .map(|object| object.bytes[0].into())
        .collect()
}

impl Hash for System {
    fn hash<H: Hasher>(&self, state: &mut H) {
        format!("{self:?}").hash(state);
    }
}

impl PartialEq for System {
    fn eq(&self, other: &Self) -> bool {
        format!("{self:?}") == format!("{other:?}")
    }
}
