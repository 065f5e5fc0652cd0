//! Focus and scrolling across components, and the page's clock.

use gloo::timers::callback::Timeout;
use wasm_bindgen::{JsCast, JsValue};
use web_sys::{Element, Event, HtmlElement, ScrollIntoViewOptions, ScrollLogicalPosition};

const FOCUS_ATTEMPTS_MAX: u32 = 200;
const FOCUS_RETRY_MS: u32 = 10;

/// Focuses the element with this id, if it exists.
pub fn focus(id: &str) {
    let element = gloo::utils::document().get_element_by_id(id);
    if let Some(element) = element.and_then(|element| element.dyn_into::<HtmlElement>().ok()) {
        // Cannot fail for an element that is in the document.
        let _ = element.focus();
    }
}

/// Focuses an element that a pending render will show. A busy page takes several tasks to render.
pub fn focus_when_shown(id: &'static str) {
    retry_focus(id, FOCUS_ATTEMPTS_MAX);
}

fn retry_focus(id: &'static str, attempts: u32) {
    focus(id);
    if attempts > 0 && !has_focus_within(&format!("#{id}")) {
        Timeout::new(FOCUS_RETRY_MS, move || retry_focus(id, attempts - 1)).forget();
    }
}

/// Returns whether the focus is on or inside an element that matches `selector`.
#[must_use]
pub fn has_focus_within(selector: &str) -> bool {
    let active = gloo::utils::document().active_element();
    active.is_some_and(|active| matches!(active.closest(selector), Ok(Some(_))))
}

/// Scrolls as little as possible to bring an element into view.
pub(crate) fn reveal(element: &Element) {
    let options = ScrollIntoViewOptions::new();
    options.set_block(ScrollLogicalPosition::Nearest);
    element.scroll_into_view_with_scroll_into_view_options(&options);
}

/// Opens a URL fragment as a link would, so that Back returns to the current run.
pub(crate) fn open_fragment(fragment: &str) {
    let window = gloo::utils::window();
    let before = window.location().hash();
    // These calls fail only in a frame that may not navigate.
    let _ = window.location().set_hash(fragment);
    if window.location().hash() == before {
        // The URL lags behind the run, so it may still have this fragment. The browser then does not
        // navigate, and the page has to start a new run in the same history entry.
        let _ = gloo::utils::history().replace_state(&JsValue::NULL, "");
        let _ = Event::new("popstate").and_then(|event| window.dispatch_event(&event));
    }
}

/// Reloads the page, which restores the run from the address.
pub(crate) fn reload() {
    // Cannot fail for a page that is being displayed.
    let _ = gloo::utils::window().location().reload();
}

/// Returns the milliseconds since the page was opened, on the clock of animation frames.
#[must_use]
pub fn now_ms() -> f64 {
    let clock = gloo::utils::window().performance();
    clock.map_or(0.0, |clock| clock.now())
}

/// Returns this page's URL with another fragment.
pub(crate) fn url_for(fragment: &str) -> String {
    let href = gloo::utils::window().location().href().unwrap_or_default();
    format!("{}#{fragment}", href.split('#').next().unwrap_or_default())
}
