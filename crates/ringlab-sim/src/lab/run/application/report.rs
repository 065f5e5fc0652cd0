//! Summarizes an application's operations for the dashboard.

use ringlab_core::ring::hash::token;
use ringlab_core::time::Instant;

use super::Application;
use super::encoding::encode_error;
use super::history::Success;
use crate::engine::Engine;
use crate::lab::protocol::{
    Operation, OperationKind, OperationSummary, Sequence, TestHistory, TestReport, TracedOperation,
    WriteCondition,
};
use crate::lab::run::content::content;
use crate::lab::run::labels::shorten_to;

const CHARS_MAX: usize = 80;
const LISTED_KEYS_MAX: usize = 5;

impl Application {
    /// Returns `None` if no application has run.
    pub(crate) fn report(&self, watched: Option<u32>) -> Option<TestReport> {
        let has_failed = self.failure.is_some();
        (has_failed || self.history.latest() > 0).then(|| TestReport {
            has_failed,
            revision: self.history.revision() + self.faults.len() as u32 + u32::from(has_failed),
            selected: watched.and_then(|number| self.traced(number)),
        })
    }

    pub(crate) fn test_history(&self, engine: &Engine) -> TestHistory {
        let numbers = 1..=self.history.latest();
        TestHistory {
            failure: self.failure.clone(),
            has_diverged: self.has_diverged,
            operations: numbers.map(|number| self.summary(number, engine)).collect(),
            faults: self.faults.to_vec(),
        }
    }

    /// Returns the messages of an operation, if it is one of the latest.
    pub(crate) fn sequence(&self, number: u32) -> Option<&Sequence> {
        let (_, tracer) = self.tracers.iter().find(|(traced, _)| *traced == number)?;
        tracer.sequence()
    }

    fn traced(&self, number: u32) -> Option<TracedOperation> {
        let sequence = self.sequence(number)?.clone();
        let entry = self.history.entry(number);
        let operation = entry.operation();
        Some(TracedOperation {
            client: entry.call.client.clone(),
            kind: operation.op,
            key: shorten_to(&operation.key, CHARS_MAX),
            value: shorten_to(&operation.value, CHARS_MAX),
            ended: entry.ended,
            sequence,
        })
    }

    fn summary(&self, number: u32, engine: &Engine) -> OperationSummary {
        let entry = self.history.entry(number);
        let operation = entry.operation();
        let (mut found, mut listed) = (Vec::new(), 0);
        match &entry.outcome {
            Some(Ok(Success::Record(record, _))) => {
                for (version, &writer) in record.versions().iter().zip(&entry.writers) {
                    if let Some(value) = &version.value {
                        found.push((shorten_to(content(value).1, CHARS_MAX), writer));
                    }
                }
            }
            Some(Ok(Success::Page(entries, _))) => {
                listed = entries.len() as u32;
                for entry in entries.iter().take(LISTED_KEYS_MAX) {
                    found.push((shorten_to(&entry.key, CHARS_MAX), None));
                }
            }
            _ => {}
        }
        OperationSummary {
            number,
            client: entry.call.client.clone(),
            kind: operation.op,
            key: shorten_to(&operation.key, CHARS_MAX),
            key_id: entry.key_id,
            value: match operation.op {
                OperationKind::Increment => operation.by.unwrap_or(1).to_string(),
                _ => shorten_to(&operation.value, CHARS_MAX),
            },
            value_hash: token(&operation.value).0,
            condition: condition(operation),
            has_context: operation.context.is_some(),
            ttl: operation.ttl,
            sent: entry.sent,
            ended: entry.ended,
            disconnect: entry.disconnect,
            abandonment: entry.abandonment,
            finished: entry.finished,
            error: entry
                .outcome
                .as_ref()
                .and_then(|outcome| outcome.as_ref().err().map(encode_error)),
            found,
            listed,
            is_unchanged: matches!(entry.outcome, Some(Ok(Success::Unchanged))),
            last_read: entry.last_read,
            missed: entry.missed,
            first_seen_by: entry.first_seen_by,
            replaced: entry.replaced.clone(),
            lost: entry.lost.clone(),
            expires_at: entry.deadline.map(|deadline| {
                let millis = deadline.saturating_sub(engine.start_millis());
                Instant(millis.saturating_mul(1_000))
            }),
            replaced_at: entry.replaced_at,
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
