//! Translates the failures of the store into the errors that clients see.

use super::{ApiError, ApiResult, Code};
use crate::ring::{NodeId, RingError};
use crate::store::model::version::Siblings;
use crate::store::protocol::layout::ChangeError;
use crate::store::protocol::{AdminError, Outcome, Refusal};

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

impl From<Refusal> for ApiError {
    fn from(refusal: Refusal) -> Self {
        match refusal {
            Refusal::Overloaded => Code::Overloaded.error("too many requests; try again later"),
            Refusal::TooFewReplicasUp => {
                Code::QuorumUnreachable.error("too few replicas are up; see /v1/admin/status")
            }
            Refusal::Quorum(error) => Self::bad_request(error),
            Refusal::ValueTooLarge { bytes, limit } => Code::TooLarge.error(format!(
                "the value takes {bytes} bytes with its content type; value-bytes-max is {limit}"
            )),
            Refusal::TooManySiblings { limit, .. } => Code::TooManySiblings.error(format!(
                "the key has reached {limit} siblings; read it, then write with that context"
            )),
            Refusal::SiblingsTooLarge { .. } => Code::TooManySiblings.error(format!(
                "{refusal} (sibling-bytes-max); read the key, then write with that context"
            )),
            Refusal::ConditionFailed => Code::PreconditionFailed.error(
                "the key does not meet the condition; read it for its current value and ETag",
            ),
            Refusal::ConditionUnsupported => Code::Unsupported.error(format!(
                "{refusal}; set strictness=strict, and raise r or w in the settings or the request"
            )),
            Refusal::ExpiryUnsupported => {
                Code::Unsupported.error(format!("{refusal}; upgrade every node, or omit the ttl"))
            }
            // The driver chooses both the coordinator and the id.
            Refusal::NotInCluster | Refusal::RepeatedId => Code::Internal.error(refusal),
        }
    }
}

impl From<AdminError> for ApiError {
    fn from(error: AdminError) -> Self {
        match error {
            AdminError::Refused(error) => error.into(),
            AdminError::Config(_) => Self::bad_request(error),
            AdminError::Timeout => Code::Timeout
                .error("timed out waiting for the deciding node; see /v1/admin/status")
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
                "waiting for node {id}, which is down; start it, repair its directory, move that \
                 away so that the node refills itself, or run `ringlab node remove {id}` \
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
