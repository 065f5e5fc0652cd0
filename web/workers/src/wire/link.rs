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
    /// Opens a URL fragment, or the default cluster if it is empty. The run continues to `at`.
    Open {
        fragment: String,
        at: Option<Instant>,
        /// The view of the run that is being left, if there is one.
        leaving: Option<String>,
        /// The name for a challenge that has none.
        student: String,
        /// The last [`LinkReply::Keep`], if the tab returns to a run of its own.
        kept_keys: Option<String>,
    },
    /// Encodes the run so far, for the address bar.
    Encode { view: String, paused: bool },
    /// Encodes the run and the plan, for the clipboard.
    Share {
        /// Whether the user asked for their keys to be in the link.
        has_keys: bool,
        view: String,
        paused: bool,
        plan: Option<Box<SharedPlan>>,
    },
}

#[derive(Serialize, Deserialize)]
pub enum LinkReply {
    /// The link is valid, and its keys are loading.
    Accepted {
        view: String,
        paused: bool,
        plan: Option<Box<SharedPlan>>,
    },
    /// The link needs a key file that is not loaded, so the sample stands in for it.
    KeysMissing { label: String, keys: u64 },
    /// The link is invalid. `kept` says whether a cluster was already open.
    Rejected { reason: String, kept: bool },
    /// The user's keys, for the tab to keep across a reload. Empty if they are too many.
    Keep(String),
    /// The fragment for the address bar, or why the run does not fit in one.
    Encoded(Result<String, String>),
    /// The fragment for the clipboard, or why there is none.
    Shared(Result<String, String>),
}

/// The plan in a link. Links store it by field and variant name, so a rename breaks them.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct SharedPlan {
    pub inputs: Inputs,
    pub tab: Question,
}
