//! Handles files dropped anywhere on the page.

use gloo::events::{EventListener, EventListenerOptions};
use wasm_bindgen::JsCast;
use web_sys::{DragEvent, File, window};
use yew::{Callback, hook, use_effect_with, use_mut_ref, use_state_eq};

/// Calls `on_drop` with the first file of each drop that no field has taken. Returns whether a file is being dragged over
/// the page.
#[hook]
pub fn use_dropped_file(on_drop: Callback<File>) -> bool {
    let is_dragging = use_state_eq(|| false);
    let dragging = is_dragging.clone();
    let latest = use_mut_ref(Callback::noop);
    latest.replace(on_drop);
    let on_drop = Callback::from(move |file| {
        // The callback may render the component, which replaces `latest`.
        let on_drop = latest.borrow().clone();
        on_drop.emit(file);
    });
    use_effect_with((), move |()| {
        let listeners: Vec<EventListener> = ["dragover", "dragleave", "drop"]
            .into_iter()
            .filter_map(|kind| {
                let (dragging, on_drop) = (dragging.clone(), on_drop.clone());
                let options = EventListenerOptions::enable_prevent_default();
                let page = window()?;
                Some(EventListener::new_with_options(
                    &page,
                    kind,
                    options,
                    move |event| {
                        let Some(event) = event.dyn_ref::<DragEvent>() else {
                            return;
                        };
                        let is_free = kind == "drop" && !event.default_prevented();
                        if kind != "dragleave" && has_files(event) {
                            // Stop the browser from navigating to the file.
                            event.prevent_default();
                        }
                        dragging.set(kind == "dragover" && has_files(event));
                        if let Some(file) = first_file(event).filter(|_| is_free) {
                            on_drop.emit(file);
                        }
                    },
                ))
            })
            .collect();
        move || drop(listeners)
    });
    *is_dragging
}

/// Returns whether the dragged data includes files.
fn has_files(event: &DragEvent) -> bool {
    event
        .data_transfer()
        .is_some_and(|data| data.types().includes(&"Files".into(), 0))
}

/// Returns the first dropped file.
pub fn first_file(event: &DragEvent) -> Option<File> {
    event.data_transfer()?.files()?.get(0)
}
