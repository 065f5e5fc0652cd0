//! Messages that open and create links. The worker does both, because it holds the action log.

use serde::{Deserialize, Serialize};

use super::Channel;

pub(crate) struct LinkChannel;

impl Channel for LinkChannel {
    const NAME: &str = "link";
    type Request = LinkRequest;
    type Reply = LinkReply;
}

#[derive(Serialize, Deserialize)]
pub(crate) enum LinkRequest {
    /// Opens a URL fragment, or the default cluster if it is empty.
    Open(String),
    /// Encodes the run so far.
    Encode {
        view: String,
        paused: bool,
        to_copy: bool,
    },
}

#[derive(Serialize, Deserialize)]
pub(crate) enum LinkReply {
    /// The link is valid, and its keys are loading.
    Accepted { view: String, paused: bool },
    /// The link needs a key file that is not loaded, so the sample stands in for it.
    KeysMissing { label: String, keys: u64 },
    /// The link is invalid. `kept` says whether a cluster was already open.
    Rejected { reason: String, kept: bool },
    /// The fragment, or why the run does not fit in one.
    Encoded {
        fragment: Result<String, String>,
        to_copy: bool,
    },
}
