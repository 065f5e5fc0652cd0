//! The card beside the picture that leads through a step of the course: a prediction, a task, and
//! what came of it.

use yew::prelude::*;

use super::address::{Address, Place};
use super::findings::{Facts, Finding};
use super::step::{Deed, Step};
use super::{chapters, progress};
use crate::engine::EngineHandle;
use crate::engine::state::EngineState;
use crate::hooks::{Dispatch, action, use_dispatch, use_engine};
use crate::request::Player;
use crate::state::linked::Position;
use crate::state::{Action, ViewState};
use crate::ui::click::on_single_click;
use crate::ui::dom::{focus, focus_when_shown};
use crate::ui::prose::prose;
use crate::views::cluster::PanelProps;
use crate::views::cluster::headline::activity;
use crate::views::cluster::key_form::send;

const FIRST_CHOICE: &str = "prediction-0";
const STEP_TEXT: &str = "step-text";
pub(super) const CHALLENGE_TEXT: &str = "challenge-text";

#[derive(PartialEq, Properties)]
pub(super) struct Props {
    pub panel: PanelProps,
    pub player: Option<Player>,
}

/// A label, and what its button does unless it is disabled.
type Button = (&'static str, Option<Callback<MouseEvent>>);

#[component]
pub(super) fn Guide(Props { panel, player }: &Props) -> Html {
    let PanelProps { state, view, .. } = panel;
    let (engine, dispatch) = (use_engine(), use_dispatch());
    let position = view.position().unwrap_or_default();
    let step = view.position().and_then(|it| chapters::step(it.place));
    let playing = player.as_ref().filter(|player| !player.has_replied());
    let facts = state
        .nodes
        .get()
        .filter(|_| view.is_showing(state) && !state.is_busy())
        .map(|table| Facts {
            state,
            table,
            since: position.since,
            is_comparing: view.is_comparing,
        });

    // The first finding stands, whatever the student goes on to do.
    let found = use_memo((state.generation, position.place), |_| {
        std::cell::OnceCell::new()
    });
    if let (Some(step), Some(facts), None) = (step, &facts, playing)
        && let Some(finding) = (step.finding)(facts)
    {
        found.get_or_init(|| finding);
    }
    let finding: Option<&Finding> = found.get();
    if view.has_details {
        return Html::default();
    }

    let (label, onclick): Button = match (step, playing) {
        (None, _) => (
            "Start the course",
            Some(open(Address::Step(Place::default()))),
        ),
        _ if finding.is_some() => onward(position.place, state, &dispatch),
        (Some(step), Some(_)) => (step.button, None),
        (Some(step), _) if !step.choices.is_empty() && position.prediction.is_none() => {
            (step.button, None)
        }
        (Some(step), _) => {
            let deeds = facts
                .filter(|_| !is_working(state))
                .map(|facts| (step.deeds)(&facts));
            (
                step.button,
                deeds.map(|deeds| perform(deeds, view, &engine, &dispatch)),
            )
        }
    };
    let (text, mut emphasis) = paragraphs(step, position.prediction, finding);
    if playing.is_some() && finding.is_none() {
        emphasis =
            "Follow the request on the picture. The line below it says what happens at each step.";
    }
    let activity = activity(state, &engine);
    html! {
        <section class="guide" aria-label="Next step">
            <div id={STEP_TEXT} class={classes!("guide-text", finding.map(|_| "explained"))} aria-live="polite" tabindex="0">
                <p>{ prose(&text) }</p>
                <p class="advice">{ prose(emphasis) }</p>
            </div>
            <div hidden={activity.is_none()}>{ activity }</div>
            <div class="row choices" role="group" aria-label="Your prediction" hidden={step.is_none_or(|it| it.choices.is_empty())}>
                { step.map(|step| choices(step, position, finding, &dispatch)) }
            </div>
            <div class="row">
                <button class="button primary guide-action" aria-disabled={onclick.is_none().to_string()}
                    onclick={onclick.unwrap_or_else(|| Callback::from(|_| focus(FIRST_CHOICE)))}>{ (!label.is_empty()).then_some(label) }</button>
                if step.is_some() && (state.frame.actions > 0 || position.place != Place::default()) {
                    <button class="button quiet" onclick={open(Address::Step(position.place))}>{ "Start over" }</button>
                }
            </div>
        </section>
    }
}

/// Returns the card's first paragraph and the one below it.
fn paragraphs(
    step: Option<&Step>,
    prediction: Option<usize>,
    finding: Option<&Finding>,
) -> (String, &'static str) {
    let Some(step) = step else {
        let text = "This cluster is not part of the course. Put a key, select a node to break it, or turn on Details for every control.";
        return (text.to_owned(), "");
    };
    match (finding, prediction) {
        (Some(Finding { choice, text }), _) => {
            let verdict = match prediction.filter(|_| *choice < step.choices.len()) {
                Some(predicted) if predicted == *choice => "As you predicted. ",
                Some(_) => "Not what you predicted. ",
                None => "",
            };
            (format!("{verdict}{text}"), step.lesson)
        }
        (None, None) if !step.choices.is_empty() => (step.situation.to_owned(), step.question),
        (None, _) => (step.situation.to_owned(), step.task),
    }
}

fn choices(
    step: &Step,
    position: Position,
    finding: Option<&Finding>,
    dispatch: &Dispatch,
) -> Html {
    let buttons = step.choices.iter().enumerate().map(|(index, &label)| {
        let predict = Action::Step(Position { prediction: Some(index), ..position });
        let has_happened = finding.is_some_and(|finding| finding.choice == index);
        html! {
            <button id={format!("prediction-{index}")} class={classes!("button", has_happened.then_some("happened"))}
                aria-pressed={(position.prediction == Some(index)).to_string()} aria-disabled={finding.is_some().to_string()}
                onclick={finding.is_none().then(|| action(dispatch, predict))}>{ label }</button>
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
    deeds: Vec<Deed>,
    view: &ViewState,
    engine: &EngineHandle,
    dispatch: &Dispatch,
) -> Callback<MouseEvent> {
    let (engine, dispatch, is_paused) = (engine.clone(), dispatch.clone(), view.playback.paused);
    on_single_click(move || {
        // Several findings need time to pass.
        if is_paused {
            dispatch.dispatch(Action::Pause(false));
        }
        for deed in deeds.iter().cloned() {
            match deed {
                Deed::Act(action) => send(&engine, &dispatch, action, false),
                Deed::Show(action) => dispatch.dispatch(action),
            }
        }
    })
}

pub(super) fn open(address: Address) -> Callback<MouseEvent> {
    on_single_click(move || progress::open(&address))
}

/// Opens a challenge from a step or the reverse. Its card takes the place of this one, and so the focus.
pub(super) fn move_on(address: Address) -> Callback<MouseEvent> {
    on_single_click(move || {
        progress::open(&address);
        focus_when_shown(match address {
            Address::Step(_) => STEP_TEXT,
            Address::Challenge(..) => CHALLENGE_TEXT,
        });
    })
}

fn onward(Place { chapter, step }: Place, state: &EngineState, dispatch: &Dispatch) -> Button {
    let place = Place {
        chapter,
        step: step + 1,
    };
    match chapters::step(place) {
        None => (
            "Take the challenge",
            Some(move_on(progress::challenge(chapter))),
        ),
        Some(next) if !next.continues => ("Next", Some(open(Address::Step(place)))),
        Some(_) => {
            let (dispatch, since) = (dispatch.clone(), state.frame.actions);
            let go_on = move || {
                progress::save_place(&Address::Step(place));
                dispatch.dispatch(Action::Step(Position {
                    place,
                    since,
                    prediction: None,
                }));
            };
            ("Next", Some(on_single_click(go_on)))
        }
    }
}
