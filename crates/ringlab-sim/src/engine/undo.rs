//! A bounded undo and redo history.

use crate::engine::protocol::{UNDO_MAX, UndoAction};

/// Stacks of saved states, each labelled with the action that undo or redo would apply to.
#[derive(Clone, Debug)]
pub(super) struct Undo<S> {
    past: Vec<(UndoAction, S)>,
    future: Vec<(UndoAction, S)>,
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

    /// Exchanges `current` for the previous state. Returns `Err(current)` if there is none.
    pub(super) fn undo(&mut self, current: S) -> Result<S, S> {
        Self::step(&mut self.past, &mut self.future, current)
    }

    /// Exchanges `current` for the last undone state. Returns `Err(current)` if there is none.
    pub(super) fn redo(&mut self, current: S) -> Result<S, S> {
        Self::step(&mut self.future, &mut self.past, current)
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

    fn step(
        from: &mut Vec<(UndoAction, S)>,
        to: &mut Vec<(UndoAction, S)>,
        current: S,
    ) -> Result<S, S> {
        match from.pop() {
            Some((action, state)) => {
                to.push((action, current));
                Ok(state)
            }
            None => Err(current),
        }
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

    use super::*;

    #[test]
    fn undo_and_redo_walk_the_same_states() {
        let mut undo = Undo::default();
        for before in 0..3 {
            undo.record(UndoAction::Configure, before);
        }
        assert_eq!(undo.undo(3), Ok(2));
        assert_eq!(undo.undo(2), Ok(1));
        assert_eq!(undo.redo(1), Ok(2));
        assert_eq!(undo.undoable(), Some(&UndoAction::Configure));
        undo.record(UndoAction::Load, 2);
        assert_eq!(undo.redo(9), Err(9), "a new action clears the redo stack");
    }

    #[test]
    fn drops_oldest_states() {
        let mut undo = Undo::default();
        for before in 0..=UNDO_MAX {
            undo.record(UndoAction::Configure, before);
        }
        let oldest = (0..UNDO_MAX).fold(UNDO_MAX + 1, |current, _| {
            undo.undo(current).expect("within the undo limit")
        });
        assert_eq!((oldest, undo.undo(oldest)), (1, Err(1)));

        let mut undo = Undo::default();
        for before in [1, 2, 1, 2, 2] {
            undo.record(UndoAction::Configure, before);
        }
        undo.retain_recent(|state| *state == 2);
        assert_eq!(
            (undo.undo(9), undo.undo(2), undo.undo(2)),
            (Ok(2), Ok(2), Err(2))
        );
    }
}
