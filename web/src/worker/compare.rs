//! Runs placement comparisons in time slices, so that the worker can answer polls in between.

mod placement;
mod count;

use std::cell::{Cell, RefCell};
use std::rc::Rc;
use std::sync::{Arc, Weak};

use ringlab::keyspace::Keyspace;
use wasm_bindgen_futures::spawn_local;

use self::count::Count;
pub(super) use self::placement::Places;
use super::loading::SLICE_MS;
use super::scope;
use super::state::Desk;
use super::topology::ClusterRead;
use crate::wire::{Comparing, FromWorker, ToCompare};

/// The most recently imported clusters and the comparison requested for them.
#[derive(Default)]
pub(super) struct Comparisons {
    told: RefCell<Vec<Rc<ClusterRead>>>,
    wish: Cell<Option<ToCompare>>,
    /// The keys used by the running or latest comparison.
    keys: RefCell<Weak<Keyspace>>,
    // Incremented on every start and stop. A task whose id is older stops itself.
    ticket: Cell<u64>,
}

/// Replaces the imported clusters and stops any comparison of the previous ones.
pub(super) fn read(desk: &Desk, told: Vec<ClusterRead>) {
    let comparisons = &desk.comparisons;
    comparisons.stop();
    *comparisons.told.borrow_mut() = told.into_iter().map(Rc::new).collect();
}

/// Starts a comparison, which is repeated whenever the loaded keys change.
pub(super) fn compare(desk: &Rc<Desk>, wish: ToCompare) {
    desk.comparisons.wish.set(Some(wish));
    begin(desk);
}

/// Cancels the comparison at the user's request.
pub(super) fn cancel(desk: &Desk) {
    desk.comparisons.stop();
    post(Comparing::Cancelled);
}

/// Restarts the comparison if different keys have been loaded since it started.
pub(super) fn follow(desk: &Rc<Desk>) {
    let comparisons = &desk.comparisons;
    if comparisons.wish.get().is_none() {
        return;
    }
    let compared = comparisons.keys.borrow().as_ptr();
    if desk
        .keys()
        .is_some_and(|keys| Arc::as_ptr(&keys) != compared)
    {
        begin(desk);
    }
}

fn begin(desk: &Rc<Desk>) {
    let comparisons = &desk.comparisons;
    let ticket = comparisons.new_ticket();
    let wish = comparisons.wish.get();
    let told = wish.and_then(|wish| comparisons.told.borrow().get(wish.cluster).cloned());
    let (Some(wish), Some(told), Some(keys)) = (wish, told, desk.keys()) else {
        return post(Comparing::Nothing);
    };
    let compared = comparisons.keys.replace(Arc::downgrade(&keys));
    if keys.is_empty() || compared.as_ptr() != Arc::as_ptr(&keys) {
        // Invalidate the previous result, which was computed for different keys.
        post(Comparing::Nothing);
    }
    if keys.is_empty() {
        return;
    }
    let desk = Rc::clone(desk);
    spawn_local(async move {
        // Typing sends a request per keystroke. Yield first, so that only the latest one runs.
        scope::pause().await;
        if let Some(status) = run(&desk.comparisons, ticket, told, wish, keys).await {
            post(status);
        }
    });
}

/// Runs a comparison to completion. Returns `None` if it is cancelled or superseded.
async fn run(
    comparisons: &Comparisons,
    ticket: u64,
    told: Rc<ClusterRead>,
    wish: ToCompare,
    keys: Arc<Keyspace>,
) -> Option<Comparing> {
    if comparisons.ticket.get() != ticket {
        return None;
    }
    let mut began_ms = scope::now_ms();
    let mut count = match Count::new(told, wish, keys) {
        Ok(count) => count,
        Err(why) => return Some(Comparing::Refused(why)),
    };
    loop {
        match count.step() {
            Ok(Some(comparison)) => return Some(Comparing::Counted(Rc::new(comparison))),
            Ok(None) => {}
            Err(why) => return Some(Comparing::Refused(why)),
        }
        if scope::now_ms() - began_ms < SLICE_MS {
            continue;
        }
        let (done, total) = count.progress();
        post(Comparing::Counting { done, total });
        scope::pause().await;
        if comparisons.ticket.get() != ticket {
            return None;
        }
        began_ms = scope::now_ms();
    }
}

impl Comparisons {
    fn new_ticket(&self) -> u64 {
        self.ticket.set(self.ticket.get() + 1);
        self.ticket.get()
    }

    fn stop(&self) {
        self.new_ticket();
        self.wish.set(None);
    }
}

fn post(comparing: Comparing) {
    scope::post(&FromWorker::Comparing(comparing));
}
