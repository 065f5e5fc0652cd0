//! User-facing text of the shortcuts dialog.

/// Title of the shortcuts dialog and label of the button that opens it.
pub const SHORTCUTS: &str = "Keyboard shortcuts";
/// Label of the checkbox that enables single-character shortcuts.
pub const LETTERS: &str = "Shortcuts of one character";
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
