//! Shows the response to the latest request and how it came about.

use ringlab_core::time::Instant;
use ringlab_sim::internal::engine::protocol::{Answer, Trace};
use ringlab_sim::internal::lab::protocol::Control;
use yew::prelude::*;

use super::model::{is_current, is_preloaded};
use super::siblings::{Siblings, use_resolve};
use super::text;
use crate::engine::nodes::name_of;
use crate::engine::state::EngineState;
use crate::format::numbers::{bytes, duration, token};
use crate::format::text::key;
use crate::hooks::use_engine;
use crate::ui::widgets::Table;
use crate::views::cluster::{PanelProps, figures};

/// The longest response, in bytes, that is sure to be shown in full.
const SHORT_ANSWER_BYTES: u64 = 90;

#[component]
pub(super) fn TraceView(PanelProps { state, view, .. }: &PanelProps) -> Html {
    let engine = use_engine();
    let resolve = use_resolve(&state.trace);
    let Some(trace) = state.trace.get() else {
        return html! {
            <>
                <p class="muted">{ "Send a request to see every message it causes." }</p>
                <p class="muted">{ "To create a conflict, get a key as Ada and as Ben, then put it as each." }</p>
            </>
        };
    };
    let answer = trace
        .answer
        .as_ref()
        .map(|answer| text::answer(&trace.request, answer));
    html! {
        <>
            <div class="divided">
                <p class="trace-answer" aria-live="polite">
                    { text::verb(&trace.request) }{ " " }
                    <code translate="no">{ key(&String::from_utf8_lossy(trace.request.key())) }</code>
                    { " → " }
                    <strong>{ answer.as_deref().unwrap_or("waiting…") }</strong>
                </p>
                <p class="muted small">{ notes(trace, state).join(" ") }</p>
            </div>
            if answer.is_none() && view.playback.paused && state.frame.held.is_empty() {
                <p class="row">
                    { "Time is paused. Step through the messages, or" }
                    <button class="button" onclick={engine.on_click(Control::RunToReply)}>{ "Run to the reply" }</button>
                </p>
            }
            if values(trace).len() > 1 {
                <Siblings
                    key={trace.id}
                    user={trace.user}
                    values={values(trace).to_vec()}
                    {resolve}
                    refusals={state.refusals.clone()}
                />
            }
            { figures::sequence(state) }
            { steps(trace, state) }
        </>
    }
}

fn values(trace: &Trace) -> &[Vec<u8>] {
    match &trace.answer {
        Some(Answer::Values(values)) => values,
        _ => &[],
    }
}

fn notes(trace: &Trace, state: &EngineState) -> Vec<String> {
    let mut notes = vec![format!("The key hashes to {}.", token(trace.token))];
    if state
        .spec
        .get()
        .is_some_and(|spec| is_preloaded(trace, spec))
    {
        notes.push("Its initial value is its request count.".to_owned());
    }
    if !trace.fallbacks.is_empty() {
        notes.push(text::sloppy(&trace.fallbacks, |node| name_of(state, node)));
    }
    let length = values(trace).iter().map(|value| value.len() as u64).sum();
    if length > SHORT_ANSWER_BYTES {
        notes.push(format!("The reply is {}.", bytes(length)));
    }
    if !is_current(trace, state.change.get()) {
        notes.push("The ring has changed since this request.".to_owned());
    }
    notes
}

fn steps(trace: &Trace, state: &EngineState) -> Html {
    let started = trace.steps.first().map_or(Instant::ZERO, |step| step.at);
    let rows = trace.steps.iter().map(|step| {
        let (label, description) = text::step(&step.what, |node| name_of(state, node));
        html! {
            <tr>
                <td class="number muted">{ duration(step.at.since(started)) }</td>
                <th scope="row">{ label }</th>
                <td>{ description }</td>
            </tr>
        }
    });
    html! {
        <details class="trace-steps">
            <summary>{ "The coordinator's steps" }</summary>
            <Table label="Steps"><tbody>{ for rows }</tbody></Table>
        </details>
    }
}
