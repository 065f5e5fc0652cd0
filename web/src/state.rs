//! State that belongs to the user interface: selection, theme, playback and open panels.
//! The cluster's state is in [`crate::engine::state`].

use std::rc::Rc;

use ringlab_core::ring::NodeId;
use ringlab_core::ring::hash::{Token, token};
use ringlab_sim::internal::lab::protocol::{Action as LabAction, BranchId, Control, WrongRead};
use yew::Reducible;

use crate::curriculum::attempt::Attempt;
use crate::engine::pace::{Playback, SPEEDS};
use crate::engine::state::EngineState;
use crate::linked::{Course, LinkedView, Position, Selection};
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

/// A tab of the Cluster view's side panel. Links hold its index, so a new one goes last.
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

/// The state of the user interface. The theme, the Details switch and `letters_off` are preferences of the
/// browser, and the tab saves the rest with its run.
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
    /// The branch whose metrics the charts overlay.
    pub overlay: Option<BranchId>,
    /// The step at which the story of the latest request has stopped, unless it plays.
    pub told: Option<u64>,
    /// Identifies the run, also across a reload.
    pub run: u64,
    /// Whether the tab has returned to the run after a reload or Back.
    pub is_resumed: bool,
    /// What was selected when the run was saved or linked.
    pub(crate) opened_with: Selection,
    /// Whether that waits for the end of the replay, before which its node or change may not exist.
    pub(crate) is_selection_due: bool,
}

/// The view of a run that is opening.
#[derive(Clone, Debug, PartialEq)]
pub struct Opening {
    /// What its link or the tab says about the page.
    pub view: LinkedView,
    /// See [`ViewState::run`].
    pub run: u64,
    /// Whether the tab has returned to the run after a reload or Back.
    pub is_resumed: bool,
    /// The generation of the run that is still on screen.
    pub replaced: u32,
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
    /// Applies the view of a run that is opening.
    Adopt(Box<Opening>),
    /// Applies the selection of that view, once the run has been replayed.
    RestoreSelection,
    /// Chooses the branch that the charts overlay.
    Overlay(Option<BranchId>),
    /// Records where the story of the latest request has stopped.
    Tell(Option<u64>),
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

    /// Returns whether the user has acted on the run, now or before the tab returned to it.
    pub(crate) fn has_acted(&self, state: &EngineState) -> bool {
        state.has_acted || self.opened_with.acted.is_some() && self.is_showing(state)
    }

    /// Returns whether the run has opened, and its selection has yet to be applied.
    pub(crate) fn is_restoring(&self, state: &EngineState) -> bool {
        self.is_selection_due && self.is_showing(state)
    }

    /// Returns what the tab saves of this state with its run.
    pub(crate) fn linked(&self, state: &EngineState) -> LinkedView {
        let mut selection = self.opened_with;
        if !self.is_selection_due {
            selection.node = self.selected().map(|node| node.0.into());
            selection.token = match self.focus {
                Focus::Token(token) => Some(token.0),
                Focus::Ring | Focus::Node(_) => None,
            };
            selection.change = self.past_change.map(u64::from);
            selection.overlay = self.overlay.map(u64::from);
            selection.told = self.told;
        }
        let speed = self.playback.speed;
        selection.speed = (speed != 1.0).then(|| (speed * 1e3).round() as u64);
        selection.tab = (self.panel != Panel::default()).then_some(self.panel as u64);
        selection.hold = self.holds.then_some(1);
        selection.message = self.message.map(u64::from);
        selection.acted = self.has_acted(state).then_some(1);
        LinkedView {
            selection,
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

    fn adopt(
        &mut self,
        Opening {
            view,
            run,
            is_resumed,
            replaced,
        }: Opening,
    ) {
        (self.route, self.has_details) = (view.route, view.has_details);
        (self.is_comparing, self.focus) = (view.is_comparing, Focus::Ring);
        (self.course, self.replaced_run) = (view.course, Some(replaced));
        if std::mem::replace(&mut self.run, run) != run {
            (self.typed, self.explained) = (None, None);
        }
        (self.is_resumed, self.is_link_rejected) = (is_resumed, false);
        let selection = view.selection;
        let tab = selection.tab.and_then(|tab| Panel::ALL.get(tab as usize));
        self.panel = tab.copied().unwrap_or_default();
        let speed = selection.speed.map(|speed| speed as f64 / 1e3);
        self.playback.speed = speed.filter(|it| SPEEDS.contains(it)).unwrap_or(1.0);
        self.holds = selection.hold.is_some();
        self.message = selection.message.map(|id| id as u32);
        (self.overlay, self.opened_with, self.is_selection_due) = (None, selection, true);
    }

    /// What the user has selected during the replay stays.
    fn restore_selection(&mut self) {
        let selection = self.opened_with;
        self.is_selection_due = false;
        if self.focus == Focus::Ring {
            let node = selection.node.map(|id| Focus::Node(NodeId(id as u32)));
            let range = selection.token.map(|at| Focus::Token(Token(at)));
            self.focus = node.or(range).unwrap_or_default();
        }
        self.past_change = self.past_change.or(selection.change.map(|id| id as u32));
        self.overlay = self.overlay.or(selection.overlay.map(|id| id as BranchId));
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
            Action::Adopt(opening) => self.adopt(*opening),
            Action::RestoreSelection => self.restore_selection(),
            Action::Overlay(branch) => self.overlay = branch,
            Action::Tell(step) => self.told = step,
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
