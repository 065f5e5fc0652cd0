//! Notices keys that a topology does not hash, or probably hashes wrongly.

use crate::keyspace::Load;
use crate::placement::topology::{LogField, Topology, Unhashed};
use crate::plan::format::{count, plural};

/// The number of keys from which their type is guessed.
const GUESSES_MAX: u64 = 1_000;

#[derive(Default)]
pub(crate) struct Caveats {
    total: Load,
    absent: Load,
    mismatched: Load,
    /// The type that the last unusual key seemed to have, and the number of such keys.
    suspected: Option<(&'static str, u64)>,
}

impl Caveats {
    /// Counts a row, and returns whether its key is hashed.
    pub(crate) fn check(&mut self, topology: &Topology, key: &[u8], load: Load) -> bool {
        if self.total.keys < GUESSES_MAX
            && let Some(kind) = topology.suspected_type(key)
        {
            self.suspected = Some((kind, self.suspected.map_or(0, |(_, keys)| keys) + load.keys));
        }
        self.total += load;
        match topology.unhashed(key) {
            None => return true,
            Some(Unhashed::Absent) => self.absent += load,
            Some(_) => self.mismatched += load,
        }
        false
    }

    /// Puts the caveats in front of `summary`.
    pub(crate) fn before(&self, topology: &Topology, summary: String) -> String {
        let (hashed, mut sentences) = (topology.hashed(), Vec::new());
        if let Some((kind, keys)) = self.suspected
            && 2 * keys > self.total.keys.min(GUESSES_MAX)
        {
            sentences.push(format!(
                "Warning: these keys look like {kind} values, but are hashed as text; the owners \
                 are wrong unless the column is text, so set the key type."
            ));
        }
        if self.mismatched.keys > 0 {
            let remedy = if hashed.field == LogField::Client {
                "; in a log, choose the column \"client\""
            } else {
                ""
            };
            sentences.push(format!(
                "No owner is known for {} of {}, because the system hashes {}, which they \
                 do not give{remedy}.",
                count(self.mismatched.keys),
                plural(self.total.keys, "key"),
                hashed.description
            ));
        }
        if self.absent.keys > 0 {
            sentences.push(format!(
                "{} of {} lack {}, so the proxy sends them to its servers in turn or at \
                 random; they count for no node.",
                count(self.absent.requests),
                plural(self.total.requests, "request"),
                hashed.description
            ));
        }
        sentences.extend((!summary.is_empty()).then_some(summary));
        sentences.join(" ")
    }
}
