//! Hooks for browser APIs and for the contexts that the root component provides.

mod address;
mod dropped;
mod focus;
mod keyboard;
mod late;
mod look;
mod mistakes;
mod size;

use yew::{UseReducerDispatcher, hook, use_context};

use crate::engine::Engine;
use crate::held::Sent;
use crate::state::View;

pub use address::{Linked, Notice, address_of, use_address};
pub use dropped::{carries_files, first_file, use_dropped_file};
pub use focus::use_kept_focus;
pub use keyboard::use_shortcuts;
pub use late::use_late;
pub use look::use_look;
pub use mistakes::{Mistakes, use_mistakes};
pub use size::use_size;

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
