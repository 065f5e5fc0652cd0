//! Tracks a handle's writes for its watches. A state is safe to give if its client had no write to its keys
//! in progress at any time since the read began.

use std::collections::VecDeque;
use std::future::poll_fn;
use std::ops::Range;
use std::sync::Arc;
use std::task::{Poll, Waker};

use super::{Session, Shared};
use crate::kv::tasks::lock;
use crate::kv::{Bytes, ListOptions, Operation, Value};

/// The most keys that a follower remembers. It may not be polled for a long time.
const ENDED_MAX: usize = 256;

#[derive(Default)]
pub(super) struct Writes {
    /// In the order of their numbers.
    in_progress: VecDeque<Write>,
    /// In the order of their [places](Follower::place).
    followers: Vec<Following>,
    /// The number of the next write or follower.
    next: u64,
}

#[derive(Clone)]
pub(in crate::kv) struct Write {
    number: u64,
    client: u64,
    pub(in crate::kv) key: Bytes,
    pub(in crate::kv) effect: Effect,
}

/// What a key holds after a write.
#[derive(Clone)]
pub(in crate::kv) enum Effect {
    /// Its content type is empty if the write has none of its own.
    Put(Value),
    Delete,
    /// It depends on what the key has held, or the write has failed.
    Unknown,
}

/// Writes in progress, until this is dropped.
pub(crate) struct Writing<'a> {
    session: &'a Session,
    numbers: Range<u64>,
    /// Whether they are known to have been stored.
    pub(in crate::kv) is_stored: bool,
}

/// A watch's interest in the writes to a key or a range, until it is dropped.
pub(crate) struct Follower {
    shared: Arc<Shared>,
    /// The key, or `None` for a range, and a unique number.
    place: (Option<Bytes>, u64),
}

struct Following {
    place: (Option<Bytes>, u64),
    range: ListOptions,
    client: u64,
    /// The client's own writes that have ended since the latest read began.
    ended: VecDeque<Write>,
    /// Whether anyone's has.
    is_outdated: bool,
    waker: Waker,
}

impl Effect {
    fn of(operation: &Operation) -> Self {
        match operation {
            Operation::Put { value, options, .. } if options.condition.is_none() => {
                let content_type = options.get_content_type().unwrap_or_default();
                Self::Put(Value::new(value.clone(), content_type, options.expires_at))
            }
            Operation::Delete { options, .. } if options.condition.is_none() => Self::Delete,
            _ => Self::Unknown,
        }
    }
}

impl Session {
    /// Notes that the writes among `operations` have begun.
    pub(in crate::kv) fn begin(&self, operations: &[Operation]) -> Writing<'_> {
        let writes = operations.iter().filter(|operation| operation.is_write());
        self.begin_all(writes.map(|write| (write.key().clone(), Effect::of(write))))
    }

    /// Notes that an update has begun.
    pub(in crate::kv) fn begin_update(&self, key: &Bytes) -> Writing<'_> {
        self.begin_all([(key.clone(), Effect::Unknown)].into_iter())
    }

    fn begin_all(&self, begun: impl Iterator<Item = (Bytes, Effect)>) -> Writing<'_> {
        let mut writes = lock(&self.shared.writes);
        let first = writes.next;
        for (key, effect) in begun {
            let write = Write {
                number: writes.take_number(),
                client: self.client,
                key,
                effect,
            };
            writes.in_progress.push_back(write);
        }
        Writing {
            session: self,
            numbers: first..writes.next,
            is_stored: false,
        }
    }

    /// Wakes the followers of `key`, or without one all of them.
    #[cfg(feature = "store")]
    pub(crate) fn note_change(&self, key: Option<&Bytes>) {
        let mut writes = lock(&self.shared.writes);
        match key {
            Some(key) => writes.visit_followers(key, Following::outdate),
            None => writes.followers.iter_mut().for_each(Following::outdate),
        }
    }

    pub(crate) fn follow_key(&self, key: Bytes) -> Follower {
        self.follow(Some(key), ListOptions::new())
    }

    pub(in crate::kv) fn follow_range(&self, range: ListOptions) -> Follower {
        self.follow(None, range)
    }

    fn follow(&self, key: Option<Bytes>, range: ListOptions) -> Follower {
        let mut writes = lock(&self.shared.writes);
        let place = (key, writes.take_number());
        let index = writes.position(&place);
        let following = Following {
            place: place.clone(),
            range,
            client: self.client,
            ended: VecDeque::new(),
            is_outdated: false,
            waker: Waker::noop().clone(),
        };
        writes.followers.insert(index, following);
        let shared = self.shared.clone();
        Follower { shared, place }
    }
}

impl Writes {
    const fn take_number(&mut self) -> u64 {
        self.next += 1;
        self.next - 1
    }

    fn position(&self, place: &(Option<Bytes>, u64)) -> usize {
        self.followers.partition_point(|it| it.place < *place)
    }

    fn visit_followers(&mut self, key: &Bytes, mut visit: impl FnMut(&mut Following)) {
        let first = (self.followers).partition_point(|it| it.place.0.as_ref() < Some(key));
        let (before, after) = self.followers.split_at_mut(first);
        let ranges = before.iter_mut().take_while(|it| it.place.0.is_none());
        ranges.filter(|it| it.covers(key)).for_each(&mut visit);
        let of_key = after.iter_mut().take_while(|it| it.covers(key));
        of_key.for_each(visit);
    }
}

impl Following {
    fn covers(&self, key: &Bytes) -> bool {
        match &self.place.0 {
            Some(followed) => followed == key,
            None => self.range.contains(key),
        }
    }

    fn is_own(&self, write: &Write) -> bool {
        write.client == self.client && self.covers(&write.key)
    }

    /// Keeps only the latest write of each key.
    fn remember(&mut self, write: &Write) {
        match self.ended.iter_mut().find(|other| other.key == write.key) {
            Some(other) if other.number > write.number => {}
            Some(other) => *other = write.clone(),
            None => {
                if self.ended.len() == ENDED_MAX {
                    self.ended.pop_front();
                }
                self.ended.push_back(write.clone());
            }
        }
    }

    fn outdate(&mut self) {
        self.is_outdated = true;
        self.waker.wake_by_ref();
    }
}

impl Writing<'_> {
    /// Notes the value that an update is about to write.
    pub(in crate::kv) fn expect(&self, value: Option<Bytes>) {
        let mut writes = lock(&self.session.shared.writes);
        let index = self.first_in(&writes);
        let put = |value| Effect::Put(Value::new(value, "", None));
        writes.in_progress[index].effect = value.map_or(Effect::Delete, put);
    }

    fn first_in(&self, writes: &Writes) -> usize {
        (writes.in_progress).partition_point(|it| it.number < self.numbers.start)
    }
}

impl Drop for Writing<'_> {
    fn drop(&mut self) {
        let mut writes = lock(&self.session.shared.writes);
        let first = self.first_in(&writes);
        for _ in self.numbers.clone() {
            let mut write = writes.in_progress.remove(first).expect("it has begun");
            if !self.is_stored {
                write.effect = Effect::Unknown;
            }
            writes.visit_followers(&write.key, |follower| {
                if follower.is_own(&write) {
                    follower.remember(&write);
                }
                follower.outdate();
            });
        }
    }
}

impl Follower {
    /// Forgets the writes that have ended, because the read that follows sees them.
    pub(crate) fn begin_read(&self) {
        self.with(|following, _| {
            following.ended.clear();
            following.is_outdated = false;
        });
    }

    /// Returns the client's writes that the latest read may have missed, in the order in which they began.
    pub(in crate::kv) fn missed(&self) -> Vec<Write> {
        let mut missed = self.with(|following, in_progress| {
            let running = in_progress.iter().filter(|write| following.is_own(write));
            Vec::from_iter(following.ended.iter().chain(running).cloned())
        });
        crate::sorted::sort_by_key(&mut missed, |write| write.number);
        missed
    }

    /// Waits until the client has no write in progress.
    pub(in crate::kv) async fn idle(&self) {
        self.until(|following, writes| !writes.iter().any(|write| following.is_own(write)))
            .await;
    }

    /// Waits until a write through any clone has ended since the latest read began.
    pub(crate) async fn outdated(&self) {
        self.until(|following, _| following.is_outdated).await;
    }

    async fn until(&self, holds: fn(&Following, &VecDeque<Write>) -> bool) {
        let waiting = poll_fn(|context| {
            self.with(|following, in_progress| {
                if holds(following, in_progress) {
                    return Poll::Ready(());
                }
                following.waker.clone_from(context.waker());
                Poll::Pending
            })
        });
        waiting.await;
    }

    fn with<T>(&self, action: impl FnOnce(&mut Following, &VecDeque<Write>) -> T) -> T {
        let writes = &mut *lock(&self.shared.writes);
        let index = writes.position(&self.place);
        action(&mut writes.followers[index], &writes.in_progress)
    }
}

impl Drop for Follower {
    fn drop(&mut self) {
        let mut writes = lock(&self.shared.writes);
        let index = writes.position(&self.place);
        let following = writes.followers.remove(index);
        // Its waker may own the task, whose other watches then need the lock.
        drop(writes);
        drop(following);
    }
}
