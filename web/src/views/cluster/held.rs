//! The controls below the picture that pick a held message and decide what becomes of it.

use ringlab_sim::internal::engine::protocol::{COORDINATOR, Fault};
use ringlab_sim::internal::lab::protocol::{
    Action as LabAction, Fate, Frame, HELD_DELAY_SECONDS, HeldMessage, Party, UserRequest,
};
use yew::prelude::*;

use super::request::text;
use super::{Feature, PanelProps};
use crate::engine::nodes::name_of;
use crate::engine::state::EngineState;
use crate::format::text::user_name;
use crate::hooks::{action, use_dispatch, use_engine};
use crate::picture::Envelope;
use crate::request::story::Stop;
use crate::state::{Action, ViewState};
use crate::ui::prose::prose;
use crate::ui::widgets::Switch;

/// Returns whether to show the controls. They stay after the last message, under the user's pointer.
pub(super) fn is_shown(frame: &Frame) -> bool {
    !frame.held.is_empty() || frame.user_requests.last().is_some_and(|it| it.is_held)
}

/// Returns the index of the message that the user picked, or else of the next one to have been sent.
fn picked(frame: &Frame, view: &ViewState) -> usize {
    let mut held = frame.held.iter();
    held.position(|message| Some(message.id) == view.message)
        .unwrap_or(0)
}

/// Returns the request that the picked message belongs to, or else the latest.
pub(super) fn request_in_view<'a>(frame: &'a Frame, view: &ViewState) -> Option<&'a UserRequest> {
    let message = frame.held.get(picked(frame, view));
    let requests = &frame.user_requests;
    let own = message.and_then(|message| requests.iter().find(|it| it.id == message.request));
    own.or(requests.last())
}

const fn stop(party: Party) -> Stop {
    match party {
        Party::Node(COORDINATOR) => Stop::Coordinator,
        Party::Node(node) => Stop::Node(node),
        _ => Stop::Client,
    }
}

pub(super) fn envelopes(frame: &Frame, view: &ViewState) -> Vec<Envelope> {
    let messages = frame.held.iter().enumerate();
    let envelopes = messages.map(|(index, message)| Envelope {
        id: message.id,
        from: stop(message.from),
        to: stop(message.to),
        is_reply: message.is_reply,
        is_picked: index == picked(frame, view),
    });
    envelopes.collect()
}

fn describe(message: &HeldMessage, request: Option<&UserRequest>, state: &EngineState) -> String {
    let [from, to] = [message.from, message.to].map(|party| match stop(party) {
        Stop::Node(node) => name_of(state, node),
        Stop::Coordinator => "Coordinator".to_owned(),
        _ => "Client".to_owned(),
    });
    let whose = request.map(|it| {
        format!(
            " ({}’s {})",
            user_name(it.user),
            text::verb(&it.request).to_lowercase()
        )
    });
    format!(
        "{from} → {to}: {}{}",
        message.label,
        whose.unwrap_or_default()
    )
}

/// Renders the switch that makes the user's next requests wait.
#[component]
pub(super) fn HoldSwitch(PanelProps { state, view, .. }: &PanelProps) -> Html {
    let (engine, dispatch, has_held) = (use_engine(), use_dispatch(), !state.frame.held.is_empty());
    let on_change = move |is_on: bool| {
        dispatch.dispatch(Action::Hold(is_on));
        if has_held && !is_on {
            engine.send(LabAction::Release);
        }
    };
    html! { if view.allows(LabAction::Release) { <Switch label="Hold messages" is_on={view.holds} {on_change} /> } }
}

#[component]
pub(super) fn HeldMessages(panel: &PanelProps) -> Html {
    let PanelProps { state, view, .. } = panel;
    let (engine, dispatch) = (use_engine(), use_dispatch());
    let (frame, index) = (&state.frame, picked(&state.frame, view));
    let (message, count) = (frame.held.get(index), frame.held.len());
    let request = request_in_view(frame, view);
    let names_users = panel.screen.offers(Feature::Users);
    let text = match message {
        Some(message) if names_users => describe(message, request, state),
        Some(message) => describe(message, None, state),
        None if request.is_some_and(|it| it.answer.is_none()) => {
            "No message is held, so time runs until one is.".to_owned()
        }
        None => "No message is held.".to_owned(),
    };
    let turn = |label: &'static str, symbol: &'static str, by: usize| {
        let next = frame
            .held
            .get((index + by) % count.max(1))
            .filter(|_| count > 1);
        html! {
            <button type="button" class="button square" aria-label={label} title={label} aria-disabled={next.is_none().to_string()}
                onclick={next.map(|next| action(&dispatch, Action::Pick(next.id)))}>{ symbol }</button>
        }
    };
    let decide = |fate| message.map(|message| LabAction::Decide(message.id, fate));
    let receiver = message.and_then(|message| match stop(message.to) {
        Stop::Node(node) => Some(Fault::Crash(node).into()),
        _ => None,
    });
    let buttons = [
        ("Deliver", "Let it arrive".to_owned(), decide(Fate::Deliver)),
        (
            "Delay",
            format!("Let it arrive {HELD_DELAY_SECONDS} s late, once time runs again"),
            decide(Fate::Delay),
        ),
        ("Drop", "Lose it".to_owned(), decide(Fate::Drop)),
        (
            "Crash receiver",
            "Crash the replica that it is for".to_owned(),
            receiver,
        ),
        (
            "Deliver all",
            "Let the held requests finish by themselves".to_owned(),
            message.map(|_| LabAction::Release),
        ),
    ];
    let buttons = buttons.into_iter().map(|(label, title, action)| {
        let action = action.filter(|action| view.allows(action.clone()));
        // Until the last decision has taken effect, the message in view may be gone.
        let onclick = (action.clone().filter(|_| !state.is_busy())).map(|action| engine.callback(move |_| action.clone()));
        html! { <button class={classes!("button", (label == "Deliver").then_some("primary"))} {title} aria-disabled={action.is_none().to_string()} {onclick}>{ label }</button> }
    });
    html! {
        <section class="strip held" aria-label="Held messages">
            <div class="row">
                { turn("Previous message", "‹", count.saturating_sub(1)) }
                <p aria-live="polite">
                    if count > 0 { <span class="narration-number">{ format!("{}/{count} ", index + 1) }</span> }
                    { prose(&text) }
                </p>
                { turn("Next message", "›", 1) }
            </div>
            <div class="strip-buttons">{ for buttons }</div>
        </section>
    }
}
