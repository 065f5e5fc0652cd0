//! Messages about the user's files.

use ringlab_sim::internal::dataset::reader::{Options, Report};
use ringlab_sim::internal::engine::protocol::KeySource;
use serde::{Deserialize, Serialize};

use super::Channel;

/// The file name that pasted keys get.
pub const PASTED: &str = "Pasted text";

/// Returns the name and the number of keys of a source that only the user has.
pub fn own_keys(source: &KeySource) -> Option<(&str, u64)> {
    match source {
        KeySource::Own {
            label,
            keys: keys @ 1..,
        } if ![KeySource::small_sample(), KeySource::words()].contains(source) => {
            Some((label, *keys))
        }
        _ => None,
    }
}

pub struct KeysChannel;

impl Channel for KeysChannel {
    const NAME: &str = "keys";
    type Request = KeysRequest;
    type Reply = Option<Reading>;
}

/// Asks whether the text of a dropped file is a topology.
pub struct DropChannel;

impl Channel for DropChannel {
    const NAME: &str = "drop";
    type Request = String;
    /// The same text, if it is a topology.
    type Reply = Option<String>;
}

#[derive(Serialize, Deserialize)]
pub enum KeysRequest {
    /// Asks how the file was read.
    Describe,
    /// Loads the file again.
    Reread(Options),
}

/// How a file was read, whether or not it loaded.
#[derive(Clone, PartialEq, Serialize, Deserialize)]
pub struct Reading {
    pub label: String,
    pub options: Options,
    pub report: Report,
    /// The ways to read a file that did not load.
    pub remedies: Vec<Remedy>,
}

/// A way to read an ambiguous file.
#[derive(Clone, PartialEq, Serialize, Deserialize)]
pub struct Remedy {
    pub label: String,
    /// The first keys that it gives.
    pub first_rows: String,
    pub options: Options,
}
