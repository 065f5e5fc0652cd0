//! Renders the comparison as log-log SVG plots with one line per placement.

use std::ops::Range;
use std::path::Path;

use plotters::prelude::*;

use super::contender::Contender;
use super::{Comparison, Row, SIZES};
use crate::time::median;

/// Output directory, relative to the page.
pub(super) const FOLDER: &str = "comparison";

const WIDTH: u32 = 800;
const HEIGHT: u32 = 460;
/// Width of the legend on the right, in pixels.
const LEGEND: u32 = 190;
const FONT: (&str, i32) = ("sans-serif", 14);
/// A colour-blind-safe palette (Okabe, Ito 2008), plus grey.
const COLOURS: [RGBColor; 8] = [
    RGBColor(0, 114, 178),
    RGBColor(213, 94, 0),
    RGBColor(0, 158, 115),
    RGBColor(204, 121, 167),
    RGBColor(86, 180, 233),
    RGBColor(230, 159, 0),
    BLACK,
    RGBColor(130, 130, 130),
];

/// The definition of one plot.
pub(super) struct Plot {
    /// The file name without its extension.
    pub(super) name: &'static str,
    pub(super) title: &'static str,
    unit: &'static str,
    selection: Selection,
    value: fn(&Row) -> f64,
}

/// Selects the placements to draw. Zeros are omitted because the axis is logarithmic.
enum Selection {
    /// General-purpose algorithms only. Other systems appear in the tables.
    GeneralPurpose,
    /// Every placement with a nonzero value.
    All,
}

/// All plots, in page order.
pub(super) const PLOTS: [Plot; 7] = [
    Plot {
        name: "balance",
        title: "Balance: peak load above the mean",
        unit: "keys above the mean, %",
        selection: Selection::GeneralPurpose,
        value: |row| (row.exact.balance.max - 1.0) * 100.0,
    },
    Plot {
        name: "resize-balance",
        title: "Balance after membership changes",
        unit: "keys above the mean, %",
        selection: Selection::GeneralPurpose,
        value: |row| (row.exact.resized.max - 1.0) * 100.0,
    },
    Plot {
        name: "monotonicity",
        title: "Excess keys moved when 10% of nodes leave",
        unit: "keys, % of all",
        selection: Selection::All,
        value: |row| row.exact.leaving[0] * 100.0,
    },
    Plot {
        name: "memory",
        title: "Memory, including node names",
        unit: "bytes per node",
        selection: Selection::GeneralPurpose,
        value: |row| row.exact.bytes as f64 / row.exact.nodes as f64,
    },
    Plot {
        name: "lookup",
        title: "Lookup time",
        unit: "ns per key",
        selection: Selection::GeneralPurpose,
        value: |row| median(&row.timed.lookup),
    },
    Plot {
        name: "build",
        title: "Time to build",
        unit: "microseconds",
        selection: Selection::GeneralPurpose,
        value: |row| median(&row.timed.build) / 1_000.0,
    },
    Plot {
        name: "resize",
        title: "Time to add or remove a node",
        unit: "microseconds",
        selection: Selection::GeneralPurpose,
        value: |row| median(&row.timed.resize) / 1_000.0,
    },
];

/// A series name and its `(index into SIZES, value)` points.
type Line = (&'static str, Vec<(usize, f64)>);

/// Writes every plot to `folder`.
pub(super) fn write(comparison: &Comparison, folder: &Path) -> Result<(), String> {
    PLOTS.iter().try_for_each(|plot| {
        let path = folder.join(format!("{}.svg", plot.name));
        std::fs::write(&path, svg(plot, comparison)?)
            .map_err(|error| format!("{}: {error}", path.display()))
    })
}

/// Renders one plot as an SVG document.
pub(super) fn svg(plot: &Plot, comparison: &Comparison) -> Result<String, String> {
    let mut text = String::new();
    let area = SVGBackend::with_string(&mut text, (WIDTH, HEIGHT)).into_drawing_area();
    let result = draw(plot, &lines(plot, comparison), &area);
    result.map_err(|error| format!("{}: {error}", plot.name))?;
    drop(area);
    Ok(text)
}

fn lines(plot: &Plot, comparison: &Comparison) -> Vec<Line> {
    let line = |contender: Contender| {
        let values = SIZES.iter().enumerate().filter_map(|(index, &nodes)| {
            let value = (plot.value)(comparison.row(contender, nodes)?);
            (value > 0.0).then_some((index, value))
        });
        (contender.name(), values.collect())
    };
    let lines: Vec<Line> = match plot.selection {
        Selection::GeneralPurpose => Contender::general_purpose().map(line).collect(),
        Selection::All => Contender::all().map(line).collect(),
    };
    let has_any = |line: &Line| !line.1.is_empty();
    lines.into_iter().filter(has_any).collect()
}

type Drawing<'a> = DrawingArea<SVGBackend<'a>, plotters::coord::Shift>;
type DrawResult = Result<(), Box<dyn std::error::Error>>;

fn draw(plot: &Plot, lines: &[Line], area: &Drawing<'_>) -> DrawResult {
    area.fill(&WHITE)?;
    let (left, right) = area.split_horizontally(WIDTH - LEGEND);
    let mut chart = ChartBuilder::on(&left)
        .caption(plot.title, ("sans-serif", 19))
        .margin(12)
        .x_label_area_size(42)
        .y_label_area_size(74)
        .build_cartesian_2d(
            (SIZES[0] as f64..SIZES[SIZES.len() - 1] as f64).log_scale(),
            axis_range(lines).log_scale(),
        )?;
    chart
        .configure_mesh()
        .x_desc("nodes")
        .y_desc(plot.unit)
        .label_style(FONT)
        .axis_desc_style(FONT)
        .x_label_formatter(&axis_label)
        .y_label_formatter(&axis_label)
        .light_line_style(RGBColor(240, 240, 240))
        .bold_line_style(RGBColor(215, 215, 215))
        .draw()?;
    for (index, (_, values)) in lines.iter().enumerate() {
        // Break the line where a value is missing.
        for piece in values.chunk_by(|one, next| one.0 + 1 == next.0) {
            let points = piece
                .iter()
                .map(|&(size, value)| (SIZES[size] as f64, value));
            let line = LineSeries::new(points, style(index));
            chart.draw_series(line.point_size(if index < COLOURS.len() { 3 } else { 5 }))?;
        }
    }
    for (index, (name, _)) in lines.iter().enumerate() {
        let y = 52 + 24 * index as i32;
        right.draw(&PathElement::new([(4, y), (30, y)], style(index)))?;
        right.draw(&Text::new(*name, (38, y - 7), FONT))?;
    }
    area.present()?;
    Ok(())
}

/// Returns the style of a series. Once the palette runs out, colours repeat with thinner lines.
fn style(index: usize) -> ShapeStyle {
    ShapeStyle {
        color: COLOURS[index % COLOURS.len()].to_rgba(),
        filled: index < COLOURS.len(),
        stroke_width: if index < COLOURS.len() { 2 } else { 1 },
    }
}

/// Returns the smallest range between powers of ten that contains all values.
fn axis_range(lines: &[Line]) -> Range<f64> {
    let values = || lines.iter().flat_map(|line| &line.1).map(|value| value.1);
    let min = values().fold(f64::INFINITY, f64::min).log10().floor();
    let max = values().fold(0.0, f64::max).log10().ceil();
    if min < max {
        10_f64.powf(min)..10_f64.powf(max)
    } else {
        0.1..10.0
    }
}

/// Formats an axis label such as 0.01, 1 or 10,000.
fn axis_label(value: &f64) -> String {
    if *value < 1.0 {
        format!("{value}")
    } else {
        super::page::thousands(value.round() as u64)
    }
}
