//! The card beside the picture that leads through a step of the course: a prediction, a task, and
//! what came of it.

use std::cell::RefCell;

use serde::{Deserialize, Serialize};
use yew::prelude::*;

use super::findings::{Facts, Finding};
use super::step::{Step, Subtask};
use super::{chapters, progress};
use crate::curriculum::address::{Address, Chapter, Place};
use crate::engine::EngineHandle;
use crate::engine::state::EngineState;
use crate::hooks::{Dispatch, action, use_dispatch, use_engine};
use crate::linked::Position;
use crate::state::{Action, ViewState};
use crate::ui::dom::{focus, focus_when_shown};
use crate::ui::prose::prose;
use crate::ui::session::{self, use_saved};
use crate::views::cluster::headline::activity;
use crate::views::cluster::key_form::send;
use crate::views::cluster::{PanelProps, Part, Playing};

/// The part of the session with the [`Memory`].
const MEMORY: &str = "step";
const FIRST_CHOICE: &str = "prediction-0";
const STEP_TEXT: &str = "step-text";
pub(super) const CHALLENGE_TEXT: &str = "challenge-text";

#[derive(PartialEq, Properties)]
pub(super) struct Props {
    pub panel: PanelProps,
    pub playing: Option<Playing>,
}

/// A label, and what its button does unless it is disabled.
type Button = (&'static str, Option<Callback<MouseEvent>>);

#[component]
pub(super) fn Guide(Props { panel, playing }: &Props) -> Html {
    let PanelProps { state, view, .. } = panel;
    let engine = use_engine();
    let dispatch = use_dispatch();
    use_effect_with(engine.clone(), |engine| {
        let engine = engine.clone();
        engine.watch(|watch| watch.actions = true);
        move || engine.watch(|watch| watch.actions = false)
    });
    let position = view.position().unwrap_or_default();
    let place = position.place;
    let chapter = chapters::text(place.chapter);
    let step = chapters::step(place).unwrap_or(&chapter.steps[0]);
    let has_actions = state.frame.actions == 0 || !state.frame.recent_actions.is_empty();
    let is_ready = view.is_showing(state) && !state.is_busy() && has_actions && playing.is_none();
    let facts = state.nodes.get().filter(|_| is_ready).map(|table| Facts {
        state,
        table,
        since: position.since,
        is_comparing: view.is_comparing,
    });
    let visit = (view.run, place.step as u64);
    let Memory {
        finding,
        then,
        now,
        was_open,
        ..
    } = use_memory(visit, step, facts.as_ref());
    let is_outdated = now > then;
    let is_done = was_open && finding.as_ref().is_some_and(|it| !it.is_off_task);
    use_effect_with(is_done.then_some(place), |done| {
        if let Some(place) = *done {
            progress::finish(place);
        }
    });
    let recapped = use_saved("recapped", None);
    if !panel.screen.has(Part::Guide) {
        return Html::default();
    }

    let is_recap = *recapped == Some(visit);
    let is_off_task = finding.as_ref().is_some_and(|it| it.is_off_task) && !is_recap;
    let again: Button = ("Start over", Some(open(Address::Step(place))));
    let next: Button = match onward(place, is_off_task, state, &dispatch) {
        Some(go_on) => ("Next", Some(go_on)),
        None if is_recap => (
            "Take the challenge",
            Some(move_on(progress::challenge(place.chapter))),
        ),
        None => (
            "Sum up",
            Some(Callback::from(move |_: MouseEvent| {
                recapped.set(Some(visit))
            })),
        ),
    };
    let [(label, onclick), other] = match finding {
        Some(_) if is_off_task => [again, next],
        Some(_) => [next, again],
        None => {
            let may_act =
                (step.choices.is_empty() || position.prediction.is_some()) && !is_working(state);
            let subtasks = facts
                .map(|facts| step.remaining(&facts))
                .filter(|subtasks| may_act && !subtasks.is_empty());
            [
                (
                    step.button,
                    subtasks.map(|subtasks| perform(subtasks, view, &engine, &dispatch)),
                ),
                again,
            ]
        }
    };
    let text = match &finding {
        _ if is_recap => recap(chapter.recap),
        Some(finding) => explanation(step, position.prediction, finding, is_outdated),
        None => instructions(step, position.prediction, *playing),
    };
    // Once the run is under way, its outcome may be in sight.
    let has_begun = state.frame.actions > position.since;
    let is_locked = finding.is_some()
        || has_begun && (position.prediction.is_some() || playing.is_some() || is_working(state));
    let activity = activity(panel, &engine);
    html! {
        <section class="guide" aria-label="Next step">
            <div id={STEP_TEXT} class="guide-text" aria-live="polite" tabindex="-1">{ text }</div>
            <div class="guide-activity" hidden={activity.is_none()}>{ activity }</div>
            <div class={classes!("row", "choices", finding.is_some().then_some("decided"))} role="group" aria-label="Your prediction" hidden={step.choices.is_empty() || is_recap}>
                { choices(step, position, finding.as_ref(), is_locked, &dispatch) }
            </div>
            <div class="row guide-buttons">
                <button class="button primary guide-action" aria-disabled={onclick.is_none().to_string()}
                    onclick={onclick.unwrap_or_else(|| Callback::from(|_| focus(FIRST_CHOICE)))}>{ (!label.is_empty()).then_some(label) }</button>
                { back(place) }
                <button class="button quiet guide-other" onclick={other.1}>{ other.0 }</button>
            </div>
        </section>
    }
}

/// What the guide has seen of a step.
#[derive(Clone, Default, Serialize, Deserialize)]
struct Memory {
    /// The run, and the index of the step.
    visit: (u64, u64),
    /// The first finding that answers the question stands, unless the run is rewound to before it.
    finding: Option<Finding>,
    /// The number of actions when it was found.
    then: u32,
    now: u32,
    /// Whether the task was once still to do. Otherwise the run is someone else's, or was recorded before.
    was_open: bool,
}

#[hook]
fn use_memory(visit: (u64, u64), step: &Step, facts: Option<&Facts<'_>>) -> Memory {
    let memory = use_memo(visit, |&visit| {
        let saved = session::get_value(MEMORY).filter(|it: &Memory| it.visit == visit);
        RefCell::new(saved.unwrap_or(Memory {
            visit,
            ..Memory::default()
        }))
    });
    let memory = &mut *memory.borrow_mut();
    if let Some(facts) = facts {
        memory.now = facts.state.frame.actions;
        if memory.finding.as_ref().is_none_or(|it| it.is_off_task) || memory.now < memory.then {
            (memory.finding, memory.then) = (step.outcome(facts), memory.now);
        }
        memory.was_open |= memory.finding.is_none();
        session::set_value(MEMORY, memory);
    }
    memory.clone()
}

fn instructions(step: &Step, prediction: Option<usize>, playing: Option<Playing>) -> Html {
    let (question, advice) = match playing {
        Some(Playing::Request) => (
            step.question,
            "Follow the request, step by step, below the picture.",
        ),
        Some(Playing::Repair) => (step.question, "Follow the comparison down the trees."),
        None if prediction.is_none() && !step.choices.is_empty() => ("", step.question),
        None => (step.question, step.task),
    };
    html! {
        <>
            { long_text(step.situation) }
            <p>{ prose(question) }</p>
            <p class="advice">{ prose(advice) }</p>
        </>
    }
}

/// Renders the paragraph that scrolls if the card is too small for its text. The keyboard can scroll it.
fn long_text(text: &str) -> Html {
    // The key starts each new text at its top.
    html! { <><p key={text} class="explanation" tabindex="0">{ prose(text) }</p></> }
}

fn explanation(
    step: &Step,
    prediction: Option<usize>,
    finding: &Finding,
    is_outdated: bool,
) -> Html {
    let verdict = match prediction.filter(|_| finding.choice < step.choices.len()) {
        _ if finding.is_off_task => "This run did not follow the task, so it tests no prediction. ",
        Some(predicted) if predicted == finding.choice => "As you predicted. ",
        Some(_) => "Not what you predicted. ",
        None => "",
    };
    let when = if is_outdated {
        "Before your last action: "
    } else {
        ""
    };
    html! {
        <>
            <p>{ prose(step.question) }</p>
            <p class="advice">{ prose(&format!("{verdict}{when}{}", finding.text)) }</p>
            if finding.is_off_task {
                { long_text(&format!("The task: {}", step.task)) }
            } else {
                { long_text(step.lesson) }
            }
        </>
    }
}

fn recap(lines: &[&'static str]) -> Html {
    html! {
        <>
            <p class="advice">{ "What this chapter showed" }</p>
            <ul class="recap explanation" tabindex="0">
                for &line in lines {
                    <li>{ line }</li>
                }
            </ul>
        </>
    }
}

/// Renders the button that opens the step before `place`, which may be the last of a chapter.
pub(super) fn back(place: Place) -> Html {
    let all = Chapter::ALL.into_iter().flat_map(|chapter| {
        (0..chapters::text(chapter).steps.len()).map(move |step| Place { chapter, step })
    });
    let previous = all
        .take_while(|it| (it.chapter as usize, it.step) < (place.chapter as usize, place.step))
        .last();
    html! {
        <button class="button quiet" aria-disabled={previous.is_none().to_string()} onclick={previous.map(|place| move_on(Address::Step(place)))}>{ "Back" }</button>
    }
}

fn choices(
    step: &Step,
    position: Position,
    finding: Option<&Finding>,
    is_locked: bool,
    dispatch: &Dispatch,
) -> Html {
    let buttons = step.choices.iter().enumerate().map(|(index, &label)| {
        let predict = Action::Step(Position { prediction: Some(index), ..position });
        let has_happened = finding.is_some_and(|finding| finding.choice == index);
        html! {
            <button id={format!("prediction-{index}")} class={classes!("button", has_happened.then_some("happened"))}
                aria-pressed={(position.prediction == Some(index)).to_string()} aria-disabled={is_locked.to_string()}
                onclick={(!is_locked).then(|| action(dispatch, predict))}>{ label }</button>
        }
    });
    buttons.collect()
}

/// Returns whether an earlier action has yet to play out.
fn is_working(state: &EngineState) -> bool {
    let frame = &state.frame;
    let is_waiting = frame
        .user_requests
        .iter()
        .any(|request| request.answer.is_none());
    is_waiting || !frame.held.is_empty() || state.transfer.is_some()
}

fn perform(
    subtasks: Vec<Subtask>,
    view: &ViewState,
    engine: &EngineHandle,
    dispatch: &Dispatch,
) -> Callback<MouseEvent> {
    let (engine, dispatch, is_paused) = (engine.clone(), dispatch.clone(), view.playback.paused);
    Callback::from(move |_: MouseEvent| {
        // Several findings need time to pass.
        if is_paused {
            dispatch.dispatch(Action::Pause(false));
        }
        for subtask in subtasks.iter().cloned() {
            match subtask {
                Subtask::Act(action) => send(&engine, &dispatch, action, false),
                Subtask::Show(action) => dispatch.dispatch(action),
                Subtask::ByHand(_) => {}
            }
        }
    })
}

pub(super) fn open(address: Address) -> Callback<MouseEvent> {
    Callback::from(move |_: MouseEvent| progress::open(&address))
}

/// Opens a challenge from a step or the reverse. Its card takes the place of this one, and so the focus.
pub(super) fn move_on(address: Address) -> Callback<MouseEvent> {
    Callback::from(move |_: MouseEvent| {
        progress::open(&address);
        focus_when_shown(match address {
            Address::Step(_) => STEP_TEXT,
            Address::Challenge(..) => CHALLENGE_TEXT,
        });
    })
}

/// Returns the handler that goes on to the chapter's next step, if it has one.
fn onward(
    current: Place,
    is_off_task: bool,
    state: &EngineState,
    dispatch: &Dispatch,
) -> Option<Callback<MouseEvent>> {
    let place = Place {
        step: current.step + 1,
        ..current
    };
    if !chapters::step(place)?.continues || is_off_task {
        return Some(open(Address::Step(place)));
    }
    let dispatch = dispatch.clone();
    let since = state.frame.actions;
    Some(Callback::from(move |_: MouseEvent| {
        progress::save_place(&Address::Step(place));
        dispatch.dispatch(Action::Step(Position {
            place,
            since,
            prediction: None,
        }));
    }))
}
