//! User-facing text of the header, the notices and the shortcuts dialog.

use std::fmt::Display;

use super::plural;
use crate::pace::Pace;
use crate::state::Theme;

/// The product name.
pub const NAME: &str = "Ringlab";
/// Label of the clock.
pub const CLOCK: &str = "Simulated time";
/// Label of the speed selector.
pub const PACE: &str = "Pace";
/// Button that runs the current change to completion.
pub const SETTLE: &str = "Finish now";
/// Button that reverts the latest action.
pub const UNDO: &str = "Undo";
/// Button that reapplies an undone action.
pub const REDO: &str = "Redo";
/// Button that copies the link to the clipboard.
pub const COPY_LINK: &str = "Copy link";
/// Shown after the link was copied.
pub const LINK_COPIED: &str = "Link copied";
/// Shown if the browser denies access to the clipboard.
pub const LINK_NOT_COPIED: &str = "Copy it from the address bar";
/// Shown if the spec does not fit in a link.
pub const LINK_TOO_LARGE: &str = "Too large for a link";
/// Label of the theme selector.
pub const THEME: &str = "Theme";
/// Title of the shortcuts dialog and label of the button that opens it.
pub const SHORTCUTS: &str = "Keyboard shortcuts";
/// Label of the checkbox that enables single-character shortcuts.
pub const LETTERS: &str = "Shortcuts of one character";
/// Button that closes a dialog or notice.
pub const CLOSE: &str = "Close";
/// The skip link at the top of the page.
pub const SKIP: &str = "Skip to the node table";
/// Title shown when the worker has failed.
pub const STOPPED_TITLE: &str = "The engine stopped";
/// Title shown when the main thread has panicked.
pub const BROKEN_TITLE: &str = "The page broke";
/// Advice on recovering from a fatal error.
pub const STOPPED_ADVICE: &str =
    "Nothing you loaded left this tab. Reload to start again from the address above.";
/// Button that reloads the page.
pub const RELOAD: &str = "Reload";

/// Each key combination and its description.
pub const SHORTCUT_LIST: [(&str, &str); 10] = [
    ("/", "Type a key to put, get or delete"),
    ("a", "Add a node"),
    ("f", "Finish the change under way now"),
    ("s", "Open or close the settings"),
    ("x", "Open or close the faults"),
    ("t", "Switch between light and dark"),
    ("Ctrl Z", "Undo"),
    ("Ctrl Shift Z", "Redo"),
    ("Esc", "Close, or let go of the selection"),
    ("?", "This list"),
];

/// Formats the simulation's seed.
#[must_use]
pub fn seed(seed: u64) -> String {
    format!("seed {seed}")
}

/// Returns the label of a pace.
#[must_use]
pub const fn pace(pace: Pace) -> &'static str {
    match pace {
        Pace::Slow => "Slow",
        Pace::Normal => "Normal",
        Pace::Fast => "Fast",
    }
}

/// Returns the label of a theme.
#[must_use]
pub const fn theme(theme: Theme) -> &'static str {
    match theme {
        Theme::System => "System",
        Theme::Light => "Light",
        Theme::Dark => "Dark",
    }
}

/// Formats the tooltip of the undo button.
#[must_use]
pub fn undo_of(deed: &str) -> String {
    format!("Undo: {deed}")
}

/// Formats the tooltip of the redo button.
#[must_use]
pub fn redo_of(deed: &str) -> String {
    format!("Redo: {deed}")
}

/// Formats the notice for an invalid link when the default cluster is opened instead.
#[must_use]
pub fn bad_link(error: &impl Display) -> String {
    let reason = reason(error);
    format!("This link cannot be opened. {reason} The default ring is shown instead.")
}

/// Formats the notice for an invalid link when the current cluster is kept.
#[must_use]
pub fn bad_link_here(error: &impl Display) -> String {
    let reason = reason(error);
    format!("This link cannot be opened. {reason} Nothing has changed.")
}

/// Formats the notice for a link whose key file is not loaded.
#[must_use]
pub fn own_keys_missing(label: &str, keys: u64) -> String {
    format!(
        "The link was made with {} from {label}; your own keys are not in a link. \
         The sample is shown instead; load the file to have its keys on these nodes.",
        plural(keys, "key", "keys")
    )
}

/// Formats an error as a sentence: `the name is empty` becomes `The name is empty.`
#[must_use]
pub fn reason(error: &impl Display) -> String {
    let clause = error.to_string();
    let mut characters = clause.chars();
    characters.next().map_or_else(String::new, |first| {
        format!("{}{}.", first.to_uppercase(), characters.as_str())
    })
}

/// Formats the number of queued changes.
#[must_use]
pub fn waiting(changes: u32) -> String {
    format!(
        "{} waiting",
        plural(u64::from(changes), "change", "changes")
    )
}

/// Formats the notice for a spec that is too large for a link.
#[must_use]
pub fn no_link(reason: &str) -> String {
    format!("The address does not hold this ring: {reason}.")
}
