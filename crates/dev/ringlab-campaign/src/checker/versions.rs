//! Checks that every returned version has the value and context that a client wrote, for any R and
//! W (Q4 and Q6), and that a value with a time to live is returned until then and no longer (C9).
//!
//! If a value came with another version's context, the client's next write would supersede data it
//! never saw.

use std::collections::BTreeMap;
use std::time::Duration;

use ringlab_core::internal::protocol::Command;
use ringlab_core::store::model::pair::{Key, Value};
use ringlab_core::store::model::version::{Dot, Siblings, Version};
use ringlab_core::store::{Event, Outcome, Request, RequestId};
use ringlab_core::time::Instant;

use super::{Check, CheckContext, Invariant, Violations};
use ringlab_sim::internal::world::cluster::Observed;

/// How much earlier a value may expire, because the clock and the time to live are both rounded
/// down to milliseconds.
pub(super) const ROUNDING: Duration = Duration::from_millis(2);

pub(super) struct Versions {
    has_exact_clocks: bool,
    /// Every request, and when it was sent.
    requests: BTreeMap<RequestId, (Request, Instant)>,
    /// The request that wrote each version, and when it got its dot.
    writers: BTreeMap<(Key, Dot), (RequestId, Instant)>,
}

impl Invariant for Versions {
    fn observe(
        &mut self,
        observation: &Observed,
        context: &CheckContext<'_>,
        violations: &mut Violations,
    ) {
        match observation {
            Observed::Requested(_, id, request) => {
                self.requests.insert(*id, (request.clone(), context.now()));
            }
            Observed::Event(_, Event::DotAssigned { request: id, dot }) => {
                if let Some((request, _)) = self.requests.get(id) {
                    let key = request.command().key().clone();
                    self.writers.insert((key, *dot), (*id, context.now()));
                }
            }
            Observed::Replied(_, id, Outcome::Values(answer) | Outcome::Stored(answer)) => {
                let Some((request, sent_at)) = self.requests.get(id) else {
                    return;
                };
                let key = request.command().key();
                let versions = answer.siblings.versions().iter();
                for version in versions.filter(|version| version.dot.actor != Dot::PRELOADED.actor)
                {
                    if let Some(reason) =
                        self.find_violation(key, version, &answer.siblings, *sent_at, context)
                    {
                        let message = format!("{key:?}: {id:?} returned {version:?}, {reason}");
                        violations.report(Check::ToldAsWritten, context.now(), message);
                    }
                }
            }
            _ => {}
        }
    }
}

impl Versions {
    pub(super) const fn new(has_exact_clocks: bool) -> Self {
        Self {
            has_exact_clocks,
            requests: BTreeMap::new(),
            writers: BTreeMap::new(),
        }
    }

    /// Checks a version of `record`, the reply to a request that was sent at `read_at`.
    fn find_violation(
        &self,
        key: &Key,
        version: &Version,
        record: &Siblings,
        read_at: Instant,
        run: &CheckContext<'_>,
    ) -> Option<&'static str> {
        let Some((writer, written_at)) = self.writers.get(&(key.clone(), version.dot)) else {
            return Some("which was never written");
        };
        let (write, sent_at) = &self.requests[writer];
        let (context, value) = match write.command() {
            Command::Put { context, value, .. } => (context, Some(value)),
            Command::Delete { context, .. } => (context, None),
            Command::Get { .. } => return Some("which was never written"),
        };
        let history = run.oracle.history(key)?;
        let returned = version.value.as_ref();
        match (write.ttl().filter(|_| value.is_some()), returned) {
            (None, _) if returned == value => {}
            // An increment repeats its counter's deadline.
            (None, None) if let Some(deadline) = value.and_then(Value::expires_at) => {
                if run.cluster.unix_time() < Duration::from_millis(deadline) {
                    return Some("which has expired early");
                }
            }
            (Some(_), None) if history.is_ended_renewal(version.dot, record) => {}
            (Some(ttl), None) => {
                if self.has_exact_clocks && run.now() + ROUNDING < *sent_at + ttl {
                    return Some("which has expired early");
                }
            }
            (Some(ttl), Some(found)) if Some(found.bytes()) == value.map(Value::bytes) => {
                if self.has_exact_clocks && read_at >= *written_at + ttl {
                    return Some("which should have expired");
                }
            }
            _ => return Some("which was written with a different value"),
        }
        // Under last-writer-wins, a version's context also covers the versions it dropped. That of a
        // replacing write is not the client's.
        let covers_more = run.chosen.may_drop_writes() || write.is_replacing();
        // A context may be truncated, but never covers more than its writer had read and the
        // renewals of that.
        (!covers_more && !context.covers(&version.context) && !history.ends_renewal(version.dot))
            .then_some("whose context exceeds its writer's")
    }
}
