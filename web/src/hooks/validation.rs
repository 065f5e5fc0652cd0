//! Tracks a form's invalid fields, so that its submit button can be disabled until they are fixed.

use yew::{UseStateHandle, hook, use_effect_with, use_state_eq};

use super::use_sent;

/// The names of a form's invalid fields.
#[derive(Clone, PartialEq)]
pub struct Mistakes(UseStateHandle<Vec<&'static str>>);

/// Returns an initially empty set. Sending any command clears it, just as it clears the fields' own
/// errors.
#[hook]
pub fn use_mistakes() -> Mistakes {
    let mistakes = use_state_eq(Vec::new);
    let forgotten = mistakes.clone();
    let sent = use_sent();
    use_effect_with(sent, move |_| forgotten.set(Vec::new()));
    Mistakes(mistakes)
}

impl Mistakes {
    /// Returns whether no field is invalid.
    #[must_use]
    pub fn is_none(&self) -> bool {
        self.0.is_empty()
    }

    /// Records whether `field` is invalid. Pass `false` while it is being edited.
    pub fn note(&self, field: &'static str, is_wrong: bool) {
        let others = self.0.iter().copied().filter(|other| *other != field);
        self.0
            .set(others.chain(is_wrong.then_some(field)).collect());
    }
}
