//! Reads and writes keys through a coordinator.

use std::fmt::Display;
use std::time::Duration;

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use futures_util::future::BoxFuture;
use ringlab::ring::NodeId;
use ringlab::ring::hash::{self, Token};
use ringlab::store::model::pair::Key;
use ringlab::store::model::settings::Merge;
use ringlab::store::model::version::{ClusterId, ContextError, Siblings, VersionVector};
use ringlab::store::protocol::{NodeState, Options, RequestKind};
use ringlab::store::{Condition, ETag, Outcome, Refusal, Request};
use tokio::sync::{Semaphore, SemaphorePermit, oneshot};
use tokio::time::{Instant, timeout};

use super::Cluster;
use super::ordering::await_reply;
use super::status::problem;
use super::view::no_node;
use crate::api_error::{ApiError, ApiResult, Code};
use crate::backend::{
    Backend, KeySizes, Page, Precondition, Quorum, Scan, Versions, Write, Written, envelope,
};
use crate::driver::{Job, Report};

/// Maximum number of requests in the nodes at once, which bounds the records they hold in memory.
/// It leaves room for single requests beside those of batches and imports.
pub(super) const REQUESTS_MAX: usize = 384;
/// How long a request may wait for a slot, and again in a node's queue.
pub(super) const QUEUE_TIME_MAX: Duration = Duration::from_secs(5);

impl Backend for Cluster {
    fn read<'a>(&'a self, key: &'a [u8], quorum: Quorum) -> BoxFuture<'a, ApiResult<Versions>> {
        Box::pin(async move {
            let request = Request::get(Key::new(key).map_err(ApiError::bad_request)?);
            let record = self.execute(request.with_options(options(quorum))).await?;
            Ok(Versions {
                objects: envelope::decode_all(&record)?,
                context: self.encode_context(key, &record),
                etag: record.etag().as_ref().map(ETag::to_string),
            })
        })
    }

    fn write<'a>(&'a self, write: Write<'a>) -> BoxFuture<'a, ApiResult<Written>> {
        Box::pin(async move {
            let record = self.execute(self.write_request(&write)?).await?;
            if record.values().count() > usize::from(write.object.is_some()) {
                return Ok(Written::default());
            }
            Ok(Written {
                context: Some(self.encode_context(write.key, &record)),
                etag: record.etag().as_ref().map(ETag::to_string),
            })
        })
    }

    fn scan<'a>(&'a self, scan: &'a Scan) -> BoxFuture<'a, ApiResult<Page>> {
        Box::pin(self.scan_page(scan))
    }

    fn sample(&self, limit: u64) -> BoxFuture<'_, ApiResult<KeySizes>> {
        Box::pin(self.sample_keys(limit))
    }

    fn keeps_siblings(&self) -> bool {
        self.view().settings().merge == Merge::Siblings
    }

    fn estimated_keys(&self) -> u64 {
        self.view().estimated_keys()
    }

    fn check_ready(&self) -> ApiResult<()> {
        self.check_cluster_ready()
    }
}

impl Cluster {
    /// Fails unless a node of this process can coordinate requests.
    pub(crate) fn check_node_ready(&self) -> ApiResult<()> {
        let coordinator = self.pick_coordinator(Token::default(), &[]);
        coordinator.map(drop).ok_or_else(|| self.no_coordinator())
    }

    fn write_request(&self, write: &Write<'_>) -> ApiResult<Request> {
        let key = Key::new(write.key).map_err(ApiError::bad_request)?;
        let mut request = match write.object {
            Some(object) => {
                let value = envelope::encode(object)?;
                match object.expires_at {
                    Some(deadline) => Request::put(key, value.expiring_at(deadline)),
                    None => Request::put(key, value),
                }
            }
            None => Request::delete(key),
        };
        if let Some(ttl) = write.ttl {
            request = request.with_ttl(ttl);
        }
        request = match (&write.condition, write.context) {
            (Some(_), _) if self.write_order.is_none() => {
                return Err(conditions_unsupported(
                    "a cluster of processes cannot order conditional writes",
                ));
            }
            (Some(precondition), _) => request.with_condition(condition(precondition)),
            (None, Some(text)) => request.with_context(&self.decode_context(write.key, text)?),
            (None, None) => request.replacing(),
        };
        Ok(request.with_options(options(write.quorum)))
    }

    async fn execute(&self, request: Request) -> ApiResult<Siblings> {
        let token = request.command().key().token();
        let kind = request.command().kind();
        let is_write = kind != RequestKind::Get;
        // The turn comes first, so that the writes waiting for one busy key hold no slots.
        let mut turn = match &self.write_order {
            Some(order) if is_write => Some(order.wait_for_turn(&request).await?),
            _ => None,
        };
        let _slot = acquire(&self.request_slots).await?;
        let mut departed = Vec::new();
        loop {
            let (coordinator, deadline) = self
                .pick_coordinator(token, &departed)
                .ok_or_else(|| self.no_coordinator())?;
            let (reply, completion) = oneshot::channel();
            self.send(coordinator, Job::Request(request.clone(), reply))?;
            // The coordinator enforces the deadline of each leg, unless its disk hangs.
            let deadline = Instant::now() + 2 * deadline + QUEUE_TIME_MAX;
            let Some(outcome) = await_reply(completion, deadline, &mut turn).await else {
                return Err(no_answer(coordinator).uncertain_if(is_write));
            };
            match outcome {
                Outcome::Stored(answer) | Outcome::Values(answer) => return Ok(answer.siblings),
                Outcome::Refused(Refusal::NotInCluster) => departed.push(coordinator),
                Outcome::Refused(refusal) => return Err(refused(refusal)),
                Outcome::QuorumUnreachable {
                    needed,
                    answered,
                    may_be_stored,
                    ..
                } => {
                    let message = format!("{answered} of the {needed} required replicas answered");
                    let error = self.explain(Code::QuorumUnreachable.error(message), token, kind);
                    return Err(error.uncertain_if(may_be_stored));
                }
                _ => {
                    return Err(Code::Internal
                        .error("unknown outcome")
                        .uncertain_if(is_write));
                }
            }
        }
    }

    /// Picks the key's first healthy replica, which saves a hop, or else any member, among the
    /// nodes of this process. Returns it with its request deadline.
    fn pick_coordinator(&self, token: Token, excluded: &[NodeId]) -> Option<(NodeId, Duration)> {
        let state = self.state();
        let replicas = state.layout.placement().replicas(token);
        let first = |is_suitable: fn(&Report) -> bool| {
            let candidates = replicas.iter().chain(state.nodes.keys());
            candidates
                .filter(|id| !excluded.contains(id))
                .find_map(|id| {
                    let report = state.nodes.get(id)?.report();
                    let deadline = report.settings.config.settings().request_deadline;
                    (report.is_serving() && is_suitable(&report)).then_some((*id, deadline))
                })
        };
        first(|report| {
            report.state != NodeState::Joining
                && report.incomplete.is_empty()
                && !report.is_disk_full
        })
        .or_else(|| first(|_| true))
    }

    fn no_coordinator(&self) -> ApiError {
        match self.local_node() {
            Some(id) if self.view().layout.reads().node(id).is_none() => {
                Code::Unavailable.error(format!(
                    "node {} has left the cluster; use another node, or start this process with \
                     --join and an empty directory",
                    id.0
                ))
            }
            _ => no_node(),
        }
    }

    /// Adds what is known to be wrong with the replicas of `token`.
    fn explain(&self, mut error: ApiError, token: Token, kind: RequestKind) -> ApiError {
        let view = self.view();
        for &id in view.layout.placement().replicas(token).iter() {
            let Some(report) = view.reports.get(&id).filter(|report| report.is_running()) else {
                error.message += &format!("; node {} is down", id.0);
                continue;
            };
            if let Some(problem) = problem(id, report) {
                error.message += &format!("; node {}: {problem}", id.0);
            }
            let lacks_space = match kind {
                RequestKind::Get => false,
                RequestKind::Put => report.refuses_puts(),
                RequestKind::Delete => report.is_disk_full,
            };
            if lacks_space {
                error.code = Code::DiskFull;
            }
        }
        error
    }

    fn encode_context(&self, key: &[u8], record: &Siblings) -> String {
        URL_SAFE_NO_PAD.encode(record.context().encode(self.context_scope(key)))
    }

    fn decode_context(&self, key: &[u8], text: &str) -> ApiResult<VersionVector> {
        let bytes = URL_SAFE_NO_PAD.decode(text).unwrap_or_default();
        VersionVector::decode(&bytes, self.context_scope(key)).map_err(|error| {
            let problem = match error {
                ContextError::Corrupt => "is corrupt",
                ContextError::OtherCluster { .. } => "belongs to another key or cluster",
            };
            ApiError::bad_request(format!("the context {problem}; read the key again"))
        })
    }

    /// Ties a context to its key. All keys share a node's counter, so another key's context could
    /// replace versions that the client never saw.
    fn context_scope(&self, key: &[u8]) -> ClusterId {
        ClusterId(self.id.0 ^ hash::token(key).0)
    }
}

/// Waits for a slot. The connection limit bounds the number of waiters.
pub(super) async fn acquire(slots: &Semaphore) -> ApiResult<SemaphorePermit<'_>> {
    match timeout(QUEUE_TIME_MAX, slots.acquire()).await {
        Ok(Ok(slot)) => Ok(slot),
        _ => Err(refused(Refusal::Overloaded)),
    }
}

pub(super) fn options(Quorum { r, w }: Quorum) -> Options {
    Options {
        r,
        w,
        ..Options::default()
    }
}

fn condition(precondition: &Precondition) -> Condition {
    match precondition {
        Precondition::Matches(tags) => {
            Condition::Matches(tags.iter().filter_map(|tag| tag.parse().ok()).collect())
        }
        Precondition::Exists => Condition::Exists,
        Precondition::Absent => Condition::Absent,
    }
}

fn conditions_unsupported(cause: impl Display) -> ApiError {
    Code::Unsupported.error(format!(
        "{cause}; instead, write with the Ringlab-Context of a read, and merge any siblings"
    ))
}

fn no_answer(node: NodeId) -> ApiError {
    Code::Timeout.error(format!(
        "node {} did not answer; see /v1/admin/status",
        node.0
    ))
}

/// Translates a refusal. Nothing is delivered twice here, so a refused write was not stored.
fn refused(refusal: Refusal) -> ApiError {
    match refusal {
        Refusal::Overloaded => Code::Overloaded.error("too many requests; try again later"),
        Refusal::TooFewReplicasUp => {
            Code::QuorumUnreachable.error("too few replicas are up; see /v1/admin/status")
        }
        Refusal::Quorum(error) => ApiError::bad_request(error),
        Refusal::ValueTooLarge { bytes, limit } => envelope::too_large(bytes, limit),
        Refusal::TooManySiblings { limit, .. } => Code::TooManySiblings.error(format!(
            "the key has reached {limit} siblings; read it, then write with that context"
        )),
        Refusal::SiblingsTooLarge { .. } => Code::TooManySiblings.error(format!(
            "{refusal} (sibling-bytes-max); read the key, then write with that context"
        )),
        Refusal::ConditionFailed => Code::PreconditionFailed
            .error("the key does not meet the condition; read it for its current value and ETag"),
        Refusal::ConditionUnsupported => conditions_unsupported(refusal),
        Refusal::ExpiryUnsupported => {
            Code::Unsupported.error(format!("{refusal}; upgrade every node, or omit the ttl"))
        }
        _ => Code::Internal.error(refusal),
    }
}
