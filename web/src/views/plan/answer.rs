//! The frame around every answer: its assumptions, progress and errors.

use std::rc::Rc;

use ringlab_plan::plan::Measure;
use yew::prelude::*;

use super::draft::{DraftAction, DraftHandle, on, use_draft};
use super::key_column::KeyColumn;
use super::planner::{Status, use_planner};
use super::{balance, failures, migration};
use crate::format::numbers::parse_integer;
use crate::format::text::reason;
use crate::hooks::use_shared;
use crate::ui::widgets::{Notice, Progress, Segments, Switch, Tone};
use crate::views::download_notice::DownloadNotice;
use crate::views::field::Field;
use crate::views::{compare, keys};
use crate::wire::LoadOutcome;
use crate::wire::plan::{Answer, Assumptions, Finding, Problem, Question, Task};

#[derive(PartialEq, Properties)]
pub(crate) struct Props {
    pub question: Question,
}

/// Shows the latest answer. One that is out of date is dimmed, and cannot be exported.
#[component]
pub(crate) fn AnswerPanel(props: &Props) -> Html {
    let (question, draft, planner, shared) =
        (props.question, use_draft(), use_planner(), use_shared());
    let answer = planner
        .results
        .answers
        .get(&question)
        .map(|(_, answer)| answer.clone());
    let is_stale = !planner.is_current(question);
    // An answer outlives a typo in the topology. Under any other error, it would seem to answer the new question.
    let is_refused = matches!(
        planner.results.status,
        Status::Failed(Problem::Change(_) | Problem::Other(_))
    );
    let answer = answer.filter(|_| !(is_stale && is_refused));
    let uses_hash_space = draft.inputs.assumptions.uses_hash_space;
    let status = match &planner.results.status {
        Status::Working(fraction) => {
            html! { <Progress label="Working" fraction={*fraction} on_cancel={planner.run.reform(|()| None)} /> }
        }
        Status::Cancelled if is_stale => html! {
            <Notice>
                { "Cancelled. " }
                <button class="link" onclick={planner.run.reform(move |_| Some(Task::Answer(question)))}>{ "Run again" }</button>
            </Notice>
        },
        Status::Failed(Problem::Other(message)) => {
            html! { <Notice tone={Tone::Bad}>{ reason(message) }</Notice> }
        }
        Status::Failed(Problem::Download(error)) => html! {
            <DownloadNotice subject="The planner cannot start." error={error.clone()} on_retry={planner.run.reform(move |()| Some(Task::Answer(question)))} />
        },
        Status::Failed(Problem::Topology(_)) => {
            html! { <Notice tone={Tone::Warn}>{ "Correct the topology to update these results." }</Notice> }
        }
        Status::Failed(Problem::Change(_)) => {
            html! { <Notice tone={Tone::Warn}>{ "Correct or undo the change to see these results." }</Notice> }
        }
        Status::Idle | Status::Cancelled if uses_hash_space => {
            html! { <p class="muted small">{ "Using random keys, which stand for the hash space." }</p> }
        }
        Status::Idle | Status::Cancelled => {
            html! { <p class="muted small">{ keys::status::current(&shared) }</p> }
        }
    };
    html! {
        <>
            { assumptions(&draft, question, answer.as_ref().is_some_and(|answer| answer.assumed_bytes.is_some())) }
            <div class="plan-status">{ status }</div>
            if !uses_hash_space { <KeyColumn /> }
            // A file can be dropped anywhere, while the Keys card may be out of sight.
            if let Some(LoadOutcome::Failed { label, .. }) = shared.report.as_deref() {
                <Notice tone={Tone::Warn}>{ format!("{label} was not loaded. See the Keys card.") }</Notice>
            }
            if let Some(answer) = answer {
                <div class="plan-answer" inert={is_stale}><Body {answer} /></div>
            }
        </>
    }
}

#[derive(PartialEq, Properties)]
struct BodyProps {
    answer: Rc<Answer>,
}

/// Is a component so that progress and typing do not redraw the charts.
#[component]
fn Body(BodyProps { answer }: &BodyProps) -> Html {
    let charts = match &answer.finding {
        Finding::Migration(plan, placement) => {
            migration::view(plan, placement, answer.assumed_bytes)
        }
        Finding::Failures(result) => failures::view(result),
        Finding::Balance(result) => balance::view(result),
        Finding::Comparison(result, pictures) => compare::view(result, pictures),
    };
    html! {
        <>
            <p class="muted small plan-inputs">{ super::document::inputs(&answer.finding) }</p>
            <h3 class="plan-summary" aria-live="polite">{ answer.finding.summary() }</h3>
            { charts }
            { super::document::view(answer) }
        </>
    }
}

fn assumptions(draft: &DraftHandle, question: Question, needs_size: bool) -> Html {
    let (assumed, assume) = (draft.inputs.assumptions, on(draft, DraftAction::Assume));
    let number = |id: &'static str,
                  label: &'static str,
                  max,
                  field: fn(&mut Assumptions) -> &mut u64| {
        let (mut shown, assume) = (assumed, assume.clone());
        let on_commit = Callback::from(move |text: String| {
            let mut changed = assumed;
            *field(&mut changed) = parse_integer(text.trim(), 1, max)?;
            assume.emit(changed);
            Ok(())
        });
        html! { <Field {id} {label} class="inline" is_number=true value={field(&mut shown).to_string()} {on_commit} /> }
    };
    let options = vec![
        (Measure::Keys, "Keys".into()),
        (Measure::Requests, "Requests".into()),
        (Measure::Bytes, "Bytes".into()),
    ];
    let toggle = assume.reform(move |are_equal: bool| Assumptions {
        weights_are_capacity: !are_equal,
        ..assumed
    });
    let sources = vec![(false, "Loaded keys".into()), (true, "Hash space".into())];
    let on_source = assume.reform(move |uses_hash_space| Assumptions {
        uses_hash_space,
        ..assumed
    });
    html! {
        <div class="plan-assumptions">
            <div class="row">
                <span class="field-label" aria-hidden="true">{ "Answer for" }</span>
                <Segments<bool> label="Answer for" options={sources} value={assumed.uses_hash_space} on_change={on_source} />
            </div>
            if question != Question::Failures && !assumed.uses_hash_space {
                <div class="row">
                    <span class="field-label" aria-hidden="true">{ "Measure load by" }</span>
                    <Segments<Measure> label="Measure load by" {options} value={assumed.by} on_change={assume.reform(move |by| Assumptions { by, ..assumed })} />
                </div>
            }
            if question == Question::Migration && !assumed.uses_hash_space {
                { number("plan-bandwidth", "MB/s per node", 100_000, |all| &mut all.megabytes_per_second) }
                if needs_size { { number("plan-size", "Bytes per key", 1_000_000_000, |all| &mut all.key_bytes) } }
            }
            if question == Question::Balance {
                { number("plan-budget", "Move at most (% of keys)", 100, |all| &mut all.budget_percent) }
            }
            if question != Question::Failures {
                <Switch label="All machines are the same size" is_on={!assumed.weights_are_capacity} on_change={toggle} />
            }
        </div>
    }
}
