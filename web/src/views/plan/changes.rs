//! The card where the user stages additions, removals and new weights.

use std::rc::Rc;

use ringlab_plan::internal::format::capitalized;
use yew::prelude::*;

use super::brief::Brief;
use super::draft::{DraftAction, DraftHandle, on, target, use_draft};
use super::planner::{Status, use_planner};
use super::{IdProps, results_id};
use crate::format::numbers::count;
use crate::format::text::reason;
use crate::ui::session::use_saved;
use crate::ui::text_field::input_value;
use crate::ui::widgets::{Card, Notice, Table, Tone};
use crate::views::field::{Field, event_value};
use crate::wire::plan::{NodeRow, Outline, Problem, Staged};

/// The most nodes that are listed at once.
const ROWS_MAX: usize = 50;
/// The most nodes that need no search field.
const UNFILTERED_MAX: usize = 12;

#[component]
pub(super) fn ChangesCard(IdProps { id }: &IdProps) -> Html {
    let (draft, results, typed) = (
        use_draft(),
        use_planner().results,
        use_saved(&format!("{id}-added"), String::new()),
    );
    let changes = &draft.inputs.changes;
    let (input, suggested) = (use_node_ref(), results.outline.next_node.clone());
    // There is no node to suggest until the planner has been downloaded and has answered.
    let disabled = typed.trim().is_empty() && suggested.is_empty();
    let counter = use_state(|| 0);
    let (setter, field, additions) = (typed.setter(), input.clone(), *counter);
    let onsubmit = on(&draft, move |event: SubmitEvent| {
        event.prevent_default();
        let text = input_value(&field);
        let node = Some(text.trim()).filter(|node| !node.is_empty());
        setter.set(String::new());
        counter.set(additions + 1);
        DraftAction::Stage(vec![Staged::Add(node.unwrap_or(&suggested).to_owned())])
    });
    let clear = html! {
        if !changes.is_empty() {
            <button class="link" onclick={on(&draft, |_| DraftAction::ClearChanges)}>{ "Clear all" }</button>
        } else if !draft.cleared.is_empty() {
            <button class="link" onclick={on(&draft, |_| DraftAction::RestoreChanges)}>{ "Restore the changes" }</button>
        }
    };
    html! {
        <Card title="Changes" actions={clear}>
            <form class="plan-add" {onsubmit}>
                <input ref={input} class="input" aria-label="Node to add" spellcheck="false" placeholder={results.outline.next_node.clone()}
                    value={(*typed).clone()} oninput={store(&typed)} />
                <button class="button primary" {disabled}>{ format!("Add {}", results.outline.terms.node) }</button>
            </form>
            if !changes.is_empty() {
                <ul class="plan-staged" aria-label="Staged changes">
                    { for (0..changes.len()).map(|index| staged(id, &draft, index)) }
                </ul>
                <Brief results_id={results_id(id)} {additions} />
            }
            if let Status::Failed(Problem::Change(message)) = &results.status {
                <Notice tone={Tone::Bad}>{ reason(message) }</Notice>
            }
            <Nodes {id} outline={results.outline.clone()} />
        </Card>
    }
}

fn store(state: &UseStateHandle<String>) -> Callback<InputEvent> {
    let state = state.setter();
    Callback::from(move |event: InputEvent| state.set(event_value(&event).unwrap_or_default()))
}

fn staged(id: &str, draft: &DraftHandle, index: usize) -> Html {
    let amend = on(draft, move |change| DraftAction::Amend(index, change));
    let undo = amend.reform(|_| None);
    let change = &draft.inputs.changes[index];
    let (verb, tone, text) = match change {
        Staged::Add(text) => ("Add", Tone::Good, text.clone()),
        Staged::Remove(name) => ("Remove", Tone::Bad, name.clone()),
        Staged::Disable(name) => ("Down", Tone::Bad, format!("broker {name}")),
        Staged::Reweight(name, weight) | Staged::Rebalance { name, weight, .. } => {
            ("Weight", Tone::Warn, format!("{name} to {weight}"))
        }
    };
    let on_commit = Callback::from(move |text| {
        amend.emit(Some(Staged::Add(text)));
        Ok(())
    });
    html! {
        <li>
            <span class={classes!("badge", tone.class())}>{ verb }</span>
            if let Staged::Add(_) = change {
                <Field id={format!("{id}-added-{index}")} label="Added node" hide_label=true value={text.clone()} {on_commit} />
            } else {
                <span>{ &text }</span>
            }
            <button class="button quiet small" aria-label={format!("Undo: {verb} {text}")} onclick={undo}>{ "Undo" }</button>
        </li>
    }
}

#[derive(PartialEq, Properties)]
struct NodesProps {
    id: AttrValue,
    outline: Rc<Outline>,
}

#[component]
fn Nodes(NodesProps { id, outline }: &NodesProps) -> Html {
    let (draft, filter) = (
        use_draft(),
        use_saved(&format!("{id}-filter"), String::new()),
    );
    // A Kafka topic lists its brokers, since nothing can be done to a partition.
    let (listed, noun) = if outline.brokers.is_empty() {
        (&outline.nodes, &outline.terms.node)
    } else {
        (&outline.brokers, &outline.terms.machine)
    };
    let has_filter = listed.len() > UNFILTERED_MAX;
    let wanted = filter.trim().to_lowercase();
    let matches: Vec<_> = listed
        .iter()
        .filter(|node| !has_filter || node.name.to_lowercase().contains(&wanted))
        .collect();
    let rows = matches
        .iter()
        .take(ROWS_MAX)
        .enumerate()
        .map(|(row, node)| node_row(format!("{id}-weight-{row}"), &draft, node, outline));
    html! {
        <div class="stack plan-nodes">
            if has_filter {
                <input class="input" type="search" aria-label={format!("Find a {noun}")} placeholder={format!("Find a {noun}")} value={(*filter).clone()} oninput={store(&filter)} />
            }
            <Table label={format!("Current {noun}s")}>
                <thead>
                    <tr>
                        <th>{ capitalized(noun) }</th>
                        if outline.has_weights { <th>{ "Weight" }</th> }
                        <th><span class="hidden">{ "Action" }</span></th>
                    </tr>
                </thead>
                <tbody>{ for rows }</tbody>
            </Table>
            if matches.len() > ROWS_MAX {
                <p class="muted small">{ format!("The first {ROWS_MAX} of {}. Search for the others.", count(matches.len() as u64)) }</p>
            }
        </div>
    }
}

fn node_row(id: String, draft: &DraftHandle, node: &NodeRow, outline: &Outline) -> Html {
    let change = draft
        .inputs
        .changes
        .iter()
        .find(|change| target(change) == Some(&node.name));
    let is_removed = matches!(change, Some(Staged::Remove(_) | Staged::Disable(_)));
    let weight =
        if let Some(Staged::Reweight(_, weight) | Staged::Rebalance { weight, .. }) = change {
            *weight
        } else {
            node.weight
        };
    let stage = on(draft, |change| DraftAction::Stage(vec![change]));
    let name = node.name.clone();
    let (action, label, removal) = if outline.brokers.is_empty() {
        (
            "Remove",
            format!("Remove {name}"),
            Staged::Remove(name.clone()),
        )
    } else {
        (
            "Take down",
            format!("Take down broker {name}"),
            Staged::Disable(name.clone()),
        )
    };
    let onclick = stage.reform(move |_| removal.clone());
    let on_commit = Callback::from(move |text: String| {
        let weight = text
            .trim()
            .parse()
            .ok()
            .filter(|weight| (0.0..f64::INFINITY).contains(weight));
        stage.emit(Staged::Reweight(
            name.clone(),
            weight.ok_or("Enter a number such as 2.")?,
        ));
        Ok(())
    });
    html! {
        <tr key={node.name.clone()} class={is_removed.then_some("removed")}>
            <th scope="row">{ &node.name }{ " " }<span class="muted small">{ &node.remark }</span></th>
            if outline.has_weights {
                <td>
                    <Field {id} label={format!("Weight of {}", node.name)} hide_label=true is_disabled={is_removed} value={weight.to_string()} {on_commit} />
                </td>
            }
            <td class="number">
                if outline.can_remove || !outline.brokers.is_empty() {
                    <button class="button quiet small" aria-label={label} aria-disabled={is_removed.to_string()} {onclick}>
                        { action }
                    </button>
                }
            </td>
        </tr>
    }
}
