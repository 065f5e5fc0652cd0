//! Chooses the request that the picture animates.

use ringlab_sim::lab::protocol::{ActionKind, OperationKind};

use super::PanelProps;
use crate::engine::nodes::name_of;
use crate::format::text::{brief, user_name};
use crate::request::story::{Order, Story, YOU};
use crate::state::{Focus, Panel};

/// Returns the selected request of a test, or the user's own until something else happens.
pub(crate) fn current(panel: &PanelProps) -> Option<Story> {
    let PanelProps {
        state,
        view,
        lesson,
    } = panel;
    let (table, frame) = (state.nodes.get()?, &state.frame);
    let name = |node| name_of(table, node);
    if view.is_comparing || view.past_change.is_some() || matches!(view.focus, Focus::Node(_)) {
        return None;
    }
    if view.shows(Panel::Test) {
        let report = frame.test.as_ref()?;
        let operation = report
            .operations
            .iter()
            .find(|it| it.number == report.selected)?;
        let sequence = report.sequence.as_ref()?;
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
        return Story::new(&order, sequence, &name).filter(|story| view.focus.shows(story.token));
    }
    let trace = state.trace.get()?;
    let is_in_view = !view.has_details || view.shows(Panel::Request) && view.explained.is_none();
    // The user plays a held request, and the course sets its steps up with others.
    let is_told = !super::held::is_shown(frame) && (state.has_acted || lesson.is_none());
    if frame.last_action != Some(ActionKind::Request)
        || !is_told
        || !is_in_view
        || !view.focus.shows(trace.token)
    {
        return None;
    }
    let user = if panel.names_users() {
        user_name(trace.user)
    } else {
        YOU
    };
    Story::new(
        &Order::new(user, &trace.request),
        frame.sequence.as_ref()?,
        &name,
    )
}
