//! Connects the [Test tab](crate::views::test), which the second application draws, to the run.

use ringlab_core::time::Instant;
use ringlab_sim::internal::engine::protocol::Condition;
use ringlab_sim::internal::lab::protocol::MarkerKind;
use yew::prelude::*;

use super::PanelProps;
use super::figures::names;
use super::playback::seek;
use crate::engine::nodes::row_of;
use crate::engine::state::EngineState;
use crate::hooks::{use_dispatch, use_engine};
use crate::state::{Action, Panel};
use crate::ui::session::use_saved;
use crate::wire::test::{HOST_ID, TestCommand, TestState};
use crate::wire::views::{FromViews, ToViews};

/// Opens the tab when a run with a test arrives, and leaves it when one without arrives. Returns
/// whether to offer it, which stays true when the run is rewound to before its first request. A reload
/// keeps whichever tab was open.
#[hook]
pub(super) fn use_test_tab(props: &PanelProps) -> bool {
    let PanelProps { state, view, .. } = props;
    let dispatch = use_dispatch();
    let tested_run = use_mut_ref(|| None);
    let (is_open, is_resumed) = (view.panel == Panel::Test, view.is_resumed);
    if state.frame.test.is_some() || is_open && is_resumed {
        tested_run.replace(Some(state.generation));
    }
    let has_test = *tested_run.borrow() == Some(state.generation);
    use_effect_with((has_test, state.generation), move |&(has_test, _)| {
        if has_test && !is_resumed {
            dispatch.dispatch(Action::Panel(Panel::Test));
        } else if is_open && !has_test {
            dispatch.dispatch(Action::Panel(Panel::default()));
        }
    });
    has_test
}

/// Returns the last instant of the selected request, if the cluster or the condition of a node that it
/// asked has changed since. The ring then contradicts the request's steps.
pub(super) fn outdated_after(state: &EngineState) -> Option<Instant> {
    let operation = state.frame.test.as_ref()?.selected.as_ref()?;
    let (ended, table) = (operation.ended?, state.nodes.get()?);
    let round = operation.sequence.rounds.last()?;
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
pub(super) fn Test(PanelProps { state, view, .. }: &PanelProps) -> Html {
    let (engine, dispatch) = (use_engine(), use_dispatch());
    // The request that the user has selected, and the run in which they did.
    let chosen = use_saved("test-request", None::<(u64, u32)>);
    let set_chosen = chosen.setter();
    use_effect_with(view.run, move |&run| {
        let on_seek = seek(&engine, &dispatch);
        let listener = FromViews::listen(move |message| match message {
            FromViews::Test(TestCommand::Choose(number)) => set_chosen.set(Some((run, number))),
            FromViews::Test(TestCommand::Show(number)) => {
                engine.watch(|watch| watch.operation = Some(number))
            }
            FromViews::Test(TestCommand::Seek(time)) => on_seek.emit(time),
            _ => {}
        });
        move || {
            drop(listener);
            ToViews::Test(None).send();
        }
    });
    let frame = &state.frame;
    // The history is fetched whole, so a seek is left to end first.
    let chosen = chosen.and_then(|(run, number)| (run == view.run).then_some(number));
    use_effect_with((state.clone(), chosen), |&(ref state, chosen)| {
        let frame = &state.frame;
        if frame.seeking.is_none() {
            let shown = frame.test.as_ref().map(|report| TestState {
                run: (state.generation, frame.branch),
                revision: report.revision,
                now: state.now,
                chosen,
                outdated_after: outdated_after(state),
                names: names(state).to_vec(),
            });
            ToViews::Test(shown).send();
        }
    });
    html! {
        <>
            <div id={HOST_ID} class="test" hidden={frame.test.is_none()} />
            if frame.test.is_none() {
                <p class="muted">{ "The test has sent no request yet. Play or step to its first one." }</p>
            }
        </>
    }
}
