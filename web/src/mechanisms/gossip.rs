//! Draws a lane over time for each node, coloured by what it believes about one of them, and the
//! pings between the lanes.

use ringlab_core::ring::NodeId;
use ringlab_core::time::Instant;
use ringlab_sim::internal::engine::protocol::Health;
use ringlab_sim::internal::lab::protocol::GossipTrace;
use yew::prelude::*;

use super::caption;
use crate::charts::Colour;
use crate::charts::figure::Entry;
use crate::charts::geometry::{Path, Point, drawing, rect};
use crate::charts::labels::{label, shorten, width_of};
use crate::ui::size::use_size;

/// The room for the names on the left, the beliefs on the right and the time below, in pixels.
const LEFT: f64 = 76.0;
const RIGHT: f64 = 50.0;
const BOTTOM: f64 = 14.0;
/// The shortest time axis, in seconds, so that a new trace grows into it.
const AXIS_MIN: f64 = 8.0;

#[derive(PartialEq, Properties)]
pub(super) struct Props {
    pub trace: GossipTrace,
    /// The name of each lane.
    pub names: Vec<String>,
}

#[component]
pub(super) fn Gossip(props: &Props) -> Html {
    let area = use_node_ref();
    let size = use_size(&area);
    let subject = lane_of(&props.trace, props.trace.subject).map_or("", |lane| &props.names[lane]);
    let [up, suspect, down] = props.trace.tally;
    let legend = [
        ("│", Colour::Muted, "Ping"),
        ("✕", Colour::Bad, "No answer"),
        ("●", Colour::Accent, "Found out itself"),
        ("↓", Colour::Accent, "Was told"),
    ];
    html! {
        <>
            { caption(&format!("What each node believes about {}: {up} up, {suspect} suspect, {down} down.", shorten(subject, 130.0))) }
            <div class="mechanism-area" ref={area}>
                if size.0 > 0.0 {
                    { draw(props, size) }
                }
            </div>
            <ul class="chart-legend">{ for legend.map(|(symbol, colour, text)| Entry::new(symbol, colour, text).draw()) }</ul>
        </>
    }
}

fn lane_of(trace: &GossipTrace, node: NodeId) -> Option<usize> {
    trace.lanes.iter().position(|lane| lane.node == node)
}

/// Returns a belief's word and the class of its band.
const fn look(health: Health, is_subject: bool) -> (&'static str, &'static str) {
    match (health, is_subject) {
        (Health::Up, true) => ("running", "g-running"),
        (_, true) => ("silent", "g-silent"),
        (Health::Up, _) => ("up", "g-up"),
        (Health::Suspect, _) => ("suspect", "g-suspect"),
        (Health::Down, _) => ("down", "g-down"),
    }
}

fn draw(Props { trace, names }: &Props, (width, height): Point) -> Html {
    let seconds = |at: Instant| at.since(trace.start).as_secs_f64();
    let span = seconds(trace.end).max(AXIS_MIN);
    let x = |at| LEFT + (width - LEFT - RIGHT) * seconds(at) / span;
    let pitch = (height - BOTTOM) / trace.lanes.len() as f64;
    let y = |node| lane_of(trace, node).map(|lane| (lane as f64 + 0.5) * pitch);
    let [mut pings, mut unanswered, mut told, mut found] = <[Path; 4]>::default();
    for ping in &trace.pings {
        let Some((from, to)) = y(ping.from).zip(y(ping.to)) else {
            continue;
        };
        let x = x(ping.at);
        if ping.is_unanswered {
            unanswered.line([(x, from), (x, to)]);
            unanswered.line([(x - 4.0, to - 4.0), (x + 4.0, to + 4.0)]);
            unanswered.line([(x - 4.0, to + 4.0), (x + 4.0, to - 4.0)]);
        } else {
            arrow(&mut pings, x, from, to, 2.0);
        }
    }
    let (mut lanes, mut words) = (Vec::new(), Vec::new());
    for (lane, name) in trace.lanes.iter().zip(names) {
        let is_subject = lane.node == trace.subject;
        let middle = y(lane.node).unwrap_or_default();
        for belief in lane.beliefs.iter().skip(1).filter(|_| !is_subject) {
            match y(belief.source) {
                _ if belief.source == lane.node => found.circle((x(belief.at), middle), 4.0),
                from => arrow(
                    &mut told,
                    x(belief.at),
                    from.unwrap_or(middle + pitch / 2.0),
                    middle,
                    4.0,
                ),
            }
        }
        let ends = lane
            .beliefs
            .iter()
            .skip(1)
            .map(|next| next.at)
            .chain([trace.end]);
        let bands = lane.beliefs.iter().zip(ends).map(|(belief, end)| {
            let (word, class) = look(belief.health, is_subject);
            let [left, right] = [x(belief.at), x(end)];
            if right - left > 60.0 && end < trace.end {
                // The words are drawn last, each on a plate, so that no ping crosses one.
                let (centre, width) = (left.midpoint(right), width_of(word) + 4.0);
                words.push(rect(
                    "g-plate",
                    (centre - width / 2.0, middle - 6.5),
                    width,
                    13.0,
                ));
                words.push(label("o-small c-strong c-middle", (centre, middle), word));
            }
            rect(
                class,
                (left, middle - pitch * 0.3),
                right - left,
                pitch * 0.6,
            )
        });
        let word = lane
            .beliefs
            .last()
            .map_or("", |last| look(last.health, is_subject).0);
        lanes.push(html! {
            <g class={is_subject.then_some("o-pinned")} data-lane={name.clone()} data-belief={word}>
                <g translate="no">{ label("c-strong c-end", (LEFT - 6.0, middle), &shorten(name, LEFT - 3.0)) }</g>
                <g>{ for bands }</g>
                { label("c-strong", (width - RIGHT + 7.0, middle), word) }
            </g>
        });
    }
    let start = trace.start.since(Instant::ZERO).as_secs_f64();
    let ticks = (start.ceil() as u64..=(start + span) as u64)
        .filter(|second| second.is_multiple_of(span as u64 / 4));
    let shapes = html! {
        <>
            { pings.draw("g-ping") }
            <g>{ for lanes }</g>
            { unanswered.draw("g-unanswered") }
            { told.draw("g-told") }
            { found.draw("o-marked") }
            <g>{ for words }</g>
            <g>{ for ticks.map(|second| label("o-small c-middle", (x(Instant(second * 1_000_000)), height - 7.0), &format!("{second} s"))) }</g>
        </>
    };
    drawing((width, height), None, shapes)
}

fn arrow(path: &mut Path, x: f64, from: f64, to: f64, head: f64) {
    let back = to - (head * 1.5).copysign(to - from);
    path.line([(x, from), (x, to)]);
    path.line([(x - head, back), (x, to), (x + head, back)]);
}
