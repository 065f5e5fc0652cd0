//! Runs operations that fit in one request, and repeats those of them that had no effect.

use ringlab_core::kv::{Code, Error, Operation, Outcome, Result};

use super::attempts::Attempts;
use super::sender::Sender;
use super::slots::Lane;
use crate::exchange;

/// Returns the last result of each operation.
pub(super) async fn run(sender: &Sender, operations: &[Operation]) -> Vec<Result<Outcome>> {
    let results = operations.iter().map(|_| None).collect();
    let mut batch = Batch {
        operations,
        results,
    };
    let mut pending = Vec::from_iter(0..operations.len());
    loop {
        batch.send_with_retries(sender, pending.clone()).await;
        let deferred = batch.repeatable(&pending, |index| batch.is_deferred(index));
        if deferred.is_empty() || deferred.len() == pending.len() {
            return batch.results.into_iter().flatten().collect();
        }
        pending = deferred;
    }
}

struct Batch<'a> {
    operations: &'a [Operation],
    /// The latest result of each operation that has been tried.
    results: Vec<Option<Result<Outcome>>>,
}

impl Batch<'_> {
    async fn send_with_retries(&mut self, sender: &Sender, mut pending: Vec<usize>) {
        let (_slot, mut attempts) = match sender.begin(Lane::of(self.operations)).await {
            Ok(begun) => begun,
            Err(error) => return self.record(&pending, Err(error)),
        };
        loop {
            let results = self.send(&mut attempts, &pending).await;
            self.record(&pending, results);
            let Some(failure) = pending
                .iter()
                .find_map(|&index| self.transient_error(index))
            else {
                return;
            };
            // A deferred get has to come along, or a later write of its key would run without it.
            let is_wanted =
                |index| self.is_deferred(index) || self.transient_error(index).is_some();
            pending = self.repeatable(&pending, is_wanted);
            if !attempts.advance(failure, !pending.is_empty()).await {
                return;
            }
        }
    }

    async fn send(
        &self,
        attempts: &mut Attempts<'_>,
        indexes: &[usize],
    ) -> Result<Vec<Result<Outcome>>> {
        let operations = Vec::from_iter(indexes.iter().map(|&index| &self.operations[index]));
        match operations[..] {
            // In base64, the largest values would exceed a proxy's limit.
            [only] => Ok(vec![attempts.send(&exchange::operation(only)).await]),
            _ => attempts.send(&exchange::batch(&operations)).await,
        }
    }

    fn record(&mut self, indexes: &[usize], results: Result<Vec<Result<Outcome>>>) {
        let results = results.unwrap_or_else(|error| {
            let may_be_stored =
                |index: usize| error.may_be_stored() && self.operations[index].is_write();
            let fail = |&index| Err(error.clone().with_may_be_stored(may_be_stored(index)));
            indexes.iter().map(fail).collect()
        });
        for (&index, result) in indexes.iter().zip(results) {
            self.results[index] = Some(result);
        }
    }

    fn repeatable(&self, sent: &[usize], is_wanted: impl Fn(usize) -> bool) -> Vec<usize> {
        let had_no_effect = |index| {
            self.error(index)
                .is_some_and(|error| !error.may_be_stored())
        };
        exchange::repeatable(
            sent,
            |index| self.operations[index].key(),
            had_no_effect,
            is_wanted,
        )
    }

    /// Returns whether the server has put off a get because its response was full. It then also skips the
    /// later operations on that key.
    fn is_deferred(&self, index: usize) -> bool {
        !self.operations[index].is_write()
            && self
                .error(index)
                .is_some_and(|error| error.code() == Code::TooLarge)
    }

    fn transient_error(&self, index: usize) -> Option<&Error> {
        self.error(index).filter(|error| error.is_transient())
    }

    fn error(&self, index: usize) -> Option<&Error> {
        self.results[index].as_ref()?.as_ref().err()
    }
}
