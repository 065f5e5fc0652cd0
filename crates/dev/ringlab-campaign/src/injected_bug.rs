//! Deliberate bugs that prove the checkers can fail.
//!
//! Each bug imitates a faulty node by tampering with the messages, replies, events or disk timing
//! of a correct one. [`CAUGHT_BY`] lists the checks that must detect it.

mod messages;

use std::time::Duration;

use ringlab_core::internal::protocol::Message;
use ringlab_core::ring::NodeId;
use ringlab_core::store::model::pair::Value;
use ringlab_core::store::model::version::Siblings;
use ringlab_core::store::{Event, Outcome, Refusal, RequestId};

use crate::checker::Check;
use ringlab_sim::internal::world::cluster::{Cluster, Interceptor};

pub use ringlab_sim::internal::world::cluster::Tampered;

/// A bug that tests can inject into a cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum InjectedBug {
    /// A replica acknowledges a write before it is durable.
    DiskLies,
    /// A coordinator reports success with only one replica.
    CountsOne,
    /// A coordinator counts one replica twice.
    CountsTwice,
    /// A new version is replicated without its siblings.
    VersionAlone,
    /// A replica ignores the causal context of a write.
    ContextIgnored,
    /// A replica acknowledges a copy that it does not store.
    CopyNotStored,
    /// A coordinator treats read replies as empty.
    ReplyMisread,
    /// A fallback never delivers its hints.
    HintsKept,
    /// A replica confirms a hint that it does not store.
    HintNotStored,
    /// A fallback delivers hints without a rate limit.
    HintStorm,
    /// A node acknowledges the last step of a membership change without taking it.
    StepNotTaken,
    /// A node never takes a step of a membership change.
    StepsLost,
    /// A node acknowledges a new leader but keeps following the old one.
    LeadNotHeeded,
    /// A coordinator also sends a copy to a non-owner, labelled with a later layout version, and no
    /// node polls the members.
    CopyAstray,
    /// A transfer target confirms a batch that it does not store.
    BatchNotStored,
    /// A node requests the removal of any peer that is reported down.
    DownIsRemoved,
    /// Merkle digests are corrupted during anti-entropy.
    DigestsMisread,
    /// A coordinator reports one successful request in 20 as refused.
    RefusesAtRandom,
    /// A coordinator returns a value that was never written.
    ValueInvented,
    /// A coordinator pairs each sibling's value with another sibling's context.
    ContextsSwapped,
    /// A node floods the event queue.
    Floods,
    /// A replica reuses dots.
    NamesAgain,
    /// A node agrees to purge tombstones without checking for other versions of their keys.
    NothingElseSaid,
    /// A listing takes the index of one replica for those of all.
    OneIndexListed,
}

/// Pairs each injected bug with the checks that must catch it.
pub const CAUGHT_BY: &[(InjectedBug, Check)] = &[
    (InjectedBug::DiskLies, Check::AcknowledgedIsStored),
    (InjectedBug::CountsOne, Check::NoEarlyAnswer),
    (InjectedBug::RefusesAtRandom, Check::RefusedIsNotStored),
    (InjectedBug::CountsTwice, Check::CountedOnce),
    (InjectedBug::VersionAlone, Check::NoLostUpdate),
    (InjectedBug::VersionAlone, Check::SetsAreWhole),
    (InjectedBug::ContextIgnored, Check::NoFalseSibling),
    (InjectedBug::ContextIgnored, Check::NoSiblingExplosion),
    (InjectedBug::ContextIgnored, Check::DeletedStaysDeleted),
    (InjectedBug::NothingElseSaid, Check::DeletedStaysDeleted),
    (InjectedBug::CopyNotStored, Check::RegularReads),
    (InjectedBug::CopyNotStored, Check::MonotonicReads),
    (InjectedBug::ValueInvented, Check::ToldAsWritten),
    (InjectedBug::ContextsSwapped, Check::ToldAsWritten),
    (InjectedBug::ReplyMisread, Check::CleanReadsWriteNothing),
    (InjectedBug::HintsKept, Check::HintsEnd),
    (InjectedBug::HintsKept, Check::EverythingEnds),
    (InjectedBug::HintNotStored, Check::HintsAreStored),
    (InjectedBug::HintStorm, Check::HintsAreBounded),
    (InjectedBug::StepNotTaken, Check::ViewsAgree),
    (InjectedBug::StepNotTaken, Check::HeldIsOwned),
    (InjectedBug::CopyAstray, Check::HeldIsOwned),
    (InjectedBug::OneIndexListed, Check::HeldIsOwned),
    (InjectedBug::StepsLost, Check::OneChangeAtATime),
    (InjectedBug::LeadNotHeeded, Check::OneChangeAtATime),
    (InjectedBug::BatchNotStored, Check::RegularReads),
    (InjectedBug::DownIsRemoved, Check::BeliefsChangeNothing),
    (InjectedBug::DigestsMisread, Check::RepairsEnd),
    (InjectedBug::RefusesAtRandom, Check::RequestsSucceed),
    (InjectedBug::Floods, Check::QueuesAreBounded),
    (InjectedBug::NamesAgain, Check::DotsAreUnique),
];

/// Filler events scheduled per message during a flood.
const FLOOD_EVENTS: usize = 60;
/// The delay of filler events, long enough that they stay queued until the run ends.
const FLOOD_DELAY: Duration = Duration::from_secs(100_000);

impl InjectedBug {
    /// Applies the bug to a message between nodes.
    #[must_use]
    pub fn tamper(self, from: NodeId, to: NodeId, message: Message) -> Tampered {
        if self == Self::Floods {
            return Tampered {
                delivered: Some(message),
                waste: Some((FLOOD_EVENTS, FLOOD_DELAY)),
                ..Tampered::default()
            };
        }
        messages::tamper(self, from, to, message)
    }
}

impl Interceptor for InjectedBug {
    fn on_message(&self, _: &Cluster, from: NodeId, to: NodeId, message: Message) -> Tampered {
        self.tamper(from, to, message)
    }

    fn on_reply(&self, id: RequestId, mut outcome: Outcome) -> Outcome {
        if let Outcome::Stored(answer) | Outcome::Values(answer) = &mut outcome {
            match self {
                Self::CountsOne => {
                    answer.replicas.truncate(1);
                    answer.fallbacks.clear();
                }
                Self::CountsTwice => answer
                    .replicas
                    .extend_from_within(..1.min(answer.replicas.len())),
                Self::ValueInvented => {
                    let invented = Value::new(b"invented").ok();
                    answer.siblings = with_values(&answer.siblings, |_| invented.clone());
                }
                Self::ContextsSwapped => {
                    let versions = answer.siblings.versions();
                    let next = |index: usize| versions[(index + 1) % versions.len()].value.clone();
                    answer.siblings = with_values(&answer.siblings, next);
                }
                Self::RefusesAtRandom if id.number.is_multiple_of(20) => {
                    return Outcome::Refused(Refusal::Overloaded);
                }
                _ => {}
            }
        }
        outcome
    }

    fn on_event(&self, event: &mut Event) {
        if let Event::DotAssigned { dot, .. } = event
            && *self == Self::NamesAgain
        {
            dot.counter = dot.counter.div_ceil(2);
        }
    }

    fn lists_from_one_replica(&self) -> bool {
        *self == Self::OneIndexListed
    }

    fn completes_syncs_early(&self) -> bool {
        *self == Self::DiskLies
    }
}

/// Copies `siblings`, replacing the value at each index.
fn with_values(siblings: &Siblings, value: impl Fn(usize) -> Option<Value>) -> Siblings {
    let mut altered = Siblings::default();
    for (index, version) in siblings.versions().iter().enumerate() {
        altered.write(version.dot, version.context.clone(), value(index));
    }
    altered
}

#[cfg(test)]
mod tests;
