//! Chooses the request that the picture animates, and the state to draw its step on.

use ringlab_sim::internal::engine::protocol::{Answer, Trace};
use ringlab_sim::internal::lab::protocol::{ActionKind, Frame, OperationKind};

use super::test::outdated_after;
use super::{Feature, PanelProps, Part};
use crate::engine::nodes::name_of;
use crate::engine::state::EngineState;
use crate::format::text::{brief, list, user_name};
use crate::request::Player;
use crate::request::story::{Order, Story, YOU};
use crate::state::{Focus, Panel};

/// Returns the selected request of a test, or the user's own until something else happens.
pub(crate) fn current(panel: &PanelProps) -> Option<Story> {
    let PanelProps {
        state,
        view,
        screen,
    } = panel;
    let frame = &state.frame;
    let name = |node| name_of(state, node);
    if view.is_comparing || view.past_change.is_some() || matches!(view.focus, Focus::Node(_)) {
        return None;
    }
    if view.shows(Panel::Test) {
        let selected = frame.test.as_ref()?.selected.as_ref();
        let operation = selected.filter(|_| outdated_after(state).is_none())?;
        let verb = match operation.kind {
            OperationKind::Get => "get",
            OperationKind::Put => "put",
            OperationKind::Delete => "delete",
            // The others make any number of requests, of which only the last is kept.
            _ => return None,
        };
        let order = Order {
            user: operation.client.clone(),
            verb,
            is_write: verb != "get",
            key: brief(operation.key.as_bytes()),
            value: (verb == "put").then(|| brief(operation.value.as_bytes())),
        };
        return Story::new(&order, &operation.sequence, &name)
            .filter(|story| view.focus.shows(story.token));
    }
    let trace = state.trace.get()?;
    let is_in_view =
        !screen.has(Part::Panels) || view.shows(Panel::Request) && view.explained.is_none();
    // The user plays a held request, and the course sets its steps up with others.
    let is_told = !super::held::is_shown(frame) && (view.has_acted(state) || !screen.is_guided());
    // Without Details, the text about a selected key takes the place of the steps.
    let is_hidden =
        !view.focus.shows(trace.token) || !screen.has(Part::Inspector) && view.focus != Focus::Ring;
    if frame.last_action != Some(ActionKind::Request) || !is_told || !is_in_view || is_hidden {
        return None;
    }
    let user = if screen.offers(Feature::Users) {
        user_name(trace.user)
    } else {
        YOU
    };
    let order = Order::new(user, &trace.request);
    let mut story = Story::new(&order, frame.sequence.as_ref()?, &name)?;
    if let Some(reply) = story.reply.filter(|_| keeps_own_write(frame, trace)) {
        story.steps[reply].text +=
            " Even the writer’s previous put stays, until a get has shown the unread sibling.";
    }
    if let Some(reply) = story.reply.filter(|_| is_placeholder(state, trace)) {
        story.steps[reply].text += " Until you put one, a key’s value is just its request count.";
    }
    let copies = frame.followed.iter().flat_map(|key| &key.replicas);
    let serving = Vec::from_iter(
        copies
            .filter(|it| !it.is_hint && !it.is_moving)
            .map(|it| it.node),
    );
    let moment = state.moments.get().and_then(|moments| moments.last());
    let news = if story.rounds.last()?.replicas != serving {
        let nodes = list(serving.into_iter().map(name));
        format!(" Since then, the change has put the key on {nodes}.")
    } else if moment.is_some_and(|it| Some(it.last_entry) != state.entries().last().map(|it| it.id))
    {
        " Since then, another change has begun.".to_owned()
    } else {
        return Some(story);
    };
    story.steps.last_mut()?.text += &news;
    story.is_outdated = true;
    Some(story)
}

/// Returns whether a get has found the value that its key was loaded with.
fn is_placeholder(state: &EngineState, trace: &Trace) -> bool {
    let (frame, key) = (&state.frame, trace.request.key());
    let is_number = |value: &Vec<u8>| !value.is_empty() && value.iter().all(u8::is_ascii_digit);
    matches!(&trace.answer, Some(Answer::Values(values)) if values.len() == 1 && is_number(&values[0]))
        && frame.writes.iter().all(|write| write.user.is_none())
        && frame.user_keys.iter().all(|it| it.key != key)
}

/// Returns whether a write has become the sibling of its own user's previous one, and of another.
fn keeps_own_write(frame: &Frame, trace: &Trace) -> bool {
    let stored = Vec::from_iter(frame.sequence.iter().flat_map(|it| &it.versions));
    let own = frame.writes.iter().filter(|write| {
        write.user == Some(trace.user) && stored.iter().any(|it| it.dot == write.version.dot)
    });
    matches!(trace.answer, Some(Answer::Stored { .. })) && (2..stored.len()).contains(&own.count())
}

/// Returns the state at the player's step, unless that is the present. A test's request has no other.
pub(super) fn state_at(panel: &PanelProps, player: Option<&Player>) -> Option<EngineState> {
    player
        .filter(|_| !panel.view.shows(Panel::Test))?
        .state(&panel.state)
}
