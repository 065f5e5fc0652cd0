//! What the client was told, and the promises that follow from it. Each put stores its index in the
//! history.

use super::Call::{self, Delete, Expire, Get, Put, PutToOne, Touch, Watch};

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) enum Told {
    /// The call succeeded, with the values that it read, renewed or wrote.
    Done(Vec<usize>),
    MayBeStored,
    NoEffect,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct History(pub(super) Vec<(Call, Told)>);

impl History {
    pub(super) fn successes(&self) -> usize {
        let calls = self.0.iter();
        calls
            .filter(|(_, told)| matches!(told, Told::Done(_)))
            .count()
    }

    /// Checks that `values` has the last acknowledged put or a later one.
    pub(super) fn keeps_acknowledged(&self, values: &[usize]) -> bool {
        let Some((last, _)) = self.done(&[Put, PutToOne]).last() else {
            return true;
        };
        let may_end_it = |(call, told): &(Call, Told)| {
            *told != Told::NoEffect && (*call == Delete || (*call, last) == (Expire, 0))
        };
        values.iter().any(|&value| value >= last) || self.0[last..].iter().any(may_end_it)
    }

    /// Checks that `values` are those of the last acknowledged put or touch, as far as the writes that
    /// failed before it are concerned.
    pub(super) fn excludes_failed(&self, values: &[usize]) -> bool {
        let Some((last, stored)) = self.done(&[Put, Touch]).last() else {
            return true;
        };
        let has_surfaced = |(index, entry): (usize, &(Call, Told))| match entry {
            (Put, Told::MayBeStored) => values.contains(&index) && !stored.contains(&index),
            (Delete, Told::MayBeStored) => values.is_empty(),
            _ => false,
        };
        !self.0[..last].iter().enumerate().any(has_surfaced)
    }

    pub(super) fn keeps_expiry(&self) -> bool {
        let mut since = self.done(&[Get]).skip_while(|(_, found)| !found.is_empty());
        since.all(|(_, found)| !found.contains(&0))
    }

    /// No script has a put after a delete, so a missing key is the latest state.
    pub(super) fn is_watch_monotonic(&self) -> bool {
        let latest = |found: &[usize]| found.iter().copied().max().unwrap_or(usize::MAX);
        self.done(&[Watch])
            .map(|(_, found)| latest(found))
            .is_sorted()
    }

    fn done(&self, kinds: &[Call]) -> impl Iterator<Item = (usize, &[usize])> {
        let calls = self.0.iter().enumerate();
        calls.filter_map(|(index, (call, told))| match told {
            Told::Done(values) if kinds.contains(call) => Some((index, &values[..])),
            _ => None,
        })
    }
}
