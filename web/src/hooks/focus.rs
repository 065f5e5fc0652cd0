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

/// The element id of the node table's scroll container.
pub const NODE_TABLE_ID: &str = "node-table";

/// Selects the containers that can take over the focus from a removed descendant.
const CONTAINERS: &str = "#node-table, section, header, main";
/// Selects the picture that takes the focus in place of its section.
const STAND_IN: &str =
    ":scope > :not([hidden]) > .ownership-surface, :scope > .side-by-side button";
/// Selects the containers that were made focusable only for as long as they hold the focus.
const TEMPORARILY_FOCUSABLE: &str = ":is(#node-table, section, header, main)[tabindex='-1']";

/// The focused element followed by its ancestors, innermost first.
type Chain = Rc<RefCell<Vec<HtmlElement>>>;

/// Restores lost focus for as long as the calling component is mounted.
#[hook]
pub fn use_focus_recovery() {
    use_effect_with((), |()| {
        let document = window().and_then(|window| window.document());
        let watcher = document.and_then(|document| watch(&document));
        move || drop(watcher)
    });
}

/// Observes the document until dropped.
struct FocusWatcher {
    observer: MutationObserver,
    _on_mutation: Closure<dyn FnMut()>,
    _listeners: [EventListener; 2],
}

impl Drop for FocusWatcher {
    fn drop(&mut self) {
        self.observer.disconnect();
    }
}

fn watch(document: &Document) -> Option<FocusWatcher> {
    let chain = Chain::default();
    let chain_in = Rc::clone(&chain);
    let on_focus_in = EventListener::new(document, "focusin", move |event| {
        let focused = event.target().and_then(|target| target.dyn_into().ok());
        *chain_in.borrow_mut() = focused.map(ancestor_chain).unwrap_or_default();
    });
    let chain_out = Rc::clone(&chain);
    let on_focus_out = EventListener::new(document, "focusout", move |event| {
        let container = event
            .target()
            .and_then(|container| container.dyn_into().ok());
        if let Some(container) = container.filter(|container: &Element| {
            matches!(container.matches(TEMPORARILY_FOCUSABLE), Ok(true))
        }) {
            // Cannot fail for a valid attribute name.
            let _ = container.remove_attribute("tabindex");
        }
        // Removal also fires `focusout`. Defer, so that the mutation observer runs first.
        let chain_out = Rc::clone(&chain_out);
        Timeout::new(0, move || {
            let is_removed = chain_out
                .borrow()
                .first()
                .is_some_and(|it| !it.is_connected());
            if !has_focus() && !is_removed {
                chain_out.borrow_mut().clear();
            }
        })
        .forget();
    });
    let on_mutation = Closure::<dyn FnMut()>::new(move || {
        let is_removed = |focused: &HtmlElement| !focused.is_connected();
        if chain.borrow().first().is_some_and(is_removed) && !has_focus() {
            // Take the chain first, because focusing an element overwrites it synchronously.
            let ancestors = chain.take();
            restore(&ancestors);
            if !has_focus() {
                // A busy page may show the picture that takes over only later, so its next change tries again.
                chain.replace(ancestors);
            }
        }
    });
    let observer = MutationObserver::new(on_mutation.as_ref().unchecked_ref()).ok()?;
    let options = MutationObserverInit::new();
    options.set_child_list(true);
    options.set_subtree(true);
    observer.observe_with_options(document, &options).ok()?;
    Some(FocusWatcher {
        observer,
        _on_mutation: on_mutation,
        _listeners: [on_focus_in, on_focus_out],
    })
}

fn ancestor_chain(focused: HtmlElement) -> Vec<HtmlElement> {
    let parent = |inner: &HtmlElement| inner.parent_element()?.dyn_into().ok();
    std::iter::successors(Some(focused), parent).collect()
}

/// Returns whether an element other than the body has the focus.
fn has_focus() -> bool {
    let document = window().and_then(|window| window.document());
    let active = document.and_then(|document| document.active_element());
    active.is_some_and(|active: Element| active.tag_name() != "BODY")
}

/// Focuses the innermost container that is still in the document.
fn restore(ancestors: &[HtmlElement]) {
    let is_container = |element: &&HtmlElement| matches!(element.matches(CONTAINERS), Ok(true));
    let mut connected = ancestors.iter().filter(|element| element.is_connected());
    let Some(container) = connected.find(is_container) else {
        return;
    };
    // The ring's section has no box of its own without Details, so it cannot have the focus.
    let stand_in = container.query_selector(STAND_IN).ok().flatten();
    let container = stand_in.as_ref().map_or(container, JsCast::unchecked_ref);
    if !container.has_attribute("tabindex") {
        // Make it focusable by script without adding it to the tab order.
        container.set_tab_index(-1);
    }
    let options = FocusOptions::new();
    options.set_prevent_scroll(true);
    // Cannot fail: the container is focusable.
    let _ = container.focus_with_options(&options);
}
