//! Deprecated forwarders for the store's renamed methods and associated constants.

use std::sync::Arc;
use std::time::Duration;

use crate::keyspace::Keyspace;
use crate::ring::hash::Token;
use crate::ring::{NodeId, TokenRange};
use crate::store::client::{Client, ClientEffect, ClientRequest, Retries};
use crate::store::model::health::{Health, Status};
use crate::store::model::pair::{Key, Value};
use crate::store::model::quorum::{Fallback, Quorum, QuorumConfig, QuorumConfigError};
use crate::store::model::settings::{
    AntiEntropy, BucketCount, Setting, SettingError, Settings, VersionedSettings,
};
use crate::store::model::version::{ClusterId, ContextError, Dot, Siblings};
use crate::store::node::{Node, NodeResources, OpenError};
use crate::store::protocol::layout::{
    Change, Layout, MembershipChange, Placement, PossibleDataLoss,
};
use crate::store::protocol::merkle::Tree;
use crate::store::protocol::message::{
    Options, Outcome, OutcomeSummary, Random, Refusal, RequestId,
};
use crate::store::storage::disk::Disk;
use crate::store::storage::{Batch, Lsm, LsmError, RangeSet, Storage, StorageEngine};

impl Client {
    #[doc(hidden)]
    #[deprecated(note = "renamed to `submit`")]
    pub fn ask(
        &mut self,
        rng: &mut dyn Random,
        number: u64,
        request: ClientRequest,
        out: &mut Vec<ClientEffect>,
    ) {
        self.submit(rng, number, request, out)
    }

    #[doc(hidden)]
    #[deprecated(note = "renamed to `is_pending`")]
    pub fn awaits(&self, number: u64) -> bool {
        self.is_pending(number)
    }

    #[doc(hidden)]
    #[deprecated(note = "renamed to `handle_reply`")]
    pub fn reply(
        &mut self,
        rng: &mut dyn Random,
        id: RequestId,
        outcome: Outcome,
        out: &mut Vec<ClientEffect>,
    ) {
        self.handle_reply(rng, id, outcome, out)
    }

    #[doc(hidden)]
    #[deprecated(note = "renamed to `set_timeout`")]
    pub const fn set_patience(&mut self, timeout: Duration) {
        self.set_timeout(timeout)
    }

    #[doc(hidden)]
    #[deprecated(note = "renamed to `handle_backoff_elapsed`")]
    pub fn waited(&mut self, rng: &mut dyn Random, number: u64, out: &mut Vec<ClientEffect>) {
        self.handle_backoff_elapsed(rng, number, out)
    }

    #[doc(hidden)]
    #[deprecated(note = "renamed to `import_context`")]
    pub fn take_context(
        &mut self,
        key: Key,
        context: &[u8],
        cluster: ClusterId,
    ) -> Result<(), ContextError> {
        self.import_context(key, context, cluster)
    }
}

impl Retries {
    #[doc(hidden)]
    #[deprecated(note = "renamed to `STANDARD`")]
    pub const USUAL: Self = Self::STANDARD;
}

impl Status {
    #[doc(hidden)]
    #[deprecated(note = "renamed to `with_health`")]
    pub const fn but(self, health: Health) -> Self {
        self.with_health(health)
    }
}

impl Quorum {
    #[doc(hidden)]
    #[deprecated(note = "renamed to `acked_fallbacks`")]
    pub fn fallbacks_for_it(&self) -> impl Iterator<Item = Fallback> {
        self.acked_fallbacks()
    }

    #[doc(hidden)]
    #[deprecated(note = "renamed to `acked_replicas`")]
    pub fn for_it(&self) -> impl Iterator<Item = NodeId> {
        self.acked_replicas()
    }

    #[doc(hidden)]
    #[deprecated(note = "renamed to `reject_pending`")]
    pub fn give_up(&mut self) {
        self.reject_pending()
    }

    #[doc(hidden)]
    #[deprecated(note = "renamed to `unacked_replicas`")]
    pub fn open_places(&self) -> impl Iterator<Item = NodeId> {
        self.unacked_replicas()
    }

    #[doc(hidden)]
    #[deprecated(note = "renamed to `joint`")]
    pub fn over_two(
        required_and_list: (u32, &[NodeId]),
        other_required_and_other: (u32, &[NodeId]),
    ) -> Self {
        Self::joint(required_and_list, other_required_and_other)
    }

    #[doc(hidden)]
    #[deprecated(note = "renamed to `replicas`")]
    pub fn own_places(&self) -> impl Iterator<Item = NodeId> {
        self.replicas()
    }

    #[doc(hidden)]
    #[deprecated(note = "renamed to `pending_voters`")]
    pub fn silent(&self) -> impl Iterator<Item = NodeId> {
        self.pending_voters()
    }

    #[doc(hidden)]
    #[deprecated(note = "renamed to `add_fallback`")]
    pub fn stand_in(&mut self, node: NodeId, fallback: NodeId) -> bool {
        self.add_fallback(node, fallback)
    }

    #[doc(hidden)]
    #[deprecated(note = "renamed to `without_votes`")]
    pub fn unanswered(&self) -> Self {
        self.without_votes()
    }
}

impl QuorumConfig {
    #[doc(hidden)]
    #[deprecated(note = "renamed to `limited_to`")]
    pub fn among(self, nodes: usize) -> Self {
        self.limited_to(nodes)
    }

    #[doc(hidden)]
    #[deprecated(note = "renamed to `sees_writes_of`")]
    pub fn meet_writes_of(&self, before: &Self) -> bool {
        self.sees_writes_of(before)
    }
}

impl Settings {
    #[doc(hidden)]
    #[deprecated(note = "renamed to `quorum_config`")]
    pub const fn sizes(&self) -> QuorumConfig {
        self.quorum_config()
    }

    #[doc(hidden)]
    #[deprecated(note = "renamed to `with_quorum_config`")]
    pub const fn with_sizes(self, config: QuorumConfig) -> Self {
        self.with_quorum_config(config)
    }
}

impl Setting {
    #[doc(hidden)]
    #[deprecated(note = "renamed to `description`")]
    pub const fn about(self) -> &'static str {
        self.description()
    }

    #[doc(hidden)]
    #[deprecated(note = "renamed to `is_layout_setting`")]
    pub const fn is_of_the_layout(self) -> bool {
        self.is_layout_setting()
    }

    #[doc(hidden)]
    #[deprecated(note = "renamed to `from_name`")]
    pub fn named(name: &str) -> Result<Self, SettingError> {
        Self::from_name(name)
    }
}

impl AntiEntropy {
    #[doc(hidden)]
    #[deprecated(note = "renamed to `setting_values`")]
    pub fn chosen(config: Option<Self>) -> Vec<(Setting, u64)> {
        Self::setting_values(config)
    }
}

impl Siblings {
    #[doc(hidden)]
    #[deprecated(note = "renamed to `last_writer_wins`")]
    pub fn last_alone(&self) -> Self {
        self.last_writer_wins()
    }

    #[doc(hidden)]
    #[deprecated(note = "renamed to `preloaded`")]
    pub fn loaded(value: Value) -> Self {
        Self::preloaded(value)
    }
}

impl Dot {
    #[doc(hidden)]
    #[deprecated(note = "renamed to `PRELOADED`")]
    pub const LOADED: Self = Self::PRELOADED;
}

impl<D: Disk> Node<D> {
    #[doc(hidden)]
    #[deprecated(note = "renamed to `versioned_settings`")]
    pub fn adopted(&self) -> VersionedSettings {
        self.versioned_settings()
    }

    #[doc(hidden)]
    #[deprecated(note = "renamed to `bootstrap`")]
    pub fn founded(
        id: NodeId,
        settings: impl Into<VersionedSettings>,
        layout: Layout,
        resources: NodeResources<D>,
    ) -> Result<Self, OpenError> {
        Self::bootstrap(id, settings, layout, resources)
    }

    #[doc(hidden)]
    #[deprecated(note = "renamed to `preload`")]
    pub fn stock<'a>(
        &mut self,
        rows: Option<(&Arc<Keyspace>, &RangeSet)>,
        cells: impl IntoIterator<Item = (&'a Key, &'a Siblings)>,
    ) -> Result<(), OpenError> {
        self.preload(rows, cells)
    }

    #[doc(hidden)]
    #[deprecated(note = "renamed to `is_storage_healthy`")]
    pub fn is_well(&self) -> bool {
        self.is_storage_healthy()
    }

    #[doc(hidden)]
    #[deprecated(note = "renamed to `hinted_versions`")]
    pub fn kept(&self, key: &Key) -> Siblings {
        self.hinted_versions(key)
    }

    #[doc(hidden)]
    #[deprecated(note = "renamed to `deferred_change`")]
    pub fn waiting_wish(&self) -> Option<&MembershipChange> {
        self.deferred_change()
    }
}

impl Layout {
    #[doc(hidden)]
    #[deprecated(note = "renamed to `last_settled`")]
    pub const fn settled_in(&self) -> (u64, &Placement) {
        self.last_settled()
    }
}

impl Change {
    #[doc(hidden)]
    #[deprecated(note = "renamed to `possible_data_loss`")]
    pub fn bereft(&self) -> PossibleDataLoss {
        self.possible_data_loss()
    }

    #[doc(hidden)]
    #[deprecated(note = "renamed to `placement_after_abort`")]
    pub fn withdrawn(&self) -> Placement {
        self.placement_after_abort()
    }
}

impl Placement {
    #[doc(hidden)]
    #[deprecated(note = "renamed to `effective_quorum`")]
    pub fn sizes_in_force(&self) -> QuorumConfig {
        self.effective_quorum()
    }
}

impl Tree {
    #[doc(hidden)]
    #[deprecated(note = "renamed to `children`")]
    pub fn below(&self, height: u8, node: u32) -> impl Iterator<Item = u32> + use<> {
        self.children(height, node)
    }

    #[doc(hidden)]
    #[deprecated(note = "renamed to `update`")]
    pub fn change(&mut self, token: Token, before: u64, after: u64) {
        self.update(token, before, after)
    }

    #[doc(hidden)]
    #[deprecated(note = "renamed to `build`")]
    pub fn of(storage: &Storage, version: u64, ranges: RangeSet, buckets: BucketCount) -> Self {
        Self::build(storage, version, ranges, buckets)
    }

    #[doc(hidden)]
    #[deprecated(note = "renamed to `try_build`")]
    pub fn try_of<C: StorageEngine>(
        storage: &Storage<C>,
        version: u64,
        ranges: RangeSet,
        buckets: BucketCount,
    ) -> Result<Self, C::Error> {
        Self::try_build(storage, version, ranges, buckets)
    }
}

impl Options {
    #[doc(hidden)]
    #[deprecated(note = "renamed to `from_settings`")]
    pub fn of(settings: &[(Setting, u64)]) -> Result<Self, SettingError> {
        Self::from_settings(settings)
    }

    #[doc(hidden)]
    #[deprecated(note = "renamed to `quorum_config`")]
    pub fn sizes(&self, cluster: QuorumConfig) -> Result<QuorumConfig, QuorumConfigError> {
        self.quorum_config(cluster)
    }
}

impl Outcome {
    #[doc(hidden)]
    #[deprecated(note = "renamed to `summary`")]
    pub fn in_short(&self) -> OutcomeSummary {
        self.summary()
    }
}

impl Refusal {
    #[doc(hidden)]
    #[deprecated(note = "renamed to `is_retryable`")]
    pub const fn may_pass(self) -> bool {
        self.is_retryable()
    }
}

impl<C: StorageEngine> Storage<C> {
    #[doc(hidden)]
    #[deprecated(note = "renamed to `new`")]
    pub fn of(engine: C) -> Result<Self, C::Error> {
        Self::new(engine)
    }

    #[doc(hidden)]
    #[deprecated(note = "renamed to `try_records`")]
    pub fn try_cells(&self) -> Result<Vec<(Key, Siblings)>, C::Error> {
        self.try_records()
    }

    #[doc(hidden)]
    #[deprecated(note = "renamed to `try_range_prefix`")]
    pub fn try_beginning(
        &self,
        range: TokenRange,
        keys: u64,
        bytes: u64,
    ) -> Result<Option<TokenRange>, C::Error> {
        self.try_range_prefix(range, keys, bytes)
    }

    #[doc(hidden)]
    #[deprecated(note = "renamed to `try_purge`")]
    pub fn try_forget(&mut self, key: &Key, siblings: &Siblings) -> Result<bool, C::Error> {
        self.try_purge(key, siblings)
    }
}

impl Batch {
    #[doc(hidden)]
    #[deprecated(note = "renamed to `first_token`")]
    pub fn at(&self) -> Token {
        self.first_token()
    }

    #[doc(hidden)]
    #[deprecated(note = "renamed to `from_storage`")]
    pub fn of<C: StorageEngine>(
        version: u64,
        number: u64,
        ranges: RangeSet,
        storage: &Storage<C>,
    ) -> Result<Self, C::Error> {
        Self::from_storage(version, number, ranges, storage)
    }
}

impl Storage {
    #[doc(hidden)]
    #[deprecated(note = "renamed to `range_prefix`")]
    pub fn beginning(&self, range: TokenRange, keys: u64, bytes: u64) -> Option<TokenRange> {
        self.range_prefix(range, keys, bytes)
    }

    #[doc(hidden)]
    #[deprecated(note = "renamed to `records`")]
    pub fn cells(&self) -> impl Iterator<Item = (&Key, &Siblings)> {
        self.records()
    }

    #[doc(hidden)]
    #[deprecated(note = "renamed to `records_in`")]
    pub fn cells_in(&self, range: TokenRange) -> impl Iterator<Item = (&Key, &Siblings)> {
        self.records_in(range)
    }

    #[doc(hidden)]
    #[deprecated(note = "renamed to `purge`")]
    pub fn forget(&mut self, key: &Key, siblings: &Siblings) -> bool {
        self.purge(key, siblings)
    }

    #[doc(hidden)]
    #[deprecated(note = "renamed to `with_preloaded`")]
    pub fn loaded(keyspace: Arc<Keyspace>, held: RangeSet) -> Self {
        Self::with_preloaded(keyspace, held)
    }
}

impl<D: Disk> Lsm<D> {
    #[doc(hidden)]
    #[deprecated(note = "renamed to `has_pending_work`")]
    pub const fn puts_off(&self) -> bool {
        self.has_pending_work()
    }

    #[doc(hidden)]
    #[deprecated(note = "renamed to `abort_jobs`")]
    pub fn abandon(&mut self) {
        self.abort_jobs()
    }

    #[doc(hidden)]
    #[deprecated(note = "renamed to `drop_corrupt_blocks`")]
    pub fn cut_out(&mut self, file: &str, lost: &RangeSet) -> Result<(), LsmError> {
        self.drop_corrupt_blocks(file, lost)
    }
}
