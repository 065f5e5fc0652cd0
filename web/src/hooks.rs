//! Hooks for browser APIs and for the contexts that the root component provides.

mod channel;
mod shared;
mod file_drop;
mod focus;
mod preferences;
mod validation;

use yew::{Callback, UseReducerDispatcher, hook, use_context};

use crate::engine::EngineHandle;
use crate::engine::state::CommandCount;
use crate::state::{Action, ViewState};

pub use channel::{Sender, use_channel};
pub use file_drop::{first_file, use_dropped_file};
pub use focus::{NODE_TABLE_ID, use_focus_recovery};
pub(crate) use preferences::{is_persistent, store, stored, use_storage_changes};
pub use preferences::{prefers_details, remember_details, use_preferences};
pub use shared::{Shared, use_shared};
pub use validation::{InvalidFields, use_invalid_fields};

/// Dispatches actions to the view state.
pub type Dispatch = UseReducerDispatcher<ViewState>;

/// Returns the engine handle.
#[hook]
pub fn use_engine() -> EngineHandle {
    use_context().expect("App provides the engine handle")
}

/// Returns the number of commands sent, so that a form can clear its errors when it changes.
#[hook]
pub fn use_command_count() -> CommandCount {
    use_context().expect("App provides the command count")
}

/// Returns the view state dispatcher.
#[hook]
pub fn use_dispatch() -> Dispatch {
    use_context().expect("App provides the dispatcher")
}

/// Returns an event handler that dispatches `action`.
#[must_use]
pub fn action<E>(dispatch: &Dispatch, action: Action) -> Callback<E> {
    let dispatch = dispatch.clone();
    Callback::from(move |_| dispatch.dispatch(action.clone()))
}
