//! The forms for adding nodes. An empty name, weight or zone gets a default.

use std::str::FromStr;

use ringlab_core::ring::RingError;
use ringlab_sim::internal::engine::protocol::{Command, CommandError, NewNode, Subject};
use web_sys::{HtmlInputElement, InputEvent, SubmitEvent};
use yew::{
    AttrValue, Callback, Html, Properties, component, html, use_effect_with, use_node_ref,
    use_state_eq,
};

use crate::engine::EngineHandle;
use crate::engine::state::Refusals;
use crate::format::numbers::parse_integer;
use crate::format::text as ui_text;
use crate::hooks::{use_command_count, use_engine, use_invalid_fields};
use crate::ui::session::use_saved;
use crate::ui::text_field::{TextField, inline_error, input_value};
use crate::views::field::Field;

/// The default number of nodes to add in bulk.
const BULK_COUNT_DEFAULT: u32 = 10;

/// Properties of [`AddNode`].
#[derive(Clone, Debug, PartialEq, Properties)]
pub(super) struct Props {
    /// The number of nodes that can still be added.
    pub capacity: u32,
    /// Whether the queue of layout changes is full.
    pub is_full: bool,
    /// The name of the most recently added node.
    pub newest: Option<AttrValue>,
    /// The commands that the engine most recently refused.
    pub refusals: Refusals,
    /// Further controls for the toolbar.
    pub children: Html,
}

/// Validation errors for the name, weight and zone fields.
type FieldErrors = [Option<String>; 3];

/// Renders the form that adds one node, followed by the bulk form.
#[component]
pub(super) fn AddNode(props: &Props) -> Html {
    let engine = use_engine();
    let [name, weight, zone] = [use_node_ref(), use_node_ref(), use_node_ref()];
    let expanded = use_saved("node-options", false);
    let error = use_state_eq(FieldErrors::default);
    let onsubmit = {
        let (engine, error) = (engine.clone(), error.clone());
        let fields = [name.clone(), weight.clone(), zone.clone()];
        Callback::from(move |event: SubmitEvent| {
            event.prevent_default();
            clear_refusals(&engine);
            let node = parse_node(fields.each_ref().map(input_value));
            error.set(node.as_ref().err().cloned().unwrap_or_default());
            if let Ok(node) = node {
                engine.send(Command::Add(vec![node]));
            }
        })
    };
    let oninput = {
        let (engine, error) = (engine.clone(), error.clone());
        Callback::from(move |_: InputEvent| {
            clear_refusals(&engine);
            error.set(FieldErrors::default());
        })
    };
    // Clear the name field once a node with that name exists.
    let name_field = name.clone();
    use_effect_with(props.newest.clone(), move |newest| {
        let field = name_field.cast::<HtmlInputElement>();
        if let (Some(field), Some(newest)) = (field, newest)
            && field.value() == newest.as_str()
        {
            field.set_value("");
        }
    });
    let error_handle = error.clone();
    let sent = use_command_count();
    use_effect_with(sent, move |_| error_handle.set(FieldErrors::default()));
    let [name_error, weight_error, zone_error] =
        (*error).clone().map(|reason| reason.map(Into::into));
    let name_error = name_error.or_else(|| props.refusals.reason(&Subject::NewName));
    let refused = props
        .refusals
        .reason(&Subject::NewNodes)
        .or_else(|| props.refusals.departure());
    let refused = refused.or_else(|| {
        let full = || ui_text::reason(&CommandError::TooManyWaiting).into();
        props.is_full.then(full)
    });
    let is_expanded =
        *expanded || name_error.is_some() || weight_error.is_some() || zone_error.is_some();
    html! {
        <div class="add-node">
            <div class="row">
                <button
                    class="button"
                    aria-expanded={is_expanded.to_string()}
                    onclick={move |_| expanded.set(!is_expanded)}
                >
                    { "Add with options" }
                </button>
                { props.children.clone() }
            </div>
            <form id="add-node" class="row form-line" hidden={!is_expanded} {onsubmit}>
                <TextField
                    id="new-name"
                    class="inline"
                    label="Name"
                    placeholder="automatic"
                    error={name_error}
                    input={name}
                    oninput={&oninput}
                />
                <TextField
                    id="new-weight"
                    class="inline short"
                    label="Weight"
                    placeholder="1"
                    error={weight_error}
                    input={weight}
                    oninput={&oninput}
                />
                <TextField
                    id="new-zone"
                    class="inline"
                    label="Zone"
                    placeholder="automatic"
                    error={zone_error}
                    input={zone}
                    {oninput}
                />
                <button class="button" type="submit" disabled={props.is_full}>{ "Add this node" }</button>
            </form>
            if is_expanded {
                <AddMany capacity={props.capacity} is_full={props.is_full} />
            }
            { inline_error("nodes-error", refused.as_ref()) }
        </div>
    }
}

#[derive(PartialEq, Properties)]
struct ManyProps {
    capacity: u32,
    is_full: bool,
}

/// Renders the form that adds several nodes in one change.
#[component]
fn AddMany(props: &ManyProps) -> Html {
    let engine = use_engine();
    let count = use_saved("node-count", BULK_COUNT_DEFAULT);
    let invalid_fields = use_invalid_fields();
    let capacity = props.capacity;
    let on_commit = {
        let (count, invalid_fields) = (count.clone(), invalid_fields.clone());
        Callback::from(move |input: String| {
            let parsed = parse_integer(input.trim(), 1, capacity.max(1));
            invalid_fields.set(HOW_MANY, parsed.is_err());
            count.set(parsed?);
            Ok(())
        })
    };
    let on_edit = {
        let invalid_fields = invalid_fields.clone();
        Callback::from(move |()| invalid_fields.set(HOW_MANY, false))
    };
    let onsubmit = {
        let count = *count;
        Callback::from(move |event: SubmitEvent| {
            event.prevent_default();
            engine.send(Command::Add(vec![NewNode::default(); count as usize]));
        })
    };
    html! {
        <form class="row form-line" {onsubmit}>
            <Field
                id={HOW_MANY}
                class="inline short"
                label="Number of nodes"
                value={count.to_string()}
                {on_commit}
                {on_edit}
                is_number={true}
            />
            <button
                class="button"
                type="submit"
                disabled={props.is_full || !invalid_fields.is_empty()}
            >
                { format!("Add {}", ui_text::plural((*count).into(), "node", "nodes")) }
            </button>
        </form>
    }
}

/// The element id of the node count field.
const HOW_MANY: &str = "how-many";

fn clear_refusals(engine: &EngineHandle) {
    engine.clear_refusal(Subject::NewName);
    engine.clear_refusal(Subject::NewNodes);
}

/// Parses the form's fields. The engine checks whether the name is already in use.
fn parse_node([name, weight, zone]: [String; 3]) -> Result<NewNode, FieldErrors> {
    match (
        parse_optional(&name),
        parse_optional(weight.trim()),
        parse_optional(&zone),
    ) {
        (Ok(name), Ok(weight), Ok(zone)) => Ok(NewNode {
            name,
            weight: weight.unwrap_or_default(),
            zone,
        }),
        (name, weight, zone) => Err([name.err(), weight.err(), zone.err()]),
    }
}

fn parse_optional<T: FromStr<Err = RingError>>(input: &str) -> Result<Option<T>, String> {
    if input.is_empty() {
        return Ok(None);
    }
    input
        .parse()
        .map(Some)
        .map_err(|error| ui_text::reason(&error))
}
