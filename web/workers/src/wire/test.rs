//! The messages of the Test tab. The first application owns the run and the selection. The second draws the
//! tab, and fetches the test's history from the worker.

use ringlab_core::ring::NodeId;
use ringlab_core::time::Instant;
use ringlab_sim::internal::lab::protocol::{BranchId, Sequence, TestHistory};
use serde::{Deserialize, Serialize};

use super::Channel;

/// The id of the element in which the second application draws the tab.
pub const HOST_ID: &str = "test-tab";

pub struct TestChannel;

impl Channel for TestChannel {
    const NAME: &str = "test";
    /// An operation whose messages are wanted, or `None` for the history.
    type Request = Option<u32>;
    type Reply = TestReply;
}

#[derive(Debug, Serialize, Deserialize)]
pub enum TestReply {
    History(TestHistory),
    Sequence(u32, Option<Sequence>),
}

/// What the first application tells the tab.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct TestState {
    /// The run's generation and branch.
    pub run: (u32, BranchId),
    /// Changes with that branch's history.
    pub revision: u32,
    pub now: Instant,
    /// The request that the user has selected.
    pub chosen: Option<u32>,
    /// The last instant of the shown request, if the cluster has changed since.
    pub outdated_after: Option<Instant>,
    pub names: Vec<(NodeId, String)>,
}

/// What the tab asks of the first application.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub enum TestCommand {
    /// The user has selected this request.
    Choose(u32),
    /// The tab shows this request, so the ring should play it.
    Show(u32),
    Seek(Instant),
}
