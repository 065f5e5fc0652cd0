//! Imports nodes from another system's configuration, either pasted or read from a file.

pub mod model;
pub mod text;

use std::rc::Rc;
use std::sync::Arc;

use js_sys::Uint8Array;
use ringlab::ring::NodeSpec;
use ringlab_sim::engine::protocol::{ClusterSpec, Command};
use wasm_bindgen::JsValue;
use wasm_bindgen_futures::{JsFuture, spawn_local};
use web_sys::{
    DragEvent, File, HtmlInputElement, HtmlSelectElement, HtmlTextAreaElement, MouseEvent,
    TextDecoder,
};
use yew::{
    AttrValue, Callback, Children, Event, Html, InputEvent, NodeRef, Properties, TargetCast,
    component, html, use_node_ref, use_state_eq,
};

use self::model::with_nodes;
use crate::engine::EngineHandle;
use crate::engine::state::Section;
use crate::hooks::{first_file, has_files, use_engine};
use crate::panels::comparison::PlacementComparison;
use crate::ui::text_field::inline_error;
use crate::wire::{
    CONFIG_BYTES_MAX, Cluster, Comparison, ComparisonStatus, ConfigFormat, ParsedConfig,
};

const FIELD_ID: &str = "topology-text";
const ERROR_ID: &str = "topology-text-error";
/// Pasted or loaded text with more lines than this is parsed but not displayed. Every layout of the
/// page lays out each line of a text area, and thousands of lines delay a frame.
const SHOWN_LINES_MAX: usize = 400;
/// The corresponding limit in bytes, for text with long lines.
const SHOWN_BYTES_MAX: usize = 32 << 10;

/// Properties of [`ConfigImport`].
#[derive(Clone, Debug, PartialEq, Properties)]
pub struct Props {
    /// The current cluster spec.
    pub spec: Section<Arc<ClusterSpec>>,
    /// The result of parsing the configuration.
    pub parsed: Rc<ParsedConfig>,
    /// The number of configurations parsed so far. Each new one resets the comparison.
    pub parse_count: u32,
    /// The status of the comparison with the imported system.
    pub comparison_status: ComparisonStatus,
    /// The latest finished comparison.
    pub comparison: Option<Rc<Comparison>>,
}

/// New configuration text, or the reason it could not be read.
struct ConfigInput {
    text: Result<String, String>,
    /// Whether the text was pasted, dropped or loaded, as opposed to typed.
    is_bulk: bool,
}

/// The outcome of applying the imported nodes to the ring.
#[derive(Clone, Debug, PartialEq)]
enum ApplyStatus {
    None,
    /// These nodes were sent to the engine.
    Applied(Vec<NodeSpec>),
    Refused(String),
}

/// Renders the configuration input and the clusters found in it.
#[component]
pub fn ConfigImport(props: &Props) -> Html {
    let engine = use_engine();
    let field = use_node_ref();
    let status = use_state_eq(|| ApplyStatus::None);
    let hidden_lines = use_state_eq(|| None);
    let on_text = {
        let (engine, status, hidden_lines) = (engine.clone(), status.clone(), hidden_lines.clone());
        let field = field.clone();
        Callback::from(move |ConfigInput { text, is_bulk }: ConfigInput| {
            let checked = text.and_then(check_size);
            let text = checked.as_deref().unwrap_or_default();
            let is_hidden = is_bulk && is_long(text);
            hidden_lines.set(is_hidden.then(|| text.lines().count()));
            if is_bulk {
                set_text(&field, if is_hidden { "" } else { text });
            }
            status.set(match &checked {
                Ok(_) => ApplyStatus::None,
                Err(reason) => ApplyStatus::Refused(reason.clone()),
            });
            engine.parse_config(checked.unwrap_or_default());
        })
    };
    let replace = {
        let (current, status) = (props.spec.clone(), status.clone());
        Callback::from(move |cluster: Cluster| {
            if let Some(current) = current.get() {
                status.set(apply_cluster(current, cluster, &engine));
            }
        })
    };
    let error = error_message(&status, &props.parsed);
    let current = props.spec.get();
    let current_nodes = current.map(|spec| &spec.nodes);
    let is_done = matches!(&*status, ApplyStatus::Applied(nodes) if current_nodes == Some(nodes));
    let footer = footer(is_done);
    html! {
        <details class="topology">
            <summary>{ text::TITLE }</summary>
            <p>{ text::FORMATS }</p>
            <ConfigField {field} hidden_lines={*hidden_lines} {error} {on_text} />
            if let ParsedConfig::Clusters(config_format, clusters, _) = &*props.parsed {
                <ClusterPreview
                    config_format={*config_format}
                    clusters={clusters.clone()}
                    {replace}
                    parse_count={props.parse_count}
                    virtual_nodes={current.map(|current| current.settings.virtual_nodes)}
                    comparison_status={props.comparison_status.clone()}
                    comparison={props.comparison.clone()}
                >
                    { footer }
                </ClusterPreview>
            } else {
                { footer }
            }
        </details>
    }
}

/// Renders the confirmation and the note below the parse result.
fn footer(is_done: bool) -> Html {
    html! {
        <>
            // Rendered even when empty, so that screen readers announce later content.
            <div class="said" aria-live="polite">
                if is_done {
                    <p>{ text::REPLACED }</p>
                }
            </div>
            <p>{ text::NOTE }</p>
        </>
    }
}

/// Replaces the ring's nodes with those of `cluster`, if the resulting spec is valid.
fn apply_cluster(current: &ClusterSpec, cluster: Cluster, engine: &EngineHandle) -> ApplyStatus {
    match with_nodes(current, &cluster) {
        Ok(spec) => {
            engine.send(Command::Open(spec));
            ApplyStatus::Applied(cluster.nodes)
        }
        Err(reason) => ApplyStatus::Refused(reason),
    }
}

/// Returns the error to display. A refusal takes precedence over a parse error.
fn error_message(status: &ApplyStatus, parsed: &ParsedConfig) -> Option<AttrValue> {
    match (status, parsed) {
        (ApplyStatus::Refused(reason), _) => Some(reason.clone().into()),
        (_, ParsedConfig::Invalid(error) | ParsedConfig::Clusters(_, _, Some(error))) => {
            Some(text::error_message(error).into())
        }
        _ => None,
    }
}

fn check_size(text: String) -> Result<String, String> {
    if text.len() > CONFIG_BYTES_MAX {
        return Err(text::too_large(text::THE_TEXT));
    }
    Ok(text)
}

fn is_long(text: &str) -> bool {
    text.len() > SHOWN_BYTES_MAX || text.lines().count() > SHOWN_LINES_MAX
}

/// Sets the text area's value, unless it is unchanged, so that the caret does not move.
fn set_text(field: &NodeRef, text: &str) {
    if let Some(area) = field.cast::<HtmlTextAreaElement>()
        && area.value() != text
    {
        area.set_value(text);
    }
}

#[derive(PartialEq, Properties)]
struct ConfigFieldProps {
    field: NodeRef,
    /// The line count of a text that was parsed but is too long to display.
    hidden_lines: Option<usize>,
    error: Option<AttrValue>,
    on_text: Callback<ConfigInput>,
}

/// Renders the text area and the file picker.
#[component]
fn ConfigField(props: &ConfigFieldProps) -> Html {
    let error = &props.error;
    let oninput = {
        let on_text = props.on_text.clone();
        Callback::from(move |event: InputEvent| {
            let input_type = event.input_type();
            if let Some(area) = event.target_dyn_into::<HtmlTextAreaElement>() {
                on_text.emit(ConfigInput {
                    text: Ok(area.value()),
                    // Pasted or dropped, not typed.
                    is_bulk: input_type.starts_with("insertFrom"),
                });
            }
        })
    };
    let ondragover = Callback::from(|event: DragEvent| {
        if has_files(&event) {
            // Stop the page-wide handler from offering to load the file as keys.
            event.prevent_default();
        }
    });
    let ondrop = {
        let on_text = props.on_text.clone();
        Callback::from(move |event: DragEvent| {
            if let Some(file) = first_file(&event) {
                // Stop the page-wide handler from loading the file as keys.
                event.prevent_default();
                load_file(file, on_text.clone());
            }
        })
    };
    html! {
        <>
            <div class="field-box">
                <label class="field" for={FIELD_ID}>
                    <span class="field-label">{ text::TEXT }</span>
                </label>
                <textarea
                    id={FIELD_ID}
                    ref={props.field.clone()}
                    class="input"
                    rows="6"
                    spellcheck="false"
                    autocomplete="off"
                    placeholder={props.hidden_lines.map(text::hidden_lines)}
                    aria-invalid={error.is_some().then_some("true")}
                    aria-describedby={error.is_some().then_some(ERROR_ID)}
                    {oninput}
                    {ondragover}
                    {ondrop}
                />
                { inline_error(ERROR_ID, error.as_ref()) }
            </div>
            <FilePicker on_text={props.on_text.clone()} />
        </>
    }
}

#[derive(PartialEq, Properties)]
struct FilePickerProps {
    on_text: Callback<ConfigInput>,
}

/// Renders the button that opens a configuration file.
#[component]
fn FilePicker(props: &FilePickerProps) -> Html {
    let onchange = {
        let on_text = props.on_text.clone();
        Callback::from(move |event: Event| {
            let input = event.target_dyn_into::<HtmlInputElement>();
            let file = input.as_ref().and_then(|input| input.files()?.get(0));
            if let Some(file) = file {
                load_file(file, on_text.clone());
            }
            // Reset the input so that choosing the same file again fires an event.
            if let Some(input) = input {
                input.set_value("");
            }
        })
    };
    html! {
        <label class="button file">
            { text::PICK }
            <input type="file" class="hidden" {onchange} />
        </label>
    }
}

/// Reads `file` in the background and passes the result to `on_text`.
fn load_file(file: File, on_text: Callback<ConfigInput>) {
    spawn_local(async move {
        on_text.emit(ConfigInput {
            text: read_text(&file).await,
            is_bulk: true,
        });
    });
}

/// Reads `file` as text. Fails if it is too large or unreadable.
async fn read_text(file: &File) -> Result<String, String> {
    if file.size() > CONFIG_BYTES_MAX as f64 {
        return Err(text::too_large(&file.name()));
    }
    let buffer = JsFuture::from(file.array_buffer()).await;
    buffer
        .and_then(|bytes| decode_text(&Uint8Array::new(&bytes)))
        .map_err(|_| text::unreadable(&file.name()))
}

/// Decodes `bytes` as UTF-8, or as UTF-16 if they start with its byte order mark, as files written
/// by Windows shells do.
fn decode_text(bytes: &Uint8Array) -> Result<String, JsValue> {
    let encoding = match (bytes.at(0), bytes.at(1)) {
        (Some(0xff), Some(0xfe)) => "utf-16le",
        (Some(0xfe), Some(0xff)) => "utf-16be",
        _ => "utf-8",
    };
    TextDecoder::new_with_label(encoding)?.decode_with_buffer_source(bytes)
}

#[derive(PartialEq, Properties)]
struct ClusterPreviewProps {
    config_format: ConfigFormat,
    clusters: Vec<Cluster>,
    replace: Callback<Cluster>,
    parse_count: u32,
    /// The current ring's virtual nodes per unit of weight, once there is a ring.
    virtual_nodes: Option<u32>,
    comparison_status: ComparisonStatus,
    comparison: Option<Rc<Comparison>>,
    /// Content rendered below the button.
    children: Children,
}

/// Renders a parsed cluster, the button that applies it, and the placement comparison.
#[component]
fn ClusterPreview(props: &ClusterPreviewProps) -> Html {
    let selected_index = use_state_eq(|| 0_usize);
    let clusters = &props.clusters;
    // A newer configuration may have fewer clusters.
    let index = Some(*selected_index).filter(|selected_index| *selected_index < clusters.len());
    let index = index.unwrap_or_default();
    let Some(cluster) = clusters.get(index) else {
        return Html::default();
    };
    let onchange = {
        let selected_index = selected_index.clone();
        Callback::from(move |event: Event| {
            let select = event.target_dyn_into::<HtmlSelectElement>();
            let index = select.and_then(|select| usize::try_from(select.selected_index()).ok());
            selected_index.set(index.unwrap_or_default());
        })
    };
    let onclick = {
        let (replace, cluster) = (props.replace.clone(), cluster.clone());
        Callback::from(move |_: MouseEvent| replace.emit(cluster.clone()))
    };
    html! {
        <>
            <div class="form-line">
                <p role="status">{ text::found(props.config_format, &cluster.name, cluster.nodes.len()) }</p>
                if clusters.len() > 1 {
                    <label class="field inline">
                        <span class="field-label">{ text::WHICH }</span>
                        <select class="input" {onchange}>
                            for candidate in clusters {
                                <option selected={candidate == cluster}>
                                    { &candidate.name }
                                </option>
                            }
                        </select>
                    </label>
                }
                <button class="button primary" {onclick}>{ text::REPLACE }</button>
            </div>
            { props.children.clone() }
            if let Some(virtual_nodes) = props.virtual_nodes {
                <PlacementComparison
                    key={format!("{} {index}", props.parse_count)}
                    config_format={props.config_format}
                    cluster={index}
                    {virtual_nodes}
                    comparison_status={props.comparison_status.clone()}
                    comparison={props.comparison.clone()}
                />
            }
        </>
    }
}
