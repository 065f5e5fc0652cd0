//! The card where the user pastes or picks a topology. The page as a whole takes dropped files.

use js_sys::Uint8Array;
use ringlab_plan::internal::IMPORT_BYTES_MAX;
use ringlab_plan::internal::format;
use wasm_bindgen_futures::{JsFuture, spawn_local};
use web_sys::{File, HtmlInputElement, HtmlTextAreaElement, TextDecoder};
use yew::prelude::*;

use super::IdProps;
use super::draft::{DraftAction, DraftHandle, on, use_draft};
use super::examples::{self, EXAMPLES};
use super::planner::{Status, use_planner};
use crate::format::text::{plural, reason};
use crate::ui::widgets::{Card, FileButton, Notice, Select, Tone};
use crate::wire::plan::{Choices, Config, Problem, Task, WHOLE_CLUSTER};

const PLACEHOLDER: &str = "Paste or drop yours: an nginx upstream, an HAProxy, Envoy or twemproxy \
    config, Redis CLUSTER NODES, nodetool ring, kafka-topics --describe, or one node name a line.";

/// Laying out a longer text would freeze the page.
const SHOWN_BYTES_MAX: usize = 200_000;

#[component]
pub(super) fn TopologyCard(IdProps { id }: &IdProps) -> Html {
    let (draft, planner, file_error) = (use_draft(), use_planner(), use_state_eq(|| None));
    let (config, outline) = (&draft.inputs.config, &planner.results.outline);
    let on_file = open_file(on(&draft, DraftAction::Open), file_error.setter());
    let oninput = configure(&draft, |config, event: InputEvent| {
        config.text = event.target_unchecked_into::<HtmlTextAreaElement>().value()
    });
    let (value, placeholder) = displayed(&config.text);
    let error = match &planner.results.status {
        Status::Failed(Problem::Topology(message)) => Some(reason(message)),
        _ => None,
    };
    html! {
        <Card title="Topology" actions={example_picker(&draft)}>
            <textarea
                class="input pasted"
                rows="5"
                spellcheck="false"
                aria-label="Topology text"
                aria-invalid={error.is_some().to_string()}
                aria-describedby={format!("{id}-topology-status")}
                {placeholder}
                {value}
                {oninput}
            />
            <div id={format!("{id}-topology-status")}>
                if let Some(error) = &error {
                    <Notice tone={Tone::Bad}>{ error }</Notice>
                } else if !outline.nodes.is_empty() {
                    <p class="muted">
                        if config.is_simulated() { { "Using the simulated cluster. " } }
                        { format!("{}, {}.", format::plural(outline.nodes.len() as u64, &outline.terms.node), outline.description) }
                    </p>
                }
            </div>
            if let Some(message) = (*file_error).clone() {
                <Notice tone={Tone::Bad} on_close={Callback::from(move |()| file_error.set(None))}>{ message }</Notice>
            }
            { choices(&draft, &planner.results.choices) }
            <div class="row">
                <FileButton label="Open a config" {on_file} />
                if !config.is_simulated() {
                    <button class="button" disabled={error.is_some()} onclick={planner.run.reform(|_| Some(Task::Simulate))}>
                        { "Simulate these nodes" }
                    </button>
                }
                if !draft.replaced.is_empty() {
                    <button class="link" onclick={on(&draft, |_| DraftAction::Restore)}>{ "Restore my topology" }</button>
                }
            </div>
        </Card>
    }
}

/// Returns the value and the placeholder of the text area.
fn displayed(text: &str) -> (String, String) {
    if text.len() <= SHOWN_BYTES_MAX {
        return (text.to_owned(), PLACEHOLDER.to_owned());
    }
    let lines = plural(text.lines().count() as u64, "line", "lines");
    (
        String::new(),
        format!("Read {lines}, too long to show. Paste to replace them."),
    )
}

fn configure<T>(draft: &DraftHandle, edit: impl Fn(&mut Config, T) + 'static) -> Callback<T> {
    let inputs = draft.inputs.clone();
    on(draft, move |value| {
        let mut config = inputs.config.clone();
        edit(&mut config, value);
        DraftAction::Configure(config)
    })
}

fn example_picker(draft: &DraftHandle) -> Html {
    let value = examples::find(&draft.inputs.config.text).filter(|&index| index > 0);
    let examples = EXAMPLES
        .iter()
        .enumerate()
        .map(|(index, (label, _))| (Some(index), AttrValue::from(*label)));
    let options: Vec<_> = std::iter::once((None, "Pick an example".into()))
        .chain(examples)
        .collect();
    let on_change = on(draft, |index: Option<usize>| {
        DraftAction::Open(EXAMPLES[index.unwrap_or(0)].1.to_owned())
    });
    html! { <Select<Option<usize>> label="Example" {options} {value} {on_change} /> }
}

/// Asks for what the text leaves open.
fn choices(draft: &DraftHandle, choices: &Choices) -> Html {
    let config = &draft.inputs.config;
    let systems = choices.systems.clone();
    let all_topics = choices.has_topics.then_some(None);
    let pools: Vec<_> = all_topics
        .into_iter()
        .chain(choices.pools.iter().cloned().map(Some))
        .collect();
    let pool_names: Vec<_> = pools
        .iter()
        .map(|name| name.as_deref().unwrap_or("All topics").to_owned())
        .collect();
    let chosen = if choices.has_topics {
        &config.pool
    } else {
        &choices.pool
    };
    let system = systems
        .iter()
        .position(|name| config.system.as_ref() == Some(name))
        .unwrap_or(systems.len());
    let pool = pools.iter().position(|name| name == chosen).unwrap_or(0);
    let on_system = configure(draft, move |config, index: usize| {
        config.system = systems.get(index).cloned()
    });
    let algorithms = choices.algorithms.clone();
    let algorithm = algorithms
        .iter()
        .position(|name| config.algorithm.as_ref() == Some(name))
        .map_or(0, |index| index + 1);
    let (hashing, unchosen) = if algorithms.iter().all(|name| name.starts_with("kafka-")) {
        ("Partitioner", "Unknown")
    } else {
        ("Hashing", "Default")
    };
    let on_algorithm = configure(draft, move |config, index: usize| {
        config.algorithm = index
            .checked_sub(1)
            .and_then(|index| algorithms.get(index).cloned())
    });
    let on_key_type = configure(draft, |config, event: InputEvent| {
        config.key_type = event.target_unchecked_into::<HtmlInputElement>().value()
    });
    let on_version = configure(draft, |config, event: InputEvent| {
        config.haproxy_version = event.target_unchecked_into::<HtmlInputElement>().value()
    });
    let on_header = configure(draft, |config, index: usize| {
        config.has_header = (index > 0).then_some(index == 1)
    });
    let header = config
        .has_header
        .map_or(0, |is_heading| 2 - usize::from(is_heading));
    let on_quorum = configure(draft, |config, index: usize| {
        config.is_local_quorum = index == 1
    });
    let on_pool = configure(draft, move |config, index: usize| {
        config.pool = pools.get(index).cloned().flatten()
    });
    html! {
        <>
            if !choices.systems.is_empty() {
                { choice("Read as", choices.systems.iter().map(String::as_str).chain(["Detect"]), system, on_system) }
            }
            if !choices.algorithms.is_empty() {
                { choice(hashing, [unchosen].into_iter().chain(choices.algorithms.iter().map(String::as_str)), algorithm, on_algorithm) }
            }
            if !choices.pools.is_empty() { { choice(if choices.has_topics { "Topic" } else { "Pool" }, pool_names, pool, on_pool) } }
            if let Some(examples) = &choices.key_types {
                <label class="option">
                    { "Key type" }
                    <input class="input" placeholder={examples.clone()} value={config.key_type.clone()} oninput={on_key_type} />
                </label>
            }
            if choices.has_haproxy_version {
                <label class="option">
                    { "HAProxy version" }
                    <input class="input" placeholder={if config.has_defaults { "2.6" } else { "as from haproxy -v" }} value={config.haproxy_version.clone()} oninput={on_version} />
                </label>
            }
            if choices.may_have_header { { choice("First line", ["Unknown", "A heading", "A node"], header, on_header) } }
            if let Some(datacenters) = &choices.datacenters { { replication(draft, datacenters) } }
            if choices.has_local_quorum { { choice("Consistency", ["QUORUM", "LOCAL_QUORUM"], config.is_local_quorum.into(), on_quorum) } }
        </>
    }
}

fn replication(draft: &DraftHandle, datacenters: &[String]) -> Html {
    let config = &draft.inputs.config;
    let factor = |name: &str| {
        let key = name.to_owned();
        let on_change = configure(draft, move |config, factor| {
            config.factors.insert(key.clone(), factor);
        });
        choice(
            &format!("Replicas in {name}"),
            0..=7,
            config.factor(name),
            on_change,
        )
    };
    let on_strategy = configure(draft, |config, index: usize| config.is_simple = index == 1);
    html! {
        <>
            { choice("Keyspace strategy", ["NetworkTopology", "Simple"], config.is_simple.into(), on_strategy) }
            if config.is_simple || datacenters.is_empty() {
                { factor(WHOLE_CLUSTER) }
            } else {
                { for datacenters.iter().map(|name| factor(name)) }
            }
        </>
    }
}

fn choice(
    label: &str,
    names: impl IntoIterator<Item = impl ToString>,
    value: usize,
    on_change: Callback<usize>,
) -> Html {
    let options: Vec<_> = names
        .into_iter()
        .map(|name| AttrValue::from(name.to_string()))
        .enumerate()
        .collect();
    html! {
        <label class="option">{ label }<Select<usize> label={label.to_owned()} {options} {value} {on_change} /></label>
    }
}

fn open_file(open: Callback<String>, error: UseStateSetter<Option<String>>) -> Callback<File> {
    Callback::from(move |file: File| {
        let (open, error) = (open.clone(), error.clone());
        spawn_local(async move {
            let opened = read_text(&file).await.map(|text| open.emit(text));
            error.set(
                opened
                    .err()
                    .map(|cause| format!("{} was not opened: {cause}.", file.name())),
            );
        });
    })
}

/// Reads a file that is small enough to be a topology.
pub(crate) async fn read_text(file: &File) -> Result<String, String> {
    if file.size() > IMPORT_BYTES_MAX as f64 {
        let limit = IMPORT_BYTES_MAX >> 20;
        return Err(format!("the file can have at most {limit} MiB"));
    }
    let unreadable = |_| "the browser could not read it";
    let buffer = JsFuture::from(file.array_buffer())
        .await
        .map_err(unreadable)?;
    let bytes = Uint8Array::new(&buffer).to_vec();
    let encoding = match bytes[..] {
        [0xff, 0xfe, ..] => "utf-16le",
        [0xfe, 0xff, ..] => "utf-16be",
        _ => "utf-8",
    };
    let text = TextDecoder::new_with_label(encoding)
        .and_then(|decoder| decoder.decode_with_u8_array(&bytes))
        .map_err(unreadable)?;
    if text.trim().is_empty() || text.contains('\0') {
        return Err("it is empty or is not text; save it as UTF-8".to_owned());
    }
    Ok(text)
}
