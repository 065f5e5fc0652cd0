//! Summarizes the operations on a few keys for the dashboard.

use ringlab_core::internal::sorted;
use ringlab_core::time::Instant;

use super::Application;
use super::encoding::encode_error;
use super::history::{KeyHistory, Success};
use crate::engine::Engine;
use crate::lab::protocol::{
    LostUpdate, Operation, OperationKind, OperationSummary, TestReport, TestedKey, Watch,
    WriteCondition,
};
use crate::lab::run::content::content;
use crate::lab::run::labels::shorten_to;

const KEYS_MAX: usize = 100;
const OPERATIONS_SHOWN: usize = 100;
const LOST_UPDATES_MAX: usize = 3;
const CHARS_MAX: usize = 80;

impl Application {
    /// Describes the watched operation, or else the failing or the latest one. Returns `None` if no
    /// application has run.
    pub(crate) fn report(&self, watch: &Watch, engine: &Engine) -> Option<TestReport> {
        let latest = self.history.latest();
        let exists = |number: &u32| (1..=latest).contains(number);
        let failing = self.failure.as_ref().and_then(|failure| failure.operation);
        let candidates = [watch.operation, failing, Some(latest)];
        let mut report = TestReport {
            failure: self.failure.clone(),
            has_diverged: self.has_diverged,
            ..TestReport::default()
        };
        let Some(selected) = candidates.into_iter().flatten().find(exists) else {
            return self.failure.is_some().then_some(report);
        };
        let followed: Vec<u32> = watch.followed.iter().copied().filter(exists).collect();
        let numbers = |of: fn(&KeyHistory) -> &[u32]| {
            let keys = followed.iter().chain([&selected]);
            let mut numbers: Vec<u32> = keys
                .flat_map(|&number| of(self.history.key_of(number)))
                .copied()
                .collect();
            sorted::sort(&mut numbers);
            numbers.dedup();
            numbers
        };
        let operations = numbers(|key| &key.operations);
        let position = operations.partition_point(|&number| number < selected);
        let last_start = operations.len().saturating_sub(OPERATIONS_SHOWN);
        let start = position
            .saturating_sub(OPERATIONS_SHOWN / 2)
            .min(last_start);
        let shown = operations[start..].iter().take(OPERATIONS_SHOWN);

        report.selected = selected;
        report.keys = self.tested_keys(selected, &followed);
        report.operations = shown.map(|&number| self.summary(number, engine)).collect();
        report.total_operations = operations.len() as u32;
        let overwrites = numbers(|key| &key.overwrites).into_iter();
        let lost_updates = overwrites.filter_map(|number| self.lost_update(number, engine));
        report.lost_updates = lost_updates.take(LOST_UPDATES_MAX).collect();
        let tracer = self.tracers.iter().find(|(number, _)| *number == selected);
        report.sequence = tracer.and_then(|(_, tracer)| tracer.sequence().cloned());
        Some(report)
    }

    fn tested_keys(&self, selected: u32, followed: &[u32]) -> Vec<TestedKey> {
        let key_of = |number: u32| &self.history.entry(number).operation().key[..];
        let followed_by = |key| followed.iter().copied().find(|&one| key_of(one) == key);
        let rank = |key: &[u8], history: &KeyHistory| match key {
            _ if key == key_of(selected) => 0,
            _ if followed.iter().any(|&one| key_of(one) == key) => 1,
            _ if !history.overwrites.is_empty() => 2,
            _ => 3,
        };
        let ranked = (0..=3).flat_map(|wanted| {
            let keys = self.history.keys();
            keys.filter(move |&(key, history)| rank(key, history) == wanted)
        });
        let keys = ranked.take(KEYS_MAX).map(|(key, history)| TestedKey {
            label: shorten_to(key, CHARS_MAX),
            latest: history.operations.last().copied().unwrap_or_default(),
            has_lost_update: !history.overwrites.is_empty(),
            followed_by: followed_by(key),
        });
        keys.collect()
    }

    fn lost_update(&self, write: u32, engine: &Engine) -> Option<LostUpdate> {
        let entry = self.history.entry(write);
        Some(LostUpdate {
            read: self.summary(entry.last_read?, engine),
            lost: self.summary(*entry.lost.first()?, engine),
            write: self.summary(write, engine),
        })
    }

    fn summary(&self, number: u32, engine: &Engine) -> OperationSummary {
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
        let expires_at = entry.deadline.map(|deadline| {
            let millis = deadline.saturating_sub(engine.start_millis());
            Instant(millis.saturating_mul(1_000))
        });
        OperationSummary {
            number,
            client: entry.call.client.clone(),
            kind: operation.op,
            value: match operation.op {
                OperationKind::Increment => operation.by.unwrap_or(1).to_string(),
                _ => shorten_to(&operation.value, CHARS_MAX),
            },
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
            is_unchanged: matches!(entry.outcome, Some(Ok(Success::Unchanged))),
            replaced: entry.replaced.clone(),
            lost: entry.lost.clone(),
            key: shorten_to(&operation.key, CHARS_MAX),
            condition: condition(operation),
            ttl: operation.ttl,
            expires_at,
            has_expired: expires_at
                .is_some_and(|deadline| deadline <= entry.replaced_at.unwrap_or(engine.now())),
        }
    }
}

fn condition(operation: &Operation) -> Option<WriteCondition> {
    match operation.if_match.as_deref().map(str::trim) {
        Some("*") => Some(WriteCondition::Present),
        Some(_) => Some(WriteCondition::Unchanged),
        None => operation
            .if_none_match
            .as_ref()
            .and(Some(WriteCondition::Absent)),
    }
}
