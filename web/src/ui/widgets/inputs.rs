//! A drop-down and a slider over fixed options, a switch and a file button.

use web_sys::{File, HtmlInputElement, HtmlSelectElement};
use yew::prelude::*;

use super::SegmentsProps;

/// Renders a drop-down. Its label is the accessible name and the tooltip.
#[component]
pub fn Select<T: Copy + PartialEq + 'static>(props: &SegmentsProps<T>) -> Html {
    let select = use_node_ref();
    let values: Vec<T> = props.options.iter().map(|(value, _)| *value).collect();
    let index = values
        .iter()
        .position(|value| *value == props.value)
        .unwrap_or(0);
    // `selected` attributes are ignored once the user has chosen, so set the property.
    use_effect_with(
        (select.clone(), index, values.clone()),
        |(select, index, _)| {
            if let Some(select) = select.cast::<HtmlSelectElement>() {
                select.set_selected_index(*index as i32);
            }
        },
    );
    let onchange = props.on_change.reform(move |event: Event| {
        let select: HtmlSelectElement = event.target_unchecked_into();
        values[select.selected_index() as usize]
    });
    html! {
        <select ref={select} class="input compact" aria-label={&props.label} title={&props.label} {onchange}>
            for (_, label) in &props.options {
                <option>{ label }</option>
            }
        </select>
    }
}

/// Properties of [`Slider`].
#[derive(PartialEq, Properties)]
pub struct SliderProps {
    /// The visible label.
    pub label: AttrValue,
    /// The values that the slider stops at, in ascending order.
    pub stops: &'static [u32],
    /// The current value, which may lie between stops.
    pub value: u32,
    /// Formats a value with its unit.
    pub format: Callback<u32, String>,
    /// If this is set, a drag calls `on_change` at its first stop, and this at each later one.
    #[prop_or_default]
    pub on_drag: Option<Callback<u32>>,
    /// Called when the user releases the slider.
    pub on_change: Callback<u32>,
}

/// Renders a labelled slider and its value.
#[component]
pub fn Slider(props: &SliderProps) -> Html {
    let dragged = use_state_eq(|| None);
    let setter = dragged.setter();
    use_effect_with(props.value, move |_| setter.set(None));
    let (stops, value) = (props.stops, dragged.unwrap_or(props.value));
    let stop = move |event: &Event| {
        stops[event
            .target_unchecked_into::<HtmlInputElement>()
            .value_as_number() as usize]
    };
    let is_dragging = use_mut_ref(|| false);
    let oninput = {
        let (dragged, is_dragging) = (dragged.setter(), is_dragging.clone());
        let (on_change, on_drag) = (props.on_change.clone(), props.on_drag.clone());
        move |event: InputEvent| {
            dragged.set(Some(stop(&event)));
            match &on_drag {
                Some(on_drag) if is_dragging.replace(true) => on_drag.emit(stop(&event)),
                Some(_) => on_change.emit(stop(&event)),
                None => {}
            }
        }
    };
    // A drag that ends where it began has no change event.
    let end_drag = Callback::from(move |()| *is_dragging.borrow_mut() = false);
    let onpointerdown = end_drag.reform(drop);
    let (is_live, on_change) = (props.on_drag.is_some(), props.on_change.clone());
    let onchange = end_drag.reform(move |event: Event| {
        // A refused value leaves `value` as it was, and the slider must return to it.
        dragged.set(None);
        if !is_live {
            on_change.emit(stop(&event));
        }
    });
    let text = props.format.emit(value);
    html! {
        <label class="slider">
            <span>{ &props.label }</span>
            <input
                type="range"
                max={(stops.len() - 1).to_string()}
                value={stops.partition_point(|&stop| stop < value).to_string()}
                aria-valuetext={text.clone()}
                {onpointerdown}
                {oninput}
                {onchange}
            />
            <span class="slider-value" aria-hidden="true">{ text }</span>
        </label>
    }
}

/// Properties of [`Switch`].
#[derive(PartialEq, Properties)]
pub struct SwitchProps {
    /// The visible label.
    pub label: AttrValue,
    /// The current state.
    pub is_on: bool,
    /// Called with the state that the user chooses.
    pub on_change: Callback<bool>,
}

/// Renders a labelled on-off switch.
#[component]
pub fn Switch(props: &SwitchProps) -> Html {
    let is_on = props.is_on;
    html! {
        <label class="switch">
            <input type="checkbox" role="switch" checked={is_on} onchange={props.on_change.reform(move |_| !is_on)} />
            { &props.label }
        </label>
    }
}

/// Properties of [`FileButton`].
#[derive(PartialEq, Properties)]
pub struct FileButtonProps {
    /// The button's text.
    pub label: AttrValue,
    /// Called with the chosen file.
    pub on_file: Callback<File>,
}

/// Renders a button that opens the file dialog.
#[component]
pub fn FileButton(props: &FileButtonProps) -> Html {
    let onchange = props.on_file.filter_reform(|event: Event| {
        let input: HtmlInputElement = event.target_unchecked_into();
        let file = input.files()?.get(0);
        // Otherwise, choosing the same file again would fire no event.
        input.set_value("");
        file
    });
    html! {
        <label class="button file">
            { &props.label }
            <input type="file" class="hidden" onchange={move |event| { onchange.emit(event); }} />
        </label>
    }
}
