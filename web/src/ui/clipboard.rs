//! Copies text, or shows it for copying by hand if the browser refuses, as it does in most frames.

use gloo::timers::callback::Timeout;
use gloo::utils::window;
use wasm_bindgen_futures::{JsFuture, spawn_local};
use web_sys::{HtmlDialogElement, HtmlTextAreaElement};
use yew::prelude::*;

use crate::format::text::CLOSE;

/// How long a button says that it has copied.
const COPIED_SHOWN_MS: u32 = 2_000;

pub(crate) struct Clipboard {
    pub copy: Callback<String>,
    /// Whether text has just been copied.
    pub is_copied: bool,
    /// The dialog with the text that could not be copied, if any.
    pub fallback: Html,
}

#[hook]
pub(crate) fn use_clipboard() -> Clipboard {
    let is_copied = use_state_eq(|| false);
    let refused = use_state_eq(|| None::<String>);
    let [dialog, area] = [use_node_ref(), use_node_ref()];
    let copy = use_callback(
        (is_copied.setter(), refused.setter()),
        |text: String, setters| {
            let (is_copied, refused) = setters.clone();
            spawn_local(async move {
                if copy(&text).await {
                    is_copied.set(true);
                    Timeout::new(COPIED_SHOWN_MS, move || is_copied.set(false)).forget();
                } else {
                    refused.set(Some(text));
                }
            });
        },
    );
    use_effect_with(
        (refused.is_some(), dialog.clone(), area.clone()),
        |(_, dialog, area)| {
            if let Some((dialog, area)) = dialog
                .cast::<HtmlDialogElement>()
                .zip(area.cast::<HtmlTextAreaElement>())
            {
                // Fails only if the dialog is already open.
                let _ = dialog.show_modal();
                area.select();
            }
        },
    );
    let fallback = html! {
        if let Some(text) = (*refused).clone() {
            <dialog ref={dialog} class="dialog" aria-label="Copy by hand" onclose={move |_| refused.set(None)}>
                <form method="dialog" class="stack">
                    <p>{ "The browser keeps this page from the clipboard. Copy the selected text yourself." }</p>
                    <textarea ref={area} class="input" rows="6" readonly=true aria-label="Text to copy" value={text} />
                    <button class="button push">{ CLOSE }</button>
                </form>
            </dialog>
        }
    };
    Clipboard {
        copy,
        is_copied: *is_copied,
        fallback,
    }
}

async fn copy(text: &str) -> bool {
    let clipboard = window().navigator().clipboard();
    // The clipboard API is unavailable over plain HTTP.
    !clipboard.is_undefined() && JsFuture::from(clipboard.write_text(text)).await.is_ok()
}
