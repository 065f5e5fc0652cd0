//! Memory, balance and monotonicity, which are identical in every run on a 64-bit machine.

use super::contender::Contender;
use super::measures::{Shares, misplaced, relocated, shares};
use super::subject::{Change, Subject, resizing};

/// Fractions of the nodes that are removed and then restored.
pub(super) const REMOVED_FRACTIONS: [f64; 3] = [0.1, 0.3, 0.5];
/// Number of keys tracked across membership changes.
const TRACKED_KEYS: usize = 100_000;

/// Deterministic results for one placement at one node count.
#[derive(Clone, Debug, PartialEq)]
pub(super) struct ExactResults {
    pub(super) contender: Contender,
    pub(super) nodes: usize,
    /// Retained heap bytes, including node names.
    pub(super) bytes: i64,
    pub(super) balance: Shares,
    /// Balance after a series of membership changes.
    pub(super) resized: Shares,
    /// For each of [`REMOVED_FRACTIONS`], the fraction of keys that moved between surviving nodes.
    pub(super) leaving: [f64; 3],
    /// The fraction of keys that moved between surviving nodes when the others were restored.
    pub(super) returning: [f64; 3],
    /// The fraction of keys that did not return to their original owner.
    pub(super) relocated: [f64; 3],
}

/// Measures one placement. Movement is tracked for the first [`TRACKED_KEYS`] keys.
pub(super) fn measure(contender: Contender, nodes: usize, keys: &[&str]) -> ExactResults {
    let subject = Subject::new(contender, nodes);
    let bytes = subject.bytes;
    let owners = subject.owners(keys);
    let balance = shares(&owners, nodes);

    let tracked = &keys[..keys.len().min(TRACKED_KEYS)];
    // Taking a prefix is valid even for bounded loads, where an owner depends only on earlier keys.
    let original = &owners[..tracked.len()];
    let [mut leaving, mut returning, mut not_restored] = [[0.0; 3]; 3];
    for (case, fraction) in REMOVED_FRACTIONS.into_iter().enumerate() {
        // Start afresh each time, because some placements depend on their history.
        let mut subject = Subject::new(contender, nodes);
        let removed = (fraction * nodes as f64) as usize;
        let staying = nodes - removed;
        let remove = |index: usize| Change::Remove(index);
        subject.change(&(staying..nodes).rev().map(remove).collect::<Vec<_>>());
        let without = subject.owners(tracked);
        leaving[case] = misplaced(original, &without, staying);
        subject.change(&(staying..nodes).map(Change::Add).collect::<Vec<_>>());
        let restored = subject.owners(tracked);
        returning[case] = misplaced(&without, &restored, staying);
        not_restored[case] = relocated(original, &restored);
    }

    let mut subject = Subject::new(contender, nodes);
    subject.change(&resizing(contender, nodes));
    let resized = shares(&subject.owners(keys), subject.nodes());
    ExactResults {
        contender,
        nodes,
        bytes,
        balance,
        resized,
        leaving,
        returning,
        relocated: not_restored,
    }
}
