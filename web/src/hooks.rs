//! Hooks for browser APIs and for the contexts that the root component provides.

mod channel;
mod shared;
mod url;
mod file_drop;
mod focus;
mod keyboard;
mod deferred;
mod preferences;
mod validation;
mod size;

use yew::{UseReducerDispatcher, hook, use_context};

use crate::engine::EngineHandle;
use crate::engine::state::CommandCount;
use crate::ui::state::ViewState;

pub use channel::{Sender, use_channel};
pub use deferred::use_deferred;
pub use file_drop::{first_file, has_files, use_dropped_file};
pub use focus::use_focus_recovery;
pub use keyboard::use_shortcuts;
pub use preferences::use_preferences;
pub use shared::{Shared, use_shared};
pub use size::use_size;
pub use url::{LinkMapper, Notice, initial_route, url_for, use_url_sync};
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
