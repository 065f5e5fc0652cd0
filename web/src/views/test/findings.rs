//! Tells each finding in a few steps.

use ringlab_sim::internal::lab::protocol::{Finding, OperationKind, OperationSummary, TestHistory};
use yew::prelude::*;

use super::Analysis;
use super::text::{failure_of, found, millis, quoted_key, wrote};
use crate::ui::widgets::Tone;

const CARDS_MAX: usize = 3;
/// The most writes in flight that the story of a crash names.
const UNSTORED_MAX: usize = 2;

/// A sentence, and the request that it is about.
pub(super) type Step = (String, Option<u32>);

/// Returns the first of the `findings` that marks this request.
pub(super) fn mark(findings: &[Finding], number: u32) -> Option<&Finding> {
    let index = findings.partition_point(|finding| finding.request() < number);
    findings.get(index).filter(|it| it.request() == number)
}

pub(super) const fn title(finding: &Finding) -> &'static str {
    match finding {
        Finding::LostUpdate { .. } => "Probable lost update",
        Finding::AppliedAgain { read: None, .. } => "Write applied again",
        Finding::AppliedAgain { .. } => "Change probably applied again",
        Finding::WentBack { .. } => "Read went back to an older value",
        Finding::LastBeforeCrash { .. } => "Last write before a crash",
        Finding::TookEffect(_) => "Failed write took effect",
    }
}

pub(super) const fn tone(finding: &Finding) -> Tone {
    match finding {
        Finding::TookEffect(_) => Tone::Warn,
        _ => Tone::Bad,
    }
}

/// Shows the findings that mark the `selected` request, or else those in which it has a part.
pub(super) fn cards(analysis: &Analysis, selected: u32, select: &Callback<u32>) -> Html {
    let all = analysis.findings.iter();
    let own = all.clone().filter(|finding| finding.request() == selected);
    let others = all.filter(|finding| match **finding {
        Finding::LostUpdate { read, lost, .. } => [read, lost].contains(&selected),
        Finding::AppliedAgain { failed, read, .. } => failed == selected || read == Some(selected),
        Finding::WentBack {
            witness, missed, ..
        } => [witness, missed].contains(&selected),
        _ => false,
    });
    let others = others.filter(|_| analysis.mark(selected).is_none());
    let card = |finding| {
        html! {
            <section class={classes!("test-finding", tone(finding).class())} aria-label={title(finding)}>
                <h3>{ title(finding) }</h3>
                <ol>
                    for (text, request) in steps(finding, &analysis.history) {
                        <li>{ with_link(&text, request, select) }</li>
                    }
                </ol>
            </section>
        }
    };
    own.chain(others).take(CARDS_MAX).map(card).collect()
}

/// Makes the last mention of `request` select it.
fn with_link(text: &str, request: Option<u32>, select: &Callback<u32>) -> Html {
    let parts =
        request.and_then(|number| Some((number, text.rsplit_once(&format!("(#{number})"))?)));
    let Some((number, (before, after))) = parts else {
        return text.into();
    };
    html! {
        <>
            { before }{ "(" }
            <button class="link" aria-label={format!("Select #{number}")} onclick={select.reform(move |_| number)}>{ format!("#{number}") }</button>
            { ")" }{ after }
        </>
    }
}

pub(super) fn steps(finding: &Finding, history: &TestHistory) -> Vec<Step> {
    let step = |number, ending: &str| {
        let request = history.operation(number);
        let deed = match request.kind.is_write() {
            true => wrote(request),
            false => format!("read {}", found(request)),
        };
        (
            format!("{} {deed} (#{number}){ending}.", request.client),
            Some(number),
        )
    };
    let failed = |number| {
        let failure = failure_of(history.operation(number));
        step(number, &format!(", but {failure}"))
    };
    match *finding {
        Finding::LostUpdate { read, lost, write } => vec![
            step(read, ""),
            step(lost, ", which that read did not include"),
            step(write, &format!(", which replaced #{lost}")),
        ],
        Finding::AppliedAgain {
            failed: first,
            read,
            write,
        } => {
            let ending = match read {
                Some(_) => format!(". If that was a retry of #{first}, the change was made twice"),
                None => " again".to_owned(),
            };
            let mut steps = vec![failed(first), effect(history.operation(first))];
            steps.extend(read.map(|read| step(read, "")));
            steps.push(step(write, &ending));
            steps
        }
        Finding::WentBack {
            witness,
            missed,
            read,
        } => vec![
            step(witness, ""),
            step(
                read,
                &format!(". That read began later, but did not include #{missed}"),
            ),
        ],
        Finding::LastBeforeCrash { write, crash } => crash_steps(history, write, crash),
        Finding::TookEffect(write) => vec![failed(write), effect(history.operation(write))],
    }
}

fn effect(write: &OperationSummary) -> Step {
    match write.first_seen_by {
        Some(read) => (
            format!("It took effect, and a later request (#{read}) found it."),
            Some(read),
        ),
        None => ("The server had stored it.".to_owned(), None),
    }
}

/// Tells what a client had written when it crashed, what it had not, and what the test found in the end.
fn crash_steps(history: &TestHistory, write: u32, crash: usize) -> Vec<Step> {
    let (write, crash) = (history.operation(write), &history.faults[crash]);
    let client = &write.client;
    let describe = |write: &OperationSummary| match write.kind {
        OperationKind::Delete => format!("deleted {}", quoted_key(write)),
        OperationKind::Touch => format!("{} of {}", wrote(write), quoted_key(write)),
        _ => format!("{} to {}", wrote(write), quoted_key(write)),
    };
    let later = history.operations[write.number as usize..crash.after as usize].iter();
    let unstored = later.filter(|it| it.client == *client && it.kind.is_write());
    let unstored = Vec::from_iter(unstored.rev().take(UNSTORED_MAX));
    let time = millis(crash.marker.at);
    let ending = if unstored.is_empty() {
        ", before it sent another write"
    } else {
        ""
    };
    let mut steps = vec![
        (
            format!("{client} {} (#{}).", describe(write), write.number),
            Some(write.number),
        ),
        (
            format!("{client} crashed at {time}\u{202f}ms{ending}."),
            None,
        ),
    ];
    steps.extend(unstored.into_iter().rev().map(|lost| {
        let fate = match &lost.error {
            Some(error) if error.may_be_stored => "failed, and no read has found it",
            None if lost.is_running() => "is still in flight",
            _ => "was never stored",
        };
        (
            format!(
                "Its write of {} (#{}) {fate}.",
                quoted_key(lost),
                lost.number
            ),
            Some(lost.number),
        )
    }));
    steps.extend(history.final_reads(crash.after).into_iter().map(|read| {
        let (client, key, found) = (&read.client, quoted_key(read), found(read));
        let place = if read.kind == OperationKind::List {
            "under"
        } else {
            "in"
        };
        (
            format!(
                "Later, {client} found {found} {place} {key} (#{}).",
                read.number
            ),
            Some(read.number),
        )
    }));
    steps
}
