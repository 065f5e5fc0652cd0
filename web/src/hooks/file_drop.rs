//! Handles files dropped anywhere on the page, unless a component handles the drop itself.

use gloo::events::{EventListener, EventListenerOptions};
use wasm_bindgen::JsCast;
use web_sys::{DragEvent, File, window};
use yew::{Callback, hook, use_effect_with, use_state_eq};

/// Calls `on_drop` with the first file of each drop. Returns whether a file is being dragged over
/// the page.
#[hook]
pub fn use_dropped_file(take: Callback<File>) -> bool {
    let is_above = use_state_eq(|| false);
    let above = is_above.clone();
    use_effect_with((), move |()| {
        let listeners: Vec<EventListener> = ["dragover", "dragleave", "drop"]
            .into_iter()
            .filter_map(|kind| {
                let (above, take) = (above.clone(), take.clone());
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
                        let is_taken = event.default_prevented();
                        if kind != "dragleave" && carries_files(event) {
                            // Stop the browser from navigating to the file.
                            event.prevent_default();
                        }
                        above.set(kind == "dragover" && carries_files(event) && !is_taken);
                        if let Some(file) =
                            first_file(event).filter(|_| kind == "drop" && !is_taken)
                        {
                            take.emit(file);
                        }
                    },
                ))
            })
            .collect();
        move || drop(listeners)
    });
    *is_above
}

/// Returns whether the dragged data includes files.
pub fn carries_files(event: &DragEvent) -> bool {
    event
        .data_transfer()
        .is_some_and(|carried| carried.types().includes(&"Files".into(), 0))
}

/// Returns the first dropped file.
pub fn first_file(event: &DragEvent) -> Option<File> {
    event.data_transfer()?.files()?.get(0)
}
