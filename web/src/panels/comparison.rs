//! Compares how an imported system and a Ringlab ring with the same nodes place the loaded keys.

pub mod model;
pub mod text;

use std::rc::Rc;

use web_sys::{HtmlSelectElement, MouseEvent};
use yew::{
    AttrValue, Callback, Event, Html, Properties, TargetCast, component, html, use_callback,
    use_effect_with, use_state_eq,
};

use self::model::{ROWS_INITIAL, ROWS_MAX, Row, Share, fullest, rows};
use crate::hooks::use_engine;
use crate::ui::numbers::{count, factor, percent_of, ratio};
use crate::wire::{Comparison, ComparisonRequest, ComparisonStatus, ConfigFormat, NodeCounts};

/// Properties of [`PlacementComparison`].
#[derive(Clone, Debug, PartialEq, Properties)]
pub struct Props {
    /// The format of the imported configuration.
    pub config_format: ConfigFormat,
    /// The index of the cluster within the configuration.
    pub cluster: usize,
    /// The ring's virtual nodes per unit of weight.
    pub virtual_nodes: u32,
    /// The latest finished comparison.
    pub comparison: Option<Rc<Comparison>>,
    /// The status of the comparison with the imported system.
    pub comparison_status: ComparisonStatus,
}

/// Requests a comparison from the worker and renders its progress and result.
#[component]
pub fn PlacementComparison(props: &Props) -> Html {
    let engine = use_engine();
    let leaving = use_state_eq(|| None::<usize>);
    let request = ComparisonRequest {
        cluster: props.cluster,
        virtual_nodes: props.virtual_nodes,
        leaving: *leaving,
    };
    use_effect_with(request, {
        let engine = engine.clone();
        move |request| engine.compare(*request)
    });
    let restart = {
        let engine = engine.clone();
        Callback::from(move |_: MouseEvent| engine.compare(request))
    };
    let on_select = use_callback(leaving.setter(), |chosen, leaving| leaving.set(chosen));
    let stop = Callback::from(move |_: MouseEvent| engine.cancel_comparison());
    let is_this_cluster = |result: &&Rc<Comparison>| result.cluster == props.cluster;
    let comparison = props.comparison.as_ref().filter(is_this_cluster);
    html! {
        <section class="beside" aria-labelledby="beside-title">
            <h3 id="beside-title">{ text::title(props.config_format) }</h3>
            // Rendered even when empty, so that screen readers announce later content.
            <div class="beside-words" aria-live="polite">
                { comparison.map(|result| summary(props.config_format, result)).unwrap_or_default() }
            </div>
            { match &props.comparison_status {
                ComparisonStatus::Running { done, total } => progress_bar(*done, *total, stop),
                ComparisonStatus::Refused(reason) => html! {
                    <p class="refusal" role="alert">{ text::refused(reason) }</p>
                },
                ComparisonStatus::Cancelled => html! {
                    <p class="form-line">
                        <span>{ text::STOPPED }</span>
                        <button class="button small" onclick={restart}>{ text::COUNT }</button>
                    </p>
                },
                ComparisonStatus::Nothing | ComparisonStatus::Finished(_) => Html::default(),
            } }
            if let Some(comparison) = comparison.cloned() {
                <Results
                    config_format={props.config_format}
                    {comparison}
                    leaving={*leaving}
                    {on_select}
                />
            }
            <p class="beside-note">{ text::note(props.config_format) }</p>
        </section>
    }
}

fn progress_bar(done: u64, total: u64, stop: Callback<MouseEvent>) -> Html {
    let value = format!("{:.4}", ratio(done, total).min(1.0));
    html! {
        <div class="loading">
            <span>{ text::counting(done, total) }</span>
            <progress class="progress" max="1" {value} aria-label={text::PLACED} />
            <button class="button small" onclick={stop}>{ text::STOP }</button>
        </div>
    }
}

/// Renders the sentences that summarize a comparison.
fn summary(config_format: ConfigFormat, comparison: &Comparison) -> Html {
    html! {
        <>
            <p class="beside-headline">{ headline(config_format, comparison) }</p>
            if comparison.unassigned > 0 {
                <p>{ text::unassigned(comparison.unassigned) }</p>
            }
            if let Some(sentence) = removal(config_format, comparison) {
                <p>{ sentence }</p>
            }
        </>
    }
}

#[derive(PartialEq, Properties)]
struct ResultsProps {
    config_format: ConfigFormat,
    comparison: Rc<Comparison>,
    /// The node whose removal is simulated. `None` selects the fullest.
    leaving: Option<usize>,
    on_select: Callback<Option<usize>>,
}

/// Renders the per-node results.
#[component]
fn Results(props: &ResultsProps) -> Html {
    let config_format = props.config_format;
    let comparison = &*props.comparison;
    let rows = rows(comparison);
    let is_expanded = use_state_eq(|| false);
    let max = if *is_expanded { ROWS_MAX } else { ROWS_INITIAL };
    let shown = &rows[..rows.len().min(max)];
    let expand = {
        let is_expanded = is_expanded.clone();
        Callback::from(move |_: MouseEvent| is_expanded.set(true))
    };
    html! {
        <>
            if comparison.removal.is_some() {
                <RemovalSelect
                    nodes={candidates(&rows, shown.len(), props.leaving)}
                    leaving={props.leaving}
                    on_select={props.on_select.clone()}
                />
            }
            <div class="beside-room" role="region" aria-label={text::caption(config_format)} tabindex="0">
                <table>
                    <caption class="hidden">{ text::caption(config_format) }</caption>
                    { headings(config_format) }
                    <tbody>
                        for row in shown {
                            <tr key={row.index}>
                                <th scope="row" title={row.name.to_owned()}>{ row.name }</th>
                                { cells(row.in_system) }
                                { cells(row.on_ring) }
                            </tr>
                        }
                    </tbody>
                </table>
            </div>
            if shown.len() < rows.len() {
                <p class="form-line">
                    <span>{ text::truncated(shown.len(), rows.len()) }</span>
                    if !*is_expanded {
                        <button class="button small" onclick={expand}>
                            { text::more(rows.len().min(ROWS_MAX)) }
                        </button>
                    }
                </p>
            }
        </>
    }
}

/// Returns the nodes offered for removal: the visible rows and the current choice.
fn candidates(rows: &[Row<'_>], shown: usize, chosen: Option<usize>) -> Vec<(usize, AttrValue)> {
    let rows = rows.iter().enumerate();
    let offered = rows.filter(|&(index, row)| index < shown || chosen == Some(row.index));
    let named = offered.map(|(_, row)| (row.index, AttrValue::from(row.name.to_owned())));
    named.collect()
}

fn headline(config_format: ConfigFormat, comparison: &Comparison) -> String {
    let fullest_by = |keys: fn(&NodeCounts) -> u64| {
        let (node_index, fair_ratio) = fullest(comparison, keys)?;
        Some((comparison.nodes.get(node_index)?.name.as_str(), fair_ratio))
    };
    let both = fullest_by(|node| node.in_system).zip(fullest_by(|node| node.on_ring));
    both.map_or_else(String::new, |(in_system, on_ring)| {
        text::fullest(config_format, in_system, on_ring)
    })
}

fn removal(config_format: ConfigFormat, comparison: &Comparison) -> Option<String> {
    let removal = comparison.removal?;
    let leaving = comparison.nodes.get(removal.leaving)?;
    let keys = comparison.keys + comparison.unassigned;
    Some(text::removal(
        config_format,
        leaving.name.as_str(),
        keys,
        leaving.in_system,
        removal.in_system,
        removal.on_ring,
    ))
}

fn headings(config_format: ConfigFormat) -> Html {
    let sides = [text::system(config_format), text::RING_NAME];
    html! {
        <>
            <col />
            for _ in sides {
                <colgroup span="2" />
            }
            <thead>
                <tr>
                    <th scope="col" rowspan="2">{ text::NODE }</th>
                    for side in sides {
                        <th scope="colgroup" colspan="2">{ side }</th>
                    }
                </tr>
                <tr>
                    for heading in sides.iter().flat_map(|_| text::COLUMNS) {
                        <th scope="col" class="number">{ heading }</th>
                    }
                </tr>
            </thead>
        </>
    }
}

fn cells(share: Share) -> Html {
    html! {
        <>
            <td class="number">
                { count(share.keys) }
                <span class="share">{ percent_of(share.keys, share.total) }</span>
            </td>
            <td class="number">{ share.fair_ratio.map_or_else(|| text::NONE.to_owned(), factor) }</td>
        </>
    }
}

#[derive(PartialEq, Properties)]
struct RemovalSelectProps {
    /// The index and name of each candidate.
    nodes: Vec<(usize, AttrValue)>,
    leaving: Option<usize>,
    on_select: Callback<Option<usize>>,
}

/// Renders the drop-down that selects the node to remove.
#[component]
fn RemovalSelect(props: &RemovalSelectProps) -> Html {
    let onchange = {
        let (on_select, nodes) = (props.on_select.clone(), props.nodes.clone());
        Callback::from(move |event: Event| {
            let select = event.target_dyn_into::<HtmlSelectElement>();
            let index = select.and_then(|select| usize::try_from(select.selected_index()).ok());
            // The first option means "the fullest node".
            let chosen = index.and_then(|index| nodes.get(index.checked_sub(1)?));
            on_select.emit(chosen.map(|(node_index, _)| *node_index));
        })
    };
    html! {
        <label class="field inline">
            <span class="field-label">{ text::LEAVING }</span>
            <select class="input" {onchange}>
                <option selected={props.leaving.is_none()}>{ text::FULLEST }</option>
                for (node_index, name) in &props.nodes {
                    <option key={*node_index} selected={props.leaving == Some(*node_index)}>
                        { name }
                    </option>
                }
            </select>
        </label>
    }
}
