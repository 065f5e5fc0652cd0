//! The Test tab: why a test under `simulate` failed, and what its clients did.
//!
//! Few visitors need it, so it is part of the second application, which draws it into the first one's side panel.

mod findings;
mod lanes;
mod story;
mod text;
mod timeline;

use std::rc::Rc;

use gloo::utils::document;
use ringlab_sim::internal::lab::protocol::{
    Finding, OperationSummary, Party, Sequence, TestFailure, TestHistory,
};
use web_sys::Element;
use yew::prelude::*;

use self::lanes::Lanes;
use self::story::KeyStory;
use self::timeline::Timeline;
use crate::hooks::use_channel;
use crate::request::RequestDiagram;
use crate::ui::widgets::{Notice, Tone};
use crate::wire::test::{HOST_ID, TestChannel, TestCommand, TestReply, TestState};
use crate::wire::views::FromViews;

/// A test's history, and all that follows from it alone.
struct Analysis {
    history: TestHistory,
    findings: Vec<Finding>,
    likely_cause: Option<u32>,
    lanes: Lanes,
}

/// Two handles are equal only if they are the same, because an analysis is too large to compare.
#[derive(Clone)]
struct Shared(Rc<Analysis>);

impl PartialEq for Shared {
    fn eq(&self, other: &Self) -> bool {
        Rc::ptr_eq(&self.0, &other.0)
    }
}

impl Analysis {
    fn new(history: TestHistory) -> Self {
        let findings = history.findings();
        Self {
            likely_cause: history.likely_cause(&findings),
            lanes: Lanes::new(&history, &findings),
            history,
            findings,
        }
    }

    /// Returns the gravest finding that marks this request.
    fn mark(&self, number: u32) -> Option<&Finding> {
        findings::mark(&self.findings, number)
    }
}

#[derive(PartialEq, Properties)]
pub(crate) struct Props {
    pub state: TestState,
}

#[component]
pub(crate) fn TestTab(Props { state }: &Props) -> Html {
    let analysis = use_state(|| None::<Shared>);
    let sequence = use_state_eq(|| (0, None));
    let worker = use_channel::<TestChannel>({
        let (analysis, sequence) = (analysis.setter(), sequence.setter());
        move |reply| match reply {
            TestReply::History(history) => {
                analysis.set(Some(Shared(Rc::new(Analysis::new(history)))))
            }
            TestReply::Sequence(number, messages) => sequence.set((number, messages)),
        }
    });
    let selected = analysis.as_ref().and_then(|Shared(analysis)| {
        let exists =
            |&number: &u32| (1..=analysis.history.operations.len()).contains(&(number as usize));
        state.chosen.filter(exists).or(analysis.likely_cause)
    });
    let sender = worker.clone();
    use_effect_with((state.run, state.revision), move |_| sender.send(&None));
    use_effect_with((selected, state.run, state.now), move |_| {
        if selected.is_some() {
            worker.send(&selected);
        }
    });
    use_effect_with(selected, |selected| {
        selected.map(TestCommand::Show).into_iter().for_each(send)
    });
    let select = use_callback((), |number, ()| send(TestCommand::Choose(number)));
    let (Some(shared), Some(host)) = (&*analysis, document().get_element_by_id(HOST_ID)) else {
        return Html::default();
    };
    let history = &shared.0.history;
    let sequence = sequence.1.as_ref().filter(|_| Some(sequence.0) == selected);
    let content = html! {
        <>
            if history.has_diverged {
                <Notice tone={Tone::Warn}>
                    { "This replay differs from the test's run. Open the link in a dashboard of the release that ran the test." }
                </Notice>
            }
            <div class="test-verdict" role="group" aria-label="Explanation" tabindex="0">
                if let Some(failure) = &history.failure { { self::failure(failure, history, &select) } }
                if let Some(selected) = selected {
                    { findings::cards(&shared.0, selected, &select) }
                    { messages(history.operation(selected), sequence, state) }
                }
            </div>
            if let Some(selected) = selected {
                <Timeline analysis={shared.clone()} {selected} select={select.clone()} />
                <KeyStory analysis={shared.clone()} {selected} {select} now={state.now} />
            }
        </>
    };
    portal(content, host)
}

#[expect(
    clippy::disallowed_methods,
    reason = "only a portal of the first application would take the second one's number"
)]
fn portal(content: Html, host: Element) -> Html {
    create_portal(content, host)
}

fn send(command: TestCommand) {
    FromViews::Test(command).send();
}

fn failure(failure: &TestFailure, history: &TestHistory, select: &Callback<u32>) -> Html {
    let requests = 1..=history.operations.len() as u32;
    html! {
        <section class="test-failure" aria-label="Failure">
            <h3>
                { "The test failed" }
                if let Some(number) = failure.operation.filter(|number| requests.contains(number)) {
                    { " after " }
                    <button class="link" onclick={select.reform(move |_| number)}>{ format!("request #{number}") }</button>
                }
            </h3>
            <pre tabindex="0">{ &failure.message }</pre>
        </section>
    }
}

/// Shows what a request did in the cluster.
fn messages(request: &OperationSummary, sequence: Option<&Sequence>, state: &TestState) -> Html {
    let rewind = |text: &'static str, time| {
        html! {
            <p class="row muted">
                { text }
                <button class="button" onclick={move |_| send(TestCommand::Seek(time))}>{ "Rewind to it" }</button>
            </p>
        }
    };
    let recipient = sequence.and_then(|sequence| Some(sequence.messages.first()?.to));
    html! {
        <>
            if let Some(siblings) = text::siblings(request) {
                <Notice tone={Tone::Warn}>{ siblings }</Notice>
            }
            <h3>{ format!("Request #{} in the cluster", request.number) }</h3>
            if let (Some(sequence), Some(Party::Node(coordinator))) = (sequence, recipient) {
                if let Some(time) = state.outdated_after {
                    { rewind("The cluster has changed since, so the ring does not play it.", time) }
                }
                <RequestDiagram sequence={sequence.clone()} {coordinator} names={Rc::new(state.names.clone())} />
            } else if let Some(reason) = text::lack_of_messages(request) {
                <p class="muted">{ reason }</p>
            } else if let Some(finished) = request.finished.filter(|&finished| finished < state.now) {
                { rewind("Only the latest requests keep their messages.", finished) }
            }
        </>
    }
}
