//! The text that a scenario prints for a refused request or membership change.
//!
//! Users' scenario files hold this text as expected output, so it keeps its released wording while
//! the errors' own messages may change.

use ringlab_core::internal::protocol::ChangeError;
use ringlab_core::store::Refusal;

pub(super) fn describe_request(refusal: Refusal) -> String {
    match refusal {
        Refusal::NotInCluster => "this node is not in the cluster".into(),
        Refusal::Overloaded => "too many requests".into(),
        Refusal::TooFewReplicasUp => "too few replicas are up".into(),
        Refusal::RepeatedId => "this request is in flight".into(),
        Refusal::ValueTooLarge { bytes, limit } | Refusal::SiblingsTooLarge { bytes, limit } => {
            format!("{bytes} bytes; at most {limit} can be")
        }
        Refusal::TooManySiblings { siblings, limit } => {
            format!("{siblings} siblings; at most {limit} can be")
        }
        _ => refusal.to_string(),
    }
}

pub(super) fn describe_change(error: &ChangeError) -> String {
    match error {
        ChangeError::Ring(_) | ChangeError::Sizes(_) | ChangeError::Setting(_) => error.to_string(),
        ChangeError::LastStorageNode(name) => {
            format!("{name} holds all data: the last storage node stays")
        }
        ChangeError::UnderWay { version } => {
            format!("the change to layout {version} is under way; one at a time")
        }
        ChangeError::Nothing => "the change changes nothing".into(),
        ChangeError::NotInCluster => {
            "the node that was asked, or the one that decides, is not in the cluster".into()
        }
        ChangeError::Committed { version } => {
            format!(
                "the change to layout {version} is committed: reads may go by it, so it goes on"
            )
        }
        ChangeError::NothingUnderWay => "no change is under way".into(),
        ChangeError::WasRemoved(id) => {
            format!("node {} was removed: it comes back under another id", id.0)
        }
        ChangeError::DecidedElsewhere => {
            "the node that was asked knows of another layout than who should decide: ask again"
                .into()
        }
        ChangeError::Behind { version, known_by } => format!(
            "node {} is in a change to layout {version} that the node that decides does not know: \
             let it lead on",
            known_by.0
        ),
        ChangeError::Unheard(id) => format!(
            "node {} has not told what it knows: ask again when it runs, or name it lost if it is \
             gone for good",
            id.0
        ),
        ChangeError::AnotherWaits => {
            "another request is waiting for every node to report its layout: ask again".into()
        }
        ChangeError::TakenBack => "the request was cancelled, or another one goes first".into(),
    }
}
