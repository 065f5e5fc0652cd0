//! Draws the writes to a key as a graph: each stands below the versions that its writer had seen.

use ringlab_core::internal::sorted;
use ringlab_sim::internal::lab::protocol::{KeyWrite, VectorEntry};
use yew::prelude::*;

use super::{caption, name};
use crate::charts::geometry::{Path, px};
use crate::engine::state::EngineState;
use crate::format::text::{brief, user_name};
use crate::ui::prose::prose;
use crate::ui::size::rem;

const ROWS: usize = 3;
const ROW_LENGTH_MAX: usize = 3;
/// The height of a row, of which a version's box takes the upper part, in pixels.
const PITCH: f64 = 68.0;
const BOX_HEIGHT: f64 = 50.0;

fn has_seen(write: &KeyWrite, earlier: &KeyWrite) -> bool {
    earlier
        .version
        .number
        .is_some_and(|number| write.seen.contains(&number))
}

/// Returns whether any two writes were concurrent, so that their order means nothing.
pub(crate) fn has_forked(writes: &[KeyWrite]) -> bool {
    writes.windows(2).any(|pair| !has_seen(&pair[1], &pair[0]))
}

/// Returns the indices of the writes that one had seen, without those that they had seen in turn.
pub(crate) fn parents(writes: &[KeyWrite], index: usize) -> Vec<usize> {
    let seen = (0..index).filter(|&earlier| has_seen(&writes[index], &writes[earlier]));
    let is_latest = |&one: &usize| {
        !seen
            .clone()
            .any(|other| has_seen(&writes[other], &writes[one]))
    };
    seen.clone().filter(is_latest).collect()
}

/// Puts each write one row below its parents, and the current ones side by side in the last row.
fn rows(writes: &[KeyWrite], is_current: &[bool]) -> Vec<Vec<usize>> {
    let mut depths: Vec<usize> = Vec::new();
    for write in writes {
        let above = writes
            .iter()
            .zip(&depths)
            .filter(|(earlier, _)| has_seen(write, earlier));
        depths.push(above.map(|(_, depth)| depth + 1).max().unwrap_or(0));
    }
    let last = depths.iter().copied().max().unwrap_or(0);
    let row = |depth| {
        (0..writes.len())
            .filter(|&index| {
                depth
                    == if is_current[index] {
                        last
                    } else {
                        depths[index]
                    }
            })
            .collect()
    };
    (last.saturating_sub(ROWS - 1)..=last).map(row).collect()
}

/// Returns at most `room` writes of a row, in order. Each user's latest is the last to be left out, or
/// one user's puts would seem to have replaced another's.
fn drawn(writes: &[KeyWrite], row: &[usize], room: usize) -> Vec<usize> {
    let mut row = row.to_vec();
    while row.len() > room {
        let has_later = |&place: &usize| {
            let user = writes[row[place]].user;
            row[place + 1..].iter().any(|&it| writes[it].user == user)
        };
        row.remove((0..row.len()).find(has_later).unwrap_or(0));
    }
    row
}

pub(super) fn draw(state: &EngineState) -> Html {
    let frame = &state.frame;
    let writes = &frame.writes;
    let Some(key) = frame.followed.as_ref().filter(|_| !writes.is_empty()) else {
        return caption("Put a key to see its versions.");
    };
    let is_stored = |write: &KeyWrite| {
        key.replicas
            .iter()
            .flat_map(|copy| &copy.versions)
            .any(|it| it.number == write.version.number)
    };
    let is_replaced = |write| {
        writes
            .iter()
            .any(|later| has_seen(later, write) && is_stored(later))
    };
    let is_current: Vec<_> = writes
        .iter()
        .map(|write| is_stored(write) && !is_replaced(write))
        .collect();
    let rows = rows(writes, &is_current);
    let columns = rows
        .iter()
        .map(Vec::len)
        .max()
        .unwrap_or(1)
        .clamp(2, ROW_LENGTH_MAX);
    let width = 100.0 / columns as f64;
    // Each drawn write's middle, in percent, and its top.
    let mut places: Vec<Option<(f64, f64)>> = vec![None; writes.len()];
    let mut edges = Path::default();
    let mut boxes = Vec::new();
    for (depth, row) in rows.iter().enumerate() {
        let mut row = drawn(writes, row, columns);
        // A write that continues a branch stays on that branch's side.
        sorted::sort_by_key(&mut row, |&index| {
            parents(writes, index)
                .iter()
                .find_map(|&it| Some(places[it]?.0 as u32))
        });
        // A row that an edge passes leaves it room.
        let is_passed = depth > 0
            && rows[depth + 1..].iter().flatten().any(|&later| {
                parents(writes, later)
                    .iter()
                    .any(|&it| places[it].is_some())
            });
        let indent = if is_passed {
            0.0
        } else {
            (columns - row.len()) as f64 / 2.0
        };
        for (column, &index) in row.iter().enumerate() {
            let (x, y) = ((indent + column as f64 + 0.5) * width, depth as f64 * PITCH);
            places[index] = Some((x, y));
            for (from, top) in parents(writes, index)
                .into_iter()
                .filter_map(|it| places[it])
            {
                edges.line([(from, top + BOX_HEIGHT), (x, top + PITCH), (x, y)]);
            }
            let style = format!(
                "left: {}%; top: {}; width: {}%",
                px(x),
                rem(y),
                px(width - 2.0)
            );
            boxes.push(html! { <li class={is_current[index].then_some("current")} {style}>{ describe(writes, index, state) }</li> });
        }
    }
    let is_shown = |&index: &usize| is_current[index] && places[index].is_some();
    let shown = (0..writes.len()).filter(is_shown).count();
    let state = match is_current.iter().filter(|&&it| it).count() {
        0 => "no disk holds any of these".to_owned(),
        1 => "one is current".to_owned(),
        siblings if siblings > shown => format!("{siblings} siblings, of which {shown} are drawn"),
        siblings => format!("{siblings} siblings, none of which has seen another"),
    };
    let which = if boxes.len() < writes.len() {
        "Latest versions"
    } else {
        "Versions"
    };
    html! {
        <>
            { caption(&format!("{which} of “{}”: {state}.", brief(&key.key))) }
            <div class="version-graph">
                <svg viewBox="0 0 100 186" preserveAspectRatio="none" aria-hidden="true">{ edges.draw("v-edge") }</svg>
                <ol>{ for boxes }</ol>
            </div>
        </>
    }
}

fn describe(writes: &[KeyWrite], index: usize, state: &EngineState) -> Html {
    let write = &writes[index];
    let value = |write: &KeyWrite| {
        write
            .version
            .value
            .as_deref()
            .map_or_else(|| "a deletion".to_owned(), |it| format!("“{}”", brief(it)))
    };
    let entry = |entry: &VectorEntry| {
        format!(
            "{}:{}",
            entry
                .node
                .map_or_else(|| "loaded".to_owned(), |node| name(state, node)),
            entry.counter
        )
    };
    let seen = match parents(writes, index)[..] {
        [] if write.version.context.is_empty() => "nothing".to_owned(),
        [] => "an older version".to_owned(),
        [parent] => value(&writes[parent]),
        ref several => format!("{} siblings", several.len()),
    };
    let vector = Vec::from_iter(write.version.context.iter().map(entry)).join(", ");
    let ids = format!("{} after {{{vector}}}", entry(&write.version.dot));
    html! {
        <>
            <strong>{ prose(&value(write)) }</strong>
            <span>{ prose(&format!("{} had seen {seen}", write.user.map_or("Its writer", user_name))) }</span>
            <code translate="no" title={format!("The write’s id, and its version vector: {ids}")}>{ ids }</code>
        </>
    }
}
