//! Checks that a value lives as long as its put or its last touch said (K2), and that a touch neither
//! changes a value nor brings one back (K3). A write that has failed must not disturb a later one (K6),
//! and neither a get nor a touch may erase an acknowledged value (K7).

use std::time::Duration;

use ringlab_core::internal::api::Object;

use super::Checked;
use crate::checker::Check;
use crate::checker::versions::ROUNDING;
use crate::workload::api::{ApiKey, CONTENT_TYPE, Call, CallRecord, Replaces};

/// Checks a call that has just ended, if its response says what the key holds.
pub(super) fn check(history: &[CallRecord], call: &CallRecord, may_be_stale: bool) -> Checked {
    let Some(found) = call.found() else {
        return Ok(());
    };
    if call.key == ApiKey::Document && found.len() > 1 && !may_be_stale {
        return Err((
            Check::NoFalseSibling,
            "conditional writes became siblings".into(),
        ));
    }
    let writes = writes_of(history, call.key);
    let mut explained = 0;
    for value in values(history, call.key, &writes) {
        let is_value =
            |object: &&Object| object.bytes == value.text && object.content_type == CONTENT_TYPE;
        let object = found.iter().find(is_value);
        explained += usize::from(object.is_some());
        if may_be_stale {
            continue;
        }
        if let Some(object) = object {
            value.check_not_extended(object, call)?;
            value.check_not_replaced(call)?;
            value.check_not_revived(history, call)?;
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

/// Checks that `get` has found each acknowledged value, whatever its quorums were, unless it may have
/// expired or a put or delete may have replaced it.
pub(super) fn check_nothing_is_erased(history: &[CallRecord], get: &CallRecord) -> Checked {
    let (Some(found), writes) = (get.found(), writes_of(history, get.key)) else {
        return Ok(());
    };
    let may_have_expired = |write: &CallRecord| {
        matches!(write.call, Call::Put { ttl, .. } | Call::Touch { ttl }
            if write.began + Duration::from_secs(ttl) - ROUNDING <= get.ended)
    };
    for value in values(history, get.key, &writes) {
        if value.put.response().is_some()
            && found.iter().all(|object| object.bytes != value.text)
            && !value.touches().chain([value.put]).any(may_have_expired)
            && value.possible_replacements().next().is_none()
        {
            let message = format!("{} was acknowledged, and has been erased", value.text);
            return Err((Check::NoLostUpdate, message));
        }
    }
    Ok(())
}

fn is_write_of(key: ApiKey, call: &CallRecord) -> bool {
    call.key == key
        && !call.is_refused()
        && !matches!(call.call, Call::Get | Call::Confirm | Call::Watch)
}

fn writes_of(history: &[CallRecord], key: ApiKey) -> Vec<&CallRecord> {
    let mut writes = Vec::from_iter(history.iter().filter(|call| is_write_of(key, call)));
    writes.sort_by_key(|write| write.ended);
    writes
}

fn values<'a>(
    history: &'a [CallRecord],
    key: ApiKey,
    writes: &'a [&'a CallRecord],
) -> impl Iterator<Item = Value<'a>> {
    let is_put =
        move |call: &CallRecord| matches!(call.call, Call::Put { .. }) && is_write_of(key, call);
    let puts = history
        .iter()
        .enumerate()
        .filter(move |(_, call)| is_put(call));
    puts.map(move |(index, put)| Value {
        text: index.to_string(),
        put,
        writes,
    })
}

/// The value of one put.
struct Value<'a> {
    text: String,
    put: &'a CallRecord,
    /// The key's puts, deletes and touches that were not refused, in the order in which they ended.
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
        let has_passed_over = |write: &&CallRecord| {
            let replaces_all = match write.call {
                Call::Put { replaces, .. } | Call::Delete(replaces) => {
                    replaces != Replaces::LastRead
                }
                _ => write.found().is_none() && !write.is_based_on(self.text.as_bytes()),
            };
            replaces_all
                && self.put.failed_before(write.began)
                && write.succeeded_before(read.began)
        };
        if self.writes.iter().any(has_passed_over) {
            let message = format!(
                "returned {}, whose put had failed before another write",
                self.text
            );
            return Err((Check::NoFalseSibling, message));
        }
        Ok(())
    }

    /// Checks that no call had reported the value as gone before `read`, which returned it.
    fn check_not_revived(&self, history: &[CallRecord], read: &CallRecord) -> Checked {
        for miss in history.iter().filter(|other| other.key == read.key) {
            let lacks_value = |found: &[Object]| found.iter().all(|it| it.bytes != self.text);
            if !(miss.found().is_some_and(lacks_value)
                && self.put.succeeded_before(miss.began)
                && miss.succeeded_before(read.began))
            {
                continue;
            }
            // The call may have seen an unacknowledged put or delete instead of an expiry. A later get
            // can miss that write, but a watch cannot.
            let is_watched = (miss.call, read.call) == (Call::Watch, Call::Watch);
            let may_be_undone = |write: &CallRecord| write.began <= miss.ended && !is_watched;
            if !self.possible_replacements().any(may_be_undone) {
                let message = format!("returned {}, which had gone", self.text);
                return Err((Check::DeletedStaysDeleted, message));
            }
        }
        Ok(())
    }

    /// Checks that no touch that failed before the last acknowledged one has set the deadline.
    fn check_not_extended(&self, found: &Object, read: &CallRecord) -> Checked {
        let last = self.touches().last().unwrap_or(self.put);
        if let Call::Put { ttl, .. } | Call::Touch { ttl } = last.call
            && last.succeeded_before(read.began)
            && found.expires_at.map(Duration::from_millis)
                > Some(last.ended + Duration::from_secs(ttl))
        {
            let message = format!("{} has too late a deadline", self.text);
            return Err((Check::NoLostUpdate, message));
        }
        Ok(())
    }

    /// Checks that `read` has `found` the value with the deadline that was acknowledged, unless it
    /// may have expired or been replaced.
    fn check_lifetime(&self, found: Option<&Object>, read: &CallRecord) -> Checked {
        if found.is_none() && self.lasting_replacements(read).next().is_some() {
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

    /// Returns the possible replacements, except those that failed before a touch that `read` must see.
    fn lasting_replacements(&self, read: &CallRecord) -> impl Iterator<Item = &CallRecord> {
        let touches = self
            .touches()
            .filter(|touch| touch.succeeded_before(read.began));
        let touched = touches.map(|touch| touch.began).max().unwrap_or_default();
        self.possible_replacements()
            .filter(move |write| !write.failed_before(touched))
    }

    /// Returns the other puts and the deletes that may have seen the value.
    fn possible_replacements(&self) -> impl Iterator<Item = &CallRecord> {
        self.writes.iter().copied().filter(|&write| {
            let may_have_seen = match write.based_on {
                Some(_) => write.is_based_on(self.text.as_bytes()),
                None => write.ended >= self.put.began,
            };
            may_have_seen
                && !matches!(write.call, Call::Touch { .. })
                && !std::ptr::eq(write, self.put)
        })
    }
}
