//! Small charts of the run's metrics over simulated time.

use std::rc::Rc;
use std::time::Duration;

use ringlab_core::internal::sorted::SortedSet;
use ringlab_core::ring::NodeId;
use ringlab_core::time::Instant;
use ringlab_sim::internal::lab::protocol::{self, MarkerKind, Sample};
use yew::prelude::*;

use crate::charts::{Axis, Colour, LineChart, Marker, Series, Unit};
use crate::engine::state::Section;
use crate::request::diagram::name_of;
use crate::ui::tags::tag;

/// The time axis grows in steps of this many seconds, so that it does not creep.
const AXIS_STEP: f64 = 10.0;
/// The highest latency, in seconds, that is drawn on a linear axis.
const LINEAR_LATENCY_MAX: f64 = 0.1;

/// The relative change below which a line counts as flat.
const VARIATION_MIN: f64 = 0.05;

/// A line's name, the word for it beside the chart's title, its colour and its value.
type Line = (&'static str, &'static str, Colour, fn(&Sample) -> f64);

struct Metric {
    title: &'static str,
    unit: Unit,
    shown: Shown,
    lines: &'static [Line],
}

/// When a chart is shown. A flat one would say nothing.
#[derive(Clone, Copy)]
enum Shown {
    Always,
    IfVarying,
    IfNonzero,
}

impl Shown {
    fn applies(self, series: &[Series]) -> bool {
        series.iter().any(|line| {
            let values = || line.points.iter().map(|point| point.1);
            let (low, high) = (
                values().fold(f64::MAX, f64::min),
                values().fold(0.0, f64::max),
            );
            match self {
                Self::Always => true,
                Self::IfVarying => low < high * (1.0 - VARIATION_MIN),
                Self::IfNonzero => high > 0.0,
            }
        })
    }
}

const KEYS: Metric = Metric {
    title: "Copies per node",
    unit: Unit::Count,
    shown: Shown::IfVarying,
    lines: &[("Mean", "mean", Colour::Accent, |sample| sample.keys_mean)],
};

const OTHERS: [Metric; 5] = [
    Metric {
        title: "Requests/s",
        unit: Unit::Count,
        shown: Shown::IfVarying,
        lines: &[("Succeeded", "succeeded", Colour::Good, |sample| {
            rate(sample.ok, sample)
        })],
    },
    Metric {
        title: "Errors/s",
        unit: Unit::Count,
        shown: Shown::IfNonzero,
        lines: &[
            ("Failed", "failed", Colour::Bad, |sample| {
                rate(sample.errors, sample)
            }),
            ("Stale reads", "stale", Colour::Warn, |sample| {
                rate(sample.stale_reads, sample)
            }),
            ("Missing reads", "missing", Colour::Series(3), |sample| {
                rate(sample.missing_reads, sample)
            }),
        ],
    },
    Metric {
        title: "Latency",
        unit: Unit::Seconds,
        shown: Shown::Always,
        lines: &[
            ("p50 latency", "median", Colour::Accent, |sample| {
                latency(sample.p50)
            }),
            ("p99 latency", "p99", Colour::Series(1), |sample| {
                latency(sample.p99)
            }),
        ],
    },
    Metric {
        title: "Hints",
        unit: Unit::Count,
        shown: Shown::IfNonzero,
        lines: &[("Held", "held", Colour::Warn, |sample| sample.hints as f64)],
    },
    Metric {
        title: "Transferred/s",
        unit: Unit::Bytes,
        shown: Shown::IfNonzero,
        lines: &[
            ("Membership changes", "moves", Colour::Accent, |sample| {
                rate(sample.bytes_moved, sample)
            }),
            ("Hints and repair", "repairs", Colour::Warn, |sample| {
                rate(sample.bytes_repaired, sample)
            }),
        ],
    },
];

fn rate(amount: u64, sample: &Sample) -> f64 {
    amount as f64 / sample.length.as_secs_f64()
}

fn latency(duration: Option<Duration>) -> f64 {
    duration.map_or(f64::NAN, |duration| duration.as_secs_f64())
}

fn seconds(at: Instant) -> f64 {
    at.since(Instant::ZERO).as_secs_f64()
}

fn end_of(sample: &Sample) -> f64 {
    seconds(sample.start) + sample.length.as_secs_f64()
}

#[derive(PartialEq, Properties)]
pub(crate) struct Props {
    pub series: Section<protocol::Series>,
    /// Another branch, which is drawn dashed.
    pub overlay: Section<protocol::Series>,
    pub names: Rc<Vec<(NodeId, String)>>,
    /// The current time, if it is in the past.
    pub cursor: Option<Instant>,
    pub on_seek: Callback<Instant>,
}

#[component]
pub(crate) fn TimeCharts(props: &Props) -> Html {
    let [samples, overlay] = [&props.series, &props.overlay]
        .map(|series| series.get().map_or(&[][..], |series| &series.samples));
    let markers: Vec<_> = props
        .series
        .get()
        .iter()
        .flat_map(|series| &series.markers)
        .map(marker)
        .collect();
    let end = samples
        .last()
        .into_iter()
        .chain(overlay.last())
        .map(end_of)
        .fold(0.0, f64::max);
    let x = Axis::new("", Unit::Seconds)
        .min(0.0)
        .max(((end / AXIS_STEP).floor() + 1.0) * AXIS_STEP);
    let cursor = props.cursor.map(seconds);
    let crosshair = use_state_eq(|| None);
    let on_read = use_callback(crosshair.setter(), |at, crosshair| crosshair.set(at));
    let pointed = crosshair.and_then(|at| samples.iter().rfind(|sample| end_of(sample) <= at));
    let on_pick = props
        .on_seek
        .reform(|seconds: f64| Instant((seconds * 1e6).round() as u64));
    let chart = |metric: &Metric, mut series: Vec<Series>| {
        let is_keys = metric.title == KEYS.title;
        let other = props
            .overlay
            .get()
            .map(|it| format!("branch {}", it.branch));
        if let Some(other) = &other {
            let dashed = |line: Series| Series {
                name: format!("{} ({other})", line.name),
                // Among the nodes' lines, any other colour would be taken for a node's.
                colour: if is_keys { Colour::Muted } else { line.colour },
                dashed: true,
                ..line
            };
            series.extend(lines(metric, overlay).into_iter().map(dashed));
        }
        if !metric.shown.applies(&series) {
            return None;
        }
        // On a linear axis, one timeout would flatten all other latencies.
        let log = metric.unit == Unit::Seconds
            && series
                .iter()
                .flat_map(|line| &line.points)
                .any(|point| point.1 > LINEAR_LATENCY_MAX);
        let y = Axis {
            log,
            // From zero, the nodes' lines would lie on top of each other.
            min: is_keys.then(|| floor_of(&series)),
            ..Axis::new("", metric.unit)
        };
        let readout = Some(readout(metric, pointed));
        let dashed = other.map(|it| format!("{}{it}", if is_keys { "mean of " } else { "" }));
        Some(
            html! { <LineChart key={metric.title} title={metric.title} {series} x={x.clone()} {y} markers={markers.clone()} {cursor} crosshair={*crosshair} on_read={on_read.clone()} on_pick={on_pick.clone()} height={108.0} {readout} {dashed} /> },
        )
    };
    let copies = chart(&KEYS, keys_per_node(samples, &props.names));
    let others = OTHERS
        .iter()
        .map(|metric| chart(metric, lines(metric, samples)));
    let charts: Vec<Html> = copies.into_iter().chain(others.flatten()).collect();
    let is_alone = charts.len() == 1;
    html! {
        <div class="time-charts">
            <>{ for charts }</>
            if is_alone {
                <p class="muted time-charts-note">{ "Copies, requests, errors, hints and transfers each get a chart once they change." }</p>
            }
        </div>
    }
}

/// Names a chart's lines, and gives their values in the sample that is `pointed` at. The present values
/// are beside the headline.
fn readout(metric: &Metric, pointed: Option<&Sample>) -> Html {
    let entries = metric.lines.iter().map(|&(name, word, colour, value)| {
        let text = match pointed {
            Some(sample) => format!("{word} {}", metric.unit.format(value(sample))),
            // The title says what a single line is.
            None if metric.lines.len() == 1 => String::new(),
            None => word.to_owned(),
        };
        html! { <span title={name} style={format!("border-color: {}", colour.css())}>{ text }</span> }
    });
    html! { <span class="time-readout">{ for entries }</span> }
}

/// Returns a value a little below every line and band.
fn floor_of(series: &[Series]) -> f64 {
    let values = series.iter().flat_map(|line| {
        let lows = line.band.iter().map(|point| point.1);
        line.points.iter().map(|point| point.1).chain(lows)
    });
    values
        .reduce(f64::min)
        .map_or(0.0, |least| (least * 0.97).floor())
}

fn marker(marker: &protocol::Marker) -> Marker {
    let colour = match marker.kind {
        MarkerKind::Fault => Colour::Bad,
        MarkerKind::Recovery => Colour::Good,
        MarkerKind::Change => Colour::Accent,
        _ => Colour::Muted,
    };
    Marker {
        x: seconds(marker.at),
        label: marker.label.clone(),
        colour,
    }
}

fn points(samples: &[Sample], value: impl Fn(&Sample) -> f64) -> Vec<(f64, f64)> {
    samples
        .iter()
        .map(|sample| (end_of(sample), value(sample)))
        .collect()
}

fn lines(metric: &Metric, samples: &[Sample]) -> Vec<Series> {
    metric
        .lines
        .iter()
        .map(|&(name, _, colour, value)| Series::new(name, colour, points(samples, value)))
        .collect()
}

/// Returns a line per node, or the mean and the range if the cluster has been too large for that.
fn keys_per_node(samples: &[Sample], names: &[(NodeId, String)]) -> Vec<Series> {
    if samples.iter().any(|sample| sample.keys.is_empty()) {
        let mut mean = lines(&KEYS, samples);
        mean[0].band = samples
            .iter()
            .map(|sample| {
                (
                    end_of(sample),
                    sample.keys_min as f64,
                    sample.keys_max as f64,
                )
            })
            .collect();
        return mean;
    }
    let nodes: SortedSet<_> = samples
        .iter()
        .flat_map(|sample| &sample.keys)
        .map(|&(node, _)| node)
        .collect();
    let line = |node| {
        let held = |sample: &Sample| {
            sample
                .keys
                .iter()
                .find(|entry| entry.0 == node)
                .map_or(f64::NAN, |entry| entry.1 as f64)
        };
        // After a rewind, the samples go on to nodes that have no name yet. Ids only grow.
        let is_later = names.iter().all(|known| known.0 < node);
        let name = if is_later {
            "a later node".to_owned()
        } else {
            name_of(names, node)
        };
        Series {
            tag: (!is_later).then(|| tag(&name)),
            ..Series::new(name, Colour::Node(node), points(samples, held))
        }
    };
    nodes.into_iter().map(line).collect()
}
