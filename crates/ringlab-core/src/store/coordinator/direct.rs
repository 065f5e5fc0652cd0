//! The direct path: while a key's replicas are in one process and agree, the coordinator calls them
//! instead of sending messages.
//!
//! The direct path takes only the requests for which the path with messages would succeed at once.
//! For any other, it returns `None` and has changed nothing, and the driver sends the request as
//! usual.
//!
//! It calls the same checks as that path, but puts them in order itself: `Agreed::write` repeats
//! the steps of `start_write` in `node/requests.rs`, so a change to one must be made in the other
//! too. `cluster/tests/direct.rs` checks that the two paths give the same answers, and leave the
//! same records.
//!
//! Gets can take this path with any storage. Writes can take it only in a store in memory, because on a
//! disk they must wait for a sync.

use crate::ring::{NodeId, PreferenceList};
use crate::store::model::pair::Key;
use crate::store::model::version::{Siblings, Version};
use crate::store::protocol::layout::Stage;
use crate::store::protocol::{Answer, Command, NewVersion, Outcome, Request, RequestKind};

use super::config::RequestConfig;
use super::doubt::{self, Agreement};
use super::get::visible;
use super::{ClusterView, check_not_overtaken, new_version, replicas, too_large};

/// The replicas that a direct write changes.
pub(crate) trait LocalReplicas {
    /// Returns `record` with `write` added as a new version, without storing it. The replica `issuer` assigns
    /// the version's dot, which identifies it. Returns `None` if that replica refuses the write.
    fn add_version(
        &mut self,
        issuer: NodeId,
        record: Siblings,
        write: &NewVersion,
    ) -> Option<Siblings>;

    /// Merges `record` into what `replica` stores, which is `before`.
    fn store(&mut self, replica: NodeId, key: &Key, before: &Siblings, record: &Siblings);
}

/// The read of a get or a write, which has seen the coordinator's record but not the other replicas'.
#[must_use]
pub struct DirectRead<'a> {
    if_agreed: Agreed<'a>,
    /// The coordinator's stage, at which the other replicas must be too.
    stage: Stage,
    /// How many replicas must have the coordinator's record, including the coordinator.
    compared: usize,
}

/// A request whose replicas all have the same record.
pub(crate) struct Agreed<'a> {
    request: &'a Request,
    config: RequestConfig,
    /// The coordinator is the first.
    replicas: PreferenceList,
    /// The R of a get, or the W of a write.
    needed: usize,
    record: Siblings,
}

/// A write that has passed the coordinator's checks.
pub(crate) struct DirectWrite<'a> {
    agreed: Agreed<'a>,
    version: NewVersion,
}

impl<'a> DirectRead<'a> {
    /// Starts from `record`, which is the coordinator's own.
    ///
    /// `have_every_write` says that all nodes are running, and that none has missed a write. Only a driver
    /// that runs one request at a time can know that.
    pub(crate) fn begin(
        coordinator: NodeId,
        request: &'a Request,
        view: ClusterView<'_>,
        record: Siblings,
        have_every_write: bool,
    ) -> Option<Self> {
        debug_assert!(
            view.layout.change().is_none(),
            "a change has two sets of replicas"
        );
        if !is_supported(request) {
            return None;
        }
        let config = RequestConfig::resolve(request, view).ok()?;
        let placement = view.layout.placement();
        let replicas = replicas(placement, request.command.key(), &config);
        // A hedged read picks its replicas by their latencies, which only messages measure.
        if config.hedge_percentile > 0 || replicas.first() != Some(&coordinator) {
            return None;
        }
        // Replicas that have had the same writes can still differ, because each replaces expired
        // values and purges tombstones in its own time. So the coordinator's record stands for the
        // others only if it has neither a deadline nor a tombstone.
        let is_permanent = |version: &Version| {
            let value = version.value.as_ref();
            value.is_some_and(|value| value.expires_at().is_none())
        };
        let stands_for_all = have_every_write && record.versions().iter().all(is_permanent);
        let count = replicas.len() as u32;
        let needed = config.quorum_size(request.command.kind(), placement.sizes, count);
        Some(Self {
            stage: view.layout.stage(),
            // R replicas would be enough for the answer. Looking at all keeps read repair, because any
            // difference then goes to the path with messages.
            compared: if stands_for_all { 1 } else { replicas.len() },
            if_agreed: Agreed {
                request,
                config,
                replicas,
                needed: needed.min(count) as usize,
                record,
            },
        })
    }

    /// Compares only R replicas, which gives the same guarantees for a get, but repairs none of the others.
    pub fn of_quorum(mut self) -> Self {
        self.compared = self.compared.min(self.if_agreed.needed);
        self
    }

    /// Answers the get, or returns `None` if the driver must send it as usual. `look` is
    /// `Node::record_at_once` of another node, or `None` if that node is busy or down.
    #[must_use]
    pub fn finish(self, look: impl FnMut(NodeId, Stage) -> Option<Siblings>) -> Option<Answer> {
        self.compare(look)?.read()
    }

    /// Checks that the other replicas have the coordinator's record.
    ///
    /// As with messages, each replica is read at another moment, and the coordinator may have moved on. A
    /// replica that has learned of a change since then shows no record for the earlier stage.
    pub(crate) fn compare(
        self,
        mut look: impl FnMut(NodeId, Stage) -> Option<Siblings>,
    ) -> Option<Agreed<'a>> {
        let agreed = self.if_agreed;
        for &other in &agreed.replicas[1..self.compared] {
            if look(other, self.stage)? != agreed.record {
                return None;
            }
        }
        Some(agreed)
    }
}

impl<'a> Agreed<'a> {
    /// Answers a get.
    fn read(self) -> Option<Answer> {
        debug_assert_eq!(self.request.command.kind(), RequestKind::Get);
        // With messages, R replies come first, and any doubt about them takes a further step. So the
        // agreement of the other replicas is not claimed here.
        if doubt::find(&self.record, &self.config, Agreement::default).is_some() {
            return None;
        }
        let record = visible(self.record, &self.config);
        Some(answer(record, &self.replicas[..self.needed]))
    }

    /// Checks a put or a delete, and builds its version.
    pub(crate) fn write(self, view: ClusterView<'_>) -> Option<DirectWrite<'a>> {
        let request = self.request;
        let config = &self.config;
        let record = &self.record;
        let (mut context, value) = match &request.command {
            Command::Put { context, value, .. } => (context.clone(), Some(value.clone())),
            Command::Delete { context, .. } => (context.clone(), None),
            Command::Get { .. } => return None,
        };
        // The issuer of a renewal checks that the value has not expired, which this path does not.
        if context.renews_value() {
            return None;
        }
        // The coordinator may first want a tokenless version copied.
        let keeps_token = config.fencing.is_some_and(|fencing| fencing.keeps_token);
        if keeps_token && record.tokenless_dots().next().is_some() {
            return None;
        }
        check_not_overtaken(request, record).ok()?;
        let condition = request.condition.as_ref();
        let is_met = condition.is_none_or(|it| it.is_met_by(&visible(record.clone(), config)));
        if !is_met || too_large(&request.command, view.settings).is_some() {
            return None;
        }
        if request.is_replacing {
            context.join(&record.context());
        }
        Some(DirectWrite {
            version: new_version(context, value, config, view.settings),
            agreed: self,
        })
    }
}

impl DirectWrite<'_> {
    /// Stores the write on every replica.
    pub(crate) fn store(self, nodes: &mut impl LocalReplicas) -> Option<Outcome> {
        let Self { agreed, version } = self;
        let key = agreed.request.command.key();
        let before = &agreed.record;
        let mut record = nodes.add_version(agreed.replicas[0], before.clone(), &version)?;
        for &replica in agreed.replicas.iter() {
            nodes.store(replica, key, before, &record);
        }
        record.expire(agreed.config.unix_millis);
        Some(Outcome::Stored(answer(
            record,
            &agreed.replicas[..agreed.needed],
        )))
    }
}

/// Returns whether the direct path implements everything that `request` asks for.
fn is_supported(request: &Request) -> bool {
    // The pattern names every field, so that a new one does not compile until this path either
    // handles it or leaves such requests to the path with messages.
    let Request {
        is_renewal,
        round,
        // `Agreed::write` handles these.
        command: _,
        is_replacing: _,
        condition: _,
        // `RequestConfig::resolve` handles these.
        options: _,
        is_monotonic: _,
        has_write_quorum: _,
        fencing: _,
        // `Node::write_directly` has turned this into the value's deadline.
        ttl: _,
    } = request;
    // A renewal needs further checks on its coordinator. The rounds that write back follow a
    // failure, so they are too rare to be worth a direct path.
    !is_renewal && !round.writes_back()
}

/// On a network without delays, a quorum consists of the first replicas.
fn answer(siblings: Siblings, quorum: &[NodeId]) -> Answer {
    Answer {
        siblings,
        replicas: quorum.to_vec(),
        fallbacks: Vec::new(),
    }
}
