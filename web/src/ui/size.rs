//! Tracks the size of an element.
//!
//! The root font grows with a large window, and everything else with it. Drawings are therefore laid out
//! in *units* of a sixteenth of that font's size, which in any other window are CSS pixels.

use js_sys::Array;
use wasm_bindgen::JsCast;
use wasm_bindgen::closure::Closure;
use web_sys::{Element, ResizeObserver, ResizeObserverEntry};
use yew::{NodeRef, hook, use_effect_with, use_state_eq};

const UNITS_PER_REM: f64 = 16.0;

/// Returns the number of CSS pixels in a unit.
pub(crate) fn scale() -> f64 {
    let style = gloo::utils::window().get_computed_style(&gloo::utils::document_element());
    let size = style
        .ok()
        .flatten()
        .and_then(|it| it.get_property_value("font-size").ok());
    size.map_or(1.0, |size| js_sys::parse_float(&size) / UNITS_PER_REM)
}

/// Writes a length in units for a `style` attribute.
pub(crate) fn rem(units: f64) -> String {
    format!("{:.4}rem", units / UNITS_PER_REM)
}

/// Returns the width and height of an element's content box in units, or zeros until measured.
#[hook]
pub(crate) fn use_size(node: &NodeRef) -> (f64, f64) {
    let size = use_state_eq(|| (0.0, 0.0));
    let size_handle = size.clone();
    use_effect_with(node.clone(), move |node| {
        let observed = node.cast::<Element>();
        let on_resize = Closure::<dyn FnMut(Array)>::new(move |entries: Array| {
            if let Some(entry) = entries.get(0).dyn_ref::<ResizeObserverEntry>() {
                let (content, scale) = (entry.content_rect(), scale());
                size_handle.set((content.width() / scale, content.height() / scale));
            }
        });
        let observer = ResizeObserver::new(on_resize.as_ref().unchecked_ref()).ok();
        if let (Some(observer), Some(element)) = (&observer, &observed) {
            observer.observe(element);
        }
        move || {
            if let Some(observer) = observer {
                observer.disconnect();
            }
            drop(on_resize);
        }
    });
    *size
}
