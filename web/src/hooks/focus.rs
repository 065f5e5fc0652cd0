//! Moves the focus to the enclosing section when the focused element is removed. Otherwise the
//! focus would be lost and a screen reader would announce nothing.

use std::cell::RefCell;
use std::rc::Rc;

use gloo::events::EventListener;
use gloo::timers::callback::Timeout;
use wasm_bindgen::JsCast;
use wasm_bindgen::closure::Closure;
use web_sys::{
    Document, Element, FocusOptions, HtmlElement, MutationObserver, MutationObserverInit, window,
};
use yew::{hook, use_effect_with};

use crate::panels::nodes::TABLE_ID;

/// Selects the containers that can take over the focus from a removed descendant.
const PLACES: &str = "section, header, main";
/// Selects the containers that were made focusable only for as long as they hold the focus.
const LENT: &str = "section[tabindex='-1'], header[tabindex='-1'], main[tabindex='-1']";

/// The focused element followed by its ancestors, innermost first.
type Chain = Rc<RefCell<Vec<HtmlElement>>>;

/// Restores lost focus for as long as the calling component is mounted.
#[hook]
pub fn use_kept_focus() {
    use_effect_with((), |()| {
        let page = window().and_then(|window| window.document());
        let kept = page.and_then(|page| keep(&page));
        move || drop(kept)
    });
}

/// Observes the document until dropped.
struct Kept {
    observer: MutationObserver,
    _react: Closure<dyn FnMut()>,
    _listeners: [EventListener; 2],
}

impl Drop for Kept {
    fn drop(&mut self) {
        self.observer.disconnect();
    }
}

fn keep(page: &Document) -> Option<Kept> {
    let chain = Chain::default();
    let entered = Rc::clone(&chain);
    let came = EventListener::new(page, "focusin", move |event| {
        let focused = event.target().and_then(|target| target.dyn_into().ok());
        *entered.borrow_mut() = focused.map(chain_of).unwrap_or_default();
    });
    let left = Rc::clone(&chain);
    let went = EventListener::new(page, "focusout", move |event| {
        let place = event.target().and_then(|place| place.dyn_into().ok());
        if let Some(place) = place.filter(|place: &Element| matches!(place.matches(LENT), Ok(true)))
        {
            // Cannot fail for a valid attribute name.
            let _ = place.remove_attribute("tabindex");
        }
        // Removal also fires `focusout`. Defer, so that the mutation observer runs first.
        let left = Rc::clone(&left);
        Timeout::new(0, move || {
            if !has_focus() {
                left.borrow_mut().clear();
            }
        })
        .forget();
    });
    let react = Closure::<dyn FnMut()>::new(move || {
        let is_gone = |focused: &HtmlElement| !focused.is_connected();
        if chain.borrow().first().is_some_and(is_gone) && !has_focus() {
            // Take the chain first, because focusing an element overwrites it synchronously.
            let around = chain.take();
            restore(&around);
        }
    });
    let observer = MutationObserver::new(react.as_ref().unchecked_ref()).ok()?;
    let what = MutationObserverInit::new();
    what.set_child_list(true);
    what.set_subtree(true);
    observer.observe_with_options(page, &what).ok()?;
    Some(Kept {
        observer,
        _react: react,
        _listeners: [came, went],
    })
}

fn chain_of(focused: HtmlElement) -> Vec<HtmlElement> {
    let outwards = |inner: &HtmlElement| inner.parent_element()?.dyn_into().ok();
    std::iter::successors(Some(focused), outwards).collect()
}

/// Returns whether an element other than the body has the focus.
fn has_focus() -> bool {
    let page = window().and_then(|window| window.document());
    let active = page.and_then(|page| page.active_element());
    active.is_some_and(|active: Element| active.tag_name() != "BODY")
}

/// Focuses the innermost container that is still in the document. Does nothing for the node table,
/// whose rows are also removed by scrolling: the next Tab continues from there.
fn restore(around: &[HtmlElement]) {
    if around.iter().any(|element| element.id() == TABLE_ID) {
        return;
    }
    let is_place = |element: &&HtmlElement| matches!(element.matches(PLACES), Ok(true));
    let mut there = around.iter().filter(|element| element.is_connected());
    let Some(place) = there.find(is_place) else {
        return;
    };
    if !place.has_attribute("tabindex") {
        // Make it focusable by script without adding it to the tab order.
        place.set_tab_index(-1);
    }
    let options = FocusOptions::new();
    options.set_prevent_scroll(true);
    // Cannot fail: the container is focusable.
    let _ = place.focus_with_options(&options);
}
