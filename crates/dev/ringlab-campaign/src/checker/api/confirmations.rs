//! Checks invariant K9 of `INVARIANTS.md`: the state that an update has confirmed, instead of writing it, is
//! as safe as an acknowledged write.

use super::Checked;
use crate::checker::Check;
use crate::oracle::KeyHistory;
use crate::workload::api::{Call, CallRecord};

/// Checks that `call`, if it is a read, has found every earlier confirmed state or one that replaces it.
pub(super) fn check(history: &[CallRecord], call: &CallRecord, writes: &KeyHistory) -> Checked {
    let Some(read) = call.read() else {
        return Ok(());
    };
    for (index, earlier) in history.iter().enumerate() {
        if (earlier.key, earlier.call) == (call.key, Call::Confirm)
            && earlier.succeeded_before(call.began)
            && let Some(confirmed) = earlier.read()
            && !(writes.unseen(&writes.covered_by(&confirmed.record), &read.record)).is_empty()
        {
            let message = format!("missed the state that call {index} had confirmed");
            return Err((Check::NoLostUpdate, message));
        }
    }
    Ok(())
}
