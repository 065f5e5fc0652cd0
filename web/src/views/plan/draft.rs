//! The topology, staged changes and assumptions that Plan and Compare share.

use std::rc::Rc;

use serde::{Deserialize, Serialize};
use yew::prelude::*;

use crate::ui::session;
use crate::wire::plan::{Assumptions, Config, Inputs, Question, Staged};

/// The most replaced inputs that can be restored.
const REPLACED_MAX: usize = 10;

#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Draft {
    pub inputs: Rc<Inputs>,
    /// The open tab of the Plan view.
    pub tab: Question,
    /// The user's own inputs that other topologies have replaced. The latest is last.
    pub replaced: Vec<Rc<Inputs>>,
    /// The changes that were last cleared.
    pub cleared: Vec<Staged>,
}

/// A draft as the tab keeps it: a JSON array, of which releases up to 2.0.0 wrote the first three items.
#[derive(Default, Serialize, Deserialize)]
struct SavedDraft(
    Rc<Inputs>,
    Question,
    /// The inputs that were replaced last.
    Option<Rc<Inputs>>,
    /// The ones before them.
    #[serde(default)]
    Vec<Rc<Inputs>>,
    #[serde(default)] Vec<Staged>,
);

impl Draft {
    /// Returns the draft that this tab had before it was reloaded, or an empty one.
    pub(super) fn load() -> Self {
        Self::from_json(&session::get(session::PLAN).unwrap_or_default())
    }

    pub(super) fn save(&self) {
        session::set(session::PLAN, self.to_json().as_deref());
    }

    fn from_json(json: &str) -> Self {
        let SavedDraft(inputs, tab, last, mut replaced, cleared) =
            serde_json::from_str(json).unwrap_or_default();
        replaced.extend(last);
        Self {
            inputs,
            tab,
            replaced,
            cleared,
        }
    }

    fn to_json(&self) -> Option<String> {
        let Self {
            inputs,
            tab,
            mut replaced,
            cleared,
        } = self.clone();
        let last = replaced.pop();
        serde_json::to_string(&SavedDraft(inputs, tab, last, replaced, cleared)).ok()
    }
}

/// Returns whether replacing `inputs` would discard something that the user has entered.
fn is_own(inputs: &Inputs) -> bool {
    super::examples::find(&inputs.config.text).is_none() || !inputs.changes.is_empty()
}

#[derive(Clone)]
pub(crate) enum DraftAction {
    /// Starts over with this topology text. An empty one stands for the simulated cluster.
    Open(String),
    /// Opens the plan of a link.
    Adopt(Box<Inputs>, Question),
    /// Brings back the inputs that `Open` or `Adopt` replaced.
    Restore,
    Configure(Config),
    Stage(Vec<Staged>),
    /// Rewrites or drops the change at this index.
    Amend(usize, Option<Staged>),
    ClearChanges,
    /// Takes that back.
    RestoreChanges,
    Assume(Assumptions),
    Show(Question),
}

impl Reducible for Draft {
    type Action = DraftAction;

    fn reduce(self: Rc<Self>, action: DraftAction) -> Rc<Self> {
        let mut draft = Self::clone(&self);
        let inputs = Rc::make_mut(&mut draft.inputs);
        match action {
            DraftAction::Open(text) => {
                draft
                    .replaced
                    .extend(is_own(inputs).then(|| self.inputs.clone()));
                inputs.config = Config {
                    algorithm: super::examples::partitioner(&text),
                    has_defaults: super::examples::find(&text).is_some_and(|index| index > 0),
                    text,
                    ..Config::default()
                };
                inputs.changes.clear();
            }
            DraftAction::Adopt(shared, tab) => {
                if *inputs != Inputs::default() && *inputs != *shared {
                    draft.replaced.push(self.inputs.clone());
                }
                (*inputs, draft.tab) = (*shared, tab);
            }
            DraftAction::Restore => {
                if let Some(restored) = draft.replaced.pop() {
                    // What gives way can be restored in its turn.
                    if is_own(inputs) {
                        draft.replaced.insert(0, self.inputs.clone());
                    }
                    draft.inputs = restored;
                }
            }
            DraftAction::Configure(mut config) => {
                if config.text != inputs.config.text {
                    config.has_defaults = false;
                }
                // The answer is about one line.
                if config.text.lines().next() != inputs.config.text.lines().next() {
                    config.has_header = None;
                }
                inputs.config = config;
            }
            DraftAction::Stage(changes) => changes
                .into_iter()
                .for_each(|change| stage(&mut inputs.changes, change)),
            DraftAction::Amend(index, _) if index >= inputs.changes.len() => {}
            DraftAction::Amend(index, change) => drop(inputs.changes.splice(index..=index, change)),
            DraftAction::ClearChanges => draft.cleared = std::mem::take(&mut inputs.changes),
            DraftAction::RestoreChanges => inputs.changes.append(&mut draft.cleared),
            DraftAction::Assume(assumptions) => inputs.assumptions = assumptions,
            DraftAction::Show(tab) => draft.tab = tab,
        }
        if draft.inputs.config.text != self.inputs.config.text {
            draft.cleared.clear();
        }
        if draft.replaced.len() > REPLACED_MAX {
            draft.replaced.remove(0);
        }
        Rc::new(draft)
    }
}

/// Adds a change, in place of any earlier one to the same node.
fn stage(changes: &mut Vec<Staged>, change: Staged) {
    changes.retain(|earlier| {
        *earlier != change && (target(earlier).is_none() || target(earlier) != target(&change))
    });
    changes.push(change);
}

/// Returns the existing node that `change` is about.
pub(super) fn target(change: &Staged) -> Option<&str> {
    match change {
        Staged::Add(_) => None,
        Staged::Remove(name)
        | Staged::Disable(name)
        | Staged::Reweight(name, _)
        | Staged::Rebalance { name, .. } => Some(name),
    }
}

pub(crate) type DraftHandle = UseReducerHandle<Draft>;

#[hook]
pub(crate) fn use_draft() -> DraftHandle {
    use_context().expect("PlannerProvider provides the draft")
}

/// Returns a callback that dispatches the action made from its argument.
pub(super) fn on<T>(
    draft: &DraftHandle,
    action: impl Fn(T) -> DraftAction + 'static,
) -> Callback<T> {
    let draft = draft.dispatcher();
    Callback::from(move |value| draft.dispatch(action(value)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn replaced_topologies_and_cleared_changes_come_back_after_a_reload() {
        let open = |text: &str| DraftAction::Open(text.to_owned());
        let stage = DraftAction::Stage(vec![Staged::Add("d".to_owned())]);
        let actions = [
            open("a"),
            open("b"),
            open("c"),
            stage,
            DraftAction::ClearChanges,
        ];
        let draft = actions
            .into_iter()
            .fold(Rc::<Draft>::default(), Draft::reduce);
        let mut draft = Rc::new(Draft::from_json(&draft.to_json().unwrap()));
        draft = draft.reduce(DraftAction::RestoreChanges);
        for (text, changes) in [("b", 0), ("a", 0), ("c", 1)] {
            draft = draft.reduce(DraftAction::Restore);
            let Inputs {
                config,
                changes: staged,
                ..
            } = &*draft.inputs;
            assert_eq!((&*config.text, staged.len()), (text, changes));
        }
    }
}
