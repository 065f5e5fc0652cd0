//! The dialog that lists the keyboard shortcuts.

use web_sys::HtmlDialogElement;
use yew::{Callback, Html, Properties, component, html, use_effect_with, use_node_ref};

use crate::format::text as ui_text;
use crate::hooks::use_dispatch;
use crate::state::Action;

/// Properties of [`Shortcuts`].
#[derive(Clone, Debug, PartialEq, Eq, Properties)]
pub(super) struct Props {
    /// Whether the panel is open.
    pub is_open: bool,
    /// Whether single-character shortcuts are disabled.
    pub letters_off: bool,
}

/// Renders the list in a native `<dialog>`, which traps the focus and restores it on closing.
#[component]
pub(super) fn Shortcuts(props: &Props) -> Html {
    let dialog = use_node_ref();
    let dispatch = use_dispatch();
    let dialog_ref = dialog.clone();
    use_effect_with(props.is_open, move |&is_open| {
        if let Some(dialog) = dialog_ref.cast::<HtmlDialogElement>() {
            match is_open {
                // Fails only if the dialog is already open.
                true => drop(dialog.show_modal()),
                false => dialog.close(),
            }
        }
    });
    let onchange = {
        let dispatch = dispatch.clone();
        Callback::from(move |_: yew::Event| dispatch.dispatch(Action::ToggleLetters))
    };
    let close = Callback::from(move |_| dispatch.dispatch(Action::ToggleShortcuts));
    let oncancel = {
        let close = close.clone();
        Callback::from(move |event: yew::Event| {
            event.prevent_default();
            close.emit(());
        })
    };
    html! {
        <dialog ref={dialog} class="dialog" aria-labelledby="shortcuts-title" {oncancel}>
            <header class="dialog-header">
                <h2 id="shortcuts-title">{ "Keyboard shortcuts" }</h2>
                <button class="button quiet" onclick={move |_| close.emit(())}>
                    { ui_text::CLOSE }
                </button>
            </header>
            <dl class="shortcut-list">
                for (keys, meaning) in super::keyboard::SHORTCUTS {
                    <div>
                        <dt>
                            for key in keys.split(' ') {
                                <kbd>{ key }</kbd>
                            }
                        </dt>
                        <dd>{ meaning }</dd>
                    </div>
                }
            </dl>
            <label>
                <input type="checkbox" checked={!props.letters_off} {onchange} />
                { "Enable single-key shortcuts" }
            </label>
        </dialog>
    }
}
