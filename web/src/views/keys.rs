//! The keys panel: loads the bundled sample, a generated dataset or the user's own file.

pub mod generator;
pub mod text;

use std::rc::Rc;
use std::sync::Arc;

use ringlab_sim::dataset::loading::ImportReport;
use ringlab_sim::engine::protocol::{ClusterSpec, DatasetSpec, KeySource};
use wasm_bindgen::JsCast;
use web_sys::{HtmlInputElement, MouseEvent};
use yew::{AttrValue, Callback, Event, Html, Properties, component, html};

use self::generator::Generator;
use crate::hooks::{Shared, use_engine, use_shared};
use crate::ui::numbers::ratio;
use crate::wire::{LoadOutcome, LoadingState, SAMPLE_NAME};

/// A tab of the keys panel.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum KeyChoice {
    /// The bundled sample.
    #[default]
    Sample,
    /// A dataset generated from a seed.
    Generated,
    /// The user's own file.
    Own,
}

impl KeyChoice {
    /// Returns the tab for `source`.
    #[must_use]
    pub const fn from_source(source: &KeySource) -> Self {
        match source {
            KeySource::Sample => Self::Sample,
            KeySource::Generated(_) => Self::Generated,
            KeySource::Own { .. } => Self::Own,
        }
    }
}

/// Properties of [`KeyPicker`].
#[derive(Clone, Debug, PartialEq, Properties)]
pub struct Props {
    /// The prefix of element ids.
    pub id: AttrValue,
}

/// Renders the source tabs, the load progress and the load report.
#[component]
pub fn KeyPicker(Props { id }: &Props) -> Html {
    let shared = use_shared();
    let props = &*shared;
    let tab = yew::use_state_eq(KeyChoice::default);
    let choose = |choice: KeyChoice| {
        let tab = tab.clone();
        Callback::from(move |_: MouseEvent| tab.set(choice))
    };
    let report = props
        .report
        .as_ref()
        .filter(|report| is_shown(report, props));
    let is_loaded = |report: &Rc<LoadOutcome>| matches!(**report, LoadOutcome::Loaded(_));
    let has_status = props.loading.is_some() || report.is_some_and(is_loaded);
    html! {
        <section class="stack keys" {id}>
            <header class="panel-header">
                <div class="segments" role="group" aria-label={text::SOURCE}>
                    for choice in [KeyChoice::Sample, KeyChoice::Generated, KeyChoice::Own] {
                        <button
                            aria-pressed={(choice == *tab).to_string()}
                            onclick={choose(choice)}
                        >
                            { text::choice(choice) }
                        </button>
                    }
                </div>
            </header>
            if *tab == KeyChoice::Sample {
                <Sample spec={props.spec.clone()} keys={props.key_count} />
            }
            // Keep hidden tabs mounted, so that input is preserved and a comparison continues.
            <div hidden={*tab != KeyChoice::Generated}>
                <Generator current={generated(props)} />
            </div>
            <div hidden={*tab != KeyChoice::Own}>
                <FileSource />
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
        </section>
    }
}

#[derive(PartialEq, Properties)]
struct SampleProps {
    spec: Option<Arc<ClusterSpec>>,
    keys: Option<u64>,
}

#[component]
fn Sample(props: &SampleProps) -> Html {
    let engine = use_engine();
    let load = Callback::from(move |_: MouseEvent| engine.load(KeySource::Sample));
    let is_current = props
        .spec
        .as_ref()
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

#[component]
fn FileSource() -> Html {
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
fn is_shown(report: &LoadOutcome, props: &Shared) -> bool {
    let (LoadOutcome::Loaded(loaded), Some(spec)) = (report, props.spec.as_ref()) else {
        return true;
    };
    let is_loaded = match &spec.keys {
        KeySource::Own { label, keys } => (label, *keys) == (&loaded.label, loaded.total.keys),
        KeySource::Sample => loaded.label == SAMPLE_NAME,
        KeySource::Generated(dataset) => {
            loaded.label.is_empty() && loaded.total.keys == u64::from(dataset.keys)
        }
    };
    is_loaded
}

/// Returns the parameters of the loaded dataset, if it was generated.
fn generated(props: &Shared) -> Option<DatasetSpec> {
    match &props.spec.as_ref()?.keys {
        KeySource::Generated(dataset) => Some(*dataset),
        KeySource::Sample | KeySource::Own { .. } => None,
    }
}

/// Renders a description of the loaded dataset.
fn loaded_dataset(props: &Shared) -> Html {
    match (props.spec.as_ref(), props.key_count) {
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
