//! Tracks a form's invalid fields, so that its submit button can be disabled until they are fixed.

use yew::{UseStateHandle, hook, use_effect_with, use_state_eq};

use super::use_command_count;

/// The names of a form's invalid fields.
#[derive(Clone, PartialEq)]
pub struct InvalidFields(UseStateHandle<Vec<&'static str>>);

/// Returns an initially empty set. Sending any command clears it, just as it clears the fields' own
/// errors.
#[hook]
pub fn use_invalid_fields() -> InvalidFields {
    let invalid_fields = use_state_eq(Vec::new);
    let handle = invalid_fields.clone();
    let sent = use_command_count();
    use_effect_with(sent, move |_| handle.set(Vec::new()));
    InvalidFields(invalid_fields)
}

impl InvalidFields {
    /// Returns whether no field is invalid.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Records whether `field` is invalid. Pass `false` while it is being edited.
    pub fn set(&self, field: &'static str, is_invalid: bool) {
        let others = self.0.iter().copied().filter(|other| *other != field);
        self.0
            .set(others.chain(is_invalid.then_some(field)).collect());
    }
}
