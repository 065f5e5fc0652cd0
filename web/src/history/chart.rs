//! Draws the history: a stacked bar for each layout, and ribbons for the keys that moved between.
//!
//! Each change is a component, which is drawn once. Its SVG stretches to its box, so the text is HTML.

use std::fmt::Write;
use std::sync::Arc;

use ringlab_sim::internal::engine::protocol::{Cause, HistoryEntry};
use wasm_bindgen::JsCast;
use web_sys::{Element, HtmlElement};
use yew::prelude::*;

use super::Entries;
use super::change::{Change, Pending, Placement, Progress};
use super::ribbons::{self, Ribbon};
use crate::charts::Colour;
use crate::charts::geometry::px;
use crate::charts::labels::{shorten, width_of};
use crate::picture::columns::node_style;
use crate::picture::scene::COLUMNS_MAX;
use crate::ui::prose::prose;
use crate::ui::tags::Tags;

/// The smallest share that has room for its node's tag.
const TAGGED_SHARE_MIN: f64 = 0.095;
/// The room for a tag on a bar, and for a word of a label, in pixels.
const TAG_WIDTH: f64 = 20.0;
const WORD_WIDTH: f64 = 60.0;
/// The most letters that fit below the figure of an ordinary step.
const WORD_LENGTH_MAX: usize = 10;
/// The most parts of a bar that get a colour each. Beyond that, neighbours share one.
const STRIPES_MAX: usize = 128;

#[derive(PartialEq, Properties)]
pub(super) struct Props {
    /// The prefix of element ids.
    pub id: &'static str,
    pub entries: Entries,
    pub placement: Placement,
    /// The id of the change that the ring shows.
    pub selected: Option<u32>,
    pub pending: Option<Pending>,
    /// Whether to name the placement, because the other one is beside it.
    pub is_named: bool,
    pub on_select: Callback<Option<u32>>,
}

#[component]
pub(super) fn Chart(props: &Props) -> Html {
    let Props {
        placement,
        selected,
        pending,
        ..
    } = *props;
    let on_select = props.on_select.clone();
    let is_ring = placement == Placement::Ring;
    let prefix = format!("{}-{}", props.id, placement as u8);
    let (list, own_prefix) = (use_node_ref(), prefix.clone());
    let entries = &props.entries;
    let ids: Vec<_> = Change::all(entries).map(|change| change.after.id).collect();
    use_effect_with(
        (
            list.clone(),
            selected.or(ids.last().copied()),
            props.is_named,
        ),
        move |(list, id, _)| {
            if let Some((list, id)) = list.cast().zip(*id) {
                reveal(&list, &element_id(&own_prefix, id));
            }
        },
    );
    let Some(first) = entries.first() else {
        return Html::default();
    };
    let has_changes = !ids.is_empty();
    let onkeydown = move |event: KeyboardEvent| {
        let index = ids
            .iter()
            .position(|&id| Some(id) == selected)
            .unwrap_or(ids.len());
        let next = match event.key().as_str() {
            "ArrowLeft" => ids.get(index.saturating_sub(1)),
            "ArrowRight" => ids.get(index + 1),
            "Home" => ids.first(),
            "End" => ids.last(),
            _ => return,
        };
        event.prevent_default();
        on_select.emit(next.copied());
    };
    let steps = Change::all(entries).map(|change @ Change { before, after }| {
        let id = Some(after.id);
        html! { <Step key={after.id} id={element_id(&prefix, after.id)} entries={Pair { before: before.clone(), after: after.clone() }} {placement} is_selected={id == selected} progress={change.progress(pending)} on_select={&props.on_select} /> }
    });
    html! {
        <div class="history-chart">
            <div class="history-axis" aria-hidden="true">
                <strong>{ props.is_named.then_some(if is_ring { "Ring" } else { "hash mod n" }) }</strong>
                <span class="history-unit">{ if entries.iter().any(|it| it.copies() > 1) { "Share of copies" } else { "Share of keys" } }</span>
                <span title="The fullest node, as a multiple of its fair share">{ "Fullest" }</span>
            </div>
            <div class="history-steps" ref={list} role={if has_changes { "listbox" } else { "group" }} aria-label={if is_ring { "Changes" } else { "Changes under hash mod n" }} tabindex={has_changes.then_some("0")}
                aria-orientation={has_changes.then_some("horizontal")} aria-activedescendant={selected.map(|id| element_id(&prefix, id))} {onkeydown}>
                <div class="history-step history-start" aria-hidden="true">
                    <span class="history-label">{ if first.cause == Cause::Start { "Start" } else { "…" } }</span>
                    { bar(first, placement) }
                </div>
                <>{ for steps }</>
                if !has_changes {
                    <p class="history-empty">{ "Each change adds a bar here, with ribbons for the keys that moved." }</p>
                }
            </div>
        </div>
    }
}

fn element_id(prefix: &str, id: u32) -> String {
    format!("{prefix}-{id}")
}

/// Scrolls the list, but not the page, until a change is in view.
fn reveal(list: &Element, id: &str) {
    if let Some(step) = gloo::utils::document().get_element_by_id(id) {
        let step: HtmlElement = step.unchecked_into();
        let right = step.offset_left() + step.offset_width();
        list.set_scroll_left(
            list.scroll_left()
                .max(right - list.client_width())
                .min(step.offset_left()),
        );
    }
}

/// The entries before and after a change, compared by identity.
struct Pair {
    before: Arc<HistoryEntry>,
    after: Arc<HistoryEntry>,
}

impl PartialEq for Pair {
    fn eq(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.before, &other.before) && Arc::ptr_eq(&self.after, &other.after)
    }
}

#[derive(PartialEq, Properties)]
struct StepProps {
    entries: Pair,
    placement: Placement,
    is_selected: bool,
    progress: Progress,
    id: String,
    on_select: Callback<Option<u32>>,
}

#[component]
fn Step(props: &StepProps) -> Html {
    let Pair { before, after } = &props.entries;
    let change = Change { before, after };
    let (figure, word) = match props.placement {
        Placement::Ring => change.summary(props.progress).entry,
        Placement::Modulo if after.has_other_members(before) => (
            change.figure(after.held.modulo.received()),
            props.progress.word("to move", "moved"),
        ),
        Placement::Modulo => ("–".to_owned(), ""),
    };
    let choice = (!props.is_selected).then_some(after.id);
    let onclick = props.on_select.reform(move |_| choice);
    let label = Vec::from_iter(
        change
            .label()
            .split(' ')
            .take(3)
            .map(|word| shorten(word, WORD_WIDTH)),
    )
    .join(" ");
    let is_refilling = after
        .members
        .iter()
        .any(|it| it.is_recovering && change.refills(it));
    let class = classes!(
        "history-step",
        (change.is_failure() || after.lost_keys() > 0).then_some("failure"),
        (props.progress != Progress::Done || is_refilling).then_some("pending"),
        (word.len() > WORD_LENGTH_MAX).then_some("wide")
    );
    let name = format!(
        "{}: {figure} {word}. Fullest node: {} its fair share.",
        change.label(),
        props.placement.peak(after)
    );
    html! {
        <div id={props.id.clone()} {class} role="option" aria-selected={props.is_selected.to_string()} {onclick}>
            <span class="hidden">{ name }</span>
            <div class="history-drawing" aria-hidden="true">
                <span class="history-label">{ prose(&label) }</span>
                <span class="history-moved"><strong>{ figure }</strong>{ word }</span>
                <svg class="history-ribbons" viewBox="0 0 10 1000" preserveAspectRatio="none">{ draw_ribbons(change, props.placement) }</svg>
                { bar(after, props.placement) }
            </div>
        </div>
    }
}

fn outline(ribbon: &Ribbon) -> String {
    let [[top, bottom], [end_top, end_bottom]] = [&ribbon.left, &ribbon.right]
        .map(|end| [end.top, end.top + end.height].map(|y| px(y * 1e3)));
    format!(
        "M0 {top}C5 {top} 5 {end_top} 10 {end_top}V{end_bottom}C5 {end_bottom} 5 {bottom} 0 {bottom}Z"
    )
}

/// Draws each ribbon in its giver's colour, and a dead node's former share as an outline.
/// Among many nodes they are hairlines of one colour.
fn draw_ribbons(change: Change<'_>, placement: Placement) -> Html {
    let ribbons = ribbons::of(change, placement);
    let (moved, kept): (Vec<_>, Vec<_>) = ribbons.iter().partition(|it| it.flow.is_some());
    let is_former = |ribbon: &Ribbon| {
        ribbon
            .flow
            .as_ref()
            .is_some_and(|it| change.is_former_share(it))
    };
    if change.before.members.len().max(change.after.members.len()) > COLUMNS_MAX {
        let sent = moved.into_iter().filter(|it| !is_former(it));
        return html! { <path class="ribbons-many" d={sent.map(outline).collect::<String>()} /> };
    }
    let paths = kept.into_iter().chain(moved).map(|ribbon| {
        let giver = &change.before.members[ribbon.left.members.start];
        let class = match ribbon.flow {
            None => "ribbon-kept",
            Some(_) if is_former(ribbon) => "ribbon-former",
            Some(_) => "ribbon",
        };
        html! {
            <path {class} style={Colour::Node(giver.id).style()} d={outline(ribbon)}>
                if let Some(flow) = &ribbon.flow {
                    <title>{ change.describe(flow) + if is_former(ribbon) { ", sent by the surviving replicas" } else { "" } }</title>
                }
            </path>
        }
    });
    paths.collect()
}

/// Draws a layout's bar and its peak. The bar is one gradient, under the nodes that are marked.
fn bar(entry: &HistoryEntry, placement: Placement) -> Html {
    let edges = ribbons::edges(&placement.of(entry).after);
    let members = &entry.members;
    let stride = members.len().div_ceil(STRIPES_MAX);
    let mut stops = String::new();
    for (index, member) in members.iter().enumerate().step_by(stride) {
        let end = edges[members.len().min(index + stride)];
        let _ = write!(
            stops,
            "{} 0 {}%,",
            Colour::Node(member.id).css(),
            px(end * 100.0)
        );
    }
    let tags = Tags::new(members.iter().map(|member| member.name.as_str()));
    let marks = members.iter().zip(edges.array_windows()).filter_map(|(member, &[top, bottom])| {
        let share = bottom - top;
        let tag = (share >= TAGGED_SHARE_MIN).then(|| tags.of(member.name.as_str())).filter(|tag| width_of(tag) <= TAG_WIDTH);
        (tag.is_some() || member.is_unreachable).then(|| {
            let style = format!("{}; top: {}%; height: {}%", node_style(member.id), px(top * 100.0), px(share * 100.0));
            html! { <span class={member.is_unreachable.then_some("unreachable")} {style}>{ tag }</span> }
        })
    });
    html! {
        <>
            <div class="history-bar" translate="no" style={format!("background: linear-gradient({stops} var(--line) 0)")}>{ for marks }</div>
            <span class="history-peak">{ placement.peak(entry) }</span>
        </>
    }
}
