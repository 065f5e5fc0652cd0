//! Limits the calls in progress, so that a slow key, batch or listing leaves room for the others, and
//! writes leave room for reads.

use std::collections::HashMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use ringlab_core::kv::{Bytes, Operation};
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

/// The calls that together may use only a part of the slots.
#[derive(Clone, PartialEq, Eq, Hash)]
pub(super) struct Lane {
    subject: Subject,
    /// Whether a gateway can hold the calls for seconds, while it waits for a replica.
    may_be_held: bool,
}

#[derive(Clone, PartialEq, Eq, Hash)]
enum Subject {
    Key(Bytes),
    Batches,
    Listings,
}

impl Lane {
    pub(super) const LISTINGS: Self = Self {
        subject: Subject::Listings,
        may_be_held: false,
    };

    pub(super) fn of(operations: &[Operation]) -> Self {
        let subject = match operations {
            [only] => Subject::Key(only.key().clone()),
            _ => Subject::Batches,
        };
        let may_be_held = operations.iter().any(|operation| match operation {
            Operation::Get { options, .. } => options.is_confirmed(),
            _ => true,
        });
        Self {
            subject,
            may_be_held,
        }
    }
}

pub(super) struct Slots {
    count: usize,
    all: Arc<Semaphore>,
    held: Arc<Semaphore>,
    /// The lanes in use, each with its number of calls, running or waiting.
    lanes: Mutex<HashMap<Lane, (Arc<Semaphore>, usize)>>,
}

/// A call's place in its lane, and the permits that it has taken.
pub(super) struct Slot<'a> {
    slots: &'a Slots,
    lane: Lane,
    permits: Vec<OwnedSemaphorePermit>,
}

impl Slots {
    pub(super) fn new(count: usize) -> Self {
        Self {
            count,
            all: Semaphore::new(count).into(),
            held: Semaphore::new(share_of(count)).into(),
            lanes: Mutex::default(),
        }
    }

    /// Waits, in the order of arrival, until both the lane and the client have room.
    pub(super) async fn acquire(&self, lane: Lane) -> Slot<'_> {
        let held = lane.may_be_held.then(|| self.held.clone());
        let gates = [Some(self.enter(lane.clone())), held, Some(self.all.clone())];
        let mut slot = Slot {
            slots: self,
            lane,
            permits: Vec::new(),
        };
        for gate in gates.into_iter().flatten() {
            let permit = gate.acquire_owned().await;
            slot.permits
                .push(permit.expect("nothing closes the semaphore"));
        }
        slot
    }

    fn enter(&self, lane: Lane) -> Arc<Semaphore> {
        let whole = if lane.may_be_held {
            share_of(self.count)
        } else {
            self.count
        };
        let mut lanes = self.lanes();
        let empty = || (Semaphore::new(share_of(whole)).into(), 0);
        let (semaphore, calls) = lanes.entry(lane).or_insert_with(empty);
        *calls += 1;
        semaphore.clone()
    }

    fn lanes(&self) -> MutexGuard<'_, HashMap<Lane, (Arc<Semaphore>, usize)>> {
        self.lanes.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Drop for Slot<'_> {
    fn drop(&mut self) {
        let mut lanes = self.slots.lanes();
        match lanes.get_mut(&self.lane) {
            Some((_, calls @ 2..)) => *calls -= 1,
            _ => drop(lanes.remove(&self.lane)),
        }
    }
}

fn share_of(count: usize) -> usize {
    (count * 3 / 4).max(1)
}
