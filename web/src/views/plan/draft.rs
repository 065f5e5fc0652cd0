//! The topology, staged changes and assumptions that Plan and Compare share.

use std::rc::Rc;

use yew::prelude::*;

use crate::ui::session;
use crate::wire::plan::{Assumptions, Config, Inputs, Question, Staged};

const SESSION_KEY: &str = "ringlab-plan";

#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Draft {
    pub inputs: Rc<Inputs>,
    /// The open tab of the Plan view.
    pub tab: Question,
    /// The user's own inputs, if another topology has replaced them.
    pub replaced: Option<Rc<Inputs>>,
}

impl Draft {
    /// Returns the draft that this tab had before it was reloaded, or an empty one.
    pub(super) fn load() -> Self {
        let (inputs, tab, replaced): (Inputs, _, Option<Inputs>) =
            session::load(SESSION_KEY).unwrap_or_default();
        Self {
            inputs: Rc::new(inputs),
            tab,
            replaced: replaced.map(Rc::new),
        }
    }

    pub(super) fn save(&self) {
        session::save(
            SESSION_KEY,
            &(&*self.inputs, self.tab, self.replaced.as_deref()),
        );
    }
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
                if super::examples::find(&inputs.config.text).is_none() {
                    draft.replaced = Some(self.inputs.clone());
                }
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
                    draft.replaced = Some(self.inputs.clone());
                }
                (*inputs, draft.tab) = (*shared, tab);
            }
            DraftAction::Restore => draft.inputs = draft.replaced.take().unwrap_or(draft.inputs),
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
            DraftAction::ClearChanges => inputs.changes.clear(),
            DraftAction::Assume(assumptions) => inputs.assumptions = assumptions,
            DraftAction::Show(tab) => draft.tab = tab,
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
