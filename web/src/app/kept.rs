//! What the tab keeps beside its address, so that a reload returns to the same run.

use gloo::events::EventListener;
use gloo::utils::window;
use ringlab_core::time::Instant;
use yew::prelude::*;

use super::browser_history::{Entry, fragment};
use crate::ui::session;
use crate::wire::link::Kept;

const TIME_KEY: &str = "ringlab-time";
const KEYS_KEY: &str = "ringlab-keys";
/// Holds the run's id, its fragment and its timeline, with spaces between them.
const TIMELINE_KEY: &str = "ringlab-timeline";
const PLAN_PREFIX_KEY: &str = "ringlab-plan-prefix";

/// Returns what was kept for the current history entry.
pub(super) fn load() -> Kept {
    let time = session::load::<(String, Instant)>(TIME_KEY);
    Kept {
        keys: session::load_text(KEYS_KEY),
        timeline: timeline(),
        at: time
            .filter(|(left, _)| *left == fragment())
            .map(|(_, at)| at),
        plan_prefix: session::load_text(PLAN_PREFIX_KEY),
    }
}

pub(super) fn save_keys(keys: &str) {
    session::save_text(KEYS_KEY, keys);
}

/// Notes which prefix stands for the plan that the user has typed, if any does.
pub(super) fn save_plan_prefix(prefix: &str) {
    session::save_text(PLAN_PREFIX_KEY, prefix);
}

/// Keeps the timeline of the current address. Returns `false` if there is no room for it.
pub(super) fn save_timeline(timeline: Option<&str>) -> bool {
    let run = run_label();
    if let Some(timeline) = timeline {
        return session::save_text(TIMELINE_KEY, &format!("{run}{} {timeline}", fragment()));
    }
    // Back can still return to the timeline of another run.
    if session::load_text(TIMELINE_KEY).is_some_and(|kept| kept.starts_with(&run)) {
        session::remove(TIMELINE_KEY);
    }
    true
}

fn timeline() -> Option<String> {
    let start = format!("{}{} ", run_label(), fragment());
    Some(
        session::load_text(TIMELINE_KEY)?
            .strip_prefix(&start)?
            .to_owned(),
    )
}

fn run_label() -> String {
    format!("{} ", Entry::current().map_or(0, |entry| entry.run))
}

/// Saves the time when the page is left, because the URL follows the actions and not the clock. Playing
/// through the past repeats actions that the URL does not have yet, so that needs the timeline.
#[hook]
pub(super) fn use_saved_time(now: Option<Instant>, is_latest: bool) {
    let latest = use_mut_ref(|| (None, true));
    latest.replace((now, is_latest));
    use_effect_with((), move |()| {
        let listener = EventListener::new(&window(), "pagehide", move |_| {
            let (now, is_latest) = *latest.borrow();
            let now = now.filter(|_| is_latest || timeline().is_some());
            session::save(TIME_KEY, &now.map(|now| (fragment(), now)));
        });
        move || drop(listener)
    });
}
