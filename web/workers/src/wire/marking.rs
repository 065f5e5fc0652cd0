//! The messages with which a teacher has many links judged.

use serde::{Deserialize, Serialize};

use super::Channel;
use crate::curriculum::attempt::Status;

/// Enough for 125 students with eight solutions each.
pub const LINKS_MAX: usize = 1_000;

pub struct MarkingChannel;

/// A request replaces the one before it. Its replies repeat its number.
impl Channel for MarkingChannel {
    const NAME: &str = "marking";
    /// The pasted text, or `None` to stop.
    type Request = (u32, Option<String>);
    type Reply = (u32, Marking);
}

#[derive(Debug, Serialize, Deserialize)]
pub enum Marking {
    /// Nothing is judged, for this reason.
    Refused(String),
    /// This many rows will follow.
    Started(usize),
    Row(Mark),
}

/// The verdict on one link.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Mark {
    /// The line of the pasted text, counted from 1.
    pub line: usize,
    /// The cells of that row, without their links.
    pub cells: Vec<String>,
    /// The link, if the row has one.
    pub fragment: Option<String>,
    /// The line of another link with the same actions at the same times.
    pub same_as: Option<usize>,
    /// The name in the link.
    pub name: String,
    pub challenge: String,
    /// `None` if the link could not be judged.
    pub status: Option<Status>,
    /// The actions that count, and the budget.
    pub actions: Option<(u32, u32)>,
    pub reason: String,
}
