//! Saves the runs into the tab's [session](crate::ui::session), and hands them back to the worker.

use std::cell::{Cell, RefCell};

use gloo::events::EventListener;
use gloo::timers::callback::Timeout;
use gloo::utils::{document_element, window};
use ringlab_core::time::Instant;
use yew::prelude::*;

use super::browser_history::{Entry, set_fragment};
use crate::ui::session;
use crate::wire::link::{Kept, Saved};

/// The delay between a change and the URL update, which browsers rate-limit.
pub(super) const WRITE_DELAY_MS: u32 = 250;
/// A save waits a millisecond for this many bytes of the last, so that long runs are saved less often.
const BYTES_PER_MS: usize = 2_000;

const RUNS: &str = "runs";
const KEYS: &str = "keys";
/// The time that the run has reached since it was saved. Saves follow the actions, and not the clock.
const TIME: &str = "time";
/// The prefix in the address that stands for the plan as it was typed.
const PLAN_PREFIX: &str = "plan-prefix";

/// Returns what the tab has kept. A worker that is already running knows the runs better.
pub(super) fn kept(is_starting: bool) -> Kept {
    let at_start = |name| is_starting.then(|| session::get(name)).flatten();
    Kept {
        keys: session::get(KEYS),
        runs: at_start(RUNS),
        at: at_start(TIME).and_then(|micros| micros.parse().ok().map(Instant)),
        plan_prefix: session::get(session::PLAN).and(session::get(PLAN_PREFIX)),
    }
}

/// Notes that the plan has come from a link.
pub(super) fn forget_plan_prefix() {
    session::set(PLAN_PREFIX, None);
}

/// The part of the address before the run, in Plan and Compare.
#[derive(Clone, Default, PartialEq)]
pub(super) struct PlanPrefix {
    pub text: String,
    /// Whether it was made from the plan in this tab, and not taken from a link.
    pub is_own: bool,
}

/// Paces the requests for a save, and stores their replies.
#[derive(Default)]
pub(super) struct Saver {
    /// The number of the latest request.
    number: Cell<u32>,
    /// The sizes of the runs and the keys.
    bytes: Cell<[usize; 2]>,
    address_write: RefCell<Option<Timeout>>,
}

impl Saver {
    /// Calls `request` with the number of the next save, unless the result is dropped first.
    pub(super) fn schedule(&self, request: impl FnOnce(u32) + 'static) -> Timeout {
        let (number, [runs, keys]) = (self.number.get() + 1, self.bytes.get());
        self.number.set(number);
        show_saving(true);
        let delay = WRITE_DELAY_MS.min(((runs + keys) / BYTES_PER_MS) as u32);
        Timeout::new(delay, move || request(number))
    }

    /// Stores the session now, and rewrites the address soon. Returns `false` if the tab lacks room.
    pub(super) fn store(&self, saved: &Saved, plan: PlanPrefix) -> bool {
        session::set(RUNS, Some(&saved.runs));
        session::set(TIME, None);
        if let Some(keys) = &saved.keys {
            session::set(KEYS, Some(keys));
        }
        let keys = saved.keys.as_ref().map_or(self.bytes.get()[1], String::len);
        self.bytes.set([saved.runs.len(), keys]);
        show_saving(saved.number != self.number.get());
        let (entry, fragment) = (saved.entry, saved.fragment.clone().ok());
        let write = move || {
            let is_current = Entry::current().is_some_and(|it| it.run == entry);
            if let Some(fragment) = fragment.filter(|_| is_current) {
                set_fragment(&format!("{}{fragment}", plan.text));
                if plan.is_own {
                    session::set(PLAN_PREFIX, Some(&plan.text));
                }
            }
        };
        (self.address_write).replace(Some(Timeout::new(WRITE_DELAY_MS, write)));
        session::save()
    }
}

/// Marks the document while a save is due, as `data-busy` does for an action.
fn show_saving(is_due: bool) {
    // Cannot fail for a valid attribute name.
    let _ = document_element().toggle_attribute_with_force("data-saving", is_due);
}

/// Stores the session with the time `now` when the page is hidden or left.
#[hook]
pub(super) fn use_last_save(now: Option<Instant>) {
    let latest = use_mut_ref(|| None);
    latest.replace(now);
    use_effect_with((), move |()| {
        let listeners = ["pagehide", "visibilitychange"].map(|event| {
            let latest = latest.clone();
            EventListener::new(&window(), event, move |_| {
                if let Some(Instant(micros)) = *latest.borrow() {
                    session::set(TIME, Some(&micros.to_string()));
                }
                session::save();
            })
        });
        move || drop(listeners)
    });
}
