//! The figures and chart of the suggested weights.

use std::collections::BTreeMap;

use ringlab_plan::internal::format::percent;
use ringlab_plan::plan::{Balance, WeightChange};
use yew::prelude::*;

use super::draft::{DraftAction, use_draft};
use super::migration::{loads, peak};
use crate::ui::widgets::Stat;
use crate::wire::plan::{Question, Staged};

pub(super) fn view(balance: &Balance) -> Html {
    let weights = balance.weights.clone();
    let serving = balance.nodes.iter().filter(|node| node.weight_before > 0.0);
    let are_all = weights.len() == serving.count();
    let has_change = !weights.is_empty() || !balance.slot_moves.is_empty();
    html! {
        <>
            if has_change {
                <dl class="stats">
                    { peak(balance.peak_before, balance.peak_after, balance.by) }
                    <Stat label="Keys to transfer" value={percent(balance.moved_share)} />
                </dl>
            }
            if !weights.is_empty() { <div><StageButton {weights} {are_all} /></div> }
            { loads(&balance.nodes, &balance.input, balance.by, has_change, |_| 0.0) }
        </>
    }
}

#[derive(PartialEq, Properties)]
struct Props {
    weights: Vec<WeightChange>,
    /// Whether every node gets a new weight.
    are_all: bool,
}

/// Returns the changes that stage `weights`. A machine keeps its size, which is in `sizes` or else its
/// weight so far. If all weights are new, they may have another unit, so the sizes are converted to it.
fn changes(Props { weights, are_all }: &Props, sizes: &BTreeMap<String, f64>) -> Vec<Staged> {
    let size = |weight: &WeightChange| sizes.get(&weight.name).copied().unwrap_or(weight.before);
    let total: f64 = weights.iter().map(|weight| weight.after).sum();
    let scale = if *are_all {
        total / weights.iter().map(size).sum::<f64>()
    } else {
        1.0
    };
    let change = |weight: &WeightChange| Staged::Rebalance {
        name: weight.name.clone(),
        weight: weight.after,
        size: size(weight) * scale,
    };
    weights.iter().map(change).collect()
}

#[component]
fn StageButton(props: &Props) -> Html {
    let draft = use_draft();
    let changes = changes(props, &draft.inputs.machine_sizes());
    let onclick = move |_| {
        draft.dispatch(DraftAction::Stage(changes.clone()));
        draft.dispatch(DraftAction::Show(Question::Migration));
    };
    html! { <button class="button primary" {onclick}>{ "Stage these weights" }</button> }
}
