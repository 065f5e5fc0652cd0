//! Shows the steps of a request with their simulated times.

use std::sync::Arc;

use ringlab::ring::NodeId;
use ringlab::time::Instant;
use ringlab_sim::engine::protocol::{
    Answer, ChangeReport, ClusterSpec, NodeTable, Request, StepKind, Trace,
};
use yew::{Html, Properties, classes, component, html};

use super::model::{is_current, is_preloaded};
use super::siblings::{Siblings, use_resolve};
use super::text;
use crate::engine::state::{Refusals, Section};
use crate::ui::numbers::{bytes, duration, token};
use crate::ui::palette::{ColourScheme, node_colour};
use crate::views::cluster::nodes::model::{name_of, row_of};

/// The longest response, in bytes, that fits in three lines.
const SHORT_ANSWER_BYTES: u64 = 90;

/// Properties of [`TraceView`].
#[derive(Clone, Debug, PartialEq, Properties)]
pub struct Props {
    /// The trace of the latest request.
    pub trace: Section<Trace>,
    /// The current cluster spec.
    pub spec: Section<Arc<ClusterSpec>>,
    /// The report on the latest layout change.
    pub change: Section<ChangeReport>,
    /// The node table.
    pub nodes: Section<NodeTable>,
    /// The active colour scheme.
    pub scheme: ColourScheme,
    /// The commands that the engine most recently refused.
    pub refusals: Refusals,
}

/// Renders the response, any siblings, and the list of steps.
#[component]
pub fn TraceView(props: &Props) -> Html {
    let resolve = use_resolve(&props.trace);
    let (Some(trace), Some(table)) = (props.trace.get(), props.nodes.get()) else {
        return html! { <p class="empty">{ text::NO_TRACE }</p> };
    };
    let name = |node: NodeId| match row_of(table, node) {
        None if node == trace.coordinator => text::COORDINATOR.to_owned(),
        _ => name_of(table, node),
    };
    let started = trace.steps.first().map_or(Instant::ZERO, |step| step.at);
    let verb = match &trace.request {
        Request::Put { .. } => text::PUT,
        Request::Get { .. } => text::GET,
        Request::Delete { .. } => text::DELETE,
    };
    let key = String::from_utf8_lossy(trace.request.key());
    let answer = trace.answer.as_ref();
    let answer = answer.map(|answer| text::answer(&trace.request, answer));
    html! {
        <div class="trace">
            <div class="trace-head">
                <p class="trace-answer" aria-live="polite">
                    <span class="trace-verb">{ verb }</span>
                    { " " }
                    <code>{ crate::ui::text::key(&key) }</code>
                    { " → " }
                    <strong>{ answer.unwrap_or_else(|| text::IN_PROGRESS.to_owned()) }</strong>
                </p>
                if props.spec.get().is_some_and(|spec| is_preloaded(trace, spec)) {
                    <p class="trace-note">{ text::PRELOADED_VALUE }</p>
                }
                if !trace.fallbacks.is_empty() {
                    <p class="trace-note">{ text::sloppy(&trace.fallbacks, name) }</p>
                }
                if let Some(length) = long_answer(trace.answer.as_ref()) {
                    <p class="trace-note">{ bytes(length) }</p>
                }
                if !is_current(trace, props.change.get()) {
                    <p class="trace-note">{ text::RING_CHANGED }</p>
                }
            </div>
            if let Some(values) = siblings(trace.answer.as_ref()) {
                <Siblings
                    key={trace.id}
                    user={trace.user}
                    values={values.to_vec()}
                    {resolve}
                    refusals={props.refusals.clone()}
                />
            }
            <ol class="trace-steps">
                { step_line(text::STEP_HASH, &text::hashed(&key, &token(trace.token)), None, "") }
                for step in &trace.steps {
                    { step_row(step.at.since(started), &step.what, trace, name, props.scheme) }
                }
            </ol>
        </div>
    }
}

/// Returns the values of a read that found more than one.
fn siblings(answer: Option<&Answer>) -> Option<&[Vec<u8>]> {
    match answer {
        Some(Answer::Values(values)) if values.len() > 1 => Some(values),
        _ => None,
    }
}

/// Returns the size of a response that may be too long to display in full.
fn long_answer(answer: Option<&Answer>) -> Option<u64> {
    let Some(Answer::Values(values)) = answer else {
        return None;
    };
    let length = values.iter().map(|value| value.len() as u64).sum();
    (length > SHORT_ANSWER_BYTES).then_some(length)
}

fn step_row(
    elapsed: std::time::Duration,
    kind: &StepKind,
    trace: &Trace,
    name: impl Fn(NodeId) -> String,
    scheme: ColourScheme,
) -> Html {
    let (label, mut sentence) = text::step(kind, &name);
    if matches!(kind, StepKind::Coordinate { .. }) {
        sentence = format!("{} {sentence}", name(trace.coordinator));
    }
    let node = match kind {
        StepKind::Reply { from, .. } | StepKind::Late { from } => Some(*from),
        StepKind::Coordinate { .. }
        | StepKind::Ask { .. }
        | StepKind::Fallbacks(_)
        | StepKind::Hedge
        | StepKind::Quorum
        | StepKind::Repaired(_)
        | StepKind::Dropped(_)
        | StepKind::Answer => None,
    };
    let colour = node.map(|node| node_colour(node, scheme).to_string());
    step_line(label, &sentence, colour, &duration(elapsed))
}

fn step_line(label: &'static str, sentence: &str, colour: Option<String>, elapsed: &str) -> Html {
    let class = classes!("trace-step", label.to_lowercase());
    let style = colour.map(|colour| format!("--node: {colour}"));
    html! {
        <li {class} {style}>
            <span class="trace-time">{ elapsed }</span>
            <span class="trace-label">{ label }</span>
            <span class="trace-sentence">{ sentence }</span>
        </li>
    }
}
