//! User-facing text of the fatal error screen.

/// Title shown when the worker has failed.
pub const STOPPED_TITLE: &str = "The engine stopped";
/// Title shown when the main thread has panicked.
pub const BROKEN_TITLE: &str = "The page crashed";
/// Advice on recovering from a fatal error.
pub const STOPPED_ADVICE: &str =
    "Reload to restore the run from the address. Your files never left this tab.";
/// Button that reloads the page.
pub const RELOAD: &str = "Reload";
