//! A bounded undo and redo history.

use crate::engine::protocol::{UNDO_MAX, UndoAction};

/// Stacks of saved states, each labelled with the action that undo or redo would apply to.
#[derive(Clone, Debug)]
pub(super) struct Undo<S> {
    past: Vec<(UndoAction, S)>,
    future: Vec<(UndoAction, S)>,
}

/// Undo goes back and redo goes forward.
#[derive(Clone, Copy, Debug)]
pub(super) enum Direction {
    Back,
    Forward,
}

impl<S> Undo<S> {
    /// Saves the state preceding `action` and clears the redo stack.
    pub(super) fn record(&mut self, action: UndoAction, before: S) {
        self.future.clear();
        if self.past.len() == UNDO_MAX {
            self.past.remove(0);
        }
        self.past.push((action, before));
    }

    /// Returns the next state in `direction`.
    pub(super) fn peek(&self, direction: Direction) -> Option<&S> {
        let states = match direction {
            Direction::Back => &self.past,
            Direction::Forward => &self.future,
        };
        states.last().map(|(_, state)| state)
    }

    /// Exchanges `current` for the next state in `direction`, if there is one.
    pub(super) fn step(&mut self, direction: Direction, current: S) -> Option<S> {
        let (from, to) = match direction {
            Direction::Back => (&mut self.past, &mut self.future),
            Direction::Forward => (&mut self.future, &mut self.past),
        };
        let (action, state) = from.pop()?;
        to.push((action, current));
        Some(state)
    }

    pub(super) fn states_mut(&mut self) -> impl Iterator<Item = &mut S> {
        let entries = self.past.iter_mut().chain(&mut self.future);
        entries.map(|(_, state)| state)
    }

    /// Returns the action that undo would revert.
    pub(super) fn undoable(&self) -> Option<&UndoAction> {
        self.past.last().map(|(action, _)| action)
    }

    /// Returns the action that redo would reapply.
    pub(super) fn redoable(&self) -> Option<&UndoAction> {
        self.future.last().map(|(action, _)| action)
    }

    /// Visits past states from newest to oldest, and drops the first that fails `keep` and all
    /// older ones.
    pub(super) fn retain_recent(&mut self, mut keep: impl FnMut(&S) -> bool) {
        let newest_dropped = self.past.iter().rposition(|(_, state)| !keep(state));
        self.past.drain(..newest_dropped.map_or(0, |last| last + 1));
    }
}

impl<S> Default for Undo<S> {
    fn default() -> Self {
        Self {
            past: Vec::new(),
            future: Vec::new(),
        }
    }
}

#[cfg(test)]
mod tests {
    #[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
    use wasm_bindgen_test::wasm_bindgen_test as test;

    use super::Direction::{Back, Forward};
    use super::*;

    #[test]
    fn undo_and_redo_walk_the_same_states() {
        let mut undo = Undo::default();
        for before in 0..3 {
            undo.record(UndoAction::Configure, before);
        }
        assert_eq!(undo.step(Back, 3), Some(2));
        assert_eq!(undo.step(Back, 2), Some(1));
        assert_eq!(undo.step(Forward, 1), Some(2));
        assert_eq!(undo.undoable(), Some(&UndoAction::Configure));
        undo.record(UndoAction::Load, 2);
        assert_eq!(
            undo.step(Forward, 9),
            None,
            "a new action clears the redo stack"
        );
    }

    #[test]
    fn drops_oldest_states() {
        let mut undo = Undo::default();
        for before in 0..=UNDO_MAX {
            undo.record(UndoAction::Configure, before);
        }
        let oldest = (0..UNDO_MAX).fold(UNDO_MAX + 1, |current, _| {
            undo.step(Back, current).expect("within the undo limit")
        });
        assert_eq!((oldest, undo.step(Back, oldest)), (1, None));

        let mut undo = Undo::default();
        for before in [1, 2, 1, 2, 2] {
            undo.record(UndoAction::Configure, before);
        }
        undo.retain_recent(|state| *state == 2);
        assert_eq!(
            (undo.step(Back, 9), undo.step(Back, 2), undo.step(Back, 2)),
            (Some(2), Some(2), None)
        );
    }
}
