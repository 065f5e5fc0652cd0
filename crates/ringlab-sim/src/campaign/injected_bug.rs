//! Planted bugs, done to a correct cluster from outside: messages that are swallowed, forged or
//! changed, answers that say something else, a disk that lies. Each stands for a mistake that a
//! node could make, and each checker must catch the one that it is there for.

mod messages;

use std::time::Duration;

use ringlab::ring::NodeId;
use ringlab::store::model::pair::Value;
use ringlab::store::model::version::Siblings;
use ringlab::store::protocol::message::{Event, Message, Outcome, Refusal, RequestId};

use crate::campaign::checker::Check;
use crate::world::interceptor::Interceptor;

pub use crate::world::interceptor::Tampered;

/// A planted bug.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Sabotage {
    /// Acknowledge before the disk has it.
    DiskLies,
    /// Say that one replica is enough.
    CountsOne,
    /// Count one replica twice.
    CountsTwice,
    /// A replica sends on the new version alone, not its whole cell.
    VersionAlone,
    /// A replica does not look at what its writer has read.
    ContextIgnored,
    /// A replica acknowledges a copy that it does not store.
    CopyNotStored,
    /// A coordinator takes a replica's words for others than they were.
    ReplyMisread,
    /// A holder never hands its hints over.
    HintsKept,
    /// A replica confirms a hint that it does not store.
    HintNotStored,
    /// A holder hands over as fast as it can.
    HintStorm,
    /// A node says that it took the last step of a change, and did not.
    StepNotTaken,
    /// A node never takes a step.
    StepsLost,
    /// A node says that it follows another leader, and goes on with the one before.
    LeadNotHeeded,
    /// A coordinator sends a copy to a node, too, that does not own its key, as if by a later layout.
    CopyAstray,
    /// A target confirms a batch that it does not store.
    BatchNotStored,
    /// A node that hears that another one is down wants it removed.
    DownIsRemoved,
    /// An asker takes its digests for others than they are.
    DigestsMisread,
    /// A coordinator now and then refuses, for no reason, a request that it has carried out.
    RefusesAtRandom,
    /// A coordinator returns a value that nobody wrote.
    ValueInvented,
    /// A coordinator returns each of several values with the context of another one.
    ContextsSwapped,
    /// A node sends far more than anyone asked for.
    Floods,
    /// A replica gives a name that it gave before.
    NamesAgain,
    /// A node that is asked whether it has anything else of deleted keys does not look.
    NothingElseSaid,
}

/// Every planted bug, and a checker that must catch it.
pub const CAUGHT_BY: &[(Sabotage, Check)] = &[
    (Sabotage::DiskLies, Check::AcknowledgedIsStored),
    (Sabotage::CountsOne, Check::NoEarlyAnswer),
    (Sabotage::RefusesAtRandom, Check::RefusedIsNotStored),
    (Sabotage::CountsTwice, Check::CountedOnce),
    (Sabotage::VersionAlone, Check::NoLostUpdate),
    (Sabotage::VersionAlone, Check::SetsAreWhole),
    (Sabotage::ContextIgnored, Check::NoFalseSibling),
    (Sabotage::ContextIgnored, Check::NoSiblingExplosion),
    (Sabotage::ContextIgnored, Check::DeletedStaysDeleted),
    (Sabotage::NothingElseSaid, Check::DeletedStaysDeleted),
    (Sabotage::CopyNotStored, Check::RegularReads),
    (Sabotage::CopyNotStored, Check::MonotonicReads),
    (Sabotage::ValueInvented, Check::ToldAsWritten),
    (Sabotage::ContextsSwapped, Check::ToldAsWritten),
    (Sabotage::ReplyMisread, Check::CleanReadsWriteNothing),
    (Sabotage::HintsKept, Check::HintsEnd),
    (Sabotage::HintsKept, Check::EverythingEnds),
    (Sabotage::HintNotStored, Check::HintsAreStored),
    (Sabotage::HintStorm, Check::HintsAreBounded),
    (Sabotage::StepNotTaken, Check::ViewsAgree),
    (Sabotage::StepNotTaken, Check::HeldIsOwned),
    (Sabotage::CopyAstray, Check::HeldIsOwned),
    (Sabotage::StepsLost, Check::OneChangeAtATime),
    (Sabotage::LeadNotHeeded, Check::OneChangeAtATime),
    (Sabotage::BatchNotStored, Check::RegularReads),
    (Sabotage::DownIsRemoved, Check::BeliefsChangeNothing),
    (Sabotage::DigestsMisread, Check::RepairsEnd),
    (Sabotage::RefusesAtRandom, Check::RequestsSucceed),
    (Sabotage::Floods, Check::QueuesAreBounded),
    (Sabotage::NamesAgain, Check::DotsAreUnique),
];

/// Copies of each message that a flood brings.
const FLOOD: usize = 60;
/// When they come: long after the end, so that they only lie there.
const FLOOD_AFTER: Duration = Duration::from_secs(100_000);

impl Sabotage {
    /// Whether a disk says that it has stored what it has not.
    #[must_use]
    pub fn lies_about_disk(self) -> bool {
        self == Self::DiskLies
    }

    /// Whether a name is given again.
    #[must_use]
    pub fn names_again(self) -> bool {
        self == Self::NamesAgain
    }

    /// What a coordinator answers.
    #[must_use]
    pub fn answered(self, number: u64, mut outcome: Outcome) -> Outcome {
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
                    let next = |place: usize| versions[(place + 1) % versions.len()].value.clone();
                    answer.siblings = with_values(&answer.siblings, next);
                }
                Self::RefusesAtRandom if number.is_multiple_of(20) => {
                    return Outcome::Refused(Refusal::Overloaded);
                }
                _ => {}
            }
        }
        outcome
    }

    /// What becomes of a message.
    #[must_use]
    pub fn tamper(self, from: NodeId, to: NodeId, message: Message) -> Tampered {
        if self == Self::Floods {
            return Tampered {
                delivered: Some(message),
                waste: Some((FLOOD, FLOOD_AFTER)),
                ..Tampered::default()
            };
        }
        messages::tamper(self, from, to, message)
    }
}

impl Interceptor for Sabotage {
    fn on_message(&self, from: NodeId, to: NodeId, message: Message) -> Tampered {
        self.tamper(from, to, message)
    }

    fn on_reply(&self, id: RequestId, outcome: Outcome) -> Outcome {
        self.answered(id.number, outcome)
    }

    fn on_event(&self, event: &mut Event) {
        if let Event::Named { dot, .. } = event
            && self.names_again()
        {
            dot.counter = dot.counter.div_ceil(2);
        }
    }

    fn completes_syncs_early(&self) -> bool {
        self.lies_about_disk()
    }
}

/// The same versions with other values.
fn with_values(siblings: &Siblings, value: impl Fn(usize) -> Option<Value>) -> Siblings {
    let mut others = Siblings::default();
    for (place, version) in siblings.versions().iter().enumerate() {
        others.write(version.dot, version.context.clone(), value(place));
    }
    others
}

#[cfg(test)]
mod tests;
