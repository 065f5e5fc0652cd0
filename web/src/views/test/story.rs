//! Lists the requests on the selected request's key.

use std::collections::BTreeMap;

use ringlab_core::time::Instant;
use ringlab_sim::internal::lab::protocol::OperationSummary;
use web_sys::Element;
use yew::prelude::*;

use super::{Analysis, Shared, findings, text};
use crate::format::numbers::count;
use crate::format::text::plural;
use crate::ui::size::use_size;
use crate::ui::widgets::{Select, Table};

const KEYS_MAX: usize = 1_000;
const REQUESTS_MAX: usize = 100;

#[derive(PartialEq, Properties)]
pub(super) struct Props {
    pub analysis: Shared,
    pub selected: u32,
    pub select: Callback<u32>,
    pub now: Instant,
}

#[component]
pub(super) fn KeyStory(props: &Props) -> Html {
    let (Shared(analysis), selected) = (&props.analysis, props.selected);
    let key = analysis.history.operation(selected).key_id;
    let options = use_memo((props.analysis.clone(), key), |_| {
        key_options(analysis, key)
    });
    let scroller = use_node_ref();
    let size = use_size(&scroller);
    use_effect_with((selected, size), {
        let scroller = scroller.clone();
        move |_| scroller.cast().iter().for_each(reveal_selected)
    });
    let all = Vec::from_iter(
        analysis
            .history
            .operations
            .iter()
            .filter(|it| it.key_id == key),
    );
    let position = all.partition_point(|it| it.number < selected);
    let start =
        (position.saturating_sub(REQUESTS_MAX / 2)).min(all.len().saturating_sub(REQUESTS_MAX));
    let shown = &all[start..all.len().min(start + REQUESTS_MAX)];
    let requests = plural(all.len() as u64, "request", "requests");
    html! {
        <div class="test-story">
            <div class="row test-key">
                <h3>{ if shown.len() < all.len() { format!("{} of {requests} on", count(shown.len() as u64)) } else { format!("{requests} on") } }</h3>
                <Select<u32> label="Key" value={options[0].0} options={(*options).clone()} on_change={&props.select} />
            </div>
            <div ref={scroller} class="test-operations">
                <Table label="Requests on the key">
                    <thead><tr><th>{ "No." }</th><th>{ "Time (ms)" }</th><th>{ "Request and result" }</th></tr></thead>
                    <tbody>{ for rows(shown, props) }</tbody>
                </Table>
            </div>
        </div>
    }
}

/// Scrolls the list, and never the page, to the selected row.
fn reveal_selected(list: &Element) {
    let Ok(Some(row)) = list.query_selector(".test-selected") else {
        return;
    };
    let (view, row) = (
        list.get_bounding_client_rect(),
        row.get_bounding_client_rect(),
    );
    if row.top() < view.top() || row.bottom() > view.bottom() {
        let distance = (row.top() + row.bottom() - view.top() - view.bottom()) / 2.0;
        list.set_scroll_top(list.scroll_top() + distance as i32);
    }
}

/// Offers each key by its latest request: first the `current` one, then those with a marked request.
fn key_options(analysis: &Analysis, current: u32) -> Vec<(u32, AttrValue)> {
    let mut keys = BTreeMap::new();
    for request in &analysis.history.operations {
        let (latest, is_marked) = keys.entry(request.key_id).or_insert((request, false));
        *latest = request;
        *is_marked |= analysis.mark(request.number).is_some();
    }
    let mut keys = Vec::from_iter(keys.into_values());
    keys.sort_by_key(|&(it, is_marked)| (it.key_id != current, !is_marked, &it.key));
    let options = keys.into_iter().take(KEYS_MAX).map(|(latest, is_marked)| {
        let note = if is_marked { " (marked)" } else { "" };
        (
            latest.number,
            format!("{}{note}", text::quoted_key(latest)).into(),
        )
    });
    options.collect()
}

/// Lists the requests, and between them the expiries, in time order.
fn rows(shown: &[&OperationSummary], props: &Props) -> impl Iterator<Item = Html> {
    let requests = shown.iter().map(|operation| {
        let number = operation.number;
        let is_selected = number == props.selected;
        let (result, tone) = text::result(operation);
        let row = html! {
            <tr key={number} class={classes!(is_selected.then_some("test-selected"))}>
                <th scope="row">
                    <button class="link" aria-pressed={is_selected.to_string()} onclick={props.select.reform(move |_| number)}>
                        { format!("#{number}") }
                    </button>
                </th>
                <td class="muted small">{ text::period(operation) }</td>
                <td>
                    <strong>{ &operation.client }</strong>{ " " }{ text::request(operation) }
                    if let Some(mark) = props.analysis.0.mark(number) {
                        { " " }<span class={classes!("badge", findings::tone(mark).class())}>{ findings::title(mark) }</span>
                    }
                    <div class={classes!("test-result", tone.class())}>{ result }</div>
                </td>
            </tr>
        };
        (operation.sent, row)
    });
    let expiries = shown.iter().filter_map(|put| {
        let deadline = put.expiry(props.now)?;
        let row = html! {
            <tr key={format!("expiry-{}", put.number)}>
                <td />
                <td class="muted small">{ text::millis(deadline) }</td>
                <td class="test-result warn">{ text::expiry(put) }</td>
            </tr>
        };
        // A value whose deadline had already passed is listed after its put.
        Some((deadline.max(put.sent), row))
    });
    let mut rows: Vec<_> = requests.chain(expiries).collect();
    rows.sort_by_key(|(at, _)| *at);
    rows.into_iter().map(|(_, row)| row)
}
