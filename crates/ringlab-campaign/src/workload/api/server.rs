//! Turns calls into requests, and the results of those into responses.

use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

use ringlab_core::internal::api::{
    ApiResult, Arguments, Change, Deployment, Increment, Object, Operation, Precondition, Touch,
    Update, UpdateQueues, Versions,
};
use ringlab_core::internal::protocol::RequestKind;
use ringlab_core::kv::Code;
use ringlab_core::store::model::version::{ClusterId, Dot, Siblings};
use ringlab_core::store::{Client, Request};
use ringlab_core::time::Instant;

use super::Hooks;
use super::requests::{Job, Requests, Restart, placement};
use super::watcher::Watcher;
use super::{ApiKey, CONTENT_TYPE, Call, CallRecord, Quorums, Read, Replaces, Response};
use crate::oracle::Oracle;
use ringlab_sim::internal::world::cluster::{Cluster, Observed};

const DEPLOYMENT: Deployment = Deployment::new(ClusterId(0), true);

/// Calls are identified by their index in the history. After each input, the caller must call
/// [`poll`](Self::poll) until it returns `None`.
#[derive(Default)]
pub(crate) struct Server {
    pub(crate) hooks: Hooks,
    history: Vec<CallRecord>,
    requests: Requests,
    /// The update in progress on each key, and the calls that share it.
    updates: BTreeMap<ApiKey, (Update, Vec<usize>)>,
    /// The increments and touches that wait for that update.
    waiting: UpdateQueues<usize>,
    watchers: BTreeMap<ApiKey, Watcher>,
    /// The value of each version that a touch has read, and so may have renewed.
    touched: BTreeMap<(ApiKey, Dot), Object>,
    /// The calls that have ended, until `poll` returns them.
    ended: VecDeque<usize>,
    /// The cluster's R when the latest call began.
    default_r: u32,
}

impl Server {
    pub(crate) fn history(&self) -> &[CallRecord] {
        &self.history
    }

    #[cfg(all(test, not(target_arch = "wasm32")))]
    pub(crate) const fn direct_reads(&self) -> u64 {
        self.requests.direct_reads
    }

    pub(crate) fn restart(&mut self, restart: Restart, cluster: &Cluster) {
        self.requests.restart(restart, &self.hooks, cluster);
    }

    pub(crate) fn is_idle(&self) -> bool {
        self.history.iter().all(|call| call.result.is_some())
    }

    pub(crate) fn call(&mut self, key: ApiKey, call: Call, quorums: Quorums, cluster: &Cluster) {
        if call == Call::Watch {
            self.watchers
                .entry(key)
                .or_insert_with(|| Watcher::new(key.bytes(), cluster.now()));
        } else {
            self.begin(key, call, quorums, cluster);
        }
    }

    /// Returns whether the observation is an input to the server.
    pub(crate) fn observe(&mut self, observation: &Observed, now: Instant) -> bool {
        match observation {
            Observed::Received(id, outcome) => self.requests.handle_reply(*id, outcome),
            Observed::Crashed(node) => self.requests.handle_crash(*node, now),
            Observed::Appended(_, _, record) if self.hooks.reports_writes => {
                for watcher in self.watchers.values_mut() {
                    watcher.handle_append(record, now);
                }
            }
            _ => return false,
        }
        true
    }

    pub(crate) fn next_timeout(&self) -> Option<Instant> {
        let reads = self.watchers.values().filter_map(Watcher::next_read);
        reads.chain(self.requests.next_timeout()).min()
    }

    pub(crate) fn handle_timeouts(&mut self, now: Instant) {
        self.requests.handle_timeouts(now);
    }

    /// Does the work that is due, and returns the next call that has ended.
    pub(crate) fn poll(&mut self, cluster: &mut Cluster, oracle: &mut Oracle) -> Option<usize> {
        while self.ended.is_empty() {
            for key in ApiKey::ALL {
                let watcher = self.watchers.get_mut(&key);
                if watcher.is_some_and(|watcher| watcher.start_read(cluster.now())) {
                    self.begin(key, Call::Watch, Quorums::default(), cluster);
                }
            }
            self.requests.send(&self.hooks, cluster, oracle);
            let Some((index, record)) = self.requests.take_result() else {
                break;
            };
            let call = &self.history[index];
            if let (Call::Get | Call::Confirm | Call::Watch, Ok(record)) = (call.call, &record)
                && call.has_full_quorums()
            {
                oracle.record_result(&call.key.key(), record);
            }
            self.handle_result(index, record, cluster);
        }
        self.ended.pop_front()
    }

    fn begin(&mut self, key: ApiKey, call: Call, quorums: Quorums, cluster: &Cluster) {
        self.default_r = placement(cluster).map_or(1, |placement| placement.sizes.r);
        let mut quorum = quorums.asked;
        quorum.w.take_if(|_| self.hooks.hides_low_w);
        let index = self.history.len();
        self.history.push(CallRecord {
            key,
            call,
            quorums,
            began: cluster.unix_time(),
            ended: Duration::MAX,
            based_on: None,
            result: None,
        });
        let arguments = |kind| Arguments::new(kind, key.bytes(), quorum);
        match call {
            Call::Get => self.start_single(index, arguments(RequestKind::Get), Replaces::Current),
            Call::Put { ttl, replaces } => {
                let mut put = arguments(RequestKind::Put);
                put.value = Some(index.to_string().into());
                put.content_type = Some(CONTENT_TYPE.to_owned());
                put.ttl = Some(ttl);
                self.start_single(index, put, replaces);
            }
            Call::Delete(replaces) => {
                self.start_single(index, arguments(RequestKind::Delete), replaces)
            }
            Call::Increment(by) => {
                let ttl = Some(key.counter_ttl());
                let increment = Increment::new(key.bytes(), Some(by), ttl, quorum);
                self.queue_update(index, increment.map(Change::from));
            }
            Call::Touch { ttl } => {
                let touch = Touch::new(key.bytes(), ttl, quorum);
                self.queue_update(index, touch.map(Change::Touch));
            }
            Call::Confirm | Call::Watch => self.start_monotonic_read(index, cluster),
        }
    }

    fn start_single(&mut self, index: usize, mut arguments: Arguments, replaces: Replaces) {
        let key = self.history[index].key;
        let gets = self
            .history
            .iter()
            .filter(|other| (other.key, other.call) == (key, Call::Get));
        let get = gets.rev().find(|get| get.read().is_some());
        let read = get
            .and_then(CallRecord::read)
            .filter(|_| replaces != Replaces::Current);
        let record = read.map(|read| read.record.clone()).unwrap_or_default();
        let mut based_on = read.map(|read| read.versions.objects.clone());
        if replaces == Replaces::LastRead {
            arguments.context = read.map(|read| read.versions.context.clone());
            // A get of too few replicas can miss a touch, and find the value expired. Its context is then
            // one from before the touch, which replaces the value although the get did not return it.
            if get.is_some_and(|get| get.quorums.has_low_r) {
                let expired = record.versions().iter().filter(|it| it.value.is_none());
                let values = expired.filter_map(|it| self.touched.get(&(key, it.dot)));
                based_on.get_or_insert_default().extend(values.cloned());
            }
        }
        let mut operation = arguments.validate().expect("the arguments are valid");
        if let (Replaces::IfUnchanged, Operation::Write(write)) = (replaces, &mut operation) {
            write.condition = Some(match record.etag() {
                Some(etag) => Precondition::Matches(vec![etag.to_string()]),
                None => Precondition::Absent,
            });
            based_on.get_or_insert_default();
        }
        self.history[index].based_on = based_on;
        self.submit(index, &operation, record);
    }

    fn start_monotonic_read(&mut self, index: usize, cluster: &Cluster) {
        let Some(placement) = placement(cluster) else {
            let error = Code::Unavailable.error("no node has a layout");
            return self.handle_result(index, Err(error), cluster);
        };
        let CallRecord { key, call, .. } = self.history[index];
        let (key, sizes) = (key.bytes(), placement.sizes);
        let request = match call {
            Call::Watch => DEPLOYMENT
                .watch_request(&key, sizes)
                .map(self.hooks.on_watch),
            _ => DEPLOYMENT
                .confirm_request(&key, sizes)
                .map(self.hooks.on_confirm),
        };
        let job = Job {
            client: self.client(request.expect("the key is valid")),
            read: Siblings::default(),
            is_renewal: false,
            is_read: true,
            quorums: Quorums::default(),
        };
        self.requests.submit(index, job);
    }

    fn client(&self, request: Request) -> Client {
        let deployment = Deployment::new(ClusterId(0), self.hooks.has_fencing);
        Client::new(request, self.default_r).with_fencing(deployment.is_one_process())
    }

    fn queue_update(&mut self, index: usize, change: ApiResult<Change>) {
        if self.waiting.push(change.expect("the call is valid"), index) {
            self.start_next_update(self.history[index].key);
        }
    }

    fn start_next_update(&mut self, key: ApiKey) {
        let Some((change, calls)) = self.waiting.next_group(&key.bytes()) else {
            return;
        };
        let update = Update::new(change);
        let read = update.operation().expect("an update begins with a read");
        self.submit(calls[0], read, Siblings::default());
        self.updates.insert(key, (update, calls));
    }

    fn submit(&mut self, index: usize, operation: &Operation, read: Siblings) {
        let request = DEPLOYMENT
            .request(operation)
            .expect("the operation is valid");
        let request = match self.history[index].call {
            Call::Get => (self.hooks.on_get)(request),
            _ => request,
        };
        let is_touch = matches!(self.history[index].call, Call::Touch { .. });
        let job = Job {
            client: self.client(request),
            read,
            is_renewal: is_touch && matches!(operation, Operation::Write(_)),
            is_read: matches!(operation, Operation::Read(..)),
            quorums: self.history[index].quorums,
        };
        self.requests.submit(index, job);
    }

    fn handle_result(&mut self, index: usize, record: ApiResult<Siblings>, cluster: &Cluster) {
        let CallRecord { key, call, .. } = self.history[index];
        let result = match call {
            Call::Increment(_) | Call::Touch { .. } => {
                return self.continue_update(key, record, cluster);
            }
            Call::Put { .. } if self.hooks.hides_low_w && self.has_low_quorum(index, &record) => {
                Ok(Response::Written)
            }
            Call::Put { .. } | Call::Delete(_) => record.map(|_| Response::Written),
            Call::Get | Call::Confirm | Call::Watch => {
                let read = record.and_then(|record| Ok((self.versions(key, &record)?, record)));
                let found = read.as_ref().ok();
                let watcher = self.watchers.get_mut(&key).filter(|_| call == Call::Watch);
                let is_change = watcher.is_some_and(|watcher| watcher.finish_read(found, cluster));
                read.map(|(versions, record)| {
                    Response::Read(Read {
                        versions,
                        record,
                        is_change,
                    })
                })
            }
        };
        self.end(index, result, cluster);
    }

    /// Returns whether a write that asked for `w=1` has failed after one replica stored it.
    fn has_low_quorum(&self, index: usize, result: &ApiResult<Siblings>) -> bool {
        self.history[index].quorums.asked.w == Some(1)
            && matches!(result, Err(error) if error.may_be_stored && error.message.starts_with("1 of"))
    }

    fn continue_update(&mut self, key: ApiKey, record: ApiResult<Siblings>, cluster: &Cluster) {
        let (mut update, calls) = self.updates.remove(&key).expect("the key has an update");
        let results: Vec<_> = match self.advance(&calls, &mut update, record) {
            Err(error) => calls.iter().map(|_| Err(error.clone())).collect(),
            Ok(()) if update.operation().is_some() => {
                self.updates.insert(key, (update, calls));
                return;
            }
            Ok(()) if matches!(self.history[calls[0]].call, Call::Touch { .. }) => calls
                .iter()
                .map(|_| Ok(Response::Touched(update.expires_at())))
                .collect(),
            Ok(()) => {
                let counts = update.into_counts().into_iter();
                counts.map(|count| count.map(Response::Counted)).collect()
            }
        };
        for (index, result) in calls.into_iter().zip(results) {
            self.end(index, result, cluster);
        }
        self.start_next_update(key);
    }

    /// Passes a result to an update, and submits its next request if it has one.
    fn advance(
        &mut self,
        calls: &[usize],
        update: &mut Update,
        record: ApiResult<Siblings>,
    ) -> ApiResult<()> {
        let index = calls[0];
        let mut read = Siblings::default();
        if let Some(Operation::Write(write)) = update.operation() {
            let mut written = record.map(|record| DEPLOYMENT.written(write, &record));
            (self.hooks.on_updated)(&mut written);
            update.on_write(written)?;
        } else {
            read = record?;
            let CallRecord { key, call, .. } = self.history[index];
            let found = self.versions(key, &read)?;
            update.on_read(&found)?;
            if let (Call::Touch { .. }, [object]) = (call, &found.objects[..]) {
                let versions = read.versions().iter().filter(|it| it.value.is_some());
                self.touched
                    .extend(versions.map(|it| ((key, it.dot), object.clone())));
            }
            for &call in calls {
                self.history[call].based_on = Some(found.objects.clone());
            }
        }
        if let Some(mut operation) = update.operation().cloned() {
            if let Operation::Write(write) = &mut operation {
                (self.hooks.on_update)(write);
            }
            self.submit(index, &operation, read);
        }
        Ok(())
    }

    fn versions(&self, key: ApiKey, record: &Siblings) -> ApiResult<Versions> {
        let mut versions = DEPLOYMENT.versions(&key.bytes(), record)?;
        (self.hooks.on_read)(&mut versions);
        Ok(versions)
    }

    fn end(&mut self, index: usize, result: ApiResult<Response>, cluster: &Cluster) {
        let call = &mut self.history[index];
        (call.ended, call.result) = (cluster.unix_time(), Some(result));
        self.ended.push_back(index);
    }
}
