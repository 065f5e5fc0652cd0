//! The behaviour that every [`Store`] must have. Each store's own tests pass it to [`run`].
//!
//! `cases.json` has what Rust and JavaScript must agree on, and the tests of both languages read it:
//!
//! | Member | Content |
//! |---|---|
//! | `codes` | each code, its status if the server sends it, and whether a request and a watch try again |
//! | `limits` | the limits of stores and clients |
//! | `calls` | calls at those limits, to make in this order, with the code of each error. A key repeats `k`. |
//! | `repeats` | what a client does if every attempt gets one response. One without a code is a proxy's page. |

mod batches;
mod calls;
mod keys;
mod listing;
mod typed;
mod updates;
mod watches;
mod wrapper;

use std::fmt::Debug;
use std::pin::pin;
use std::time::Duration;

use futures_util::FutureExt;
use futures_util::future::{Either, LocalBoxFuture, select};
use ringlab_core::kv::{Code, Result, Store};

pub use self::wrapper::Wrapper;

/// The text of `cases.json`.
pub const CASES: &str = include_str!("../cases.json");

const SECOND: Duration = Duration::from_secs(1);
/// The time limit of each test in the suite. Only a store that hangs reaches it.
const TIMEOUT: Duration = Duration::from_secs(120);

/// Checks every behaviour on an empty store that has no faults. This needs no runtime.
///
/// # Panics
///
/// Panics at the first failure.
pub async fn run(store: &impl Store) {
    macro_rules! behaviours {
        ($($path:path,)*) => { [$((stringify!($path), $path(store).boxed_local()),)*] };
    }
    let behaviours: [(_, LocalBoxFuture<'_, Result<()>>); _] = behaviours![
        keys::a_get_returns_the_latest_put,
        keys::a_condition_decides,
        keys::a_context_keeps_what_it_has_not_read,
        keys::a_counter_counts,
        keys::a_value_expires_by_the_stores_clock,
        listing::a_range_selects_entries,
        batches::a_batch_has_a_result_for_each_operation,
        batches::a_batch_has_any_length,
        updates::an_update_creates_changes_and_deletes,
        updates::an_update_sets_a_lifetime,
        updates::updates_of_one_handle_take_turns,
        updates::an_error_of_the_function_ends_an_update,
        watches::a_watch_follows_a_key,
        watches::a_watch_is_never_behind_its_own_writes,
        watches::a_live_list_follows_a_range,
        watches::steady_writes_hold_back_no_other_key,
        watches::an_invalid_watch_ends,
        typed::values_are_json,
        typed::a_value_that_does_not_parse_names_its_key,
        calls::calls_at_the_limits_have_their_codes,
    ];
    for (name, behaviour) in behaviours {
        match select(behaviour, pin!(store.sleep(TIMEOUT))).await {
            Either::Left((Ok(()), _)) => {}
            Either::Left((Err(error), _)) => panic!("{name} has failed: {error:?}"),
            Either::Right(_) => panic!("{name} has not ended"),
        }
    }
}

/// Asserts that a call has failed without effect.
#[track_caller]
fn assert_refused(result: Result<impl Debug>, code: Code) {
    let error = result.expect_err("the call must fail");
    assert_eq!(
        (error.code(), error.may_be_stored()),
        (code, false),
        "{error}"
    );
}
