//! Controls that choose one of a few options.

use web_sys::KeyboardEvent;
use yew::{AttrValue, Callback, Html, Properties, component, html};

use crate::ui::dom::focus;

/// Properties of [`Segments`].
#[derive(PartialEq, Properties)]
pub struct SegmentsProps<T: PartialEq> {
    /// The accessible name.
    pub label: AttrValue,
    /// Each option and its label.
    pub options: Vec<(T, AttrValue)>,
    /// The chosen option.
    pub value: T,
    /// Called with the option that the user chooses.
    pub on_change: Callback<T>,
}

/// Renders a row of buttons, one of which is pressed.
#[component]
pub fn Segments<T: Copy + PartialEq + 'static>(props: &SegmentsProps<T>) -> Html {
    html! {
        <div class="segments" role="group" aria-label={&props.label}>
            for (option, label) in props.options.iter().cloned() {
                <button
                    type="button"
                    aria-pressed={(option == props.value).to_string()}
                    onclick={props.on_change.reform(move |_| option)}
                >
                    { label }
                </button>
            }
        </div>
    }
}

/// Properties of [`Tabs`].
#[derive(PartialEq, Properties)]
pub struct TabsProps<T: PartialEq> {
    /// The panel's element id, and the prefix of the tabs' ids.
    pub id: AttrValue,
    /// The accessible name of the tab list.
    pub label: AttrValue,
    /// Each tab and its label.
    pub options: Vec<(T, AttrValue)>,
    /// The selected tab.
    pub value: T,
    /// Called with the tab that the user selects.
    pub on_change: Callback<T>,
    /// The selected tab's content.
    #[prop_or_default]
    pub children: Html,
}

/// Renders a tab list and its panel. The arrow keys, Home and End move between tabs.
#[component]
pub fn Tabs<T: Copy + PartialEq + 'static>(props: &TabsProps<T>) -> Html {
    let tabs: Vec<T> = props.options.iter().map(|(tab, _)| *tab).collect();
    let selected = tabs.iter().position(|tab| *tab == props.value).unwrap_or(0);
    let (id, on_change) = (props.id.clone(), props.on_change.clone());
    let onkeydown = move |event: KeyboardEvent| {
        let next = match event.key().as_str() {
            "ArrowRight" => (selected + 1) % tabs.len(),
            "ArrowLeft" => (selected + tabs.len() - 1) % tabs.len(),
            "Home" => 0,
            "End" => tabs.len() - 1,
            _ => return,
        };
        event.prevent_default();
        on_change.emit(tabs[next]);
        focus(&format!("{id}-{next}"));
    };
    html! {
        <>
            <div class="tabs" role="tablist" aria-label={&props.label} {onkeydown}>
                for (index, (tab, label)) in props.options.iter().cloned().enumerate() {
                    <button
                        type="button"
                        role="tab"
                        id={format!("{}-{index}", props.id)}
                        aria-controls={&props.id}
                        aria-selected={(index == selected).to_string()}
                        tabindex={if index == selected { "0" } else { "-1" }}
                        onclick={props.on_change.reform(move |_| tab)}
                    >
                        { label }
                    </button>
                }
            </div>
            <div
                class="tab-panel"
                role="tabpanel"
                id={&props.id}
                aria-labelledby={format!("{}-{selected}", props.id)}
            >
                { props.children.clone() }
            </div>
        </>
    }
}
