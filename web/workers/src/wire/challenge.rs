//! Asks the worker for its verdict on the current run.

use super::Channel;
use crate::curriculum::attempt::{Attempt, Verdict};

pub struct ChallengeChannel;

/// Each message has the number of the run that the page shows.
impl Channel for ChallengeChannel {
    const NAME: &str = "challenge";
    type Request = (u32, Attempt);
    /// A solution comes with its link's fragment.
    type Reply = (u32, Verdict, Option<String>);
}
