//! The answer in brief, below the changes. It shows only where the results are not beside them.

use gloo::utils::document;
use yew::prelude::*;

use super::planner::{Status, use_planner};
use crate::format::text::reason;
use crate::ui::dom::{focus, reveal};
use crate::wire::plan::Problem;

#[derive(PartialEq, Properties)]
pub(super) struct Props {
    /// The id of the element with the results.
    pub results_id: AttrValue,
    /// How many nodes the user has added. Each increase scrolls the plan's result into view.
    pub additions: u32,
}

#[component]
pub(super) fn Brief(props: &Props) -> Html {
    let (planner, element, revealed) = (use_planner(), use_node_ref(), use_mut_ref(|| 0));
    let question = planner.question.filter(|&it| planner.is_current(it));
    let answer = question.and_then(|question| planner.results.answers.get(&question));
    let summary = answer.map(|(_, answer)| answer.finding.summary().to_owned());
    use_effect_with(summary.clone(), {
        let (element, additions) = (element.clone(), props.additions);
        move |summary| {
            if summary.is_some()
                && revealed.replace(additions) != additions
                && let Some(element) = element.cast()
            {
                reveal(&element);
            }
        }
    });
    let text = match (summary, &planner.results.status) {
        (Some(summary), _) => summary,
        (None, Status::Working(_)) => "Working…".to_owned(),
        (None, Status::Failed(Problem::Other(message))) => reason(message),
        (None, _) => return Html::default(),
    };
    let results_id = props.results_id.clone();
    let onclick = move |_| {
        focus(&results_id);
        // Focusing a tall element shows its middle.
        if let Some(results) = document().get_element_by_id(&results_id) {
            results.scroll_into_view();
        }
    };
    html! {
        <p ref={element} class="plan-brief">
            { text }{ " " }
            <button class="link" {onclick}>{ "Go to the results" }</button>
        </p>
    }
}
