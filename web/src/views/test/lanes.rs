//! Lays out a test's requests and faults in a lane for each client. Lengths are in [units](crate::ui::size).
//!
//! The axis keeps the order of events, but not their distance in time: it stretches so that every label
//! fits, and skips idle time. Requests of different clients overlap only if they were concurrent.

use std::collections::BTreeMap;

use ringlab_core::time::Instant;
use ringlab_sim::internal::lab::protocol::{
    ClientFault, Finding, MarkerKind, TestFault, TestHistory,
};

use super::{findings, text};
use crate::ui::widgets::Tone;

/// The least distance between two events.
const STEP: f64 = 4.0;
const CHAR_WIDTH: f64 = 6.3;
const PADDING: f64 = 14.0;
const TICK_DISTANCE: f64 = 140.0;
/// The lane of the cluster's faults.
const CLUSTER: usize = 0;

#[derive(Debug, Default)]
pub(super) struct Lanes {
    /// The cluster's lane, and then the clients' in the order of their first events.
    pub(super) lanes: Vec<Lane>,
    /// The lane of each request, and its index among that lane's items.
    requests: Vec<(usize, usize)>,
    /// The times that label the axis.
    pub(super) ticks: Vec<(f64, Instant)>,
    pub(super) width: f64,
}

#[derive(Debug, Default)]
pub(super) struct Lane {
    pub(super) name: String,
    /// From left to right. They never overlap.
    pub(super) items: Vec<Item>,
    /// Where the client had requests in flight.
    pub(super) busy: Vec<Span>,
    /// Where it was cut off, delayed or down.
    pub(super) impaired: Vec<Span>,
    in_flight: u32,
    is_down: bool,
    has_bad_connection: bool,
}

/// A start, and an end unless it lasts.
pub(super) type Span = (f64, Option<f64>);

/// The label of a request or a fault, which begins where that did.
#[derive(Debug)]
pub(super) struct Item {
    pub(super) x: f64,
    pub(super) width: f64,
    pub(super) label: String,
    pub(super) tone: Tone,
    /// The number of a request, or `None` for a fault.
    pub(super) request: Option<u32>,
    pub(super) at: Instant,
    /// Where a request ended.
    pub(super) end: Option<f64>,
}

enum Event<'a> {
    Sent(u32),
    Ended(u32),
    Fault(&'a TestFault),
}

impl Lanes {
    pub(super) fn new(history: &TestHistory, findings: &[Finding]) -> Self {
        let mut layout = Self::default();
        layout.lanes.push(Lane::named("Cluster"));
        let mut indices = BTreeMap::new();
        let mut x = STEP;
        for (at, event) in events(history) {
            let client = match event {
                Event::Sent(number) | Event::Ended(number) => {
                    Some(&history.operation(number).client)
                }
                Event::Fault(fault) => fault.client.as_ref().map(|(client, _)| client),
            };
            let index = client.map_or(CLUSTER, |name| {
                *indices.entry(name).or_insert_with(|| {
                    layout.lanes.push(Lane::named(name));
                    layout.lanes.len() - 1
                })
            });
            let lane = &mut layout.lanes[index];
            x = match event {
                Event::Sent(number) => {
                    let request = history.operation(number);
                    let (label, tone) = match findings::mark(findings, number) {
                        Some(mark) => (format!("! {}", text::label(request)), findings::tone(mark)),
                        None => (text::label(request), Tone::Neutral),
                    };
                    layout.requests.push((index, lane.items.len()));
                    lane.send(x, Item::new(label, tone, Some(number), at))
                }
                Event::Ended(number) => lane.end(x, layout.requests[number as usize - 1].1),
                Event::Fault(fault) => lane.inject(x, fault),
            };
            let is_due = (layout.ticks.last()).is_none_or(|tick| x >= tick.0 + TICK_DISTANCE);
            if is_due && !matches!(event, Event::Ended(_)) {
                layout.ticks.push((x, at));
            }
            x += STEP;
        }
        let ends = layout.lanes.iter().map(Lane::right);
        layout.width = ends.fold(x, f64::max);
        layout
    }

    /// Returns the index of a request's lane, and its item.
    pub(super) fn request(&self, number: u32) -> (usize, &Item) {
        let (lane, index) = self.requests[number as usize - 1];
        (lane, &self.lanes[lane].items[index])
    }
}

impl Lane {
    fn named(name: &str) -> Self {
        Self {
            name: name.to_owned(),
            ..Self::default()
        }
    }

    /// Returns the items that are at least partly between `left` and `right`.
    pub(super) fn items_between(&self, left: f64, right: f64) -> &[Item] {
        let start = self.items.partition_point(|it| it.x + it.width < left);
        let rest = &self.items[start..];
        &rest[..rest.partition_point(|it| it.x <= right)]
    }

    fn right(&self) -> f64 {
        self.items.last().map_or(0.0, |it| it.x + it.width + STEP)
    }

    /// Places an item at `x` or beyond. Like the methods below, returns where its event is.
    fn place(&mut self, x: f64, item: Item) -> f64 {
        let x = x.max(self.right());
        self.items.push(Item { x, ..item });
        x
    }

    fn send(&mut self, x: f64, item: Item) -> f64 {
        let x = self.place(x, item);
        self.in_flight += 1;
        self.is_down = false;
        self.update_spans(x)
    }

    fn end(&mut self, x: f64, index: usize) -> f64 {
        let item = &mut self.items[index];
        let x = *item.end.insert(x.max(item.x + item.width));
        self.in_flight -= 1;
        self.update_spans(x)
    }

    fn inject(&mut self, x: f64, TestFault { marker, client, .. }: &TestFault) -> f64 {
        let tone = match marker.kind {
            MarkerKind::Fault => Tone::Bad,
            MarkerKind::Recovery => Tone::Good,
            _ => Tone::Neutral,
        };
        let x = self.place(x, Item::new(marker.label.clone(), tone, None, marker.at));
        match client {
            Some((_, ClientFault::Crash { .. })) => self.is_down = true,
            Some(_) => self.has_bad_connection = marker.kind == MarkerKind::Fault,
            None => {}
        }
        self.update_spans(x)
    }

    fn update_spans(&mut self, x: f64) -> f64 {
        let is_impaired = self.is_down || self.has_bad_connection;
        for (spans, is_on) in [
            (&mut self.busy, self.in_flight > 0),
            (&mut self.impaired, is_impaired),
        ] {
            match spans.last_mut() {
                Some((_, end @ None)) => *end = (!is_on).then_some(x),
                _ => spans.extend(is_on.then_some((x, None))),
            }
        }
        x
    }
}

impl Item {
    fn new(label: String, tone: Tone, request: Option<u32>, at: Instant) -> Self {
        // Beyond the alphabets and the punctuation, most characters are twice as wide.
        let columns = label
            .chars()
            .map(|it| if it > '\u{2e7f}' { 2.0 } else { 1.0 });
        Self {
            x: 0.0,
            width: PADDING + CHAR_WIDTH * columns.sum::<f64>(),
            label,
            tone,
            request,
            at,
            end: None,
        }
    }
}

/// Returns the events in order. Within an instant, a test acts after it has had its responses.
fn events(history: &TestHistory) -> Vec<(Instant, Event<'_>)> {
    let mut events = Vec::new();
    for request in &history.operations {
        let (number, order) = (request.number, 2 * u64::from(request.number));
        events.push((request.sent, order, Event::Sent(number)));
        if let Some(ended) = request.ended {
            let order = if ended == request.sent { order } else { 0 };
            events.push((ended, order, Event::Ended(number)));
        }
    }
    for fault in &history.faults {
        events.push((
            fault.marker.at,
            2 * u64::from(fault.after) + 1,
            Event::Fault(fault),
        ));
    }
    events.sort_by_key(|&(at, order, _)| (at, order));
    events
        .into_iter()
        .map(|(at, _, event)| (at, event))
        .collect()
}

#[cfg(test)]
mod tests;
