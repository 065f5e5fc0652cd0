//! The simulator's stand-in for the server's process. It carries out calls of the key-value API by the same
//! rules, those of the core's `store::api`. Applications' tests and the campaign's API trials both run on it.
//!
//! A [`Server`] does no I/O. Its driver sends each [`Round`] to the cluster, passes on the answers and the
//! replicas' appends, and takes the [`Event`]s that follow.

mod listing;
mod requests;
mod update;
mod watcher;

use std::collections::BTreeMap;
use std::time::Duration;

use ringlab_core::internal::api::{
    ApiResult, Change, Counted, Deployment, Operation, Reply, UpdateQueues, Versions, Watch, Write,
    Written,
};
use ringlab_core::internal::protocol::Record;
use ringlab_core::internal::sorted::SortedMap;
use ringlab_core::kv::Code;
use ringlab_core::ring::NodeId;
use ringlab_core::store::model::version::Siblings;
use ringlab_core::store::protocol::layout::Layout;
use ringlab_core::store::{Client, Outcome, Request};
use ringlab_core::time::Instant;

pub(crate) use self::listing::list;
use self::requests::Requests;
pub use self::requests::Round;
use self::update::SharedUpdate;
use self::watcher::Watcher;
use crate::world::cluster::Cluster;

/// What a server knows of its cluster. The provided methods change nothing; through them, the campaign
/// injects bugs to test its checkers.
pub trait Host {
    /// Returns the cluster.
    fn cluster(&self) -> &Cluster;

    /// Returns the latest layout, if any node has one.
    fn layout(&self) -> Option<&Layout>;

    /// Returns whether writes get fencing tokens.
    fn is_fenced(&self, deployment: Deployment) -> bool {
        deployment.is_one_process()
    }

    /// Alters a request that is made for this call.
    fn alter_request(&self, _call: u32, request: Request) -> Request {
        request
    }

    /// Alters what a read has found.
    fn alter_read(&self, _found: &mut Versions) {}

    /// Alters the write of an increment or a touch.
    fn alter_update(&self, _write: &mut Write) {}

    /// Alters the result of that write.
    fn alter_updated(&self, _written: &mut ApiResult<Written>) {}
}

/// A client's request to the simulated [`Server`] about one key. Listings of keys are not among these,
/// because a separate function answers them.
#[derive(Clone, Debug)]
pub enum Call {
    /// A get, a put or a delete.
    Single(Operation),
    /// An increment or a touch. Those of one key wait for each other, and share writes.
    Update(Change),
    /// A long poll, which ends at the first change or after this time.
    Poll(Watch, Duration),
    /// A poll that does not wait, and whose result is as safe as an acknowledged write.
    Confirm(Watch),
    /// A watch that never ends. Each of its reads gives two events.
    Follow(Watch),
}

/// The result of a successful call.
#[derive(Debug)]
pub enum Response {
    /// What a get or a watch found.
    Read(Versions, Siblings),
    /// A put or a delete has left this record.
    Written(Written, Siblings),
    /// An increment or a touch has ended.
    Updated {
        /// The response, which has the deadline, and the value only of a counter.
        reply: Reply,
        /// The record that it left or found.
        record: Siblings,
        /// The result of an increment.
        count: Option<Counted>,
    },
    /// A poll has ended without a change.
    Unchanged,
}

/// Something that has happened to a call.
#[derive(Debug)]
pub enum Event {
    /// The call has ended.
    Ended(u32, ApiResult<Response>),
    /// One of the call's writes has been acknowledged, and left this record.
    Stored(u32, Request, Siblings),
    /// The update that these calls share has read its key.
    UpdateRead(Vec<u32>, Versions, Siblings),
    /// A watch has begun to read its key again.
    WatchWoke(u32),
    /// A read of a [`Call::Follow`] has ended. The flag says whether its client hears of a change.
    Followed(u32, ApiResult<(Versions, Siblings)>, bool),
}

/// The calls in progress, under numbers that the driver chooses. Each has one request at a time.
#[derive(Clone, Debug, Default)]
pub struct Server {
    requests: Requests,
    /// What each request is for.
    purposes: BTreeMap<u32, (Deployment, Purpose)>,
    /// The increments and touches that wait for their key's update.
    waiting: UpdateQueues<(u32, Deployment)>,
    watchers: SortedMap<u32, Watcher>,
}

#[derive(Clone, Debug)]
enum Purpose {
    Single(Operation),
    Update(SharedUpdate),
    Watch,
}

impl Server {
    /// Begins a call.
    ///
    /// # Errors
    ///
    /// Fails if the call is invalid, or the deployment does not support it. There is then no event.
    pub fn call(
        &mut self,
        number: u32,
        call: Call,
        deployment: Deployment,
        host: &impl Host,
    ) -> ApiResult<()> {
        let now = host.cluster().now();
        let watcher = match call {
            Call::Single(operation) => {
                let request = deployment.request(&operation)?;
                let purpose = Purpose::Single(operation);
                self.submit(number, Ok(request), (deployment, purpose), host);
                return Ok(());
            }
            Call::Update(change) => {
                let key = change.key().to_vec();
                if self.waiting.push(change, (number, deployment)) {
                    self.start_next_update(&key, host);
                }
                return Ok(());
            }
            Call::Poll(watch, wait) => Watcher::new(watch, deployment, Some(now + wait)),
            Call::Confirm(watch) => Watcher::new(watch, deployment, Some(now)).confirming(),
            Call::Follow(watch) => Watcher::new(watch, deployment, None),
        };
        self.watchers.insert(number, watcher);
        self.read_watched(number, host);
        Ok(())
    }

    /// Returns the next round whose turn has come. `pick` chooses its coordinator. The driver must send
    /// it under a new ID, and later call [`handle_reply`](Self::handle_reply).
    pub fn next_round(
        &mut self,
        pick: impl Fn(u32, &Client) -> Option<NodeId>,
    ) -> Option<Round<'_>> {
        self.requests.next_round(pick)
    }

    /// Takes the answer to a call's round, or `None` if there will be none.
    pub fn handle_reply(&mut self, call: u32, outcome: Option<Outcome>) {
        self.requests.handle_reply(call, outcome);
    }

    /// Has the watches of the keys in `record` read again.
    pub fn handle_append(&mut self, record: &Record, now: Instant) {
        for (_, watcher) in self.watchers.iter_mut() {
            watcher.handle_append(record, now);
        }
    }

    /// Returns when the next watch must be [woken](Self::wake), and its call.
    #[must_use]
    pub fn next_wakeup(&self) -> Option<(Instant, u32)> {
        let watchers = self.watchers.iter();
        let wakeups = watchers.filter_map(|(&call, watcher)| Some((watcher.wakes_at()?, call)));
        wakeups.min()
    }

    /// Has a watch read its key again, or ends it if its time is up.
    pub fn wake(&mut self, call: u32, host: &impl Host) -> Event {
        if self.watchers[&call].needs_read() {
            self.read_watched(call, host);
            return Event::WatchWoke(call);
        }
        self.watchers.remove(&call);
        Event::Ended(call, Ok(Response::Unchanged))
    }

    /// Handles the result of the next request that has ended, and returns what follows from it. That may
    /// make rounds ready.
    pub fn next_events(&mut self, host: &impl Host) -> Option<Vec<Event>> {
        let (call, write, record) = self.requests.take_result()?;
        let stored = write.and_then(|write| Some(Event::Stored(call, write, record.clone().ok()?)));
        let mut events = Vec::from_iter(stored);
        let (deployment, purpose) = self
            .purposes
            .remove(&call)
            .expect("a request has a purpose");
        match purpose {
            Purpose::Single(Operation::Read(key, _)) => {
                let found = read(&key, record, deployment, host);
                let response = found.map(|(versions, record)| Response::Read(versions, record));
                events.push(Event::Ended(call, response));
            }
            Purpose::Single(Operation::Write(write)) => {
                let written =
                    |record| Response::Written(deployment.written(&write, &record), record);
                events.push(Event::Ended(call, record.map(written)));
            }
            Purpose::Update(mut update) => match update.advance(record, host, &mut events) {
                Some(request) => {
                    self.submit(call, request, (deployment, Purpose::Update(update)), host)
                }
                None => self.start_next_update(update.key(), host),
            },
            Purpose::Watch => events.extend(self.continue_watch(call, record, host)),
        }
        Some(events)
    }

    /// Fails the requests that wait for their turn, and starts a new sequencer, as a restart of the process
    /// does. `epoch` chooses its epoch, given the old one's. The driver must have given up on every round.
    pub fn restart(&mut self, epoch: impl FnOnce(u32) -> u32) {
        self.requests.restart(epoch);
    }

    fn submit(
        &mut self,
        call: u32,
        request: ApiResult<Request>,
        (deployment, purpose): (Deployment, Purpose),
        host: &impl Host,
    ) {
        let default_r = host.layout().map_or(1, |layout| layout.placement().sizes.r);
        let client = request.map(|request| {
            Client::new(host.alter_request(call, request), default_r)
                .with_fencing(host.is_fenced(deployment))
        });
        self.requests.submit(call, client);
        self.purposes.insert(call, (deployment, purpose));
    }

    fn start_next_update(&mut self, key: &[u8], host: &impl Host) {
        if let Some((change, calls)) = self.waiting.next_group(key) {
            let (first, deployment) = calls[0];
            let calls = calls.into_iter().map(|(call, _)| call).collect();
            let (update, request) = SharedUpdate::begin(change, calls, deployment);
            self.submit(first, request, (deployment, Purpose::Update(update)), host);
        }
    }

    fn read_watched(&mut self, call: u32, host: &impl Host) {
        let watcher = self.watchers.get_mut(&call).expect("the call is a watch");
        watcher.start_read();
        let request = match host.layout() {
            Some(layout) => watcher.request(layout.placement().sizes),
            None => Err(Code::Unavailable.error("no node has a layout")),
        };
        let deployment = watcher.deployment;
        self.submit(call, request, (deployment, Purpose::Watch), host);
    }

    fn continue_watch(
        &mut self,
        call: u32,
        record: ApiResult<Siblings>,
        host: &impl Host,
    ) -> Option<Event> {
        let watcher = self.watchers.get_mut(&call).expect("the call is a watch");
        let found = read(watcher.key(), record, watcher.deployment, host);
        let is_change = watcher.finish_read(found.as_ref().ok(), host.cluster());
        if !watcher.is_poll() {
            return Some(Event::Followed(call, found, is_change));
        }
        (is_change || found.is_err()).then(|| {
            self.watchers.remove(&call);
            let response = found.map(|(versions, record)| Response::Read(versions, record));
            Event::Ended(call, response)
        })
    }
}

/// Decodes the result of a request that read `key`.
fn read(
    key: &[u8],
    record: ApiResult<Siblings>,
    deployment: Deployment,
    host: &impl Host,
) -> ApiResult<(Versions, Siblings)> {
    let record = record?;
    let mut versions = deployment.versions(key, &record)?;
    host.alter_read(&mut versions);
    Ok((versions, record))
}
