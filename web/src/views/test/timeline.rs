//! Draws the [lanes](super::lanes) of a test. Only the part that is in view is in the document.

use ringlab_sim::internal::lab::protocol::Finding;
use web_sys::{Element, HtmlInputElement};
use yew::prelude::*;

use super::lanes::{Item, Lane, Span};
use super::{Analysis, Shared, findings, text};
use crate::format::numbers::count;
use crate::format::text::plural;
use crate::ui::size::{rem, scale, use_size};

/// These two are also in `test.css`.
const NAME_WIDTH: f64 = 88.0;
const LANE_HEIGHT: f64 = 20.0;
/// How far beyond the view things are drawn, so that scrolling shows no gap.
const MARGIN: f64 = 400.0;
/// The number of places at which the slider can show a mark.
const MARK_PLACES: f64 = 60.0;

#[derive(PartialEq, Properties)]
pub(super) struct Props {
    pub analysis: Shared,
    pub selected: u32,
    pub select: Callback<u32>,
}

#[component]
pub(super) fn Timeline(props: &Props) -> Html {
    let (Shared(analysis), selected) = (&props.analysis, props.selected);
    let scroller = use_node_ref();
    let (width, height) = use_size(&scroller);
    let (layout, width) = (&analysis.lanes, (width - NAME_WIDTH).max(0.0));
    let left = use_state_eq(|| 0.0);
    use_effect_with((selected, width), {
        let (scroller, analysis, left) = (scroller.clone(), analysis.clone(), left.setter());
        move |_| {
            if let Some(scroller) = scroller.cast::<Element>().filter(|_| width > 0.0) {
                reveal(&scroller, &analysis, selected, (width, height));
                // A resized window can change the unit without scrolling.
                left.set(f64::from(scroller.scroll_left()) / scale());
            }
        }
    });
    let onscroll = {
        let left = left.setter();
        move |event: Event| {
            left.set(f64::from(event.target_unchecked_into::<Element>().scroll_left()) / scale())
        }
    };
    let requests = analysis.history.operations.len() as u32;
    let onkeydown = {
        let select = props.select.clone();
        move |event: KeyboardEvent| {
            let number = match &*event.key() {
                "ArrowLeft" => selected - 1,
                "ArrowRight" => selected + 1,
                "Home" => 1,
                "End" => requests,
                _ => return,
            };
            event.prevent_default();
            select.emit(number.clamp(1, requests));
        }
    };
    let view = (*left - MARGIN, (*left + width + MARGIN).min(layout.width));
    let ticks = layout
        .ticks
        .iter()
        .filter(|(x, _)| (view.0..view.1).contains(x));
    let clients = plural(layout.lanes.len() as u64 - 1, "client", "clients");
    html! {
        <section class="test-timeline" aria-label="Requests of all clients">
            <div class="row">
                <h3>{ format!("{} by {clients}", plural(requests.into(), "request", "requests")) }</h3>
                if width > 0.0 && layout.width > width { { slider(analysis, &scroller, *left, width) } }
                { mark_buttons(&analysis.findings, props) }
            </div>
            <div ref={scroller} class="test-lanes" role="group" tabindex="0" {onscroll} {onkeydown}
                aria-label="Lanes. The left and right arrow keys select a request.">
                <div style={format!("width:{}", rem(NAME_WIDTH + layout.width))}>
                    <div class="test-lane test-axis">
                        <span class="test-name">{ "Time (ms)" }</span>
                        for (x, at) in ticks {
                            <span style={format!("left:{}", rem(NAME_WIDTH + x))}>{ text::millis(*at) }</span>
                        }
                    </div>
                    { for layout.lanes.iter().map(|it| lane(it, view, props)) }
                </div>
            </div>
        </section>
    }
}

/// Scrolls to the `selected` request, unless it is in view. The other steps of its finding come along if they fit.
fn reveal(scroller: &Element, analysis: &Analysis, selected: u32, (width, height): (f64, f64)) {
    let (unit, (lane, item)) = (scale(), analysis.lanes.request(selected));
    let (mut start, mut end) = (item.x, item.x + item.width);
    let mark = analysis.mark(selected);
    let steps = mark
        .into_iter()
        .flat_map(|it| findings::steps(it, &analysis.history));
    for (_, other) in steps.filter_map(|(_, number)| Some(analysis.lanes.request(number?))) {
        let wider = (start.min(other.x), end.max(other.x + other.width));
        if wider.1 - wider.0 <= width {
            (start, end) = wider;
        }
    }
    let left = f64::from(scroller.scroll_left()) / unit;
    if start < left || end > left + width {
        scroller.set_scroll_left(((start + end - width) / 2.0 * unit) as i32);
    }
    // The axis covers the first row of the view.
    let (top, y) = (
        f64::from(scroller.scroll_top()) / unit,
        lane as f64 * LANE_HEIGHT,
    );
    if y < top || y + 2.0 * LANE_HEIGHT > top + height {
        scroller.set_scroll_top(((y + LANE_HEIGHT - height / 2.0) * unit) as i32);
    }
}

/// Moves the view along the whole run, and shows where the marks are.
fn slider(analysis: &Analysis, scroller: &NodeRef, left: f64, width: f64) -> Html {
    let (scroller, most) = (scroller.clone(), analysis.lanes.width - width);
    let oninput = move |event: InputEvent| {
        let left = event
            .target_unchecked_into::<HtmlInputElement>()
            .value_as_number()
            * most;
        if let Some(scroller) = scroller.cast::<Element>() {
            scroller.set_scroll_left((left * scale()) as i32);
        }
    };
    let mut marks = Vec::from_iter(analysis.findings.iter().map(|finding| {
        let x = analysis.lanes.request(finding.request()).1.x - width / 2.0;
        (
            ((x / most).clamp(0.0, 1.0) * MARK_PLACES).round(),
            findings::tone(finding),
        )
    }));
    marks.dedup();
    html! {
        <div class="scrubber">
            <input type="range" aria-label="Place in the run" max="1" step="any" value={(left / most).to_string()} {oninput} />
            <div class="scrubber-marks" aria-hidden="true">
                for (place, tone) in marks {
                    <span class={tone.class()} style={format!("left:{:.1}%", 100.0 * place / MARK_PLACES)} />
                }
            </div>
        </div>
    }
}

fn mark_buttons(findings: &[Finding], props: &Props) -> Html {
    let mut marked = Vec::from_iter(findings.iter().map(Finding::request));
    marked.dedup();
    let button = |label: &'static str, sign: &'static str, target: Option<&u32>| {
        let (target, select) = (target.copied(), props.select.clone());
        let onclick = move |_| target.into_iter().for_each(|number| select.emit(number));
        html! { <button class="button small" aria-label={label} title={label} data-repeats="" disabled={target.is_none()} {onclick}>{ sign }</button> }
    };
    html! {
        if !marked.is_empty() {
            <div class="row test-marks">
                <span class="muted small">{ format!("{} marked", count(marked.len() as u64)) }</span>
                { button("Previous marked request", "‹", marked.iter().rfind(|&&it| it < props.selected)) }
                { button("Next marked request", "›", marked.iter().find(|&&it| it > props.selected)) }
            </div>
        }
    }
}

fn lane(lane: &Lane, (left, right): (f64, f64), props: &Props) -> Html {
    let bar = |class: &'static str, &(start, end): &Span| {
        let (start, end) = (start.max(left), end.unwrap_or(right).min(right));
        (start < end).then(|| html! { <span {class} style={place(start, end - start)} /> })
    };
    let (index, selected) = props.analysis.0.lanes.request(props.selected);
    let has_selected = std::ptr::eq(lane, &props.analysis.0.lanes.lanes[index]);
    html! {
        <div class="test-lane" role="group" aria-label={lane.name.clone()}>
            <span class="test-name" translate="no" title={lane.name.clone()}>{ &lane.name }</span>
            <>{ for lane.impaired.iter().filter_map(|span| bar("test-impaired", span)) }</>
            <>{ for lane.busy.iter().filter_map(|span| bar("test-busy", span)) }</>
            if has_selected { { bar("test-busy test-chosen", &(selected.x, selected.end)) } }
            <>{ for lane.items_between(left, right).iter().map(|it| item(it, props)) }</>
        </div>
    }
}

fn item(item: &Item, props: &Props) -> Html {
    let (style, key) = (place(item.x, item.width), item.x.to_bits());
    let Some(number) = item.request else {
        let title = format!("{} at {}\u{202f}ms", item.label, text::millis(item.at));
        return html! { <span {key} class={classes!("test-fault", item.tone.class())} {style} {title}>{ &item.label }</span> };
    };
    let analysis = &props.analysis.0;
    let request = analysis.history.operation(number);
    let mark = analysis
        .mark(number)
        .map(|it| format!(" {}.", findings::title(it)));
    let title = format!(
        "#{number} {}: {}. {}{}",
        text::quoted_key(request),
        text::request(request),
        text::result(request).0,
        mark.unwrap_or_default()
    );
    html! {
        <button {key} class={classes!("test-request", item.tone.class())} {style} {title} tabindex="-1" translate="no"
            aria-pressed={(number == props.selected).to_string()} onclick={props.select.reform(move |_| number)}>
            { &item.label }
        </button>
    }
}

fn place(x: f64, width: f64) -> String {
    format!("left:{};width:{}", rem(NAME_WIDTH + x), rem(width))
}
