//! Takes over from the prerendered screen of `index.html`.

use wasm_bindgen::prelude::wasm_bindgen;
use yew::{hook, use_effect_with};

#[wasm_bindgen]
extern "C" {
    #[wasm_bindgen(js_namespace = ringlabLoader, js_name = handOver)]
    fn hand_over();
}

/// Removes the prerendered screen once the app `is_ready` to show the same. The loader then repeats
/// on the app what the user has done meanwhile.
#[hook]
pub(super) fn use_hand_over(is_ready: bool) {
    use_effect_with(is_ready, |&is_ready| {
        if is_ready {
            hand_over();
        }
    });
}
