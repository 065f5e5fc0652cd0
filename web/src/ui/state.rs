//! State that belongs to the user interface: selection, sort order, theme, pace and open panels.
//! The cluster's state is in [`crate::engine::state`].

use std::rc::Rc;

use ringlab::ring::NodeId;
use ringlab::ring::hash::Token;
use ringlab_sim::engine::protocol::User;
use yew::Reducible;

use super::palette::ColourScheme;
use super::route::Route;
use crate::engine::pace::Pace;
use crate::views::cluster::nodes::model::{Column, Order};

#[cfg(test)]
mod tests;

/// The user's theme preference.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Theme {
    /// Follow the system's colour scheme.
    #[default]
    System,
    /// Always light.
    Light,
    /// Always dark.
    Dark,
}

/// The part of the ring that the user has selected.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Focus {
    /// The whole ring.
    #[default]
    Ring,
    /// A node. Its virtual nodes are marked and the rest of the ring is dimmed.
    Node(NodeId),
    /// The range that contains this token.
    Token(Token),
}

/// The state of the user interface. Only `theme` and `letters_off` persist between visits.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ViewState {
    /// The selected theme.
    pub theme: Theme,
    /// Whether the system prefers a dark colour scheme.
    pub system_dark: bool,
    /// The selected simulation speed.
    pub pace: Pace,
    /// The current selection.
    pub focus: Focus,
    /// The sort order of the node table.
    pub order: Order,
    /// Whether the settings panel is open.
    pub settings_open: bool,
    /// Whether the faults panel is open.
    pub faults_open: bool,
    /// The simulated user who sends requests.
    pub user: User,
    /// Whether the shortcuts dialog is open.
    pub shortcuts_open: bool,
    /// Whether single-character shortcuts are disabled. Speech input can trigger them by accident.
    pub letters_off: bool,
    /// The visible view.
    pub route: Route,
    /// Whether the system prefers reduced motion.
    pub reduced_motion: bool,
}

/// An update to [`ViewState`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Action {
    /// Sets the theme.
    Theme(Theme),
    /// Records the system's colour scheme.
    SystemDark(bool),
    /// Sets the simulation speed.
    Pace(Pace),
    /// Selects a node or range, or deselects it if it is already selected.
    Focus(Focus),
    /// Selects the range that contains a token. Unlike `Focus`, it never deselects.
    Find(Token),
    /// Clears any selection that would hide a request for this token.
    Request(Token),
    /// Sorts the node table by a column, or reverses the order.
    SortBy(Column),
    /// Opens or closes the settings panel.
    ToggleSettings,
    /// Opens or closes the faults panel.
    ToggleFaults,
    /// Sets the user who sends requests.
    User(User),
    /// Opens or closes the shortcuts dialog.
    ToggleShortcuts,
    /// Enables or disables single-character shortcuts.
    ToggleLetters,
    /// Shows a view.
    Navigate(Route),
    /// Closes one open panel, or clears the selection if none is open.
    Escape,
}

impl Focus {
    /// Returns whether a request for `token` is highlighted. Selecting anything else hides it.
    #[must_use]
    pub fn shows(self, token: Token) -> bool {
        self == Self::Ring || self == Self::Token(token)
    }
}

impl ViewState {
    /// Resolves the theme to a colour scheme.
    #[must_use]
    pub const fn scheme(&self) -> ColourScheme {
        match (self.theme, self.system_dark) {
            (Theme::Dark, _) | (Theme::System, true) => ColourScheme::Dark,
            (Theme::Light, _) | (Theme::System, false) => ColourScheme::Light,
        }
    }

    /// Returns the selected node, if any.
    #[must_use]
    pub const fn selected(&self) -> Option<NodeId> {
        match self.focus {
            Focus::Node(node) => Some(node),
            Focus::Ring | Focus::Token(_) => None,
        }
    }

    fn apply(&self, action: Action) -> Self {
        let view = self.clone();
        match action {
            Action::Theme(theme) => Self { theme, ..view },
            Action::SystemDark(system_dark) => Self {
                system_dark,
                ..view
            },
            Action::Pace(pace) => Self { pace, ..view },
            Action::Focus(focus) if focus == self.focus => Self {
                focus: Focus::Ring,
                ..view
            },
            Action::Focus(focus) => Self { focus, ..view },
            Action::Find(token) => Self {
                focus: Focus::Token(token),
                ..view
            },
            Action::Request(token) if self.focus.shows(token) => view,
            Action::Request(_) => Self {
                focus: Focus::Ring,
                ..view
            },
            Action::SortBy(column) => Self {
                order: self.order.clicked(column),
                ..view
            },
            Action::ToggleFaults => Self {
                faults_open: !self.faults_open,
                ..view
            },
            Action::User(user) => Self { user, ..view },
            Action::ToggleSettings => Self {
                settings_open: !self.settings_open,
                ..view
            },
            Action::ToggleShortcuts => Self {
                shortcuts_open: !self.shortcuts_open,
                ..view
            },
            Action::ToggleLetters => Self {
                letters_off: !self.letters_off,
                ..view
            },
            Action::Navigate(route) => Self { route, ..view },
            Action::Escape if self.shortcuts_open => Self {
                shortcuts_open: false,
                ..view
            },
            Action::Escape if self.faults_open => Self {
                faults_open: false,
                ..view
            },
            Action::Escape if self.settings_open => Self {
                settings_open: false,
                ..view
            },
            Action::Escape => Self {
                focus: Focus::Ring,
                ..view
            },
        }
    }
}

impl Reducible for ViewState {
    type Action = Action;

    fn reduce(self: Rc<Self>, action: Action) -> Rc<Self> {
        let next = self.apply(action);
        // Returning the same `Rc` makes Yew skip the render.
        if *self == next { self } else { Rc::new(next) }
    }
}
