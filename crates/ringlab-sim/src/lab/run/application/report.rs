//! Summarizes the operations on one key for the dashboard.

use super::Application;
use super::encoding::encode_error;
use super::history::{KeyHistory, Success};
use crate::lab::protocol::{LostUpdate, OperationSummary, TestReport, TestedKey};
use crate::lab::run::content::content;
use crate::lab::run::labels::shorten_to;

const KEYS_MAX: usize = 100;
const OPERATIONS_SHOWN: usize = 100;
const LOST_UPDATES_MAX: usize = 3;
const CHARS_MAX: usize = 80;

impl Application {
    /// Describes the `watched` operation, or else the failing or the latest one. Returns `None` if
    /// no application has run.
    pub(crate) fn report(&self, watched: Option<u32>) -> Option<TestReport> {
        let latest = self.history.latest();
        let failing = self.failure.as_ref().and_then(|failure| failure.operation);
        let mut candidates = [watched, failing, Some(latest)].into_iter().flatten();
        let mut report = TestReport {
            failure: self.failure.clone(),
            has_diverged: self.has_diverged,
            ..TestReport::default()
        };
        let Some(selected) = candidates.find(|number| (1..=latest).contains(number)) else {
            return self.failure.is_some().then_some(report);
        };
        let key = self.history.key_of(selected);
        let position = key.operations.partition_point(|&number| number < selected);
        let last_start = key.operations.len().saturating_sub(OPERATIONS_SHOWN);
        let start = position
            .saturating_sub(OPERATIONS_SHOWN / 2)
            .min(last_start);
        let shown = key.operations[start..].iter().take(OPERATIONS_SHOWN);

        report.selected = selected;
        report.keys = self.tested_keys(selected);
        report.operations = shown.map(|&number| self.summary(number)).collect();
        report.total_operations = key.operations.len() as u32;
        let overwrites = key
            .overwrites
            .iter()
            .filter_map(|&number| self.lost_update(number));
        report.lost_updates = overwrites.take(LOST_UPDATES_MAX).collect();
        let tracer = self.tracers.iter().find(|(number, _)| *number == selected);
        report.sequence = tracer.and_then(|(_, tracer)| tracer.sequence().cloned());
        Some(report)
    }

    fn tested_keys(&self, selected: u32) -> Vec<TestedKey> {
        let current = &self.history.entry(selected).operation().key[..];
        let others = |has_lost_update| {
            self.history.keys().filter(move |&(key, history)| {
                key != current && history.overwrites.is_empty() != has_lost_update
            })
        };
        let describe = |(key, history): (&[u8], &KeyHistory)| TestedKey {
            label: shorten_to(key, CHARS_MAX),
            latest: history.operations.last().copied().unwrap_or_default(),
            has_lost_update: !history.overwrites.is_empty(),
        };
        let first = [(current, self.history.key_of(selected))];
        let keys = first.into_iter().chain(others(true)).chain(others(false));
        keys.take(KEYS_MAX).map(describe).collect()
    }

    fn lost_update(&self, write: u32) -> Option<LostUpdate> {
        let entry = self.history.entry(write);
        Some(LostUpdate {
            read: self.summary(entry.last_read?),
            lost: self.summary(*entry.lost.first()?),
            write: self.summary(write),
        })
    }

    fn summary(&self, number: u32) -> OperationSummary {
        let entry = self.history.entry(number);
        let operation = entry.operation();
        let read = entry.record().filter(|_| !operation.op.is_write());
        let found = read
            .iter()
            .flat_map(|record| record.versions())
            .filter_map(|version| {
                let (_, bytes) = content(version.value.as_ref()?);
                let writer = self.history.key_of(number).writer_of(version.dot);
                Some((shorten_to(bytes, CHARS_MAX), writer))
            });
        OperationSummary {
            number,
            client: entry.call.client.clone(),
            kind: operation.op,
            value: shorten_to(&operation.value, CHARS_MAX),
            is_conditional: operation.is_conditional(),
            has_context: operation.context.is_some(),
            sent: entry.sent,
            ended: entry.ended,
            disconnect: entry.ended.and(entry.call.transit.disconnect),
            is_finished: entry.outcome.is_some(),
            error: entry
                .outcome
                .as_ref()
                .and_then(|outcome| outcome.as_ref().err().map(encode_error)),
            found: found.collect(),
            listed: match &entry.outcome {
                Some(Ok(Success::Page(keys, _))) => keys.len() as u32,
                _ => 0,
            },
            replaced: entry.replaced.clone(),
            lost: entry.lost.clone(),
        }
    }
}
