//! Orders the writes to each key, so that no other write runs between the check of a condition and
//! the write that depends on it.
//!
//! This is a lock, not a consensus protocol. It is correct only if every write to the cluster passes
//! through one [`Sequencer`], and no node outlives it. In practice, all nodes share its process.
//!
//! A failed write gives up its lock, but may still be stored. [`Sequencer::start`] therefore gives each
//! write a [fencing token](FencingToken).

mod attempts;
mod epoch;
mod recent;

use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, VecDeque};

pub use self::attempts::Attempt;
pub use self::epoch::next_epoch;
use self::recent::RecentWrites;
use crate::store::model::pair::Key;
use crate::store::model::version::FencingToken;
use crate::store::protocol::Request;

/// A queue of writes per key. A conditional write runs alone, and plain writes run together. Writes
/// start in the order in which they arrived.
///
/// `T` is the driver's handle for a waiting write. The driver must limit their number. A driver that runs each
/// request with a [`Client`](super::Client) needs only [`begin_epoch`](Self::begin_epoch) and
/// [`pop_ready`](Self::pop_ready).
///
/// ```
/// # use ringlab_core as ringlab;
/// use ringlab::store::model::pair::Key;
/// use ringlab::store::{Condition, Request, Sequencer};
///
/// let key = Key::new(b"cart")?;
/// let plain = Request::delete(key.clone()).replacing();
/// let conditional = Request::delete(key.clone()).with_condition(Condition::Exists);
///
/// let mut sequencer = Sequencer::default();
/// assert_eq!(sequencer.admit(&plain, "first"), Some("first"));
/// assert_eq!(sequencer.admit(&conditional, "second"), None);
/// assert_eq!(sequencer.admit(&plain, "third"), None);
/// assert_eq!(sequencer.admit(&plain, "fourth"), None);
/// assert_eq!(sequencer.finish(&key), ["second"]);
/// assert_eq!(sequencer.finish(&key), ["third", "fourth"]);
/// # Ok::<(), ringlab::keyspace::KeyError>(())
/// ```
#[derive(Clone, Debug)]
pub struct Sequencer<T> {
    /// Holds only the keys that have a running write.
    queues: BTreeMap<Key, Queue<T>>,
    /// The fencing token of the writes that start now.
    fencing_token: FencingToken,
    recent: RecentWrites,
    /// The tickets of the clients whose turn has come, oldest first.
    pub(super) ready: VecDeque<T>,
    /// The latest epoch that a client's driver has saved.
    pub(super) saved_epoch: u32,
}

#[derive(Clone, Debug)]
struct Queue<T> {
    running: usize,
    /// The access of the running writes.
    access: Access,
    /// Whether the running write is a conditional write or a seal, and has been sent.
    is_conditional_sent: bool,
    waiting: VecDeque<(Access, T)>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Access {
    Shared,
    Exclusive,
}

impl Access {
    fn of(write: &Request) -> Self {
        match write.condition() {
            Some(_) => Self::Exclusive,
            None => Self::Shared,
        }
    }
}

impl<T> Default for Sequencer<T> {
    fn default() -> Self {
        let fencing_token = FencingToken {
            epoch: 1,
            failures: 0,
        };
        Self {
            queues: BTreeMap::new(),
            fencing_token,
            recent: RecentWrites::default(),
            ready: VecDeque::new(),
            saved_epoch: 0,
        }
    }
}

impl<T> Sequencer<T> {
    /// Orders all further writes after those of earlier runs. Call this at every start, with a number
    /// that is higher than at any earlier one: see [`next_epoch`]. A new sequencer is in epoch 1.
    pub fn begin_epoch(&mut self, epoch: u32) {
        self.fencing_token = self.fencing_token.max(FencingToken { epoch, failures: 0 });
        self.recent.forget_failures(self.fencing_token);
    }

    /// Returns the current epoch. It also rises when a write finds a later one on its key, so the
    /// driver must save a new value before it sends the next write.
    #[must_use]
    pub const fn epoch(&self) -> u32 {
        self.fencing_token.epoch
    }

    /// Returns the ticket of a client whose [wait](super::Next::Wait) has ended, in the order in which the
    /// waits ended.
    pub fn pop_ready(&mut self) -> Option<T> {
        self.ready.pop_front()
    }

    /// Returns `ticket` if `write` may be sent to a coordinator now. Otherwise a later call to
    /// [`finish`](Self::finish) returns it. Reads need not be admitted.
    pub fn admit(&mut self, write: &Request, ticket: T) -> Option<T> {
        self.enqueue(write.command().key().clone(), Access::of(write), ticket)
    }

    /// Like [`admit`](Self::admit), but never queues `write`. Returns whether it may be sent now.
    pub fn try_admit(&mut self, write: &Request) -> bool {
        let access = Access::of(write);
        let queue = self.queue(write.command().key().clone(), access);
        queue.waiting.is_empty() && queue.try_start(access)
    }

    fn queue(&mut self, key: Key, access: Access) -> &mut Queue<T> {
        self.queues.entry(key).or_insert_with(|| Queue {
            running: 0,
            access,
            is_conditional_sent: false,
            waiting: VecDeque::new(),
        })
    }

    fn enqueue(&mut self, key: Key, access: Access, ticket: T) -> Option<T> {
        let queue = self.queue(key, access);
        // A plain write must not pass a waiting conditional one, or a busy key would starve that.
        if queue.waiting.is_empty() && queue.try_start(access) {
            return Some(ticket);
        }
        queue.waiting.push_back((access, ticket));
        None
    }

    /// Ends one running write to `key`, and returns the tickets of those that may start now.
    ///
    /// Call this once for each returned ticket, when its coordinator has replied or has missed its
    /// deadline. A client that disconnects does not end its write.
    pub fn finish(&mut self, key: &Key) -> Vec<T> {
        let Entry::Occupied(mut entry) = self.queues.entry(key.clone()) else {
            return Vec::new();
        };
        let queue = entry.get_mut();
        debug_assert!(
            queue.running > 0,
            "only a key with a running write has a queue"
        );
        queue.running -= 1;
        if std::mem::take(&mut queue.is_conditional_sent) {
            self.recent.record_conditional(key);
        }
        let mut started = Vec::new();
        while let Some(&(access, _)) = queue.waiting.front()
            && queue.try_start(access)
        {
            started.extend(queue.waiting.pop_front().map(|(_, ticket)| ticket));
        }
        if queue.running == 0 {
            debug_assert!(
                queue.waiting.is_empty(),
                "any write can start on an idle key"
            );
            entry.remove();
        }
        started
    }

    /// Returns whether no write is running or waiting.
    #[must_use]
    pub fn is_idle(&self) -> bool {
        self.queues.is_empty()
    }
}

impl<T> Queue<T> {
    /// Counts a write as running, unless it conflicts with those that are.
    fn try_start(&mut self, access: Access) -> bool {
        let may_start =
            self.running == 0 || (self.access, access) == (Access::Shared, Access::Shared);
        if may_start {
            self.running += 1;
            self.access = access;
        }
        may_start
    }
}
