//! The keys panel: loads the bundled sample, a generated dataset or the user's own file.

pub mod generator;
pub mod text;

use std::rc::Rc;
use std::sync::Arc;

use ringlab_sim::dataset::loading::ImportReport;
use ringlab_sim::engine::protocol::{ClusterSpec, DatasetSpec, KeySource};
use wasm_bindgen::JsCast;
use web_sys::{HtmlInputElement, MouseEvent};
use yew::{AttrValue, Callback, Children, Event, Html, Properties, component, html};

use self::generator::Generator;
use crate::engine::state::Section;
use crate::hooks::{use_dispatch, use_engine};
use crate::panels::topology::ConfigImport;
use crate::ui::numbers::ratio;
use crate::ui::state::{Action, KeyChoice};
use crate::wire::{
    Comparison, ComparisonStatus, LoadOutcome, LoadingState, ParsedConfig, SAMPLE_NAME,
};

/// Properties of [`Keys`].
#[derive(Clone, Debug, PartialEq, Properties)]
pub struct Props {
    /// The selected tab.
    pub choice: KeyChoice,
    /// The current cluster spec.
    pub spec: Section<Arc<ClusterSpec>>,
    /// The number of keys on the ring.
    pub keys: Option<u64>,
    /// The progress of the running key load.
    pub loading: Option<LoadingState>,
    /// The outcome of the latest key load.
    pub report: Option<Rc<LoadOutcome>>,
    /// The result of parsing the latest imported configuration.
    pub topology: Rc<ParsedConfig>,
    /// The number of configurations parsed so far.
    pub parse_count: u32,
    /// The status of the comparison with the imported system.
    pub comparison_status: ComparisonStatus,
    /// The latest finished comparison.
    pub comparison: Option<Rc<Comparison>>,
    /// The engine's reason for refusing a cluster spec.
    pub refusal: Option<AttrValue>,
}

/// Renders the source tabs, the load progress and the load report.
#[component]
pub fn Keys(props: &Props) -> Html {
    let dispatch = use_dispatch();
    let choose = |choice: KeyChoice| {
        let dispatch = dispatch.clone();
        Callback::from(move |_: MouseEvent| dispatch.dispatch(Action::KeyChoice(choice)))
    };
    let report = props
        .report
        .as_ref()
        .filter(|report| is_shown(report, props));
    let is_loaded = |report: &Rc<LoadOutcome>| matches!(**report, LoadOutcome::Loaded(_));
    let has_status = props.loading.is_some() || report.is_some_and(is_loaded);
    html! {
        <section class="panel keys" aria-labelledby="keys-title">
            <header class="panel-header">
                <h2 id="keys-title">{ text::TITLE }</h2>
                <div class="segments" role="group" aria-label={text::SOURCE}>
                    for choice in [KeyChoice::Sample, KeyChoice::Generated, KeyChoice::Own] {
                        <button
                            aria-pressed={(choice == props.choice).to_string()}
                            onclick={choose(choice)}
                        >
                            { text::choice(choice) }
                        </button>
                    }
                </div>
            </header>
            if props.choice == KeyChoice::Sample {
                <Sample spec={props.spec.clone()} keys={props.keys} />
            }
            // Keep hidden tabs mounted, so that input is preserved and a comparison continues.
            <div hidden={props.choice != KeyChoice::Generated}>
                <Generator current={generated(props)} />
            </div>
            <div hidden={props.choice != KeyChoice::Own}>
                <FileSource>
                    <ConfigImport
                        spec={props.spec.clone()}
                        parsed={props.topology.clone()}
                        parse_count={props.parse_count}
                        comparison_status={props.comparison_status.clone()}
                        comparison={props.comparison.clone()}
                    />
                </FileSource>
            </div>
            if let Some(loading) = &props.loading {
                <Loading loading={loading.clone()} />
            }
            // Rendered even when empty, so that screen readers announce later content.
            <div class="said" role="status">
                { report.map(|report| outcome(report)).unwrap_or_default() }
            </div>
            { report.map(|report| bad_rows(report)).unwrap_or_default() }
            if !has_status {
                { loaded_dataset(props) }
            }
            if let Some(refusal) = &props.refusal {
                <p class="refusal" role="alert">{ refusal }</p>
            }
        </section>
    }
}

#[derive(PartialEq, Properties)]
struct SampleProps {
    spec: Section<Arc<ClusterSpec>>,
    keys: Option<u64>,
}

#[component]
fn Sample(props: &SampleProps) -> Html {
    let engine = use_engine();
    let load = Callback::from(move |_: MouseEvent| engine.load(KeySource::Sample));
    let is_current = props
        .spec
        .get()
        .is_some_and(|spec| spec.keys == KeySource::Sample && props.keys != Some(0));
    html! {
        <div class="source">
            <p>{ text::SAMPLE }</p>
            if !is_current {
                <button class="button primary" onclick={load}>{ text::LOAD_SAMPLE }</button>
            }
        </div>
    }
}

#[derive(PartialEq, Properties)]
struct FileSourceProps {
    /// Further import controls, rendered below the file picker.
    children: Children,
}

#[component]
fn FileSource(props: &FileSourceProps) -> Html {
    let engine = use_engine();
    let onchange = Callback::from(move |event: Event| {
        let input = event.target().and_then(|input| input.dyn_into().ok());
        let Some(input) = input.map(|input: HtmlInputElement| input) else {
            return;
        };
        if let Some(file) = input.files().and_then(|files| files.get(0)) {
            engine.load_file(&file);
        }
        // Reset the input so that choosing the same file again fires an event.
        input.set_value("");
    });
    html! {
        <div class="source">
            <p>{ text::FORMATS }</p>
            <label class="button primary file">
                { text::PICK }
                <input type="file" class="hidden" {onchange} />
            </label>
            <p class="private">{ text::PRIVATE }</p>
            { props.children.clone() }
        </div>
    }
}

#[derive(PartialEq, Properties)]
struct LoadingProps {
    loading: LoadingState,
}

#[component]
fn Loading(props: &LoadingProps) -> Html {
    let engine = use_engine();
    let cancel = Callback::from(move |_: MouseEvent| engine.cancel_loading());
    let loading = &props.loading.loading;
    let value = loading
        .total
        .map(|total| format!("{:.4}", ratio(loading.done, total).min(1.0)));
    html! {
        <div class="loading">
            <span>{ text::loading(loading) }</span>
            <progress class="progress" max="1" {value} aria-label={text::TITLE} />
            <button class="button small" onclick={cancel}>{ text::CANCEL }</button>
        </div>
    }
}

/// Returns whether to show `report`. A success appears on its source's tab while those keys are on
/// the ring; a failure or cancellation appears on every tab.
fn is_shown(report: &LoadOutcome, props: &Props) -> bool {
    let (LoadOutcome::Loaded(loaded), Some(spec)) = (report, props.spec.get()) else {
        return true;
    };
    let is_loaded = match &spec.keys {
        KeySource::Own { label, keys } => (label, *keys) == (&loaded.label, loaded.total.keys),
        KeySource::Sample => loaded.label == SAMPLE_NAME,
        KeySource::Generated(dataset) => {
            loaded.label.is_empty() && loaded.total.keys == u64::from(dataset.keys)
        }
    };
    is_loaded && KeyChoice::from_source(&spec.keys) == props.choice
}

/// Returns the parameters of the loaded dataset, if it was generated.
fn generated(props: &Props) -> Option<DatasetSpec> {
    match &props.spec.get()?.keys {
        KeySource::Generated(dataset) => Some(*dataset),
        KeySource::Sample | KeySource::Own { .. } => None,
    }
}

/// Renders a description of the loaded dataset.
fn loaded_dataset(props: &Props) -> Html {
    match (props.spec.get(), props.keys) {
        (Some(spec), Some(keys)) => {
            html! { <p class="report">{ text::loaded_dataset(&spec.keys, keys) }</p> }
        }
        _ => Html::default(),
    }
}

fn outcome(report: &LoadOutcome) -> Html {
    let class = match report {
        LoadOutcome::Failed { .. } => "refusal",
        LoadOutcome::Loaded(_) | LoadOutcome::Cancelled => "report",
    };
    html! { <p {class}>{ text::report(report) }</p> }
}

fn bad_rows(report: &LoadOutcome) -> Html {
    let LoadOutcome::Loaded(loaded) = report else {
        return Html::default();
    };
    let ImportReport {
        bad_rows,
        first_bad,
        ..
    } = loaded;
    if *bad_rows == 0 {
        return Html::default();
    }
    html! {
        <details class="bad-rows">
            <summary>{ text::bad_rows(*bad_rows, first_bad.len() as u64) }</summary>
            <ol>
                for row in first_bad {
                    <li>{ row.to_string() }</li>
                }
            </ol>
        </details>
    }
}
