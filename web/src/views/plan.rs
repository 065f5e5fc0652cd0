//! The Plan view: what a change to a topology costs. Compare shares its inputs and its frame.

mod draft;
mod planner;
mod examples;
mod topology;
mod brief;
mod changes;
pub(super) mod answer;
mod reading;
mod key_column;
mod document;
mod migration;
mod failures;
mod balance;

use yew::prelude::*;

use self::answer::AnswerPanel;
use self::changes::ChangesCard;
pub(crate) use self::draft::{DraftAction, use_draft};
pub(crate) use self::planner::PlannerProvider;
use self::topology::TopologyCard;
pub(crate) use self::topology::read_text;
use super::keys::KeyPicker;
use crate::ui::widgets::{Card, Tabs};
use crate::wire::plan::Question;

#[derive(PartialEq, Properties)]
struct IdProps {
    /// The prefix of element ids.
    id: AttrValue,
}

/// Renders the Plan view.
#[component]
pub fn PlanView() -> Html {
    let draft = use_draft();
    let options = vec![
        (Question::Migration, "Migration".into()),
        (Question::Failures, "Failure impact".into()),
        (Question::Balance, "Suggested weights".into()),
    ];
    let results = html! {
        <Tabs<Question> id="plan-tabs" label="Analysis" {options} value={draft.tab} on_change={draft::on(&draft, DraftAction::Show)}>
            <AnswerPanel question={draft.tab} />
        </Tabs<Question>>
    };
    workbench(
        "plan",
        "Plan a change",
        "See which keys move before you touch the cluster. Nothing is uploaded.",
        results,
    )
}

fn results_id(id: &str) -> String {
    format!("{id}-results")
}

/// Lays out the shared inputs beside a view's `results`.
pub(super) fn workbench(id: &'static str, title: &str, purpose: &str, results: Html) -> Html {
    html! {
        <div class="view">
            <div class="plan-title"><h2 class="headline">{ title }</h2><p class="muted">{ purpose }</p></div>
            <div class="split">
                <div class="stack">
                    <TopologyCard {id} />
                    <ChangesCard {id} />
                    <Card title="Keys"><KeyPicker id={format!("{id}-keys")} /></Card>
                </div>
                <section id={results_id(id)} class="card plan-results" aria-label="Results" tabindex="-1">{ results }</section>
            </div>
        </div>
    }
}
