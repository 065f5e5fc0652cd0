//! User-facing text of the header.

use ringlab_sim::engine::protocol::Phase;

use crate::engine::pace::Pace;
use crate::ui::numbers::count;
use crate::ui::state::Theme;
use crate::ui::text::plural;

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
pub fn undo_tooltip(action: &str) -> String {
    format!("Undo: {action}")
}

/// Formats the tooltip of the redo button.
#[must_use]
pub fn redo_tooltip(action: &str) -> String {
    format!("Redo: {action}")
}

/// Formats the number of queued changes.
#[must_use]
pub fn waiting(changes: u32) -> String {
    format!(
        "{} waiting",
        plural(u64::from(changes), "change", "changes")
    )
}

/// Returns the label of a layout change's phase.
#[must_use]
pub const fn phase(phase: Phase) -> &'static str {
    match phase {
        Phase::Announce => "Announcing",
        Phase::Transfer => "Copying keys",
        Phase::Commit => "Turning reads over",
        Phase::Retire => "Deleting old copies",
    }
}

/// Formats a transfer's progress. `remaining` is in simulated time, or `None` if it has stalled.
#[must_use]
pub fn progress(copied: u64, planned: u64, remaining: Option<&str>) -> String {
    let copies = format!("{} of {}", count(copied), plural(planned, "copy", "copies"));
    match remaining {
        Some(remaining) => format!("{copies} · {remaining} left"),
        None => format!("{copies} · no answer"),
    }
}

/// Names the nodes that are blocking a change.
#[must_use]
pub fn waits_for(first: &str, others: u64) -> String {
    match others {
        0 => format!("waits for {first}"),
        others => format!(
            "waits for {first} and {}",
            plural(others, "other", "others")
        ),
    }
}
