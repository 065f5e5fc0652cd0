//! Double-click protection for buttons that may be replaced as soon as they are clicked.

use web_sys::MouseEvent;
use yew::Callback;

/// Returns a handler that runs `act` only for the first click of a series. Later clicks could hit a
/// different button in the same position.
pub(crate) fn on_single_click(act: impl Fn() + 'static) -> Callback<MouseEvent> {
    Callback::from(move |event: MouseEvent| {
        // Keyboard activation reports a click count of 0.
        if event.detail() <= 1 {
            act();
        }
    })
}
