//! The Test tab: why a test under `simulate` failed, and what its clients did to its keys.

mod text;

use std::iter::once;

use ringlab_core::internal::sorted::sort_by_key;
use ringlab_core::time::Instant;
use ringlab_sim::internal::engine::protocol::Condition;
use ringlab_sim::internal::lab::protocol::{
    LostUpdate, MarkerKind, OperationSummary, Party, TestReport, TestedKey,
};
use yew::prelude::*;

use super::PanelProps;
use super::figures::names;
use super::playback::seek;
use crate::engine::EngineHandle;
use crate::engine::nodes::row_of;
use crate::engine::state::EngineState;
use crate::format::numbers::count;
use crate::format::text::{key as shorten_key, plural};
use crate::hooks::{use_dispatch, use_engine};
use crate::request::RequestDiagram;
use crate::state::{Action, Panel};
use crate::ui::widgets::{Notice, Select, Table, Tone};

/// Opens the tab when a run with a test arrives, and leaves it when one without arrives. Returns
/// whether to offer it, which stays true when the run is rewound to before its first request.
#[hook]
pub(super) fn use_test_tab(props: &PanelProps) -> bool {
    let PanelProps { state, view, .. } = props;
    let (engine, dispatch) = (use_engine(), use_dispatch());
    let tested_run = use_mut_ref(|| None);
    if state.frame.test.is_some() {
        tested_run.replace(Some(state.generation));
    }
    let has_test = *tested_run.borrow() == Some(state.generation);
    let is_open = view.panel == Panel::Test;
    use_effect_with((has_test, state.generation), move |&(has_test, _)| {
        if has_test {
            engine.watch(|watch| (watch.operation, watch.followed) = (None, Vec::new()));
            dispatch.dispatch(Action::Panel(Panel::Test));
        } else if is_open {
            dispatch.dispatch(Action::Panel(Panel::default()));
        }
    });
    has_test
}

/// Returns the last instant of the selected `operation`, if the cluster or the condition of a node that it
/// asked has changed since. The ring then contradicts the request's steps.
pub(super) fn outdated_after(state: &EngineState, operation: &OperationSummary) -> Option<Instant> {
    let (ended, table) = (operation.ended?, state.nodes.get()?);
    let round = state
        .frame
        .test
        .as_ref()?
        .sequence
        .as_ref()?
        .rounds
        .last()?;
    let mut markers = state.series.get()?.markers.iter();
    // A test often acts in the instant in which it gets a reply.
    let has_changed =
        markers.any(|it| it.kind == MarkerKind::Change && (ended..=state.now).contains(&it.at));
    let has_other_faults = round.contacts.iter().any(|contact| {
        let was_well = round.faulty.iter().all(|it| it.0 != contact.node);
        row_of(table, contact.node).is_none_or(|row| was_well != (row.condition == Condition::Well))
    });
    (has_changed || has_other_faults).then(|| Instant(ended.0.saturating_sub(1)))
}

#[component]
pub(super) fn Test(PanelProps { state, .. }: &PanelProps) -> Html {
    let (engine, dispatch) = (use_engine(), use_dispatch());
    let Some(report) = &state.frame.test else {
        return html! { <p class="muted">{ "The test has sent no request yet. Play or step to its first one." }</p> };
    };
    let on_seek = seek(&engine, &dispatch);
    let select = Callback::from({
        let engine = engine.clone();
        move |number| engine.watch(|watch| watch.operation = Some(number))
    });
    let selected = report
        .operations
        .iter()
        .find(|operation| operation.number == report.selected);
    let recipient = report
        .sequence
        .as_ref()
        .and_then(|sequence| Some(sequence.messages.first()?.to));
    html! {
        <>
            if report.has_diverged {
                <Notice tone={Tone::Warn}>
                    { "This replay differs from the test's run. Open the link in a dashboard of the release that ran the test." }
                </Notice>
            }
            if let Some(failure) = &report.failure {
                <section class="test-failure" aria-label="Failure">
                    if let Some(operation) = selected.filter(|selected| failure.operation == Some(selected.number)) {
                        <h3>{ format!("The test failed after request #{}", operation.number) }</h3>
                        <p>{ format!("{} {}: {}", operation.client, text::request(operation), text::result(operation).0) }</p>
                    } else if let Some(number) = failure.operation {
                        <h3>
                            { "The test failed after " }
                            <button class="link" onclick={select.reform(move |_| number)}>{ format!("request #{number}") }</button>
                        </h3>
                    } else {
                        <h3>{ "The test failed" }</h3>
                    }
                    <pre tabindex="0">{ &failure.message }</pre>
                </section>
            }
            for lost in &report.lost_updates { { lost_update(lost) } }
            if let Some(selected) = selected {
                if let Some(siblings) = text::siblings(selected) {
                    <Notice tone={Tone::Warn}>{ siblings }</Notice>
                }
                { key_picker(report, &select, &engine) }
                { operations(report, &select) }
                <h3>{ format!("Request #{} in the cluster", selected.number) }</h3>
                if let (Some(sequence), Some(Party::Node(coordinator))) = (report.sequence.clone(), recipient) {
                    if let Some(time) = outdated_after(state, selected) {
                        <p class="row muted">
                            { "The cluster has changed since, so the ring does not play it." }
                            <button class="button" onclick={on_seek.reform(move |_| time)}>{ "Rewind to it" }</button>
                        </p>
                    }
                    <RequestDiagram {sequence} {coordinator} names={names(state)} />
                } else if let Some(ended) = selected.ended.filter(|&ended| ended < state.now && text::reached_cluster(selected)) {
                    <p class="row muted">
                        { "Only the latest requests keep their messages." }
                        <button class="button" onclick={on_seek.reform(move |_| ended)}>{ "Rewind to it" }</button>
                    </p>
                } else {
                    <p class="muted">{ "There are no messages to show." }</p>
                }
            }
        </>
    }
}

fn lost_update(lost: &LostUpdate) -> Html {
    html! {
        <section class="test-finding" aria-label="Probable lost update">
            <h3>{ "Probable lost update" }</h3>
            <ol>
                for step in text::lost_update(lost) { <li>{ step }</li> }
            </ol>
        </section>
    }
}

/// Offers the choice of a key, and of others to list with it.
fn key_picker(report: &TestReport, select: &Callback<u32>, engine: &EngineHandle) -> Html {
    let option = |key: &TestedKey| {
        let note = if key.has_lost_update {
            " (lost update)"
        } else {
            ""
        };
        (
            key.latest,
            AttrValue::from(format!("\"{}\"{note}", key.label)),
        )
    };
    let value = report.keys.first().map_or(0, |key| key.latest);
    let others = report.keys.iter().skip(1);
    let unfollowed = others.clone().filter(|key| key.followed_by.is_none());
    let offers: Vec<_> = once((0, "and…".into()))
        .chain(unfollowed.map(option))
        .collect();
    let follow = Callback::from({
        let engine = engine.clone();
        // The selected key is followed too, so that it stays when a request on the other is selected.
        let selected = report.keys.first().filter(|key| key.followed_by.is_none());
        let selected = selected.map(|key| key.latest);
        move |number| {
            engine.watch(|watch| watch.followed.extend(selected.into_iter().chain([number])))
        }
    });
    let followed = others.filter_map(|key| {
        let (engine, number) = (engine.clone(), key.followed_by?);
        let onclick = move |_| engine.watch(|watch| watch.followed.retain(|&other| other != number));
        Some(html! {
            <button class="button small" aria-label={format!("Stop following {}", key.label)} {onclick}>
                { format!("\"{}\" ×", shorten_key(&key.label)) }
            </button>
        })
    });
    let (shown, total) = (
        report.operations.len() as u64,
        report.total_operations.into(),
    );
    let requests = plural(total, "request", "requests");
    html! {
        <div class="row test-key">
            <h3>{ if shown < total { format!("{} of {requests} on", count(shown)) } else { format!("{requests} on") } }</h3>
            <Select<u32> label="Key" options={Vec::from_iter(report.keys.iter().map(option))} {value} on_change={select} />
            <>{ for followed }</>
            if offers.len() > 1 { <Select<u32> label="Follow another key" options={offers} value={0} on_change={follow} /> }
        </div>
    }
}

/// Lists the requests, and between them the expiries, in time order.
fn operations(report: &TestReport, select: &Callback<u32>) -> Html {
    let all = &report.operations;
    let has_several_keys = all.iter().any(|operation| operation.key != all[0].key);
    let key = |operation: &OperationSummary| {
        has_several_keys
            .then(|| html! { <><code translate="no">{ &operation.key }</code>{ ": " }</> })
    };
    let requests = all.iter().map(|operation| {
        let number = operation.number;
        let is_selected = number == report.selected;
        let (result, tone) = text::result(operation);
        let row = html! {
            <tr key={number} class={classes!(is_selected.then_some("test-selected"))}>
                <th scope="row">
                    <button class="link" aria-pressed={is_selected.to_string()} onclick={select.reform(move |_| number)}>
                        { format!("#{number}") }
                    </button>
                </th>
                <td class="muted small">{ text::period(operation) }</td>
                <td>
                    { key(operation) }<strong>{ &operation.client }</strong>{ " " }{ text::request(operation) }
                    <div class={classes!("test-result", tone.class())}>{ result }</div>
                </td>
            </tr>
        };
        (operation.sent, row)
    });
    let expiries = all.iter().filter_map(|put| {
        let deadline = put.expires_at.filter(|_| put.has_expired)?;
        let row = html! {
            <tr key={format!("expiry-{}", put.number)}>
                <td />
                <td class="muted small">{ text::millis(deadline) }</td>
                <td class="test-result warn">{ key(put) }{ text::expiry(put) }</td>
            </tr>
        };
        // A value whose deadline had already passed is listed after its put.
        Some((deadline.max(put.sent), row))
    });
    let mut rows: Vec<_> = requests.chain(expiries).collect();
    sort_by_key(&mut rows, |(at, _)| *at);
    html! {
        <div class="test-operations">
            <Table label="Requests on the key">
                <thead><tr><th>{ "No." }</th><th>{ "Time (ms)" }</th><th>{ "Request and result" }</th></tr></thead>
                <tbody>{ for rows.into_iter().map(|(_, row)| row) }</tbody>
            </Table>
        </div>
    }
}
