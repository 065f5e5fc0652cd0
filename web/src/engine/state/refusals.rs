//! The engine's latest refusals. Each is kept until its subject is edited or another command is
//! sent.

use std::rc::Rc;

use ringlab_sim::internal::engine::protocol::{CommandError, Refusal, Subject};
use yew::AttrValue;

use crate::format::text;

/// The refusals from one snapshot. Cheap to clone.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Refusals(Rc<Vec<Refusal>>);

impl Refusals {
    /// Returns the reason `subject` was refused, formatted as a sentence.
    #[must_use]
    pub fn reason(&self, subject: &Subject) -> Option<AttrValue> {
        let refusal = self.0.iter().rfind(|refusal| refusal.subject == *subject)?;
        Some(text::reason(&refusal.reason).into())
    }

    /// Returns the reason a removal or replacement was refused.
    #[must_use]
    pub fn departure(&self) -> Option<AttrValue> {
        let mut subjects = self.0.iter().map(|refusal| &refusal.subject);
        self.reason(
            subjects.rfind(|subject| {
                matches!(subject, Subject::Removal(_) | Subject::Replacement(_))
            })?,
        )
    }

    pub(super) fn without_full_queue(&self) -> Self {
        let others = self
            .0
            .iter()
            .filter(|it| it.reason != CommandError::TooManyWaiting);
        Self(Rc::new(others.cloned().collect()))
    }

    pub(super) fn without(&self, subject: &Subject) -> Self {
        let others = self.0.iter().filter(|refusal| refusal.subject != *subject);
        Self(Rc::new(others.cloned().collect()))
    }
}

impl From<Vec<Refusal>> for Refusals {
    fn from(refusals: Vec<Refusal>) -> Self {
        Self(Rc::new(refusals))
    }
}
