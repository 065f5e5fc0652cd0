//! A line chart with bands, event markers and a cursor.

use ringlab_core::internal::sorted;
use yew::{AttrValue, Callback, Html, Properties, component, html};

use super::figure::{Entry, Figure, Stops, use_width};
use super::geometry::{Path, circle, polyline};
use super::labels::{label, shorten, spread, width_of};
use super::scale::Scale;
use super::{Axis, Colour};

/// One line.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Series {
    /// The name in the legend.
    pub name: String,
    /// The colour of the line and its band.
    pub colour: Colour,
    /// The points, by ascending x. A y that is NaN leaves a gap.
    pub points: Vec<(f64, f64)>,
    /// A shaded area, as x, low and high.
    pub band: Vec<(f64, f64, f64)>,
    /// Whether the line is dashed.
    pub dashed: bool,
    /// A character or two to write at the end of the line.
    pub tag: Option<String>,
}

impl Series {
    /// Creates a solid line without a band.
    pub fn new(name: impl Into<String>, colour: Colour, points: Vec<(f64, f64)>) -> Self {
        Self {
            name: name.into(),
            colour,
            points,
            ..Self::default()
        }
    }

    fn entry(&self, text: String) -> Entry {
        Entry::new(if self.dashed { "╍" } else { "━" }, self.colour, text)
    }

    /// Describes the point at `x`, if there is one.
    fn describe(&self, x: f64, axis: &Axis) -> Option<String> {
        let &(_, y) = self.points.iter().find(|point| point.0 == x)?;
        let format = |value| axis.unit.format(value);
        let band = self.band.iter().find(|point| point.0 == x);
        let band = band.map(|&(_, low, high)| format!(" ({} to {})", format(low), format(high)));
        Some(format!(
            "{}: {}{}",
            self.name,
            format(y),
            band.unwrap_or_default()
        ))
    }
}

/// An event on the x axis.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Marker {
    /// The position.
    pub x: f64,
    /// What happened.
    pub label: String,
    /// The colour.
    pub colour: Colour,
}

/// Properties of [`LineChart`].
#[derive(Clone, Debug, PartialEq, Properties)]
pub struct Props {
    /// The caption.
    pub title: AttrValue,
    /// The lines.
    pub series: Vec<Series>,
    /// The horizontal axis.
    pub x: Axis,
    /// The vertical axis.
    pub y: Axis,
    /// Events, by ascending x.
    #[prop_or_default]
    pub markers: Vec<Marker>,
    /// The x value at which to draw a vertical line.
    #[prop_or_default]
    pub cursor: Option<f64>,
    /// Called with the x value of a point that the user picks.
    #[prop_or_default]
    pub on_pick: Option<Callback<f64>>,
    /// The x value that is being read in any of the charts that share an x axis.
    #[prop_or_default]
    pub crosshair: Option<f64>,
    /// Called with the x value that is being read in this chart.
    #[prop_or_default]
    pub on_read: Option<Callback<Option<f64>>>,
    /// The height of the drawing in pixels.
    #[prop_or(220.0)]
    pub height: f64,
    /// Makes the chart compact: this is shown beside the title, and the names of series and markers
    /// appear only in the tooltip.
    #[prop_or_default]
    pub readout: Option<Html>,
    /// What the dashed lines stand for, as an entry of the legend.
    #[prop_or_default]
    pub dashed: Option<String>,
    /// Whether to offer SVG and PNG files.
    #[prop_or_default]
    pub export: bool,
}

/// Draws series over a shared x axis.
#[component]
pub fn LineChart(props: &Props) -> Html {
    let (node, width) = use_width();
    let top = if props.y.label.is_empty() { 7.0 } else { 26.0 };
    let bottom = props.height - if props.x.label.is_empty() { 18.0 } else { 36.0 };
    let has_tags = props.series.iter().any(|series| series.tag.is_some());
    let right = width - if has_tags { 28.0 } else { 16.0 };
    let points = || props.series.iter().flat_map(|series| &series.points);
    let bands = props
        .series
        .iter()
        .flat_map(|series| &series.band)
        .flat_map(|&(_, low, high)| [low, high]);
    let y = Scale::new(
        &props.y,
        points().map(|point| point.1).chain(bands).chain([0.0]),
        (bottom, top),
    )
    .with_headroom(&props.y);
    let (left, y_axis) = y.draw_vertical(right);
    let x = Scale::new(&props.x, points().map(|point| point.0), (left, right));
    let named = props
        .series
        .iter()
        .filter(|series| props.readout.is_none() && !series.name.is_empty());
    let legend: Vec<_> = named
        .map(|series| series.entry(series.name.clone()))
        .chain(
            props
                .dashed
                .iter()
                .map(|text| Entry::new("╍", Colour::Muted, text)),
        )
        .collect();
    html! {
        <Figure
            {node} title={&props.title} summary={summary(props)} size={(width, props.height)} export={props.export}
            {legend} stops={stops(props, &x, top)} aside={props.readout.clone().unwrap_or_default()}
        >
            { y_axis }
            { x.draw_horizontal(bottom) }
            { label("c-start", (0.0, 8.0), &props.y.label) }
            { label("c-middle", (left.midpoint(right), bottom + 28.0), &props.x.label) }
            <g>{ for props.series.iter().map(|series| draw_series(series, &x, &y)) }</g>
            <g>{ draw_tags(props, &x, &y) }</g>
            <g>{ draw_markers(props, &x, top, bottom) }</g>
            if let Some(cursor) = props.cursor.filter(|&cursor| x.contains(cursor)) {
                { polyline("c-cursor", [(x.map(cursor), top), (x.map(cursor), bottom)]) }
            }
        </Figure>
    }
}

fn summary(props: &Props) -> String {
    let last = props
        .series
        .iter()
        .filter_map(|series| series.describe(series.points.last()?.0, &props.y));
    format!(
        "Line chart. Last values: {}",
        last.collect::<Vec<_>>().join(", ")
    )
}

fn draw_series(series: &Series, x: &Scale, y: &Scale) -> Html {
    let project = |&(at, value): &(f64, f64)| (x.map(at), y.map(value));
    let lows = series.band.iter().map(|&(at, low, _)| project(&(at, low)));
    let highs = series
        .band
        .iter()
        .rev()
        .map(|&(at, _, high)| project(&(at, high)));
    let (mut line, mut lone_points) = (Path::default(), Vec::new());
    for run in series.points.split(|point| !point.1.is_finite()) {
        match run {
            [point] => lone_points.push(circle("c-fill", project(point), 1.5)),
            _ => line.line(run.iter().map(project)),
        }
    }
    html! {
        <g style={series.colour.style()} data-series={series.name.clone()}>
            { polyline("c-faded", lows.chain(highs)) }
            { line.draw(if series.dashed { "c-line c-dashed" } else { "c-line" }) }
            { for lone_points }
        </g>
    }
}

/// Writes each line's tag at its end. If they do not all fit, only the highest and the lowest do.
fn draw_tags(props: &Props, x: &Scale, y: &Scale) -> Html {
    const GAP: f64 = 11.0;
    let ends = props.series.iter().filter_map(|series| {
        let &(at, value) = series.points.last().filter(|point| point.1.is_finite())?;
        Some((series, series.tag.as_ref()?, (x.map(at), y.map(value))))
    });
    let mut ends: Vec<_> = ends.collect();
    sorted::sort_by(&mut ends, |(.., one), (.., other)| {
        one.1.total_cmp(&other.1)
    });
    let (bottom, top) = y.pixels;
    if ends.len() as f64 * GAP > bottom - top + GAP {
        ends.drain(1..ends.len() - 1);
    }
    let mut rows: Vec<_> = ends.iter().map(|(.., end)| end.1).collect();
    spread(&mut rows, GAP, (top, bottom));
    let tags = ends.into_iter().zip(rows).map(|((series, tag, end), row)| {
        html! {
            <g style={series.colour.style()}>
                { polyline("c-leader", [(end.0 + 2.0, end.1), (end.0 + 7.0, row)]) }
                { label("c-strong", (end.0 + 8.0, row - 0.5), tag) }
            </g>
        }
    });
    tags.collect()
}

fn draw_markers(props: &Props, x: &Scale, top: f64, bottom: f64) -> Html {
    let mut free_from = 0.0;
    let markers = props.markers.iter().filter(|marker| x.contains(marker.x)).map(|marker| {
        let at = x.map(marker.x);
        let text = shorten(&marker.label, (x.pixels.1 - x.pixels.0) / 2.0);
        let room = width_of(&text) + 6.0;
        let start = if at + room > x.pixels.1 { at - room } else { at + 6.0 };
        let is_labelled = props.readout.is_none() && start >= free_from;
        if is_labelled {
            free_from = start + room;
        }
        html! {
            <g style={marker.colour.style()} data-marker={marker.label.clone()}>
                { polyline("c-marker", [(at, top), (at, bottom)]) }
                { polyline("c-fill", [(at - 3.5, top - 5.0), (at + 3.5, top - 5.0), (at, top + 1.0)]) }
                if is_labelled { { label("c-strong c-halo", (start, top + 4.0), &text) } }
            </g>
        }
    });
    markers.collect()
}

fn stops(props: &Props, scale: &Scale, top: f64) -> Stops {
    let mut xs: Vec<f64> = props
        .series
        .iter()
        .flat_map(|series| &series.points)
        .map(|point| point.0)
        .collect();
    sorted::sort_by(&mut xs, f64::total_cmp);
    xs.dedup();
    let points = xs.iter().map(|&x| (scale.map(x), top)).collect();
    let on_pick = props.on_pick.as_ref().map(|on_pick| {
        let xs = xs.clone();
        on_pick.reform(move |index: usize| xs[index])
    });
    let on_read = props.on_read.as_ref().map(|on_read| {
        let xs = xs.clone();
        on_read.reform(move |index: Option<usize>| Some(xs[index?]))
    });
    let shared = xs.iter().position(|&x| Some(x) == props.crosshair);
    let props = props.clone();
    let describe = Some(Callback::from(move |index| tooltip(&props, &xs, index)));
    Stops {
        points,
        describe,
        on_pick,
        has_rule: true,
        shared,
        on_read,
    }
}

fn tooltip(props: &Props, xs: &[f64], index: usize) -> Html {
    const MARKERS_MAX: usize = 4;
    let x = xs[index];
    let values = props
        .series
        .iter()
        .filter_map(|series| Some(series.entry(series.describe(x, &props.y)?)));
    // Where stops are closer together than a pointer can aim, look further for markers.
    let reach = 1 + xs.len() / 50;
    let nearby =
        xs[index.saturating_sub(reach)]..=xs.get(index + reach).copied().unwrap_or(f64::MAX);
    let markers = props
        .markers
        .iter()
        .filter(|marker| nearby.contains(&marker.x))
        .take(MARKERS_MAX);
    let markers = markers.map(|marker| Entry::new("▼", marker.colour, &marker.label));
    html! {
        <>
            <strong>{ format!("{} {}", props.x.label, props.x.unit.format(x)) }</strong>
            <ul>{ for values.chain(markers).map(|entry| entry.draw()) }</ul>
        </>
    }
}
