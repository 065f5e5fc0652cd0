//! The fatal error screen, which replaces a dashboard that would otherwise look alive.

pub mod text;

use web_sys::{Document, Element, window};
use yew::{AttrValue, Html, Properties, component, html};

use crate::ui::dom::reload;

/// Properties of [`Stopped`].
#[derive(Clone, Debug, PartialEq, Properties)]
pub struct Props {
    /// The error message.
    pub reason: AttrValue,
}

/// Renders the error screen after the worker has failed.
#[component]
pub fn Stopped(props: &Props) -> Html {
    html! {
        <main class="stopped" role="alert">
            <h1>{ text::STOPPED_TITLE }</h1>
            <p>{ text::STOPPED_ADVICE }</p>
            <pre>{ &props.reason }</pre>
            <button class="button primary" onclick={|_| reload()}>{ text::RELOAD }</button>
        </main>
    }
}

/// Makes a panic replace the page with its message.
pub fn report_panics() {
    yew::set_custom_panic_hook(Box::new(|panic| {
        web_sys::console::error_1(&panic.to_string().into());
        show_panic(&panic.to_string());
    }));
}

/// Shows the error screen after a panic on the main thread. Uses the DOM directly, because Yew may
/// be what panicked.
fn show_panic(reason: &str) {
    let Some(document) = window().and_then(|page| page.document()) else {
        return;
    };
    let Some(body) = document.body() else {
        return;
    };
    body.set_inner_html("");
    let message = element(&document, "main", "");
    let Some(message) = message else {
        return;
    };
    message.set_class_name("stopped");
    let parts = [
        ("h1", text::BROKEN_TITLE),
        ("p", text::STOPPED_ADVICE),
        ("pre", reason),
    ];
    for part in parts
        .iter()
        .filter_map(|(tag, text)| element(&document, tag, text))
    {
        // Fails only if an element would contain itself.
        let _ = message.append_child(&part);
    }
    let _ = body.append_child(&message);
}

fn element(document: &Document, tag: &str, text: &str) -> Option<Element> {
    let element = document.create_element(tag).ok()?;
    element.set_text_content(Some(text));
    Some(element)
}
