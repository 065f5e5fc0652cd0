//! Deprecated forwarders for renamed methods and associated constants.

use std::time::Duration;

use ringlab_core::ring::NodeId;
use ringlab_core::store::client::ClientRequest;
use ringlab_core::store::model::pair::Key;
use ringlab_core::store::model::quorum::QuorumConfig;
use ringlab_core::store::model::settings::{Setting, SettingError, Settings};
use ringlab_core::store::model::version::{Dot, Siblings};
use ringlab_core::store::protocol::message::{Answer, Outcome, RequestId, RequestKind};
use ringlab_core::time::Instant;

use crate::campaign::fault::{ActiveFault, Fault, NodeIndex, Swarm};
use crate::campaign::injected_bug::InjectedBug;
use crate::campaign::oracle::{KeyHistory, Oracle, Writes};
use crate::campaign::script::{Keep, MembershipAction, Script};
use crate::campaign::settings_bounds::SettingsBounds;
use crate::campaign::workload::{Keys, Operation, OperationRecord, Users, Zipf};
use crate::dataset::loading::Loader;
use crate::engine::Engine;
use crate::engine::protocol::{PollRequest, Snapshot};
use crate::scenario::diagram::Diagram;
use crate::spec::{DatasetSpec, SpecError};
use crate::world::clock::Clock;
use crate::world::cluster::{Cluster, Observation, TimedEvent};
use crate::world::disk::{DiskFaultCounts, SimulatedDisk};
use crate::world::network::{Network, NetworkFault, NetworkFaultCounts};
use crate::world::random::SimRng;
use crate::world::schedule::{Schedule, Slot};

impl Fault {
    #[doc(hidden)]
    #[deprecated(note = "renamed to `data_loss_target`")]
    pub const fn damages(&self) -> Option<NodeIndex> {
        self.data_loss_target()
    }

    #[doc(hidden)]
    #[deprecated(note = "renamed to `with_data_loss_target`")]
    pub const fn damaging(self, index: NodeIndex) -> Self {
        self.with_data_loss_target(index)
    }
}

impl ActiveFault {
    #[doc(hidden)]
    #[deprecated(note = "renamed to `next_cycle`")]
    pub fn turn(self, cluster: &mut Cluster) -> Option<Instant> {
        self.next_cycle(cluster)
    }
}

impl Swarm {
    #[doc(hidden)]
    #[deprecated(note = "renamed to `empty`")]
    pub const fn calm() -> Self {
        Self::empty()
    }

    #[doc(hidden)]
    #[deprecated(note = "renamed to `max_duration`")]
    pub const fn longest(&self) -> Duration {
        self.max_duration()
    }
}

impl InjectedBug {
    #[doc(hidden)]
    #[deprecated(note = "renamed to `tamper_reply`")]
    pub fn answered(self, number: u64, outcome: Outcome) -> Outcome {
        self.tamper_reply(number, outcome)
    }

    #[doc(hidden)]
    #[deprecated(note = "renamed to `reuses_dots`")]
    pub fn names_again(self) -> bool {
        self.reuses_dots()
    }
}

impl KeyHistory {
    #[doc(hidden)]
    #[deprecated(note = "renamed to `resurrected`")]
    pub fn back_from_the_dead(&self, siblings: &Siblings) -> Vec<usize> {
        self.resurrected(siblings)
    }

    #[doc(hidden)]
    #[deprecated(note = "renamed to `covered_by`")]
    pub fn known(&self, siblings: &Siblings) -> Writes {
        self.covered_by(siblings)
    }

    #[doc(hidden)]
    #[deprecated(note = "renamed to `dot_count`")]
    pub fn names_of(&self, index: usize) -> usize {
        self.dot_count(index)
    }
}

impl Oracle {
    #[doc(hidden)]
    #[deprecated(note = "renamed to `record_ack`")]
    pub fn acknowledged(&mut self, id: RequestId, answer: &Answer) -> Option<usize> {
        self.record_ack(id, answer)
    }

    #[doc(hidden)]
    #[deprecated(note = "renamed to `record_request`")]
    pub fn asked(
        &mut self,
        id: RequestId,
        user_and_began: (usize, Instant),
        key_and_kind: (&Key, RequestKind),
        read: &Writes,
    ) {
        self.record_request(id, user_and_began, key_and_kind, read)
    }

    #[doc(hidden)]
    #[deprecated(note = "renamed to `record_drop`")]
    pub fn dropped(&mut self, id: RequestId, versions: &[Dot]) {
        self.record_drop(id, versions)
    }

    #[doc(hidden)]
    #[deprecated(note = "renamed to `record_purge`")]
    pub fn forgotten(&mut self, key: &Key, record: &Siblings) {
        self.record_purge(key, record)
    }

    #[doc(hidden)]
    #[deprecated(note = "renamed to `record_preload`")]
    pub fn loaded(&mut self, key: &Key) {
        self.record_preload(key)
    }

    #[doc(hidden)]
    #[deprecated(note = "renamed to `record_dot`")]
    pub fn named(&mut self, id: RequestId, dot: Dot) -> Result<(), String> {
        self.record_dot(id, dot)
    }

    #[doc(hidden)]
    #[deprecated(note = "renamed to `history`")]
    pub fn past(&self, key: &Key) -> Option<&KeyHistory> {
        self.history(key)
    }
}

impl Script {
    #[doc(hidden)]
    #[deprecated(note = "renamed to `from_seed`")]
    pub fn of(seed: u64) -> Self {
        Self::from_seed(seed)
    }
}

impl Keep {
    #[doc(hidden)]
    #[deprecated(note = "renamed to `contains`")]
    pub fn has(&self, index: usize) -> bool {
        self.contains(index)
    }
}

impl MembershipAction {
    #[doc(hidden)]
    #[deprecated(note = "renamed to `may_shrink`")]
    pub const fn takes_away(self) -> bool {
        self.may_shrink()
    }
}

impl SettingsBounds {
    #[doc(hidden)]
    #[deprecated(note = "renamed to `may_truncate`")]
    pub fn cuts(&self, pairs: u64) -> bool {
        self.may_truncate(pairs)
    }

    #[doc(hidden)]
    #[deprecated(note = "renamed to `may_drop_writes`")]
    pub fn drops(&self) -> bool {
        self.may_drop_writes()
    }

    #[doc(hidden)]
    #[deprecated(note = "renamed to `min`")]
    pub fn least(&self, setting: Setting) -> u64 {
        self.min(setting)
    }

    #[doc(hidden)]
    #[deprecated(note = "renamed to `max`")]
    pub fn most(&self, setting: Setting) -> u64 {
        self.max(setting)
    }

    #[doc(hidden)]
    #[deprecated(note = "renamed to `new`")]
    pub fn of(settings: &Settings) -> Self {
        Self::new(settings)
    }

    #[doc(hidden)]
    #[deprecated(note = "renamed to `quorums_overlap`")]
    pub fn quorums_meet(&self) -> bool {
        self.quorums_overlap()
    }

    #[doc(hidden)]
    #[deprecated(note = "renamed to `read_quorums_overlap`")]
    pub fn reads_meet(&self) -> bool {
        self.read_quorums_overlap()
    }

    #[doc(hidden)]
    #[deprecated(note = "renamed to `has_blocking_repair`")]
    pub fn repairs_first(&self) -> bool {
        self.has_blocking_repair()
    }

    #[doc(hidden)]
    #[deprecated(note = "renamed to `changes_quorum`")]
    pub fn resizes(&self) -> bool {
        self.changes_quorum()
    }
}

impl Keys {
    #[doc(hidden)]
    #[deprecated(note = "renamed to `count`")]
    pub fn many(&self) -> u32 {
        self.count()
    }
}

impl Users {
    #[doc(hidden)]
    #[deprecated(note = "renamed to `operations`")]
    pub fn deeds(&self) -> &[OperationRecord] {
        self.operations()
    }

    #[doc(hidden)]
    #[deprecated(note = "renamed to `handle_timeout`")]
    pub fn give_up(&mut self, cluster: &mut Cluster, oracle: &mut Oracle) {
        self.handle_timeout(cluster, oracle)
    }

    #[doc(hidden)]
    #[deprecated(note = "renamed to `count`")]
    pub fn many(&self) -> usize {
        self.count()
    }

    #[doc(hidden)]
    #[deprecated(note = "renamed to `submit`")]
    pub fn operate(
        &mut self,
        user: usize,
        operation: Operation,
        cluster: &mut Cluster,
        oracle: &mut Oracle,
    ) {
        self.submit(user, operation, cluster, oracle)
    }

    #[doc(hidden)]
    #[deprecated(note = "renamed to `set_retries`")]
    pub const fn set_tries(&mut self, retries: u32) {
        self.set_retries(retries)
    }

    #[doc(hidden)]
    #[deprecated(note = "renamed to `handle_response`")]
    pub fn told(
        &mut self,
        id: RequestId,
        outcome: &Outcome,
        cluster: &mut Cluster,
        oracle: &mut Oracle,
    ) {
        self.handle_response(id, outcome, cluster, oracle)
    }

    #[doc(hidden)]
    #[deprecated(note = "renamed to `with_managed_client`")]
    pub fn with_patron(self, seed: u64) -> Self {
        self.with_managed_client(seed)
    }
}

impl Zipf {
    #[doc(hidden)]
    #[deprecated(note = "renamed to `ranks`")]
    pub fn many(&self) -> u32 {
        self.ranks()
    }
}

impl Loader {
    #[doc(hidden)]
    #[deprecated(note = "renamed to `generate`")]
    pub fn making(spec: DatasetSpec) -> Result<Self, SpecError> {
        Self::generate(spec)
    }
}

impl Engine {
    #[doc(hidden)]
    #[deprecated(note = "renamed to `poll`")]
    pub fn answer(&mut self, poll: PollRequest, has_time: impl FnMut() -> bool) -> Snapshot {
        self.poll(poll, has_time)
    }
}

impl crate::spec::Settings {
    #[doc(hidden)]
    #[deprecated(note = "renamed to `quorum_config`")]
    pub fn sizes(&self) -> QuorumConfig {
        self.quorum_config()
    }
}

impl Diagram {
    #[doc(hidden)]
    #[deprecated(note = "renamed to `observe`")]
    pub fn see(&mut self, at: Instant, observation: &Observation) {
        self.observe(at, observation)
    }
}

impl Clock {
    #[doc(hidden)]
    #[deprecated(note = "renamed to `to_simulated_time`")]
    pub fn when(&self, local: Instant) -> Instant {
        self.to_simulated_time(local)
    }
}

impl Cluster {
    #[doc(hidden)]
    #[deprecated(note = "renamed to `has_messages_in_flight`")]
    pub fn is_message_on_its_way(&self) -> bool {
        self.has_messages_in_flight()
    }

    #[doc(hidden)]
    #[deprecated(note = "renamed to `last_probe_deadline`")]
    pub fn last_judgement(&self) -> Instant {
        self.last_probe_deadline()
    }

    #[doc(hidden)]
    #[deprecated(note = "renamed to `take_events`")]
    pub fn take_seen(&mut self, events: &mut Vec<TimedEvent>) {
        self.take_events(events)
    }

    #[doc(hidden)]
    #[deprecated(note = "renamed to `pending_events`")]
    pub fn waiting(&self) -> usize {
        self.pending_events()
    }

    #[doc(hidden)]
    #[deprecated(note = "renamed to `submit`")]
    pub fn ask(&mut self, user: usize, number: u64, request: ClientRequest) {
        self.submit(user, number, request)
    }

    #[doc(hidden)]
    #[deprecated(note = "renamed to `abandon_request`")]
    pub fn give_up(&mut self, id: RequestId) {
        self.abandon_request(id)
    }

    #[doc(hidden)]
    #[deprecated(note = "renamed to `is_clock_accurate`")]
    pub fn is_clock_right(&self, node: NodeId) -> bool {
        self.is_clock_accurate(node)
    }

    #[doc(hidden)]
    #[deprecated(note = "renamed to `reset_connection`")]
    pub fn reset(&mut self, a: NodeId, b: NodeId) {
        self.reset_connection(a, b)
    }

    #[doc(hidden)]
    #[deprecated(note = "renamed to `reset_clock`")]
    pub fn set_clock_right(&mut self, node: NodeId) {
        self.reset_clock(node)
    }

    #[doc(hidden)]
    #[deprecated(note = "renamed to `destroy`")]
    pub fn bury(&mut self, node: NodeId) {
        self.destroy(node)
    }

    #[doc(hidden)]
    #[deprecated(note = "renamed to `take_observations`")]
    pub fn take_sights(&mut self) -> Vec<Observation> {
        self.take_observations()
    }

    #[doc(hidden)]
    #[deprecated(note = "renamed to `record_observations`")]
    pub fn watch(&mut self) {
        self.record_observations()
    }

    #[doc(hidden)]
    #[deprecated(note = "renamed to `shut_down_non_members`")]
    pub fn forget_strangers(&mut self) {
        self.shut_down_non_members()
    }

    #[doc(hidden)]
    #[deprecated(note = "renamed to `abort_change`")]
    pub fn withdraw(&mut self, contact: NodeId, lost: &[NodeId]) {
        self.abort_change(contact, lost)
    }

    #[doc(hidden)]
    #[deprecated(note = "renamed to `request_settings`")]
    pub fn choose(&mut self, contact: NodeId, values: &[(Setting, u64)]) {
        self.request_settings(contact, values)
    }

    #[doc(hidden)]
    #[deprecated(note = "renamed to `push_settings`")]
    pub fn decided(
        &mut self,
        recipients: &[NodeId],
        values: &[(Setting, u64)],
    ) -> Result<(), SettingError> {
        self.push_settings(recipients, values)
    }
}

impl SimulatedDisk {
    #[doc(hidden)]
    #[deprecated(note = "renamed to `fault_counts`")]
    pub fn seen(&self) -> DiskFaultCounts {
        self.fault_counts()
    }
}

impl Network {
    #[doc(hidden)]
    #[deprecated(note = "renamed to `add_fault`")]
    pub fn begins(&mut self, id: u32, fault: NetworkFault) {
        self.add_fault(id, fault)
    }

    #[doc(hidden)]
    #[deprecated(note = "renamed to `remove_fault`")]
    pub fn ends(&mut self, id: u32) {
        self.remove_fault(id)
    }

    #[doc(hidden)]
    #[deprecated(note = "renamed to `fault_counts`")]
    pub const fn seen(&self) -> NetworkFaultCounts {
        self.fault_counts()
    }
}

impl SimRng {
    #[doc(hidden)]
    #[deprecated(note = "renamed to `micros_up_to`")]
    pub fn micros_of(&mut self, duration: Duration) -> u32 {
        self.micros_up_to(duration)
    }
}

impl<E> Schedule<E> {
    #[doc(hidden)]
    #[deprecated(note = "renamed to `remove_matching`")]
    pub fn forget(&mut self, matches: impl Fn(&E) -> bool) -> usize {
        self.remove_matching(matches)
    }

    #[doc(hidden)]
    #[deprecated(note = "renamed to `reserve_slot`")]
    pub const fn place(&mut self, at: Instant) -> Slot {
        self.reserve_slot(at)
    }
}
