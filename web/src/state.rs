//! State that belongs to the user interface: selection, theme, playback and open panels.
//! The cluster's state is in [`crate::engine::state`].

use std::rc::Rc;

use ringlab_core::ring::NodeId;
use ringlab_core::ring::hash::{Token, token};
use ringlab_sim::internal::lab::protocol::{Action as LabAction, Control, WrongRead};
use yew::Reducible;

use crate::curriculum::attempt::Attempt;
use crate::engine::pace::Playback;
use crate::engine::state::EngineState;
use crate::linked::{Course, LinkedView, Position};
use crate::route::Route;
use crate::ui::palette::ColourScheme;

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

/// A tab of the Cluster view's side panel.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Panel {
    /// The node table, or the selected node.
    #[default]
    Nodes,
    /// The workload and the network.
    Traffic,
    /// One traced request.
    Request,
    /// The key set.
    Keys,
    /// The store's settings.
    Settings,
    /// The requests of an application's test. Only a run from `simulate` has this tab.
    Test,
}

impl Panel {
    pub(crate) const ALL: [Self; 6] = [
        Self::Nodes,
        Self::Traffic,
        Self::Request,
        Self::Keys,
        Self::Settings,
        Self::Test,
    ];

    pub(crate) const fn title(self) -> &'static str {
        match self {
            Self::Nodes => "Nodes",
            Self::Traffic => "Traffic",
            Self::Request => "Request",
            Self::Keys => "Keys",
            Self::Settings => "Settings",
            Self::Test => "Test",
        }
    }
}

/// The state of the user interface. Of this, only the theme, the Details switch and `letters_off` persist between visits.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct ViewState {
    /// The selected theme.
    pub theme: Theme,
    /// Whether the system prefers a dark colour scheme.
    pub system_dark: bool,
    /// Whether the simulation runs, and how fast.
    pub playback: Playback,
    /// The current selection.
    pub focus: Focus,
    /// The open tab of the side panel.
    pub panel: Panel,
    /// Whether the Cluster view shows its table, tabs, charts and timeline.
    pub has_details: bool,
    /// Whether joins and removals are shown beside the same changes under `hash mod n`.
    pub is_comparing: bool,
    /// The id of the history entry that the ring shows in place of the present.
    pub past_change: Option<u32>,
    /// Whether the first screen shows the key picker in place of the history.
    pub picks_keys: bool,
    /// Whether the shortcuts dialog is open.
    pub shortcuts_open: bool,
    /// Whether single-character shortcuts are disabled. Speech input can trigger them by accident.
    pub letters_off: bool,
    /// The visible view.
    pub route: Route,
    /// Whether the system prefers reduced motion.
    pub reduced_motion: bool,
    /// The wrong read that the Request tab explains, in place of the user's own request.
    pub explained: Option<Rc<WrongRead>>,
    /// The key that the user has typed beside the picture.
    pub typed: Option<Vec<u8>>,
    /// The part of the course that the run belongs to.
    pub(crate) course: Option<Course>,
    /// The run that was on screen when the last link's view arrived. Its own run follows.
    pub(crate) replaced_run: Option<u32>,
    /// Whether the last link could not be opened, so that the run on screen is an earlier one.
    pub is_link_rejected: bool,
    /// Whether the user's requests hold their messages.
    pub holds: bool,
    /// The held message that the user has picked.
    pub message: Option<u32>,
}

/// An update to [`ViewState`].
#[derive(Clone, Debug, PartialEq)]
pub enum Action {
    /// Sets the theme.
    Theme(Theme),
    /// Records the system's colour scheme.
    SystemDark(bool),
    /// Sets the simulation speed.
    Speed(f64),
    /// Pauses or resumes the simulation.
    Pause(bool),
    /// Records whether the system prefers reduced motion.
    ReducedMotion(bool),
    /// Selects a node or range, or deselects it if it is already selected.
    Focus(Focus),
    /// Ends the comparison, and clears any selection that would hide a request for this token.
    Request(Token),
    /// Opens the explanation of a wrong read, or closes it.
    Explain(Option<Rc<WrongRead>>),
    /// Opens a tab of the side panel, and with it the details.
    Panel(Panel),
    /// Shows or hides the details.
    Details(bool),
    /// Starts or ends the comparison with `hash mod n`.
    Compare(bool),
    /// Shows an entry of the history on the ring, or returns to the present.
    ShowChange(Option<u32>),
    /// Opens or closes the key picker.
    PickKeys(bool),
    /// Opens or closes the shortcuts dialog.
    ToggleShortcuts,
    /// Enables or disables single-character shortcuts.
    ToggleLetters,
    /// Moves within a chapter of the course.
    Step(Position),
    /// Ends the course, because another cluster takes the place of its run.
    LeaveCourse,
    /// Sets whether the user's requests hold their messages.
    Hold(bool),
    /// Picks a held message.
    Pick(u32),
    /// Shows where a key goes while it is typed, or stops showing that.
    Type(Option<Vec<u8>>),
    /// Applies a link's view state. The number is the generation of the run that is still on screen.
    Adopt(LinkedView, u32),
    /// Records whether the last link could not be opened.
    LinkRejected(bool),
    /// Shows a view.
    Navigate(Route),
    /// Closes the dialog, or else clears the selection, or else ends the comparison.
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

    /// Returns whether a tab of the side panel is in view.
    #[must_use]
    pub fn shows(&self, panel: Panel) -> bool {
        self.has_details && self.panel == panel
    }

    /// Returns the selected node, if any.
    #[must_use]
    pub const fn selected(&self) -> Option<NodeId> {
        match self.focus {
            Focus::Node(node) => Some(node),
            Focus::Ring | Focus::Token(_) => None,
        }
    }

    /// Returns what a link should say about this state.
    pub(crate) fn linked(&self) -> LinkedView {
        LinkedView {
            route: self.route.clone(),
            has_details: self.has_details,
            is_comparing: self.is_comparing,
            course: self.course.clone(),
        }
    }

    /// Returns whether `state` is of the run that this view is about.
    pub(crate) fn is_showing(&self, state: &EngineState) -> bool {
        self.replaced_run != Some(state.generation)
    }

    pub(crate) const fn position(&self) -> Option<Position> {
        match self.course {
            Some(Course::Step(position)) => Some(position),
            _ => None,
        }
    }

    pub(crate) const fn attempt(&self) -> Option<&Attempt> {
        match &self.course {
            Some(Course::Challenge(attempt)) => Some(attempt),
            _ => None,
        }
    }

    /// Returns `false` if the run is an attempt at a challenge whose rules forbid `action`.
    pub(crate) fn allows(&self, action: impl Into<LabAction>) -> bool {
        self.attempt()
            .is_none_or(|attempt| attempt.allows(&action.into()))
    }

    /// Returns the control that takes back the user's last action.
    pub(crate) fn undo(&self) -> Control {
        Control::Undo {
            keep: self.position().map_or(0, |position| position.since),
        }
    }

    fn apply(&mut self, action: Action) {
        // These are about the present.
        if matches!(
            action,
            Action::Focus(_)
                | Action::Type(_)
                | Action::Compare(true)
                | Action::Details(_)
                | Action::Panel(_)
                | Action::Explain(_)
                | Action::Adopt(..)
                | Action::Escape
        ) {
            self.past_change = None;
        }
        self.has_details |= matches!(action, Action::Explain(_) | Action::Panel(_));
        match action {
            Action::Theme(theme) => self.theme = theme,
            Action::SystemDark(dark) => self.system_dark = dark,
            Action::ReducedMotion(reduced) => self.reduced_motion = reduced,
            Action::Speed(speed) => self.playback.speed = speed,
            Action::Pause(paused) => self.playback.paused = paused,
            Action::Focus(focus) if focus == self.focus => self.focus = Focus::Ring,
            Action::Focus(focus @ Focus::Node(_)) => {
                (self.focus, self.panel) = (focus, Panel::Nodes)
            }
            Action::Focus(focus) => self.focus = focus,
            Action::Request(token) => {
                self.is_comparing = false;
                if !self.focus.shows(token) {
                    self.focus = Focus::Ring;
                }
            }
            Action::Explain(read) => (self.explained, self.panel) = (read, Panel::Request),
            Action::Panel(panel) => (self.explained, self.panel) = (None, panel),
            Action::Details(is_on) => self.has_details = is_on,
            Action::Compare(true) => (self.is_comparing, self.focus) = (true, Focus::Ring),
            Action::Compare(false) => self.is_comparing = false,
            Action::ShowChange(None) => self.past_change = None,
            Action::ShowChange(id) => {
                self.past_change = id;
                self.focus = Focus::Ring;
            }
            Action::PickKeys(true) if self.has_details || self.course.is_some() => {
                self.apply(Action::Panel(Panel::Keys))
            }
            Action::PickKeys(is_open) => self.picks_keys = is_open,
            Action::ToggleShortcuts => self.shortcuts_open = !self.shortcuts_open,
            Action::ToggleLetters => self.letters_off = !self.letters_off,
            Action::Step(position) => self.course = Some(Course::Step(position)),
            Action::LeaveCourse => self.course = None,
            Action::Hold(is_on) => self.holds = is_on,
            Action::Pick(message) => (self.message, self.focus) = (Some(message), Focus::Ring),
            Action::LinkRejected(is_rejected) => self.is_link_rejected = is_rejected,
            Action::Type(key) => {
                self.focus = key
                    .as_deref()
                    .map_or(Focus::Ring, |key| Focus::Token(token(key)));
                self.typed = key;
            }
            Action::Adopt(view, generation) => {
                (self.route, self.has_details) = (view.route, view.has_details);
                (self.is_comparing, self.focus) = (view.is_comparing, Focus::Ring);
                (self.course, self.replaced_run) = (view.course, Some(generation));
                (self.holds, self.message, self.is_link_rejected) = (false, None, false);
            }
            Action::Navigate(route) => self.route = route,
            Action::Escape if self.shortcuts_open => self.shortcuts_open = false,
            Action::Escape if self.focus == Focus::Ring => self.is_comparing = false,
            Action::Escape => self.focus = Focus::Ring,
        }
    }
}

impl Reducible for ViewState {
    type Action = Action;

    fn reduce(self: Rc<Self>, action: Action) -> Rc<Self> {
        let mut next = (*self).clone();
        next.apply(action);
        // Returning the same `Rc` makes Yew skip the render.
        if *self == next { self } else { Rc::new(next) }
    }
}
