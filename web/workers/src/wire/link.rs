//! Messages that open and create links. The worker does both, because it holds the action log.

use ringlab_core::time::Instant;
use serde::{Deserialize, Serialize};

use super::Channel;
use super::plan::{Inputs, Question};

pub struct LinkChannel;

impl Channel for LinkChannel {
    const NAME: &str = "link";
    type Request = LinkRequest;
    type Reply = LinkReply;
}

#[derive(Serialize, Deserialize)]
pub enum LinkRequest {
    /// Opens the run that a history entry last showed. A new entry gets that of its URL fragment, or the
    /// default cluster if that is empty.
    Open {
        fragment: String,
        entry: u64,
        /// How the run that is being left was shown, if there is one.
        leaving: Option<Shown>,
        /// The name for a challenge that has none.
        student: String,
        kept: Kept,
    },
    /// Encodes the run of this generation, for the address bar and the tab. Another run gets no reply.
    Save {
        number: u32,
        generation: u32,
        entry: u64,
        shown: Shown,
    },
    /// Encodes a plan, for the address bar. An invalid topology gets no reply.
    EncodePlan(Box<SharedPlan>),
    /// Encodes the run and the plan, for the clipboard.
    Share {
        /// Whether the user asked for their keys to be in the link.
        has_keys: bool,
        shown: Shown,
        plan: Option<Box<SharedPlan>>,
    },
}

/// How the page shows a run.
#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct Shown {
    /// A [`LinkedView`](crate::linked::LinkedView).
    pub view: String,
    pub paused: bool,
}

/// Where a run was found.
#[derive(Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Source {
    Link,
    /// A file, which has no history entry yet.
    File,
    /// The history entry had shown it before.
    Visit,
}

/// What a tab has kept.
#[derive(Serialize, Deserialize)]
pub struct Kept {
    /// The last [`Saved::keys`].
    pub keys: Option<String>,
    /// The last [`Saved::runs`], if the page has just been loaded.
    pub runs: Option<String>,
    /// The time that the run had reached since.
    pub at: Option<Instant>,
    /// The prefix of the plan that the tab still has as it was typed.
    pub plan_prefix: Option<String>,
}

#[derive(Serialize, Deserialize)]
pub enum LinkReply {
    /// The link is valid, and its keys are loading.
    Accepted {
        shown: Shown,
        source: Source,
        /// The link's plan, unless the tab has kept it.
        plan: Option<Box<SharedPlan>>,
        /// The part of the fragment before the run. It is empty without a plan.
        plan_prefix: String,
    },
    /// The timeline that the tab kept is another release's, so only the link was opened.
    TimelineLost,
    /// The link's keys are not loaded, or with `None` are no longer waited for.
    KeysMissing(Option<WantedKeys>),
    /// The link is invalid. `kept` says whether a cluster was already open.
    Rejected {
        reason: String,
        kept: bool,
    },
    Saved(Saved),
    /// What a plan puts before the run in the address bar, or why it does not fit.
    PlanEncoded(Result<String, String>),
    /// The fragment for the clipboard, or why there is none.
    Shared(Result<String, String>),
}

#[derive(Serialize, Deserialize)]
pub struct Saved {
    /// The number of the request.
    pub number: u32,
    pub entry: u64,
    /// The fragment for the address bar, or why the run does not fit in one.
    pub fragment: Result<String, String>,
    /// This run with all its branches, and the runs that were left.
    pub runs: String,
    /// The user's keys: `None` if they have not changed, and an empty string if there are too many to save.
    pub keys: Option<String>,
}

/// The user's keys that a link needs.
#[derive(Clone, PartialEq, Serialize, Deserialize)]
pub struct WantedKeys {
    pub label: String,
    pub keys: u64,
    /// How the tab's keys differ from them, if it has any.
    pub difference: Option<Difference>,
}

/// How some keys differ from those of a link.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Difference {
    /// There are this many instead.
    Count(u64),
    /// There are as many, but they are others.
    Keys,
    /// They are the same, with other request counts or sizes.
    Loads,
    /// Their file has another name, and the link has no fingerprint.
    FileName,
}

/// The plan in a link. Links store it by field and variant name, so a rename breaks them.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct SharedPlan {
    pub inputs: Inputs,
    pub tab: Question,
}
