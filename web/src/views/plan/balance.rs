//! The figures and chart of the suggested weights.

use ringlab_plan::internal::format::percent;
use ringlab_plan::plan::Balance;
use yew::prelude::*;

use super::draft::{DraftAction, use_draft};
use super::migration::{loads, peak};
use crate::ui::widgets::Stat;
use crate::wire::plan::{Question, Staged};

pub(super) fn view(balance: &Balance) -> Html {
    let changes: Vec<_> = balance
        .weights
        .iter()
        .map(|weight| Staged::Reweight(weight.name.clone(), weight.after))
        .collect();
    let has_change = !changes.is_empty() || !balance.slot_moves.is_empty();
    html! {
        <>
            if has_change {
                <dl class="stats">
                    { peak(balance.peak_before, balance.peak_after, balance.by) }
                    <Stat label="Keys to transfer" value={percent(balance.moved_share)} />
                </dl>
            }
            if !changes.is_empty() { <div><StageButton {changes} /></div> }
            { loads(&balance.nodes, &balance.input, balance.by, has_change, |_| 0.0) }
        </>
    }
}

#[derive(PartialEq, Properties)]
struct Props {
    changes: Vec<Staged>,
}

#[component]
fn StageButton(props: &Props) -> Html {
    let (draft, changes) = (use_draft(), props.changes.clone());
    let onclick = move |_| {
        draft.dispatch(DraftAction::Stage(changes.clone()));
        draft.dispatch(DraftAction::Show(Question::Migration));
    };
    html! { <button class="button primary" {onclick}>{ "Stage these weights" }</button> }
}
