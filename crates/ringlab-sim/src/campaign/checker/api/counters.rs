//! Checks that an acknowledged increment counts once, a failed one at most once and a refused one
//! never, and that increments keep the deadline (K1).
//!
//! A key's increments and touches run in turn, so they end in the order in which they apply.

use ringlab_core::store::api::{Code, Counted};

use super::Checked;
use crate::campaign::checker::{Check, Exception, Violations};
use crate::campaign::workload::api::{Call, CallRecord, Response};

#[derive(Default)]
pub(super) struct Counter {
    /// The result of the last acknowledged increment.
    value: i64,
    /// The sum of the failed increments that may yet count. All amounts are positive.
    uncertain: i64,
    /// The last acknowledged deadline. A counter's touches only ever move it forward.
    deadline: Option<u64>,
}

impl Counter {
    pub(super) fn check(&mut self, call: &CallRecord, findings: &mut Violations) -> Checked {
        match (call.call, call.response()) {
            (Call::Increment(by), Some(&Response::Counted(counted))) => {
                return self.count(by, counted, findings);
            }
            (Call::Increment(by), None) if !call.is_refused() => self.uncertain += by,
            (_, Some(&Response::Touched(deadline))) => self.deadline = deadline,
            // A counter is deleted only once the cluster has settled.
            (Call::Delete(_), Some(_)) => *self = Self::default(),
            _ if call.has_failed_with(Code::Conflict) => {
                if self.uncertain == 0 {
                    return Err((
                        Check::NoFalseSibling,
                        "found siblings, although no increment has failed".into(),
                    ));
                }
                findings.excuse(Exception::CounterConflict);
            }
            _ => {}
        }
        Ok(())
    }

    fn count(&mut self, by: i64, counted: Counted, findings: &mut Violations) -> Checked {
        let Self {
            value,
            uncertain,
            deadline,
        } = *self;
        let surplus = counted.value - by - value;
        *self = Self {
            value: counted.value,
            uncertain: uncertain - surplus.clamp(0, uncertain),
            deadline: counted.expires_at,
        };
        let problem = if surplus < 0 {
            "lost an increment"
        } else if surplus > uncertain {
            "counted too much"
        } else if counted.expires_at >= deadline {
            return Ok(());
        } else if surplus > 0 {
            // A failed increment has replaced the value that a later touch renewed.
            findings.excuse(Exception::LateIncrement);
            return Ok(());
        } else {
            "did not keep the deadline"
        };
        let message = format!("{problem}: {counted:?} follows {value} until {deadline:?}");
        Err((Check::NoLostUpdate, message))
    }
}
