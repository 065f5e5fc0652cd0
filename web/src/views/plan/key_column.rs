//! Says which column the keys are from. Warns when a log's keys are not what the topology hashes, and offers the column that is.

use ringlab_sim::internal::dataset::reader::{Options, Report, Role, Syntax};
use ringlab_sim::internal::engine::protocol::KeySource;
use yew::prelude::*;

use super::planner::use_planner;
use super::reading::use_reading;
use crate::hooks::use_shared;
use crate::ui::widgets::{Notice, Tone};
use crate::wire::keys::{KeysRequest, Reading};
use crate::wire::plan::Outline;

/// All views share the keys, so a new topology does not replace them unasked.
#[component]
pub(super) fn KeyColumn() -> Html {
    let (shared, outline) = (use_shared(), use_planner().results.outline);
    let (reading, send) = use_reading();
    let is_in_use = |reading: &&Reading| match shared.spec.as_ref().map(|spec| &spec.keys) {
        Some(KeySource::Own { label, .. }) => *label == reading.label,
        _ => false,
    };
    let Some(Reading {
        options, report, ..
    }) = reading
        .as_ref()
        .filter(is_in_use)
        .filter(|it| it.report.example.is_some())
    else {
        return Html::default();
    };
    html! {
        <>
            <p class="muted small plan-inputs">{ report.heading() }</p>
            { log_notice(options, report, &outline, send) }
        </>
    }
}

fn log_notice(
    options: &Options,
    report: &Report,
    outline: &Outline,
    send: Callback<KeysRequest>,
) -> Html {
    let is_log = matches!(report.format, Some(Syntax::AccessLog | Syntax::TcpLog));
    let used = report
        .columns
        .iter()
        .find(|column| column.role == Some(Role::Key));
    let Some((used, hashed)) = used.filter(|_| is_log).zip(outline.hashed.as_ref()) else {
        return Html::default();
    };
    let wanted = (report.columns.iter().zip(1..))
        .find(|(column, _)| Some(&column.name) == outline.log_column.as_ref());
    let problem = format!(
        "The keys are the log's {} column, but this topology hashes {}",
        used.name, hashed.description
    );
    match wanted {
        Some((column, _)) if column.name == used.name => Html::default(),
        // A path is a deliberate choice of a part of the URI.
        Some((column, _)) if column.name == "uri" && used.name == "path" => Html::default(),
        Some((column, number)) => {
            let mut options = options.clone();
            options.key_column = Some(format!("{number}"));
            let onclick = move |_| send.emit(KeysRequest::Reread(options.clone()));
            html! {
                <Notice tone={Tone::Warn}>
                    { format!("{problem}. ") }
                    <button class="link" {onclick}>{ format!("Use the {} column", column.name) }</button>
                </Notice>
            }
        }
        None => html! {
            <Notice tone={Tone::Warn}>
                { format!("{problem}, which the log does not have. Load a file of those values, or use the hash space.") }
            </Notice>
        },
    }
}
