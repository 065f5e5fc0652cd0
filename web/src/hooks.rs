//! Hooks for browser APIs and for the contexts that the root component provides.

mod url;
mod file_drop;
mod focus;
mod keyboard;
mod deferred;
mod preferences;
mod validation;
mod size;

use yew::{UseReducerDispatcher, hook, use_context};

use crate::engine::Engine;
use crate::engine::state::Sent;
use crate::ui::state::View;

pub use deferred::use_late;
pub use file_drop::{carries_files, first_file, use_dropped_file};
pub use focus::use_kept_focus;
pub use keyboard::use_shortcuts;
pub use preferences::use_look;
pub use size::use_size;
pub use url::{Linked, Notice, address_of, use_address};
pub use validation::{Mistakes, use_mistakes};

/// Dispatches actions to the view state.
pub type Dispatch = UseReducerDispatcher<View>;

/// Returns the engine handle.
#[hook]
pub fn use_engine() -> Engine {
    use_context().expect("App provides the engine handle")
}

/// Returns the number of commands sent, so that a form can clear its errors when it changes.
#[hook]
pub fn use_sent() -> Sent {
    use_context().expect("App provides the command count")
}

/// Returns the view state dispatcher.
#[hook]
pub fn use_dispatch() -> Dispatch {
    use_context().expect("App provides the dispatcher")
}
