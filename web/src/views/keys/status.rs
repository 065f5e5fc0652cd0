//! Says which keys are in use, and how the latest load went.

use ringlab_sim::internal::dataset::loading::{ImportReport, Stage};
use ringlab_sim::internal::engine::protocol::KeySource;
use yew::prelude::*;

use crate::engine::EngineHandle;
use crate::format::numbers::ratio;
use crate::format::text::plural;
use crate::hooks::Shared;
use crate::ui::widgets::{Notice, Progress, Tone};
use crate::wire::{LoadOutcome, LoadingState};

/// Describes the keys in use.
pub(crate) fn current(shared: &Shared) -> String {
    let (Some(spec), Some(keys)) = (&shared.spec, shared.key_count) else {
        return String::new();
    };
    if spec.keys == KeySource::none() {
        return "This cluster started without keys.".to_owned();
    }
    let source = match &spec.keys {
        KeySource::Generated(_) => "the generator",
        KeySource::Own { label, .. } if !uses_sample(shared) => label,
        KeySource::Own { .. } | KeySource::Sample => "the sample of npm package names",
    };
    format!("Using {} from {source}.", plural(keys, "key", "keys"))
}

fn uses_sample(shared: &Shared) -> bool {
    let spec = shared.spec.as_ref();
    spec.is_some_and(|spec| {
        spec.keys == KeySource::Sample || spec.keys == KeySource::small_sample()
    })
}

pub(super) fn view(shared: &Shared, engine: &EngineHandle) -> Html {
    let outcome = match (&shared.loading, shared.report.as_deref()) {
        (Some(state), _) => progress(state, engine.clone()),
        (_, None | Some(LoadOutcome::Loaded(_))) if uses_sample(shared) => html! {
            <p class="muted">{ "A package’s downloads in one month count as the requests for its key." }</p>
        },
        (_, Some(LoadOutcome::Loaded(report))) if is_in_use(report, shared) => rows(report),
        (_, Some(LoadOutcome::Failed { label, reason })) => {
            let label = if label.is_empty() {
                "The key set"
            } else {
                label
            };
            html! { <Notice tone={Tone::Bad}>{ format!("{label} was not loaded: {reason}.") }</Notice> }
        }
        (_, Some(LoadOutcome::Cancelled)) => {
            html! { <Notice>{ "Cancelled. The keys are unchanged." }</Notice> }
        }
        _ => Html::default(),
    };
    html! { <><p role="status">{ current(shared) }</p>{ outcome }</> }
}

/// Undo can bring back keys other than those loaded last.
fn is_in_use(report: &ImportReport, shared: &Shared) -> bool {
    let source = KeySource::Own {
        label: report.label.clone(),
        keys: report.total.keys,
    };
    shared.spec.as_ref().is_some_and(|spec| spec.keys == source)
}

fn progress(LoadingState { loading, .. }: &LoadingState, engine: EngineHandle) -> Html {
    let label = match loading.stage {
        Stage::Reading => "Reading",
        Stage::Making => "Generating",
        Stage::Sorting => "Sorting",
    };
    html! { <Progress {label} fraction={loading.total.map(|total| ratio(loading.done, total))} on_cancel={move |()| engine.cancel_loading()} /> }
}

fn rows(report: &ImportReport) -> Html {
    let unlisted = report.bad_rows - report.first_bad.len() as u64;
    html! {
        <>
            <p class="muted">
                { format!("{}, {}.", plural(report.rows, "row", "rows"), plural(report.total.requests, "request", "requests")) }
                if report.duplicates > 0 { { format!(" Merged {}.", plural(report.duplicates, "duplicate", "duplicates")) } }
            </p>
            if report.bad_rows > 0 {
                <details class="bad-rows">
                    <summary>{ format!("{} left out", plural(report.bad_rows, "bad row", "bad rows")) }</summary>
                    <ol tabindex="0" aria-label="Bad rows">
                        for row in &report.first_bad { <li>{ row.to_string() }</li> }
                        if unlisted > 0 { <li>{ format!("and {}", plural(unlisted, "other", "others")) }</li> }
                    </ol>
                </details>
            }
        </>
    }
}
