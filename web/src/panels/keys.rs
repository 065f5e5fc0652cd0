//! The keys panel: loads the bundled sample, a generated dataset or the user's own file.

pub mod generator;
pub mod text;

use std::rc::Rc;
use std::sync::Arc;

use ringlab_sim::dataset::loading::ImportReport;
use ringlab_sim::engine::protocol::{KeySource, Population, Situation};
use wasm_bindgen::JsCast;
use web_sys::{HtmlInputElement, MouseEvent};
use yew::{AttrValue, Callback, Children, Event, Html, Properties, component, html};

use self::generator::Generator;
use crate::engine::state::Section;
use crate::hooks::{use_dispatch, use_engine};
use crate::panels::topology::FromText;
use crate::ui::numbers::ratio;
use crate::ui::state::{Action, KeyChoice};
use crate::wire::{Comparing, Comparison, LoadingState, Report, SAMPLE_NAME, TopologyRead};

/// Properties of [`Keys`].
#[derive(Clone, Debug, PartialEq, Properties)]
pub struct Props {
    /// The selected tab.
    pub choice: KeyChoice,
    /// The current cluster spec.
    pub situation: Section<Arc<Situation>>,
    /// The number of keys on the ring.
    pub keys: Option<u64>,
    /// The progress of the running key load.
    pub loading: Option<LoadingState>,
    /// The outcome of the latest key load.
    pub report: Option<Rc<Report>>,
    /// The result of parsing the latest imported configuration.
    pub topology: Rc<TopologyRead>,
    /// The number of configurations parsed so far.
    pub reads: u32,
    /// The status of the comparison with the imported system.
    pub comparing: Comparing,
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
    let is_loaded = |report: &Rc<Report>| matches!(**report, Report::Loaded(_));
    let tells_what_stands = props.loading.is_some() || report.is_some_and(is_loaded);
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
                <Sample situation={props.situation.clone()} keys={props.keys} />
            }
            // Keep hidden tabs mounted, so that input is preserved and a comparison continues.
            <div hidden={props.choice != KeyChoice::Generated}>
                <Generator standing={generated(props)} />
            </div>
            <div hidden={props.choice != KeyChoice::Own}>
                <Own>
                    <FromText
                        situation={props.situation.clone()}
                        read={props.topology.clone()}
                        reads={props.reads}
                        comparing={props.comparing.clone()}
                        comparison={props.comparison.clone()}
                    />
                </Own>
            </div>
            if let Some(loading) = &props.loading {
                <Loading loading={loading.clone()} />
            }
            // Rendered even when empty, so that screen readers announce later content.
            <div class="said" role="status">
                { report.map(|report| ended(report)).unwrap_or_default() }
            </div>
            { report.map(|report| bad_rows(report)).unwrap_or_default() }
            if !tells_what_stands {
                { standing(props) }
            }
            if let Some(refusal) = &props.refusal {
                <p class="refusal" role="alert">{ refusal }</p>
            }
        </section>
    }
}

#[derive(PartialEq, Properties)]
struct SampleProps {
    situation: Section<Arc<Situation>>,
    keys: Option<u64>,
}

#[component]
fn Sample(props: &SampleProps) -> Html {
    let engine = use_engine();
    let load = Callback::from(move |_: MouseEvent| engine.load(KeySource::Sample));
    let stands = props
        .situation
        .get()
        .is_some_and(|stands| stands.keys == KeySource::Sample && props.keys != Some(0));
    html! {
        <div class="source">
            <p>{ text::SAMPLE }</p>
            if !stands {
                <button class="button primary" onclick={load}>{ text::LOAD_SAMPLE }</button>
            }
        </div>
    }
}

#[derive(PartialEq, Properties)]
struct OwnProps {
    /// Further import controls, rendered below the file picker.
    children: Children,
}

#[component]
fn Own(props: &OwnProps) -> Html {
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
fn is_shown(report: &Report, props: &Props) -> bool {
    let (Report::Loaded(loaded), Some(situation)) = (report, props.situation.get()) else {
        return true;
    };
    let is_on_the_ring = match &situation.keys {
        KeySource::Own { label, keys } => (label, *keys) == (&loaded.label, loaded.total.keys),
        KeySource::Sample => loaded.label == SAMPLE_NAME,
        KeySource::Generated(population) => {
            loaded.label.is_empty() && loaded.total.keys == u64::from(population.keys)
        }
    };
    is_on_the_ring && KeyChoice::of(&situation.keys) == props.choice
}

/// Returns the parameters of the loaded dataset, if it was generated.
fn generated(props: &Props) -> Option<Population> {
    match &props.situation.get()?.keys {
        KeySource::Generated(population) => Some(*population),
        KeySource::Sample | KeySource::Own { .. } => None,
    }
}

/// Renders a description of the loaded dataset.
fn standing(props: &Props) -> Html {
    match (props.situation.get(), props.keys) {
        (Some(situation), Some(keys)) => {
            html! { <p class="report">{ text::standing(&situation.keys, keys) }</p> }
        }
        _ => Html::default(),
    }
}

fn ended(report: &Report) -> Html {
    let class = match report {
        Report::Failed { .. } => "refusal",
        Report::Loaded(_) | Report::Cancelled => "report",
    };
    html! { <p {class}>{ text::report(report) }</p> }
}

fn bad_rows(report: &Report) -> Html {
    let Report::Loaded(loaded) = report else {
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
