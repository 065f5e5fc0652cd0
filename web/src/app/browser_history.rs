//! Browser history entries. Each view gets one, and going back or forward keeps the current run.
//!
//! An entry's URL holds the run as it was when the user left that entry. Its state holds the run's
//! id. If Back or Forward reaches an entry with the current id, only the view changes. Any other entry
//! opens the run that the tab has saved under its id, or else the one in its URL.

use gloo::utils::{history, window};
use wasm_bindgen::JsValue;

use crate::curriculum::address::Address;
use crate::route::Route;
use crate::ui::dom::url_for;

/// The simulation run and the view that one browser history entry refers to.
#[derive(Clone, PartialEq)]
pub(super) struct Entry {
    /// Identifies the run: the time when it was opened, and a random part, since frames share their storage.
    pub run: u64,
    pub route: Route,
}

impl Entry {
    /// Creates the first entry of a run.
    pub(super) fn start(route: Route) -> Self {
        Self {
            run: ((js_sys::Date::now() + js_sys::Math::random()) * 1e3) as u64,
            route,
        }
    }

    /// Returns the current entry, or `None` if the user has just arrived at it by its URL.
    pub(super) fn current() -> Option<Self> {
        let state = history().state().ok()?.as_string()?;
        let (run, route) = state.split_once(' ')?;
        Some(Self {
            run: run.parse().ok()?,
            route: Route::parse(route)?,
        })
    }

    // Browsers limit the rate of these calls. One that is refused costs only a step of Back.

    pub(super) fn push(&self) {
        let _ = history().push_state(&self.state(), "");
    }

    pub(super) fn replace(&self) {
        let _ = history().replace_state(&self.state(), "");
    }

    fn state(&self) -> JsValue {
        format!("{} {}", self.run, self.route).into()
    }
}

/// Rewrites the current entry's URL. If the browser refuses, the next update corrects it.
pub(super) fn set_fragment(fragment: &str) {
    let state = history().state().unwrap_or_default();
    let _ = history().replace_state_with_url(&state, "", Some(&url_for(fragment)));
}

/// Returns the view that a fragment names, unless it opens a run.
pub(super) fn route_of(fragment: &str) -> Option<Route> {
    Route::parse(fragment).filter(|_| Address::parse(fragment).is_none())
}

pub(super) fn fragment() -> String {
    let hash = window().location().hash().unwrap_or_default();
    hash.trim_start_matches('#').to_owned()
}
