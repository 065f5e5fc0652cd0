//! The form beside the picture that puts and gets a key.

use ringlab_sim::internal::engine::protocol::{Answer, Command, Request, Subject, User};
use ringlab_sim::internal::lab::protocol::{Action as LabAction, ActionKind, Control, Frame};
use yew::prelude::*;

use super::held::{self, HoldSwitch};
use super::request::{text, users};
use super::{Feature, PanelProps};
use crate::engine::EngineHandle;
use crate::engine::state::EngineState;
use crate::format::text::brief;
use crate::hooks::{Dispatch, use_dispatch, use_engine};
use crate::picture::Tally;
use crate::request::Player;
use crate::state::{Action, ViewState};
use crate::ui::session::use_saved;
use crate::ui::text_field::{TextField, input_value};
use crate::ui::widgets::Segments;
use crate::views::field::event_value;

/// Sends an action, and clears whatever would hide it. Stopped time runs until the reply.
pub(crate) fn send(engine: &EngineHandle, dispatch: &Dispatch, action: LabAction, is_paused: bool) {
    dispatch.dispatch(Action::Type(None));
    if action.kind() == ActionKind::Request {
        dispatch.dispatch(Action::Compare(false));
    }
    engine.send(action);
    if is_paused {
        engine.send(Control::RunToReply);
    }
}

/// Returns the action that sends a request.
pub(super) const fn sending(user: User, request: Request, holds: bool) -> LabAction {
    if holds {
        LabAction::Hold(user, request)
    } else {
        LabAction::Command(Command::Request(user, request))
    }
}

#[derive(PartialEq, Properties)]
pub(super) struct Props {
    pub panel: PanelProps,
    pub player: Option<Player>,
}

#[component]
pub(super) fn KeyForm(Props { panel, player }: &Props) -> Html {
    let PanelProps {
        state,
        view,
        screen,
    } = panel;
    let (engine, dispatch) = (use_engine(), use_dispatch());
    let lesson = screen.lesson();
    let example = lesson.example;
    // Each run starts with the example, until the user types.
    let run = view.run;
    let (key, value) = (
        use_saved("form-key", (0, String::new())),
        use_saved("form-value", (0, String::new())),
    );
    let text = |(typed_in, text): &(u64, String), example: &str| {
        AttrValue::from(if *typed_in == run { text } else { example }.to_owned())
    };
    let (key_input, value_input) = (use_node_ref(), use_node_ref());
    let user = use_saved("form-user", User::default());
    let has_users = screen.offers(Feature::Users);
    let sender = if has_users { *user } else { User::default() };
    let holds = view.holds;
    let submit = Callback::from({
        let (engine, dispatch, is_paused) =
            (engine.clone(), dispatch.clone(), view.playback.paused);
        let inputs = [key_input.clone(), value_input.clone()];
        move |is_put| {
            // On a busy page, the last render may predate the last keystroke.
            let [key, value] = inputs
                .each_ref()
                .map(|input| input_value(input).into_bytes());
            let request = if is_put {
                Request::Put { key, value }
            } else {
                Request::Get { key }
            };
            send(
                &engine,
                &dispatch,
                sending(sender, request, holds),
                is_paused,
            );
        }
    });
    let onsubmit = submit.reform(|event: SubmitEvent| {
        event.prevent_default();
        true
    });
    let (key_setter, value_setter) = (key.setter(), value.setter());
    let on_key = engine
        .on_edit(Subject::Key)
        .reform(move |event: InputEvent| {
            let text = event_value(&event).unwrap_or_default();
            dispatch.dispatch(Action::Type(
                (!text.is_empty()).then(|| text.clone().into_bytes()),
            ));
            key_setter.set((run, text));
        });
    let on_value = engine
        .on_edit(Subject::Value)
        .reform(move |event: InputEvent| {
            value_setter.set((run, event_value(&event).unwrap_or_default()));
        });
    // The first screen keeps the switch back until the user has seen a request.
    let can_hold = screen.is_guided() || holds || !state.frame.user_requests.is_empty();
    let is_suggested = lesson.suggests_put && state.frame.user_keys.is_empty();
    html! {
        <form class="key-form" aria-label="Request" {onsubmit}>
            <TextField id="own-key" label="Key" value={text(&key, example[0])} error={state.refusals.reason(&Subject::Key)} oninput={on_key} input={key_input} />
            <TextField id="own-value" label="Value" value={text(&value, example[1])} error={state.refusals.reason(&Subject::Value)} oninput={on_value} input={value_input} />
            <button class={classes!("button", is_suggested.then_some("primary"))} type="submit">{ "Put" }</button>
            <button class="button" type="button" onclick={submit.reform(|_| false)}>{ "Get" }</button>
            <div class="row key-options">
                if has_users {
                    <Segments<User> label="User" options={users()} value={sender} on_change={move |next| user.set(next)} />
                }
                if screen.offers(Feature::Hold) && can_hold {
                    <HoldSwitch ..panel.clone() />
                }
                <p class="key-result" role="status">{ result(state, view, player.as_ref()) }</p>
            </div>
        </form>
    }
}

/// Returns the coordinator's count of replies to the displayed request, up to the step shown.
pub(super) fn tally(
    state: &EngineState,
    view: &ViewState,
    player: Option<&Player>,
) -> Option<Tally> {
    let request = held::request_in_view(&state.frame, view).filter(|it| it.needed > 0)?;
    let is_told = player.is_none_or(Player::has_answers);
    Some(Tally {
        counted: if is_told {
            request.needed.min(request.counted.len() as u32)
        } else {
            0
        },
        needed: request.needed,
        letter: if matches!(request.request, Request::Get { .. }) {
            'R'
        } else {
            'W'
        },
    })
}

/// Renders the result of the request in view, once the reply has reached the user in the picture.
fn result(state: &EngineState, view: &ViewState, player: Option<&Player>) -> Option<Html> {
    let frame = &state.frame;
    let is_latest = frame.last_action == Some(ActionKind::Request) || held::is_shown(frame);
    // The requests that prepare a step or a challenge are not the student's.
    let is_own = match view.position() {
        Some(position) => frame.actions > position.since,
        None => view.attempt().is_none() || view.has_acted(state),
    };
    let sent = held::request_in_view(frame, view).filter(|_| is_latest && is_own)?;
    let answer = sent
        .answer
        .as_ref()
        .filter(|_| player.is_none_or(Player::has_replied));
    let text = match (answer, tally(state, view, player)) {
        (Some(answer), _) => text::answer(&sent.request, answer),
        (None, Some(tally)) => format!("waiting, {tally}"),
        (None, None) => "waiting…".to_owned(),
    };
    let is_value = matches!(answer, Some(Answer::Values(values)) if !values.is_empty());
    Some(html! {
        <>
            { text::verb(&sent.request) }
            <bdi translate="no">{ format!(" {} ", brief(sent.request.key())) }</bdi>
            { "→ " }
            <strong translate={is_value.then_some("no")}>{ text }</strong>
            if has_unseen_sibling(frame, answer) { { ". Background traffic also wrote this key." } }
        </>
    })
}

/// Returns whether an answer has siblings, of which one is no user's. The traffic leaves a user's key
/// alone, but a fault can hide or delay a write that it sent before the user's first request.
fn has_unseen_sibling(frame: &Frame, answer: Option<&Answer>) -> bool {
    let has_siblings = match answer {
        Some(Answer::Values(values)) => values.len() > 1,
        Some(Answer::Stored { beside }) => *beside > 0,
        _ => false,
    };
    let has_writes = frame.workload.rate > 0 && frame.workload.write_percent > 0;
    let copies = frame.followed.iter().flat_map(|key| &key.replicas);
    let mut siblings = copies
        .filter(|copy| copy.versions.len() > 1)
        .flat_map(|copy| &copy.versions);
    has_siblings
        && has_writes
        && siblings.any(|sibling| {
            frame
                .writes
                .iter()
                .any(|write| write.user.is_none() && write.version.number == sibling.number)
        })
}
