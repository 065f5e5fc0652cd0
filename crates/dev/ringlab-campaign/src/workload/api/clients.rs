//! Makes the calls of a trial on the simulated server, and records what they return.

use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

use ringlab_core::internal::api::{
    ApiResult, Arguments, Change, Deployment, Increment, Object, Operation, Precondition, Touch,
    Versions, Watch,
};
use ringlab_core::internal::protocol::RequestKind;
use ringlab_core::store::model::version::{ClusterId, Dot, Siblings};
use ringlab_core::store::next_epoch;
use ringlab_core::time::Instant;
use ringlab_sim::internal::server::{self, Event, Server};
use ringlab_sim::internal::world::cluster::{Cluster, Observed};

use super::hooks::{HookedHost, Hooks};
use super::rounds::{Rounds, pick_coordinator};
use super::{ApiKey, CONTENT_TYPE, Call, CallRecord, Quorums, Read, Replaces, Response, Restart};
use crate::oracle::Oracle;

const DEPLOYMENT: Deployment = Deployment::new(ClusterId(0), true);
/// The server's number for the watch of the first key. The other keys follow.
const FIRST_WATCH: u32 = 1 << 31;

/// Calls are identified by their index in the history. After each input, the caller must call
/// [`poll`](Self::poll) until it returns `None`.
#[derive(Default)]
pub(crate) struct Clients {
    pub(crate) hooks: Hooks,
    history: Vec<CallRecord>,
    server: Server,
    rounds: Rounds,
    /// The record that each write's context or condition comes from.
    bases: BTreeMap<usize, Siblings>,
    /// The latest read of each watch, by the server's number for the watch.
    watch_reads: BTreeMap<u32, usize>,
    /// The value of each version that a touch has read, and so may have renewed.
    touched: BTreeMap<(ApiKey, Dot), Object>,
    /// The calls that have ended, until `poll` returns them.
    ended: VecDeque<usize>,
}

impl Clients {
    pub(crate) fn history(&self) -> &[CallRecord] {
        &self.history
    }

    #[cfg(all(test, not(target_arch = "wasm32")))]
    pub(crate) const fn direct_reads(&self) -> u64 {
        self.rounds.direct_reads
    }

    /// Fails every request, as a restart of the server's process does.
    pub(crate) fn restart(&mut self, restart: Restart, cluster: &Cluster) {
        self.rounds.expire(Instant(u64::MAX), &mut self.server);
        let clock = cluster.unix_time() + restart.clock_error;
        let nodes = cluster.nodes().filter(|_| self.hooks.recovers_epoch);
        let held = nodes.map(|node| cluster.is_up(node.id()).then(|| node.highest_epoch())?);
        self.server.restart(|old| {
            let saved = (!restart.has_lost_epoch).then_some(old);
            next_epoch(saved, clock.as_secs(), held)
        });
    }

    pub(crate) fn is_idle(&self) -> bool {
        self.history.iter().all(|call| call.result.is_some())
    }

    pub(crate) fn call(&mut self, key: ApiKey, call: Call, quorums: Quorums, cluster: &Cluster) {
        let mut number = self.history.len() as u32;
        if call == Call::Watch {
            let earlier_keys = ApiKey::ALL.iter().take_while(|&&other| other != key);
            number = FIRST_WATCH + earlier_keys.count() as u32;
            if self.watch_reads.contains_key(&number) {
                return;
            }
            self.begin_watch_read(number, cluster);
        } else {
            self.begin(key, call, quorums, cluster);
        }
        let call = self.prepare(self.history.len() - 1);
        let host = HookedHost::new(cluster, &self.hooks, &self.history);
        let begun = call.and_then(|call| self.server.call(number, call, DEPLOYMENT, &host));
        begun.expect("the call is valid");
    }

    /// Returns whether the observation is an input to the server.
    pub(crate) fn observe(&mut self, observation: &Observed, now: Instant) -> bool {
        match observation {
            Observed::Received(id, outcome) => {
                self.rounds.handle_reply(*id, outcome, &mut self.server)
            }
            Observed::Crashed(node) => self.rounds.handle_crash(*node, now),
            Observed::Appended(_, _, record) if self.hooks.reports_writes => {
                self.server.handle_append(record, now)
            }
            _ => return false,
        }
        true
    }

    pub(crate) fn next_timeout(&self) -> Option<Instant> {
        let wakeup = self.server.next_wakeup().map(|(at, _)| at);
        wakeup.into_iter().chain(self.rounds.next_timeout()).min()
    }

    pub(crate) fn handle_timeouts(&mut self, now: Instant) {
        self.rounds.expire(now, &mut self.server);
    }

    /// Does the work that is due, and returns the next call that has ended.
    pub(crate) fn poll(&mut self, cluster: &mut Cluster, oracle: &mut Oracle) -> Option<usize> {
        while self.ended.is_empty() {
            while let Some((at, watch)) = self.server.next_wakeup()
                && at <= cluster.now()
            {
                let host = HookedHost::new(cluster, &self.hooks, &self.history);
                let event = self.server.wake(watch, &host);
                self.handle_event(event, cluster, oracle);
            }
            self.send_rounds(cluster, oracle);
            let host = HookedHost::new(cluster, &self.hooks, &self.history);
            for event in self.server.next_events(&host)? {
                self.handle_event(event, cluster, oracle);
            }
        }
        self.ended.pop_front()
    }

    fn begin(&mut self, key: ApiKey, call: Call, quorums: Quorums, cluster: &Cluster) {
        self.history.push(CallRecord {
            key,
            call,
            quorums,
            began: cluster.unix_time(),
            ended: Duration::MAX,
            based_on: None,
            result: None,
        });
    }

    fn begin_watch_read(&mut self, watch: u32, cluster: &Cluster) {
        self.watch_reads.insert(watch, self.history.len());
        let key = ApiKey::ALL[(watch - FIRST_WATCH) as usize];
        self.begin(key, Call::Watch, Quorums::default(), cluster);
    }

    /// Returns what to ask the server for the call with this index.
    fn prepare(&mut self, index: usize) -> ApiResult<server::Call> {
        let CallRecord { key, call, .. } = self.history[index];
        let mut quorum = self.history[index].quorums.asked;
        quorum.w.take_if(|_| self.hooks.hides_low_w);
        let arguments = |kind| Arguments::new(kind, key.bytes(), quorum);
        Ok(match call {
            Call::Get => server::Call::Single(arguments(RequestKind::Get).validate()?),
            Call::Put { ttl, replaces } => {
                let mut put = arguments(RequestKind::Put);
                put.value = Some(index.to_string().into());
                put.content_type = Some(CONTENT_TYPE.to_owned());
                put.ttl = Some(ttl);
                self.prepare_write(index, put, replaces)?
            }
            Call::Delete(replaces) => {
                self.prepare_write(index, arguments(RequestKind::Delete), replaces)?
            }
            Call::Increment(by) => {
                let ttl = Some(key.counter_ttl());
                server::Call::Update(Increment::new(key.bytes(), Some(by), ttl, quorum)?.into())
            }
            Call::Touch { ttl } => {
                server::Call::Update(Change::Touch(Touch::new(key.bytes(), ttl, quorum)?))
            }
            Call::Confirm => server::Call::Confirm(Watch::new(key.bytes(), None)?),
            Call::Watch => server::Call::Follow(Watch::new(key.bytes(), None)?),
        })
    }

    fn prepare_write(
        &mut self,
        index: usize,
        mut arguments: Arguments,
        replaces: Replaces,
    ) -> ApiResult<server::Call> {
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
        let mut operation = arguments.validate()?;
        if let (Replaces::IfUnchanged, Operation::Write(write)) = (replaces, &mut operation) {
            write.condition = Some(match record.etag() {
                Some(etag) => Precondition::Matches(vec![etag.to_string()]),
                None => Precondition::Absent,
            });
            based_on.get_or_insert_default();
        }
        self.history[index].based_on = based_on;
        self.bases.insert(index, record);
        Ok(server::Call::Single(operation))
    }

    /// Sends the rounds whose turn has come.
    fn send_rounds(&mut self, cluster: &mut Cluster, oracle: &mut Oracle) {
        self.rounds.report_timeouts(oracle);
        let nothing = Siblings::default();
        while let Some(round) = (self.server).next_round(|_, it| pick_coordinator(it, cluster)) {
            let watch_read = self.watch_reads.get(&round.call).copied();
            let index = watch_read.unwrap_or(round.call as usize);
            let basis = self.bases.get(&index).filter(|_| round.client.is_write());
            let call = (&self.history[index], basis.unwrap_or(&nothing));
            self.rounds.send(round, call, &self.hooks, cluster, oracle);
        }
    }

    fn handle_event(&mut self, event: Event, cluster: &Cluster, oracle: &mut Oracle) {
        let read = |versions, record, is_change| {
            Response::Read(Read {
                versions,
                record,
                is_change,
            })
        };
        let (index, result) = match event {
            Event::Stored(..) => return,
            Event::WatchWoke(watch) => return self.begin_watch_read(watch, cluster),
            Event::UpdateRead(calls, found, record) => {
                return self.record_update_read(&calls, &found, record);
            }
            Event::Followed(watch, found, is_change) => {
                let result = found.map(|(versions, record)| read(versions, record, is_change));
                (self.watch_reads[&watch], result)
            }
            Event::Ended(call, response) => {
                let result = response.map(|response| match response {
                    server::Response::Read(versions, record) => read(versions, record, false),
                    server::Response::Written(..) => Response::Written,
                    server::Response::Updated { count, reply, .. } => {
                        let deadline = reply.objects.first().and_then(|it| it.expires_at);
                        count.map_or(Response::Touched(deadline), Response::Counted)
                    }
                    server::Response::Unchanged => unreachable!("a confirmation has no old state"),
                });
                (call as usize, result)
            }
        };
        let call = &mut self.history[index];
        call.ended = cluster.unix_time();
        call.result = Some(self.hooks.alter_result(call, result));
        if let Some(read) = call.read().filter(|_| call.has_full_quorums()) {
            oracle.record_result(&call.key.key(), &read.record);
        }
        self.bases.remove(&index);
        self.ended.push_back(index);
    }

    fn record_update_read(&mut self, calls: &[u32], found: &Versions, record: Siblings) {
        let first = calls[0] as usize;
        let CallRecord { key, call, .. } = self.history[first];
        if let (Call::Touch { .. }, [object]) = (call, &found.objects[..]) {
            let versions = record.versions().iter().filter(|it| it.value.is_some());
            self.touched
                .extend(versions.map(|it| ((key, it.dot), object.clone())));
        }
        for &call in calls {
            self.history[call as usize].based_on = Some(found.objects.clone());
        }
        self.bases.insert(first, record);
    }
}
