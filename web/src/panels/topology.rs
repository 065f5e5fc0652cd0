//! Imports nodes from another system's configuration, either pasted or read from a file.

pub mod model;
pub mod text;

use std::rc::Rc;
use std::sync::Arc;

use js_sys::Uint8Array;
use ringlab::ring::NodeSpec;
use ringlab_sim::engine::protocol::{Command, Situation};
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
use crate::engine::Engine;
use crate::engine::state::Section;
use crate::hooks::{carries_files, first_file, use_engine};
use crate::panels::comparison::Beside;
use crate::ui::text_field::complaint;
use crate::wire::{
    Cluster, Comparing, Comparison, SYSTEM_TEXT_BYTES_MAX, SystemText, TopologyRead,
};

const FIELD: &str = "topology-text";
const WRONG: &str = "topology-text-error";
/// Pasted or loaded text with more lines than this is parsed but not displayed. Every layout of the
/// page lays out each line of a text area, and thousands of lines delay a frame.
const SHOWN_LINES_MAX: usize = 400;
/// The corresponding limit in bytes, for text with long lines.
const SHOWN_BYTES_MAX: usize = 32 << 10;

/// Properties of [`FromText`].
#[derive(Clone, Debug, PartialEq, Properties)]
pub struct Props {
    /// The current cluster spec.
    pub situation: Section<Arc<Situation>>,
    /// The result of parsing the configuration.
    pub read: Rc<TopologyRead>,
    /// The number of configurations parsed so far. Each new one resets the comparison.
    pub reads: u32,
    /// The status of the comparison with the imported system.
    pub comparing: Comparing,
    /// The latest finished comparison.
    pub comparison: Option<Rc<Comparison>>,
}

/// New configuration text, or the reason it could not be read.
struct Came {
    text: Result<String, String>,
    /// Whether the text was pasted, dropped or loaded, as opposed to typed.
    is_whole: bool,
}

/// The outcome of applying the imported nodes to the ring.
#[derive(Clone, Debug, PartialEq)]
enum Wish {
    None,
    /// These nodes were sent to the engine.
    Granted(Vec<NodeSpec>),
    Refused(String),
}

/// Renders the configuration input and the clusters found in it.
#[component]
pub fn FromText(props: &Props) -> Html {
    let engine = use_engine();
    let field = use_node_ref();
    let wish = use_state_eq(|| Wish::None);
    let unseen = use_state_eq(|| None);
    let take = {
        let (engine, wish, unseen) = (engine.clone(), wish.clone(), unseen.clone());
        let field = field.clone();
        Callback::from(move |Came { text, is_whole }: Came| {
            let read = text.and_then(short_enough);
            let text = read.as_deref().unwrap_or_default();
            let is_hidden = is_whole && is_long(text);
            unseen.set(is_hidden.then(|| text.lines().count()));
            if is_whole {
                show(&field, if is_hidden { "" } else { text });
            }
            wish.set(match &read {
                Ok(_) => Wish::None,
                Err(why) => Wish::Refused(why.clone()),
            });
            engine.read(read.unwrap_or_default());
        })
    };
    let replace = {
        let (stands, wish) = (props.situation.clone(), wish.clone());
        Callback::from(move |cluster: Cluster| {
            if let Some(stands) = stands.get() {
                wish.set(granted(stands, cluster, &engine));
            }
        })
    };
    let wrong = wrong(&wish, &props.read);
    let stands = props.situation.get();
    let stand = stands.map(|situation| &situation.nodes);
    let is_done = matches!(&*wish, Wish::Granted(nodes) if stand == Some(nodes));
    let after = after(is_done);
    html! {
        <details class="topology">
            <summary>{ text::TITLE }</summary>
            <p>{ text::FORMATS }</p>
            <Text {field} unseen={*unseen} {wrong} {take} />
            if let TopologyRead::Told(whose, clusters, _) = &*props.read {
                <Offer
                    whose={*whose}
                    clusters={clusters.clone()}
                    {replace}
                    reads={props.reads}
                    virtual_nodes={stands.map(|stands| stands.settings.virtual_nodes)}
                    comparing={props.comparing.clone()}
                    comparison={props.comparison.clone()}
                >
                    { after }
                </Offer>
            } else {
                { after }
            }
        </details>
    }
}

/// Renders the confirmation and the note below the parse result.
fn after(is_done: bool) -> Html {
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
fn granted(stands: &Situation, cluster: Cluster, engine: &Engine) -> Wish {
    match with_nodes(stands, &cluster) {
        Ok(situation) => {
            engine.send(Command::Open(situation));
            Wish::Granted(cluster.nodes)
        }
        Err(why) => Wish::Refused(why),
    }
}

/// Returns the error to display. A refusal takes precedence over a parse error.
fn wrong(wish: &Wish, read: &TopologyRead) -> Option<AttrValue> {
    match (wish, read) {
        (Wish::Refused(why), _) => Some(why.clone().into()),
        (_, TopologyRead::Wrong(wrong) | TopologyRead::Told(_, _, Some(wrong))) => {
            Some(text::wrong(wrong).into())
        }
        _ => None,
    }
}

fn short_enough(text: String) -> Result<String, String> {
    if text.len() > SYSTEM_TEXT_BYTES_MAX {
        return Err(text::too_large(text::THE_TEXT));
    }
    Ok(text)
}

fn is_long(text: &str) -> bool {
    text.len() > SHOWN_BYTES_MAX || text.lines().count() > SHOWN_LINES_MAX
}

/// Sets the text area's value, unless it is unchanged, so that the caret does not move.
fn show(field: &NodeRef, text: &str) {
    if let Some(area) = field.cast::<HtmlTextAreaElement>()
        && area.value() != text
    {
        area.set_value(text);
    }
}

#[derive(PartialEq, Properties)]
struct TextProps {
    field: NodeRef,
    /// The line count of a text that was parsed but is too long to display.
    unseen: Option<usize>,
    wrong: Option<AttrValue>,
    take: Callback<Came>,
}

/// Renders the text area and the file picker.
#[component]
fn Text(props: &TextProps) -> Html {
    let wrong = &props.wrong;
    let oninput = {
        let take = props.take.clone();
        Callback::from(move |event: InputEvent| {
            let way = event.input_type();
            if let Some(area) = event.target_dyn_into::<HtmlTextAreaElement>() {
                take.emit(Came {
                    text: Ok(area.value()),
                    // Pasted or dropped, not typed.
                    is_whole: way.starts_with("insertFrom"),
                });
            }
        })
    };
    let ondragover = Callback::from(|event: DragEvent| {
        if carries_files(&event) {
            // Stop the page-wide handler from offering to load the file as keys.
            event.prevent_default();
        }
    });
    let ondrop = {
        let take = props.take.clone();
        Callback::from(move |event: DragEvent| {
            if let Some(file) = first_file(&event) {
                // Stop the page-wide handler from loading the file as keys.
                event.prevent_default();
                take_file(file, take.clone());
            }
        })
    };
    html! {
        <>
            <div class="field-box">
                <label class="field" for={FIELD}>
                    <span class="field-label">{ text::TEXT }</span>
                </label>
                <textarea
                    id={FIELD}
                    ref={props.field.clone()}
                    class="input"
                    rows="6"
                    spellcheck="false"
                    autocomplete="off"
                    placeholder={props.unseen.map(text::unseen)}
                    aria-invalid={wrong.is_some().then_some("true")}
                    aria-describedby={wrong.is_some().then_some(WRONG)}
                    {oninput}
                    {ondragover}
                    {ondrop}
                />
                { complaint(WRONG, wrong.as_ref()) }
            </div>
            <FromFile take={props.take.clone()} />
        </>
    }
}

#[derive(PartialEq, Properties)]
struct FromFileProps {
    take: Callback<Came>,
}

/// Renders the button that opens a configuration file.
#[component]
fn FromFile(props: &FromFileProps) -> Html {
    let onchange = {
        let take = props.take.clone();
        Callback::from(move |event: Event| {
            let input = event.target_dyn_into::<HtmlInputElement>();
            let file = input.as_ref().and_then(|input| input.files()?.get(0));
            if let Some(file) = file {
                take_file(file, take.clone());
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
fn take_file(file: File, take: Callback<Came>) {
    spawn_local(async move {
        take.emit(Came {
            text: text_of(&file).await,
            is_whole: true,
        });
    });
}

/// Reads `file` as text. Fails if it is too large or unreadable.
async fn text_of(file: &File) -> Result<String, String> {
    if file.size() > SYSTEM_TEXT_BYTES_MAX as f64 {
        return Err(text::too_large(&file.name()));
    }
    let told = JsFuture::from(file.array_buffer()).await;
    told.and_then(|bytes| decoded(&Uint8Array::new(&bytes)))
        .map_err(|_| text::unreadable(&file.name()))
}

/// Decodes `bytes` as UTF-8, or as UTF-16 if they start with its byte order mark, as files written
/// by Windows shells do.
fn decoded(bytes: &Uint8Array) -> Result<String, JsValue> {
    let encoding = match (bytes.at(0), bytes.at(1)) {
        (Some(0xff), Some(0xfe)) => "utf-16le",
        (Some(0xfe), Some(0xff)) => "utf-16be",
        _ => "utf-8",
    };
    TextDecoder::new_with_label(encoding)?.decode_with_buffer_source(bytes)
}

#[derive(PartialEq, Properties)]
struct OfferProps {
    whose: SystemText,
    clusters: Vec<Cluster>,
    replace: Callback<Cluster>,
    reads: u32,
    /// The current ring's virtual nodes per unit of weight, once there is a ring.
    virtual_nodes: Option<u32>,
    comparing: Comparing,
    comparison: Option<Rc<Comparison>>,
    /// Content rendered below the button.
    children: Children,
}

/// Renders a parsed cluster, the button that applies it, and the placement comparison.
#[component]
fn Offer(props: &OfferProps) -> Html {
    let which = use_state_eq(|| 0_usize);
    let clusters = &props.clusters;
    // A newer configuration may have fewer clusters.
    let place = Some(*which).filter(|which| *which < clusters.len());
    let place = place.unwrap_or_default();
    let Some(cluster) = clusters.get(place) else {
        return Html::default();
    };
    let onchange = {
        let which = which.clone();
        Callback::from(move |event: Event| {
            let select = event.target_dyn_into::<HtmlSelectElement>();
            let place = select.and_then(|select| usize::try_from(select.selected_index()).ok());
            which.set(place.unwrap_or_default());
        })
    };
    let onclick = {
        let (replace, cluster) = (props.replace.clone(), cluster.clone());
        Callback::from(move |_: MouseEvent| replace.emit(cluster.clone()))
    };
    html! {
        <>
            <div class="form-line">
                <p role="status">{ text::found(props.whose, &cluster.name, cluster.nodes.len()) }</p>
                if clusters.len() > 1 {
                    <label class="field inline">
                        <span class="field-label">{ text::WHICH }</span>
                        <select class="input" {onchange}>
                            for offered in clusters {
                                <option selected={offered == cluster}>
                                    { &offered.name }
                                </option>
                            }
                        </select>
                    </label>
                }
                <button class="button primary" {onclick}>{ text::REPLACE }</button>
            </div>
            { props.children.clone() }
            if let Some(virtual_nodes) = props.virtual_nodes {
                <Beside
                    key={format!("{} {place}", props.reads)}
                    whose={props.whose}
                    cluster={place}
                    {virtual_nodes}
                    comparing={props.comparing.clone()}
                    comparison={props.comparison.clone()}
                />
            }
        </>
    }
}
