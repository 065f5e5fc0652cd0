//! Checks that a value lives as long as its put or its last touch said (K2), and that a touch neither
//! changes a value nor brings one back (K3).

use std::time::Duration;

use ringlab_core::store::api::{Code, Object};

use super::Checked;
use crate::campaign::checker::versions::ROUNDING;
use crate::campaign::checker::{Check, Exception, Violations};
use crate::campaign::workload::api::{CONTENT_TYPE, Call, CallRecord, Response};

/// Checks a call that has just ended, if its response says what the key holds.
pub(super) fn check(
    history: &[CallRecord],
    call: &CallRecord,
    findings: &mut Violations,
) -> Checked {
    let found = match call.response() {
        Some(Response::Read(read)) => &read.versions.objects[..],
        Some(Response::Touched(None)) => &[],
        _ => return Ok(()),
    };
    let is_write = |other: &CallRecord| {
        other.key == call.key
            && !other.is_refused()
            && !matches!(other.call, Call::Get | Call::Watch)
    };
    let writes: Vec<&CallRecord> = history.iter().filter(|other| is_write(other)).collect();
    let mut explained = 0;
    for (index, put) in history.iter().enumerate() {
        if !matches!(put.call, Call::Put { .. }) || !is_write(put) {
            continue;
        }
        let value = Value {
            text: index.to_string(),
            put,
            writes: &writes,
        };
        let is_value =
            |object: &&Object| object.bytes == value.text && object.content_type == CONTENT_TYPE;
        let object = found.iter().find(is_value);
        if object.is_some() {
            explained += 1;
            value.check_not_replaced(call)?;
            value.check_not_revived(history, call, findings)?;
        }
        value.check_lifetime(object, call)?;
    }
    if explained < found.len() {
        return Err((
            Check::ToldAsWritten,
            format!("returned a value that was never put: {found:?}"),
        ));
    }
    Ok(())
}

/// The value of one put.
struct Value<'a> {
    text: String,
    put: &'a CallRecord,
    /// The key's puts, deletes and touches that were not refused, in the order in which they began.
    writes: &'a [&'a CallRecord],
}

impl Value<'_> {
    /// Checks that no write had replaced the value before `read`, which returned it.
    fn check_not_replaced(&self, read: &CallRecord) -> Checked {
        let has_replaced = |write: &CallRecord| {
            write.succeeded_before(read.began)
                && (write.based_on.is_some() || self.put.succeeded_before(write.began))
        };
        if self.possible_replacements().any(has_replaced) {
            let message = format!("returned {}, which was replaced or deleted", self.text);
            return Err((Check::DeletedStaysDeleted, message));
        }
        Ok(())
    }

    /// Checks that no watch had seen the value go before `read`, which returned it.
    fn check_not_revived(
        &self,
        history: &[CallRecord],
        read: &CallRecord,
        findings: &mut Violations,
    ) -> Checked {
        let misses = |other: &&CallRecord| {
            (other.key, other.call) == (read.key, Call::Watch)
                && self.put.succeeded_before(other.began)
                && other.succeeded_before(read.began)
                && other
                    .read()
                    .is_some_and(|found| found.find(self.text.as_bytes()).is_none())
        };
        let Some(miss) = history
            .iter()
            .rfind(misses)
            .filter(|_| read.call == Call::Watch)
        else {
            return Ok(());
        };
        let was_undecided =
            |touch: &CallRecord| touch.began <= miss.ended && !touch.succeeded_before(miss.began);
        if self.touches().any(was_undecided) {
            findings.excuse(Exception::LateTouch);
            return Ok(());
        }
        Err((
            Check::DeletedStaysDeleted,
            format!("returned {}, which had gone", self.text),
        ))
    }

    /// Checks that `read` has `found` the value with the deadline that was acknowledged, unless it
    /// may have expired or been replaced.
    fn check_lifetime(&self, found: Option<&Object>, read: &CallRecord) -> Checked {
        if found.is_none() && self.possible_replacements().next().is_some() {
            return Ok(());
        }
        let mut promised = None;
        for write in [self.put].into_iter().chain(self.touches()) {
            if let Call::Put { ttl, .. } | Call::Touch { ttl } = write.call {
                let deadline = Some(write.began + Duration::from_secs(ttl) - ROUNDING);
                // A touch that is not acknowledged promises nothing, but may shorten the lifetime.
                promised = if write.succeeded_before(read.began) {
                    deadline
                } else {
                    promised.min(deadline)
                };
            }
        }
        let (end, problem) = match found {
            Some(object) => (
                object.expires_at.map(Duration::from_millis),
                "has too early a deadline",
            ),
            None => (Some(read.ended), "is missing"),
        };
        if end < promised {
            let message = format!(
                "{} {problem}: it should live until {promised:?}, not {end:?}",
                self.text
            );
            return Err((Check::NoLostUpdate, message));
        }
        Ok(())
    }

    fn touches(&self) -> impl Iterator<Item = &CallRecord> {
        self.writes.iter().copied().filter(|write| {
            matches!(write.call, Call::Touch { .. }) && write.is_based_on(self.text.as_bytes())
        })
    }

    /// Returns the other puts and the deletes that may have seen the value.
    fn possible_replacements(&self) -> impl Iterator<Item = &CallRecord> {
        self.writes.iter().copied().filter(|&write| {
            let may_have_seen = match write.based_on {
                Some(_) => write.is_based_on(self.text.as_bytes()),
                // After a timeout, the coordinator may still read the key.
                None => write.ended >= self.put.began || write.has_failed_with(Code::Timeout),
            };
            may_have_seen
                && !matches!(write.call, Call::Touch { .. })
                && !std::ptr::eq(write, self.put)
        })
    }
}
