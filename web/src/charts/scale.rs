//! Units, scales and axes. `plotters` maps the values and chooses the ticks.

use std::time::Duration;

use plotters::coord::combinators::{IntoLogRange, LogCoord};
use plotters::coord::ranged1d::Ranged;
use plotters::coord::types::RangedCoordf64;
use yew::{AttrValue, Html, html};

use super::geometry::Path;
use super::labels::{label, widest};
use crate::format::numbers;

/// `plotters` maps to integers, so it is given fractions of a pixel.
const SUBPIXELS: f64 = 16.0;

/// What a number measures.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Unit {
    /// A count or a rate.
    #[default]
    Count,
    /// A size in bytes.
    Bytes,
    /// A fraction, where 1 is 100%.
    Percent,
    /// A multiple of some reference.
    Factor,
    /// A time in seconds.
    Seconds,
}

impl Unit {
    /// Formats a non-negative value. A missing value (NaN) is a dash.
    #[must_use]
    pub fn format(self, value: f64) -> String {
        match self {
            _ if !value.is_finite() => "–".to_owned(),
            Self::Count if value < 10.0 => decimal(value, 2),
            Self::Count => numbers::count(value.round() as u64),
            Self::Bytes => numbers::bytes(value.round() as u64),
            Self::Percent => numbers::percent(value),
            Self::Factor => numbers::factor(value),
            Self::Seconds => numbers::duration(Duration::from_micros((value * 1e6).round() as u64)),
        }
    }

    /// Formats a round value as briefly as possible.
    pub(super) fn tick(self, value: f64) -> String {
        match self {
            _ if value == 0.0 => "0".to_owned(),
            Self::Count if (1e3..1e4).contains(&value) => format!("{}k", decimal(value / 1e3, 3)),
            Self::Count if value >= 10.0 => numbers::short_count(value.round() as u64),
            Self::Percent => format!("{}%", decimal(value * 100.0, 3)),
            Self::Factor => format!("{}×", decimal(value, 3)),
            Self::Seconds if value >= 0.1 => format!("{}\u{202f}s", decimal(value, 3)),
            _ => self.format(value),
        }
    }
}

fn decimal(value: f64, places: usize) -> String {
    let text = format!("{value:.places$}");
    text.trim_end_matches('0').trim_end_matches('.').to_owned()
}

/// The description of an axis. Bounds that are not set follow the data.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Axis {
    /// The axis title, which may be empty.
    pub label: AttrValue,
    /// The unit of the values.
    pub unit: Unit,
    /// Whether the scale is logarithmic.
    pub log: bool,
    /// The lower bound. A linear y axis starts at zero by default.
    pub min: Option<f64>,
    /// The upper bound.
    pub max: Option<f64>,
}

impl Axis {
    /// Creates a linear axis.
    pub fn new(label: impl Into<AttrValue>, unit: Unit) -> Self {
        Self {
            label: label.into(),
            unit,
            ..Self::default()
        }
    }

    /// Makes the scale logarithmic.
    #[must_use]
    pub fn log(self) -> Self {
        Self { log: true, ..self }
    }

    /// Sets the lower bound.
    #[must_use]
    pub fn min(self, min: f64) -> Self {
        Self {
            min: Some(min),
            ..self
        }
    }

    /// Sets the upper bound.
    #[must_use]
    pub fn max(self, max: f64) -> Self {
        Self {
            max: Some(max),
            ..self
        }
    }
}

enum Coordinates {
    Linear(RangedCoordf64),
    Log(LogCoord<f64>),
}

/// An axis fitted to data and to a range of pixels.
pub(super) struct Scale {
    coordinates: Coordinates,
    unit: Unit,
    bounds: (f64, f64),
    /// Where the lower and the upper bound are drawn.
    pub(super) pixels: (f64, f64),
}

impl Scale {
    pub(super) fn new(axis: &Axis, values: impl Iterator<Item = f64>, pixels: (f64, f64)) -> Self {
        let is_usable = |value: &f64| value.is_finite() && (!axis.log || *value > 0.0);
        let origin = if axis.log { 1.0 } else { 0.0 };
        let (low, high) = values
            .filter(is_usable)
            .map(|value| (value, value))
            .reduce(|all, next| (all.0.min(next.0), all.1.max(next.1)))
            .unwrap_or((origin, origin));
        let low = axis.min.filter(is_usable).unwrap_or(low);
        let mut high = axis.max.filter(is_usable).unwrap_or(high);
        if high - low <= low.abs() * 1e-9 {
            high = low + low.abs().max(1.0);
        }
        let coordinates = if axis.log {
            Coordinates::Log((low..high).log_scale().into())
        } else {
            Coordinates::Linear((low..high).into())
        };
        Self {
            coordinates,
            unit: axis.unit,
            bounds: (low, high),
            pixels,
        }
    }

    /// Extends the scale a little, so that the highest value is not on the edge.
    pub(super) fn with_headroom(self, axis: &Axis) -> Self {
        let (low, high) = self.bounds;
        Self::new(
            axis,
            [low, high + (high - low) * 0.08].into_iter(),
            self.pixels,
        )
    }

    pub(super) fn contains(&self, value: f64) -> bool {
        (self.bounds.0..=self.bounds.1).contains(&value)
    }

    /// Returns the pixel of `value`, or of the nearest bound if it is out of range.
    pub(super) fn map(&self, value: f64) -> f64 {
        let value = value.clamp(self.bounds.0, self.bounds.1);
        let limits = (
            (self.pixels.0 * SUBPIXELS) as i32,
            (self.pixels.1 * SUBPIXELS) as i32,
        );
        let mapped = match &self.coordinates {
            Coordinates::Linear(coordinates) => coordinates.map(&value, limits),
            Coordinates::Log(coordinates) => coordinates.map(&value, limits),
        };
        f64::from(mapped) / SUBPIXELS
    }

    /// Returns the pixels and labels of round values that are about `spacing` pixels apart or more.
    pub(super) fn ticks(&self, spacing: f64) -> Vec<(f64, String)> {
        let room = (((self.pixels.1 - self.pixels.0).abs() / spacing) as usize + 1).clamp(3, 9);
        let mut values = match &self.coordinates {
            Coordinates::Linear(coordinates) => coordinates.key_points(room),
            Coordinates::Log(coordinates) => coordinates.key_points(room),
        };
        if matches!(self.unit, Unit::Count | Unit::Bytes) {
            values.retain(|value| (value - value.round()).abs() < 1e-6);
        }
        if values.len() < 2 {
            values = vec![self.bounds.0, self.bounds.1];
        }
        values
            .into_iter()
            .map(|value| (self.map(value), self.unit.tick(value)))
            .collect()
    }

    /// Draws the scale as a y axis with grid lines up to `right`, and returns where they start.
    pub(super) fn draw_vertical(&self, right: f64) -> (f64, Html) {
        let ticks = self.ticks(26.0);
        let left = widest(ticks.iter().map(|(_, text)| text)).max(20.0) + 8.0;
        let mut grid = Path::default();
        for (y, _) in &ticks {
            grid.line([(left, y.floor() + 0.5), (right, y.floor() + 0.5)]);
        }
        let labels = ticks
            .iter()
            .map(|(y, text)| label("c-end", (left - 6.0, *y), text));
        (left, html! { <g>{ grid.draw("c-grid") }{ for labels }</g> })
    }

    /// Draws the scale as an x axis below `top`.
    pub(super) fn draw_horizontal(&self, top: f64) -> Html {
        let ticks = self.ticks(52.0);
        let mut lines = Path::default();
        lines.line([(self.pixels.0, top + 0.5), (self.pixels.1, top + 0.5)]);
        for (x, _) in &ticks {
            lines.line([(*x, top), (*x, top + 4.0)]);
        }
        let labels = ticks
            .iter()
            .map(|(x, text)| label("c-middle", (*x, top + 11.0), text));
        html! { <g>{ lines.draw("c-axis") }{ for labels }</g> }
    }
}
