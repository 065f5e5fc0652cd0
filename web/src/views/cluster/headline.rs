//! The top of the view: health first, then balance, beside live figures or the running change.

use std::rc::Rc;

use ringlab_sim::internal::engine::protocol::{
    Command, Fault, NodeTable, Phase, Subject, TransferProgress,
};
use ringlab_sim::internal::lab::protocol::{Action as LabAction, Skew};
use yew::prelude::*;

use super::cards::has_large_cards;
use super::faults::can_heal;
use super::nodes::current::{has_copies, is_planned};
use super::playback::{Replay, past_note, replay};
use super::summary::{balance, change, health};
use super::{PanelProps, Part, remedies};
use crate::engine::EngineHandle;
use crate::engine::nodes::name_of;
use crate::engine::state::EngineState;
use crate::format::numbers::{count, duration, percent_of, ratio};
use crate::format::text::plural;
use crate::history::Change;
use crate::hooks::{Dispatch, action, use_dispatch, use_engine};
use crate::state::Action;
use crate::ui::headline::HealthHeadline;
use crate::ui::prose::prose;
use crate::ui::widgets::{Notice, Progress, Stat, Tone};
use crate::wire::keys::own_keys;

#[component]
pub(super) fn Headline(panel: &PanelProps) -> Html {
    let PanelProps { state, screen, .. } = panel;
    let (engine, dispatch) = (use_engine(), use_dispatch());
    // A lesson gives it a pane of fixed height, which the keyboard must be able to scroll.
    let tabindex = screen.has(Part::Guide).then_some("0");
    html! {
        <section class="cluster-summary" aria-label="Summary" {tabindex}>
            if let Some(table) = state.nodes.get() {
                { sentences(panel, table, &engine, &dispatch) }
            } else {
                <h2 class="headline muted">{ "Starting the cluster…" }</h2>
                { loading(state, &engine) }
            }
            // A lesson's card shows the activity itself.
            if screen.has(Part::Vitals) && state.nodes.get().is_some() {
                { activity(panel, &engine).unwrap_or_else(|| vitals(state, &engine)) }
            } else if screen.has(Part::Overview) && !needs_attention(state) {
                { activity(panel, &engine) }
            }
        </section>
    }
}

fn sentences(
    panel: &PanelProps,
    table: &NodeTable,
    engine: &EngineHandle,
    dispatch: &Dispatch,
) -> Html {
    let PanelProps {
        state,
        view,
        screen,
    } = panel;
    let frame = &state.frame;
    // Elsewhere the result states the cost of a change, which leaves this line to the balance.
    let change = if screen.has(Part::Guide) {
        change::latest(state)
    } else {
        None
    };
    let change = change.as_ref();
    let tone = health::tone(&frame.health, &frame.impairments);
    let has_failed_test = frame.test.as_ref().is_some_and(|test| test.has_failed);
    let second = match change {
        _ if tone != Tone::Good => health::impact(&frame.health, &frame.impairments),
        Some(change) => change::cost(change, &frame.merged, has_copies(state)),
        None if has_failed_test => "The application's test failed: see the Test tab.".to_owned(),
        None if has_large_cards(state) && (table.total.keys > 0 || screen.is_guided()) => {
            let (n, r, w) = table.effective;
            format!(
                "Each key has {}, with R\u{a0}=\u{a0}{r} and W\u{a0}=\u{a0}{w}.",
                plural(n.into(), "replica", "replicas")
            )
        }
        None if is_planned(state) || has_copies(state) && state.transfer.is_some() => {
            "A change is in progress.".to_owned()
        }
        None => balance::fullest(table),
    };
    let name = |node| name_of(state, node);
    let mut details = health::details(&frame.health);
    details.extend(health::network(&name, &frame.health, &frame.impairments));
    details.extend(health::failures(&name, &frame.health));
    if tone == Tone::Good && has_copies(state) {
        details.extend(change.and_then(change::primaries));
    }
    details.extend(state.change.get().and_then(change::data_loss));
    if screen.has(Part::Vitals) && frame.health.down.is_empty() && !has_large_cards(state) {
        details.extend(match frame.workload.skew {
            Skew::Dataset => {
                let hottest = state.change.get().and_then(|it| it.hottest.as_ref());
                balance::busiest(table, hottest)
            }
            _ => balance::busiest_measured(&name, &frame.served),
        });
    }
    // Every challenge forbids this action.
    let can_dismiss = health::has_loss(&frame.health) && view.attempt().is_none();
    let wrong_read = frame.wrong_read.clone().map(Rc::new);
    html! {
        <HealthHeadline {tone} status={health::status(&name, &frame.health, &frame.impairments)} effect={second}>
            // The buttons come first, so that the changing figures do not move them.
            if can_dismiss {
                <button class="link" onclick={engine.on_click(LabAction::AcceptLoss)}>{ "Dismiss the loss" }</button>
                if !details.is_empty() || wrong_read.is_some() { { " · " } }
            }
            if let Some(read) = wrong_read {
                <button class="link" onclick={action(dispatch, Action::Explain(Some(read)))}>{ "Explain the last wrong read" }</button>
                if !details.is_empty() { { " · " } }
            }
            { prose(&details.join(" ")) }
        </HealthHeadline>
    }
}

fn loading(state: &EngineState, engine: &EngineHandle) -> Option<Html> {
    let (load, engine) = (state.loading.as_ref()?, engine.clone());
    Some(html! {
        <Progress
            label="Loading keys"
            fraction={load.loading.total.map(|total| ratio(load.loading.done, total))}
            on_cancel={move |()| engine.cancel_loading()}
        />
    })
}

fn error(state: &EngineState) -> Option<AttrValue> {
    let refusal = [Subject::Fault, Subject::Situation]
        .iter()
        .find_map(|subject| state.refusals.reason(subject));
    state.error.clone().or(refusal)
}

/// The most notices that are shown in full.
const NOTICES_MAX: usize = 2;

/// Says what the latest load of keys, or its undoing, has left out.
fn load_notice(state: &EngineState) -> Option<String> {
    let frame = &state.frame;
    if let Some((label, keys)) = frame.unloaded.as_ref().and_then(own_keys) {
        return Some(format!(
            "Undo unloaded your {} from {label}. Until your next action, Redo brings them back.",
            plural(keys, "key", "keys")
        ));
    }
    let mut sentences = Vec::from_iter(frame.notices.iter().take(NOTICES_MAX).cloned());
    let more = (frame.notices.len() - sentences.len()) as u64;
    sentences.extend(
        (more > 0).then(|| format!("{} left out too.", plural(more, "other was", "others were"))),
    );
    (!sentences.is_empty()).then(|| sentences.join(" "))
}

/// Returns whether the activity is more than the progress of a change.
pub(super) fn needs_attention(state: &EngineState) -> bool {
    error(state).is_some()
        || load_notice(state).is_some()
        || replay(state).is_some()
        || state.is_rewound()
        || !state.frame.blockers.is_empty()
}

/// Renders the latest error, and what the cluster is busy with.
pub(crate) fn activity(panel: &PanelProps, engine: &EngineHandle) -> Option<Html> {
    let state = &panel.state;
    let has_remedies =
        state.error.is_some() && state.frame.blockers.is_empty() && panel.view.attempt().is_none();
    let error = error(state);
    let work = work(panel, engine);
    let notice = load_notice(state);
    // Details says so in its timeline.
    let is_past = state.is_rewound() && !panel.screen.has(Part::Panels);
    (error.is_some() || notice.is_some() || is_past || work.is_some()).then(|| {
        html! {
            <div class="activity">
                if let Some(error) = error {
                    <Notice tone={Tone::Bad}>
                        { error }
                        { has_remedies.then(|| remedies::buttons(remedies::for_unreachable_node(panel), engine)) }
                    </Notice>
                }
                if let Some(notice) = notice {
                    <Notice tone={Tone::Warn}>{ prose(&notice) }</Notice>
                }
                if is_past { <Notice>{ past_note(state, engine) }</Notice> }
                { work }
            </div>
        }
    })
}

/// Renders the running replay or change, or what that change is waiting for.
fn work(panel: &PanelProps, engine: &EngineHandle) -> Option<Html> {
    let state = &panel.state;
    if let Some(seeking) = replay(state) {
        return Some(html! { <Replay {seeking} now={state.now} /> });
    }
    let [first, others @ ..] = &*state.frame.blockers else {
        return Some(progress(state.transfer.as_ref()?, state, engine));
    };
    let mut names = name_of(state, first.node);
    if !others.is_empty() {
        names += &format!(" and {}", plural(others.len() as u64, "other", "others"));
    }
    Some(html! {
        <Notice tone={Tone::Warn}>
            <div class="row">
                <strong>{ prose(&format!("The change is waiting for {names}.")) }</strong>
                if let Some(queue) = queue(state) { <span>{ queue }</span> }
            </div>
            { remedies::buttons(remedies::for_change(panel), engine) }
        </Notice>
    })
}

/// Names the change that is next in the queue, and counts the rest.
fn queue(state: &EngineState) -> Option<String> {
    Some(match state.frame.queued.split_first()? {
        (first, []) => format!("Queued: {first}."),
        (first, rest) => format!("Queued: {first}, and {} more.", rest.len()),
    })
}

fn progress(transfer: &TransferProgress, state: &EngineState, engine: &EngineHandle) -> Html {
    let drops_copies = Change::last_of_layout(state.entries()).is_some_and(Change::drops_copies);
    let phase = match transfer.phase {
        Phase::Announce => "Announcing the change",
        Phase::Transfer => "Transferring copies",
        Phase::Commit => "Switching reads",
        Phase::Retire if drops_copies => "Deleting old copies",
        Phase::Retire => "Finishing the change",
    };
    let (copied, planned) = (transfer.copied.keys, transfer.planned.keys);
    // The transfer counts repeats and omits keys that were put by hand, so its total can differ from
    // the one in the sentences.
    let stated = state.change.get().map(|change| change.to_copy.keys);
    let mut facts = vec![if stated == Some(planned) || planned == 0 {
        format!("{} of {}", count(copied), plural(planned, "copy", "copies"))
    } else {
        percent_of(copied, planned)
    }];
    facts.extend(transfer.is_stalled.then(|| "retrying".to_owned()));
    facts.extend(queue(state));
    html! {
        <div class="transfer">
            <p><strong>{ phase }</strong>{ " " }<span class="muted small">{ facts.join(" · ") }</span></p>
            <progress class="progress" max="1" value={format!("{:.3}", ratio(copied, planned))} aria-label={phase} />
            <button class="button" onclick={engine.on_click(Command::Settle)}>{ "Finish now" }</button>
        </div>
    }
}

fn vitals(state: &EngineState, engine: &EngineHandle) -> Html {
    let (frame, health) = (&state.frame, &state.frame.health);
    let samples = state.series.get().map_or(&[][..], |series| &series.samples);
    let latest = samples
        .iter()
        .rfind(|sample| state.now.since(sample.start) >= sample.length);
    let unknown = || "–".to_owned();
    let failed = (health.recent_requests > 0)
        .then(|| percent_of(health.recent_errors, health.recent_requests));
    let tone = |count: u64, tone| if count > 0 { tone } else { Tone::Neutral };
    let wrong = (health.recent_reads > 0)
        .then(|| percent_of(health.recent_wrong_reads, health.recent_reads));
    html! {
        <div class="row">
            <dl class="stats vitals">
                <Stat label="Requests/s" value={count(frame.workload.rate.into())} />
                <Stat label="Failed" value={failed.unwrap_or_else(unknown)} tone={tone(health.recent_errors, Tone::Bad)} />
                <Stat label="Wrong reads" value={wrong.unwrap_or_else(unknown)} tone={tone(health.recent_wrong_reads, Tone::Bad)} />
                <Stat label="p99 latency" value={latest.and_then(|sample| sample.p99).map_or_else(unknown, duration)} />
                <Stat label="Hints" value={count(health.hints)} tone={tone(health.hints, Tone::Warn)} />
            </dl>
            if can_heal(frame) {
                <button class="button primary push" onclick={engine.on_click(Fault::Heal)}>{ "Heal all" }</button>
            }
        </div>
    }
}
