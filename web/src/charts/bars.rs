//! A bar chart: labelled rows for a few items, and columns sorted by value for many.

use ringlab_core::internal::sorted;
use yew::{AttrValue, Callback, Html, Properties, component, html};

use super::figure::{Entry, Figure, Stops, use_width};
use super::geometry::{Path, Point, polyline, rect};
use super::labels::{label, shorten, widest};
use super::scale::Scale;
use super::{Axis, Colour, Unit};

const ROWS_MAX: usize = 24;

/// One item of a bar chart.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Bar {
    /// The label.
    pub name: String,
    /// The colour. Columns keep only `Warn` and `Bad`, since hundreds of hues would be noise.
    pub colour: Colour,
    /// The value.
    pub value: f64,
    /// The value before a change.
    pub before: Option<f64>,
    /// The value that the item would ideally have.
    pub fair: Option<f64>,
}

impl Bar {
    /// Creates a bar with no earlier or ideal value.
    pub fn new(name: impl Into<String>, colour: Colour, value: f64) -> Self {
        Self {
            name: name.into(),
            colour,
            value,
            ..Self::default()
        }
    }

    fn value_text(&self, unit: Unit) -> String {
        match self.before.filter(|&before| before != self.value) {
            Some(before) => format!("{} → {}", unit.format(before), unit.format(self.value)),
            None => unit.format(self.value),
        }
    }
}

/// Properties of [`BarChart`].
#[derive(Clone, Debug, PartialEq, Properties)]
pub struct Props {
    /// The caption.
    pub title: AttrValue,
    /// The items.
    pub bars: Vec<Bar>,
    /// The unit of the values.
    #[prop_or_default]
    pub unit: Unit,
    /// The name of [`Bar::fair`] in the legend.
    #[prop_or(AttrValue::Static("Fair share"))]
    pub fair_label: AttrValue,
    /// The index of the highlighted bar.
    #[prop_or_default]
    pub selected: Option<usize>,
    /// Called with the index of a bar that the user picks.
    #[prop_or_default]
    pub on_select: Option<Callback<usize>>,
    /// The preferred height in pixels.
    #[prop_or_default]
    pub height: Option<f64>,
    /// Whether to offer SVG and PNG files.
    #[prop_or_default]
    pub export: bool,
}

struct Drawing {
    shapes: Html,
    height: f64,
    /// The indices of the bars in the order drawn, and their tooltips' positions.
    stops: Vec<(usize, Point)>,
    summary: String,
}

/// Draws a value per item, with its earlier and its ideal value.
#[component]
pub fn BarChart(props: &Props) -> Html {
    let (node, width) = use_width();
    let has_columns = props.bars.len() > ROWS_MAX;
    let drawing = if has_columns {
        columns(props, width)
    } else {
        rows(props, width)
    };
    let mut legend = Vec::new();
    if props.bars.iter().any(|bar| bar.before.is_some()) {
        legend.push(Entry::new("━", Colour::Muted, "Before"));
    }
    if props.bars.iter().any(|bar| bar.fair.is_some()) {
        legend.push(Entry::new(
            if has_columns { "╍" } else { "┃" },
            Colour::Muted,
            &*props.fair_label,
        ));
    }
    let (order, points): (Vec<_>, Vec<_>) = drawing.stops.into_iter().unzip();
    let on_pick = props.on_select.as_ref().map(|on_select| {
        let order = order.clone();
        on_select.reform(move |stop: usize| order[stop])
    });
    let chart = props.clone();
    let describe = Some(Callback::from(move |stop: usize| {
        tooltip(&chart, &chart.bars[order[stop]])
    }));
    let stops = Stops {
        points,
        describe,
        on_pick,
        has_rule: has_columns,
        ..Stops::default()
    };
    html! {
        <Figure {node} title={&props.title} summary={drawing.summary} size={(width, drawing.height)} export={props.export} {legend} {stops}>
            { drawing.shapes }
        </Figure>
    }
}

fn tooltip(props: &Props, bar: &Bar) -> Html {
    html! {
        <>
            <strong>{ &bar.name }</strong>
            <p>{ bar.value_text(props.unit) }</p>
            if let Some(fair) = bar.fair {
                <p>{ format!("{}: {}", props.fair_label, props.unit.format(fair)) }</p>
            }
        </>
    }
}

fn scale(props: &Props, pixels: (f64, f64)) -> Scale {
    let values = props
        .bars
        .iter()
        .flat_map(|bar| [Some(bar.value), bar.before, bar.fair])
        .flatten();
    Scale::new(&Axis::new("", props.unit).min(0.0), values, pixels)
}

fn rows(props: &Props, width: f64) -> Drawing {
    let bars = &props.bars;
    let pitch = props.height.map_or(26.0, |height| {
        (height / bars.len().max(1) as f64)
            .clamp(18.0, 44.0)
            .floor()
    });
    let values: Vec<_> = bars.iter().map(|bar| bar.value_text(props.unit)).collect();
    let name_room = widest(bars.iter().map(|bar| &bar.name)).min(width * 0.55);
    let left = name_room + 12.0;
    let x = scale(
        props,
        (left, (width - widest(&values) - 16.0).max(left + 20.0)),
    );
    let middle = |index: usize| (index as f64 + 0.5) * pitch;
    let half = (pitch / 4.0).floor();
    let shapes = bars.iter().enumerate().map(|(index, bar)| {
        let y = middle(index);
        html! {
            <g style={bar.colour.style()} data-bar={bar.name.clone()}>
                if props.selected == Some(index) { { rect("c-selected", (0.0, y - pitch / 2.0), width, pitch) } }
                { label("c-strong", (2.0, y), &shorten(&bar.name, name_room)) }
                { rect("c-fill", (left, y - half), x.map(bar.value) - left, 2.0 * half) }
                if let Some(before) = bar.before { { rect("c-before", (left, y + half + 1.0), x.map(before) - left, 3.0) } }
                if let Some(fair) = bar.fair { { polyline("c-cursor", [(x.map(fair), y - half - 3.0), (x.map(fair), y + half + 4.0)]) } }
                { label("c-strong c-end", (width - 2.0, y), &values[index]) }
            </g>
        }
    });
    let listed: Vec<_> = bars
        .iter()
        .zip(&values)
        .map(|(bar, value)| format!("{}: {value}", bar.name))
        .collect();
    Drawing {
        shapes: shapes.collect(),
        height: pitch * bars.len() as f64,
        stops: (0..bars.len())
            .map(|index| (index, (width / 2.0, middle(index))))
            .collect(),
        summary: format!("Bar chart. {}", listed.join(", ")),
    }
}

fn columns(props: &Props, width: f64) -> Drawing {
    let (bars, height) = (&props.bars, props.height.unwrap_or(240.0));
    let mut order: Vec<_> = (0..bars.len()).collect();
    sorted::sort_by(&mut order, |&one, &other| {
        bars[other].value.total_cmp(&bars[one].value)
    });
    let (top, bottom) = (10.0, height - 36.0);
    let y = scale(props, (bottom, top));
    let (left, axis) = y.draw_vertical(width);
    let pitch = (width - left) / bars.len() as f64;
    let thickness = if pitch > 4.0 { pitch - 1.5 } else { pitch };
    let [mut plain, mut before, mut fair] = [(); 3].map(|()| Path::default());
    let (mut marked, mut stops, mut fair_points) = (Vec::new(), Vec::new(), Vec::new());
    for (rank, &index) in order.iter().enumerate() {
        let (bar, x) = (&bars[index], left + rank as f64 * pitch);
        let corner = (x, y.map(bar.value));
        plain.rect(corner, (x + thickness, bottom));
        if props.selected == Some(index) || matches!(bar.colour, Colour::Bad | Colour::Warn) {
            let column = rect("c-fill", corner, thickness.max(2.5), bottom - corner.1);
            marked.push(html! { <g style={bar.colour.style()}>{ column }</g> });
        }
        if let Some(level) = bar.before.map(|value| y.map(value)) {
            before.rect((x, level - 1.0), (x + thickness.max(1.5), level + 1.0));
        }
        fair_points.extend(
            bar.fair
                .iter()
                .flat_map(|&value| [(x, y.map(value)), (x + pitch, y.map(value))]),
        );
        stops.push((index, (x + thickness / 2.0, height / 2.0)));
    }
    for level in fair_points.chunk_by(|one, other| one.1 == other.1) {
        fair.line([level[0], level[level.len() - 1]]);
    }
    let [highest, lowest] = [order[0], order[bars.len() - 1]].map(|index| {
        format!(
            "{}: {}",
            shorten(&bars[index].name, width / 4.0),
            props.unit.format(bars[index].value)
        )
    });
    let median = bars[order[bars.len() / 2]]
        .value
        .midpoint(bars[order[(bars.len() - 1) / 2]].value);
    let caption = format!(
        "All {}, highest first. Median {}",
        Unit::Count.format(bars.len() as f64),
        props.unit.format(median)
    );
    let shapes = html! {
        <g>
            { axis }{ plain.draw("c-columns") }{ for marked }{ before.draw("c-before") }{ fair.draw("c-cursor c-dashed") }
            { label("c-strong", (left, bottom + 11.0), &highest) }
            { label("c-strong c-end", (width, bottom + 11.0), &lowest) }
            { label("c-middle", (left.midpoint(width), bottom + 28.0), &caption) }
        </g>
    };
    Drawing {
        shapes,
        height,
        stops,
        summary: format!("Bar chart. {caption}. Highest {highest}. Lowest {lowest}."),
    }
}
