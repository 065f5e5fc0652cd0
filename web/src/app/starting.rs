//! Removes the loading screen of `index.html`.

use yew::{hook, use_effect_with};

/// Removes a plain loading screen at once. A prerendered one hides the app, and stays until the app
/// `is_ready` to show the same.
#[hook]
pub(super) fn use_replacement(is_ready: bool) {
    use_effect_with(is_ready, |&is_ready| {
        if let Some(screen) = gloo::utils::document().get_element_by_id("starting")
            && (is_ready || !screen.has_attribute("data-prerendered"))
        {
            screen.remove();
        }
    });
}
