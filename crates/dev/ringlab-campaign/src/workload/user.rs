//! The state machine of a simulated user that manages its own contexts and retries. It runs one
//! operation at a time and leaves sending to its caller.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::time::Duration;

use ringlab_core::internal::protocol::{Command, Options};
use ringlab_core::store::model::pair::{Key, Value};
use ringlab_core::store::model::settings::{Merge, ReadRepair, Strictness};
use ringlab_core::store::model::version::VersionVector;
use ringlab_core::store::{Answer, Outcome, Refusal, RequestId};
use ringlab_core::time::Instant;

use super::{HUGE_BYTES, Operation, OperationData, OperationRecord, OperationStatus, Size};
use crate::oracle::Writes;
use ringlab_sim::internal::world::random::SimRng;

/// Number of contexts saved per key. Stale puts use the oldest.
const CONTEXTS_MAX: usize = 4;
/// The user's request timeout, which exceeds the coordinator's deadline.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(3);
/// One in this many requests overrides the cluster's settings with the safest options.
const SAFE_OPTIONS_ONE_IN: u32 = 8;

#[derive(Clone, Debug)]
pub(super) struct User {
    pub(super) number: usize,
    pub(super) waiting: VecDeque<(Operation, Method)>,
    pub(super) active: Option<ActiveOperation>,
    /// The request number of the latest operation, if that is a replacing write.
    pub(super) replacing_request: Option<u64>,
    contexts: BTreeMap<Key, VecDeque<Context>>,
    written: u64,
}

/// Who reads the context of a write.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Method {
    /// The user, if the operation calls for it.
    Explicit,
    /// The coordinator, as for the server's PUT and DELETE without a context.
    Replacing,
}

/// A causal context from one response, with the writes and values it covers.
#[derive(Clone, Debug, Default)]
struct Context {
    vector: VersionVector,
    read: Writes,
    values: BTreeSet<String>,
}

/// A user's operation in progress.
#[derive(Clone, Debug)]
pub(super) struct ActiveOperation {
    pub(super) key: Key,
    operation: Operation,
    pub(super) method: Method,
    began: Instant,
    /// The outstanding request.
    pub(super) id: RequestId,
    /// The deadline of the outstanding request.
    pub(super) deadline: Instant,
    /// Remaining retries.
    pub(super) retries: u32,
    context: Context,
    /// The write to send, or `None` while reading.
    write: Option<(OperationData, Option<Value>)>,
    /// Number of times the write has been sent.
    writes: u32,
    /// Whether an earlier attempt may have taken effect.
    may_have_applied: bool,
}

/// The caller's next step after a response or timeout.
pub(super) enum Next {
    /// Send the operation's next request.
    Send,
    /// Record the completed operation.
    Complete(OperationRecord),
}

impl User {
    pub(super) fn new(number: usize) -> Self {
        Self {
            number,
            waiting: VecDeque::new(),
            active: None,
            replacing_request: None,
            contexts: BTreeMap::new(),
            written: 0,
        }
    }

    /// Starts the next queued operation if none is in progress, and returns whether it did.
    pub(super) fn begin(&mut self, now: Instant, retries: u32) -> bool {
        if self.active.is_some() {
            return false;
        }
        let Some((operation, method)) = self.waiting.pop_front() else {
            return false;
        };
        let key = operation.key();
        let contexts = self.contexts.get(&key);
        let context = match operation {
            Operation::Put(..) => contexts.and_then(VecDeque::back),
            Operation::PutStale(_) => contexts.and_then(VecDeque::front),
            _ => None,
        };
        let context = context.cloned().unwrap_or_default();
        let mut active = ActiveOperation {
            key,
            operation,
            method,
            began: now,
            id: RequestId::default(),
            deadline: now,
            // A second attempt would supersede other values, which makes it another operation.
            retries: if method == Method::Replacing {
                0
            } else {
                retries
            },
            context,
            write: None,
            writes: 0,
            may_have_applied: false,
        };
        if !operation.reads() || method == Method::Replacing {
            active.write = Some(self.write(&active));
        }
        self.active = Some(active);
        true
    }

    /// Handles the response to the outstanding request, which covers the writes in `read`.
    pub(super) fn handle_response(
        &mut self,
        outcome: &Outcome,
        read: Writes,
        now: Instant,
    ) -> Option<Next> {
        let active = self.active.as_mut()?;
        match outcome {
            Outcome::Values(answer) => {
                let context = Context::new(answer, read);
                active.context = context.clone();
                let only_reads =
                    matches!(active.operation, Operation::Get(_) | Operation::Elements(_));
                self.save_context(context);
                if only_reads {
                    return Some(self.complete(OperationStatus::Done, now));
                }
                let active = self.active.take()?;
                let write = Some(self.write(&active));
                self.active = Some(ActiveOperation { write, ..active });
                Some(Next::Send)
            }
            Outcome::Stored(answer) => {
                self.save_context(Context::new(answer, read));
                Some(self.complete(OperationStatus::Done, now))
            }
            // These refusals can hit a duplicate whose original is still in flight, or was stored by
            // a replica that has since crashed.
            Outcome::Refused(
                Refusal::RepeatedId
                | Refusal::TooManySiblings { .. }
                | Refusal::SiblingsTooLarge { .. },
            ) if active.write.is_some() => Some(self.handle_failure(OperationStatus::Unknown, now)),
            Outcome::Refused(_) => Some(self.handle_failure(OperationStatus::Refused, now)),
            _ => Some(self.handle_failure(OperationStatus::Unknown, now)),
        }
    }

    /// Retries a failed request, or completes the operation if no retries remain.
    pub(super) fn handle_failure(&mut self, end: OperationStatus, now: Instant) -> Next {
        let Some(active) = &mut self.active else {
            unreachable!("no operation is in progress");
        };
        active.may_have_applied |= end == OperationStatus::Unknown && active.write.is_some();
        if active.retries > 0 {
            active.retries -= 1;
            return Next::Send;
        }
        let end = if active.may_have_applied {
            OperationStatus::Unknown
        } else {
            end
        };
        self.complete(end, now)
    }

    fn complete(&mut self, end: OperationStatus, now: Instant) -> Next {
        let Some(active) = self.active.take() else {
            unreachable!("no operation is in progress");
        };
        let values = || active.context.values.iter().cloned().collect();
        let what = match active.write {
            Some((what, _)) => what,
            None => OperationData::Read(values()),
        };
        Next::Complete(OperationRecord {
            began: active.began.0,
            ended: now.0,
            user: self.number,
            key: String::from_utf8_lossy(active.key.bytes()).into_owned(),
            what,
            writes: active.writes,
            end,
        })
    }

    /// Builds an operation's write from the values the user has read.
    fn write(&mut self, active: &ActiveOperation) -> (OperationData, Option<Value>) {
        self.written += 1;
        let name = format!("{}.{}", self.number, self.written);
        let replaced = active.context.values.iter().cloned().collect();
        match active.operation {
            Operation::Delete(_) => (OperationData::Deleted(replaced), None),
            Operation::Add(_) => {
                let mut elements: BTreeSet<&str> = BTreeSet::from([&*name]);
                for value in &active.context.values {
                    elements.extend(value.split(',').filter(|element| !element.is_empty()));
                }
                let set = elements.into_iter().collect::<Vec<_>>().join(",");
                (
                    OperationData::Added(name.clone()),
                    Some(value(set.as_bytes())),
                )
            }
            operation => {
                let size = match operation {
                    Operation::Modify(_, size) | Operation::Put(_, size) => size,
                    _ => Size::Small,
                };
                let value = make_value(&name, size);
                let wrote = OperationData::Wrote {
                    value: name,
                    replaced,
                };
                (wrote, Some(value))
            }
        }
    }

    fn save_context(&mut self, context: Context) {
        let Some(active) = &self.active else {
            return;
        };
        let contexts = self.contexts.entry(active.key.clone()).or_default();
        if contexts.len() == CONTEXTS_MAX {
            contexts.pop_front();
        }
        contexts.push_back(context);
    }
}

impl ActiveOperation {
    /// Registers `id` as the outstanding request and starts its timeout.
    pub(super) fn start_request(&mut self, id: RequestId, now: Instant) {
        (self.id, self.deadline) = (id, now + REQUEST_TIMEOUT);
        self.writes += u32::from(self.write.is_some());
    }

    /// Returns the next command to send and the writes its context covers.
    pub(super) fn command(&self) -> (Command, &Writes) {
        let key = self.key.clone();
        let context = self.context.vector.clone();
        let command = match &self.write {
            None => Command::Get { key },
            Some((_, None)) => Command::Delete { key, context },
            Some((_, Some(value))) => Command::Put {
                key,
                context,
                value: value.clone(),
            },
        };
        (command, &self.context.read)
    }
}

impl Context {
    fn new(answer: &Answer, read: Writes) -> Self {
        Self {
            vector: answer.siblings.context(),
            read,
            values: value_names(answer),
        }
    }
}

/// Returns default options, or occasionally overrides that can only strengthen the guarantees.
pub(super) fn random_options(rng: &mut SimRng) -> Options {
    if rng.up_to(SAFE_OPTIONS_ONE_IN - 1) > 0 {
        return Options::default();
    }
    Options {
        strictness: Some(Strictness::Strict),
        read_repair: Some(ReadRepair::Blocking),
        merge: Some(Merge::Siblings),
        ..Options::default()
    }
}

/// Returns the values in `answer` without their padding.
pub(super) fn value_names(answer: &Answer) -> BTreeSet<String> {
    answer.siblings.values().map(value_name).collect()
}

/// Returns a value without its padding.
pub(crate) fn value_name(value: &Value) -> String {
    let name = value.bytes().split(|byte| *byte == b' ').next();
    String::from_utf8_lossy(name.unwrap_or_default()).into_owned()
}

/// Builds a value from `name`, padded with spaces if it is huge.
pub(super) fn make_value(name: &str, size: Size) -> Value {
    let mut bytes = name.as_bytes().to_vec();
    if size == Size::Huge {
        bytes.resize(HUGE_BYTES, b' ');
    }
    value(&bytes)
}

fn value(bytes: &[u8]) -> Value {
    Value::new(bytes).expect("generated values are within the size limit")
}
