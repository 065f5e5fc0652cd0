//! Translates the failures of the store into the errors that clients see.

use super::{ApiError, ApiResult, Code, Operation, Remedy};
use crate::limits::Exceeded;
use crate::ring::hash::token;
use crate::ring::{NodeId, RingError};
use crate::store::model::version::Siblings;
use crate::store::protocol::layout::{ChangeError, Placement};
use crate::store::protocol::{AdminError, Outcome, Refusal, RequestKind};

/// The warning that precedes every offer of `--force`. A process that is cut off sees all others as down.
pub(crate) const STOP_BEFORE_FORCE: &str = "first make sure that every unreachable node is stopped, \
    because nodes that still run behind a network partition would be expelled, and the writes that \
    only they have would be lost";

/// Returns the record that a request found or stored. The driver must deliver no request or message
/// twice, so that a refused write was not stored.
///
/// # Errors
///
/// Fails if the request did.
pub fn record_of(outcome: Outcome) -> ApiResult<Siblings> {
    match outcome {
        Outcome::Stored(answer) | Outcome::Values(answer) => Ok(answer.siblings),
        Outcome::Refused(refusal) => Err(refusal.into()),
        Outcome::QuorumUnreachable {
            needed,
            answered,
            may_be_stored,
            ..
        } => {
            let message = format!("{answered} of the {needed} required replicas answered");
            let error = Code::QuorumUnreachable.error(message);
            Err(error.uncertain_if(may_be_stored))
        }
    }
}

/// If `operation` has lost its quorum, advises the quorums with which the replicas that are ready
/// would suffice.
pub fn suggest_quorum(
    error: ApiError,
    operation: &Operation,
    placement: &Placement,
    is_ready: impl Fn(NodeId) -> bool,
) -> ApiError {
    let replicas = placement.replicas(token(operation.key()));
    let ready = replicas.iter().filter(|&&id| is_ready(id)).count() as u32;
    if error.code != Code::QuorumUnreachable || ready == 0 {
        return error;
    }
    let (quorum, write) = match operation {
        Operation::Read(_, quorum) => (quorum, None),
        Operation::Write(write) => (&write.quorum, Some(write)),
    };
    let mut sizes = placement.sizes;
    sizes.r = quorum.r.unwrap_or(sizes.r);
    sizes.w = quorum.w.unwrap_or(sizes.w);
    let mut sizes = sizes.limited_to(placement.ring.storage_nodes());
    let lacks_r = sizes.r > ready && write.is_none_or(|write| write.context.is_none());
    let lacks_w = sizes.w > ready && write.is_some();
    sizes.r = sizes.r.min(ready);
    sizes.w = sizes.w.min(ready);
    if write.is_some_and(|write| write.condition.is_some()) && !sizes.intersect() {
        return error;
    }
    if !lacks_r && !lacks_w {
        return error;
    }
    error.advise(Remedy::LowerQuorum {
        kind: match write {
            None => RequestKind::Get,
            Some(write) if write.object.is_some() => RequestKind::Put,
            Some(_) => RequestKind::Delete,
        },
        r: lacks_r.then_some(ready),
        w: lacks_w.then_some(ready),
    })
}

/// Explains a delete that failed because replicas that are low on space declined a copy of its value.
/// The usual advice for such replicas, to delete keys, would lead back to the same error.
#[must_use]
pub fn no_space_to_copy(is_conditional: bool) -> ApiError {
    let cause = "too few replicas have this value, and the others lack the disk space for the copy \
                 that the delete makes first";
    Code::QuorumUnreachable
        .error(cause)
        .advise(Remedy::DeleteWithoutCopy { is_conditional })
}

impl From<Refusal> for ApiError {
    fn from(refusal: Refusal) -> Self {
        match refusal {
            Refusal::Overloaded
            | Refusal::Overtaken(_)
            | Refusal::InDoubt
            | Refusal::Unreplicated(_)
            | Refusal::Unordered
            | Refusal::UnfinishedTouch(_) => {
                Code::Overloaded.error("too many requests; try again later")
            }
            Refusal::TooFewReplicasUp => Code::QuorumUnreachable
                .error("too few replicas are up")
                .advise(Remedy::SeeStatus),
            Refusal::Quorum(error) => Self::bad_request(error),
            Refusal::ValueTooLarge { bytes, limit } => Exceeded::value(bytes, limit).into(),
            Refusal::TooManySiblings { limit, .. } => Code::TooManySiblings.error(format!(
                "the key has reached {limit} siblings; read it, then write with that context"
            )),
            Refusal::SiblingsTooLarge { .. } => Code::TooManySiblings.error(format!(
                "{refusal} (sibling-bytes-max); read the key, then write with that context"
            )),
            Refusal::ConditionFailed => Code::PreconditionFailed
                .error("the key does not meet the condition")
                .advise(Remedy::ReadAgain),
            Refusal::ConditionUnsupported => Code::Unsupported
                .error(refusal)
                .advise(Remedy::OverlapQuorums),
            // The client picks another coordinator, and the driver never repeats an ID.
            Refusal::NotInCluster | Refusal::RepeatedId => Code::Internal.error(refusal),
        }
    }
}

impl From<AdminError> for ApiError {
    fn from(error: AdminError) -> Self {
        match error {
            AdminError::Refused(error) => error.into(),
            AdminError::Setting(_) => Self::bad_request(error),
            AdminError::Timeout => Code::Timeout
                .error("timed out waiting for the deciding node")
                .advise(Remedy::SeeStatus)
                .uncertain_if(true),
            _ => Code::Conflict.error(error),
        }
    }
}

impl From<ChangeError> for ApiError {
    fn from(error: ChangeError) -> Self {
        match error {
            ChangeError::Ring(error) => error.into(),
            ChangeError::Sizes(_) | ChangeError::Setting(_) => Self::bad_request(error),
            ChangeError::Unheard(NodeId(id)) => Code::ChangeBlocked.error(format!(
                "waiting for node {id}, which is down or unreachable; start or reconnect it, repair \
                 its directory, or move that away so that the node refills itself; to give it up, \
                 {STOP_BEFORE_FORCE}; then run `ringlab node remove {id}` \
                 (DELETE /v1/admin/nodes/{id}), with --force if several are down"
            )),
            _ => Code::Conflict.error(error),
        }
    }
}

impl From<RingError> for ApiError {
    fn from(error: RingError) -> Self {
        match error {
            RingError::UnknownNode(_) => Code::NotFound.error(error),
            RingError::NameTaken(_) | RingError::IdTaken(_) => Code::Conflict.error(error),
            _ => Self::bad_request(error),
        }
    }
}
