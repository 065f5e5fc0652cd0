//! Points, SVG path data, and the projection of the hash space onto a circle.

use std::f64::consts::TAU;

use yew::{AttrValue, Html, html};

use crate::ui::size::rem;

/// An x and a y coordinate in [units](crate::ui::size), which are also called pixels here.
pub(crate) type Point = (f64, f64);

/// Formats a coordinate for an attribute.
pub(crate) fn px(value: f64) -> String {
    let mut text = String::new();
    push_number(&mut text, value);
    text
}

/// Wraps shapes in a drawing of this size, which grows with the page's text. `label` describes it for
/// screen readers.
pub(crate) fn drawing((width, height): Point, label: Option<AttrValue>, shapes: Html) -> Html {
    let style = format!("width: {}; height: {}", rem(width), rem(height));
    let (width, height) = (px(width), px(height));
    let view_box = format!("0 0 {width} {height}");
    html! {
        <svg class="drawing" {width} {height} viewBox={view_box} {style} role={label.is_some().then_some("img")} aria-label={label}>{ shapes }</svg>
    }
}

/// Appends `value` with one decimal. A frame has thousands of these, for which `format!` is too slow.
fn push_number(text: &mut String, value: f64) {
    let tenths = (value * 10.0).round() as i32;
    if tenths < 0 {
        text.push('-');
    }
    let size = tenths.unsigned_abs();
    let mut unit = 10_u32.pow(size.max(10).ilog10());
    while unit > 0 {
        if unit == 1 {
            text.push('.');
        }
        text.push(char::from(b'0' + (size / unit % 10) as u8));
        unit /= 10;
    }
}

/// Builds one `<path>` from many shapes, which keeps the document small.
#[derive(Debug, Default)]
pub(crate) struct Path(String);

impl Path {
    fn push(&mut self, command: &str, (x, y): Point) {
        self.0.push_str(command);
        push_number(&mut self.0, x);
        self.0.push(' ');
        push_number(&mut self.0, y);
    }

    pub(crate) fn line(&mut self, points: impl IntoIterator<Item = Point>) {
        for (index, point) in points.into_iter().enumerate() {
            self.push(if index == 0 { "M" } else { "L" }, point);
        }
    }

    /// Adds a dot for a round cap to paint. WebKit paints a line of no length twice.
    pub(crate) fn dot(&mut self, at: Point) {
        self.push("M", at);
        self.0.push_str("h.01");
    }

    pub(crate) fn rect(&mut self, (left, top): Point, (right, bottom): Point) {
        self.line([(left, top), (right, top), (right, bottom), (left, bottom)]);
        self.0.push('Z');
    }

    pub(crate) fn circle(&mut self, (x, y): Point, radius: f64) {
        self.push("M", (x - radius, y));
        for end in [x + radius, x - radius] {
            self.push("A", (radius, radius));
            self.push(" 0 1 0 ", (end, y));
        }
    }

    pub(crate) fn curve(&mut self, [from, control, to]: [Point; 3]) {
        self.push("M", from);
        self.push("Q", control);
        self.push(" ", to);
    }

    pub(crate) fn into_data(self) -> String {
        self.0
    }

    pub(crate) fn draw(self, class: &'static str) -> Html {
        html! { if !self.0.is_empty() { <path {class} d={self.0} /> } }
    }
}

/// Returns the part of a quadratic curve between two values of `t`.
pub(crate) fn section([from, control, to]: [Point; 3], start: f64, end: f64) -> [Point; 3] {
    [(start, start), (start, end), (end, end)].map(|(one, other)| {
        let (first, last) = ((1.0 - one) * (1.0 - other), one * other);
        let blend = |from, control, to| first * from + (1.0 - first - last) * control + last * to;
        (
            blend(from.0, control.0, to.0),
            blend(from.1, control.1, to.1),
        )
    })
}

/// Returns the point at `t`, from 0 to 1, on a quadratic curve.
pub(crate) fn along(curve: [Point; 3], t: f64) -> Point {
    let blend = |[from, control, to]: [f64; 3]| {
        (1.0 - t) * ((1.0 - t) * from + 2.0 * t * control) + t * t * to
    };
    (
        blend(curve.map(|point| point.0)),
        blend(curve.map(|point| point.1)),
    )
}

/// Draws straight lines through `points`.
pub(crate) fn polyline(class: &'static str, points: impl IntoIterator<Item = Point>) -> Html {
    let mut path = Path::default();
    path.line(points);
    path.draw(class)
}

pub(crate) fn circle(class: &'static str, (x, y): Point, radius: f64) -> Html {
    html! { <circle {class} cx={px(x)} cy={px(y)} r={px(radius.max(0.0))} /> }
}

pub(crate) fn rect(class: &'static str, (x, y): Point, width: f64, height: f64) -> Html {
    let (width, height) = (px(width.max(0.0)), px(height.max(0.0)));
    html! { <rect {class} x={px(x)} y={px(y)} {width} {height} rx="2" /> }
}

/// Maps a position from 0 to 1 and a radius to a point, clockwise from the top.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) struct Projection {
    pub(crate) centre: Point,
    /// The fraction of the circle that is left open at the top.
    pub(crate) gap: f64,
}

impl Projection {
    /// Returns the direction of `position` from the centre, as a fraction of a turn.
    pub(crate) fn turn(self, position: f64) -> f64 {
        self.gap / 2.0 + position * (1.0 - self.gap)
    }

    pub(crate) fn point(self, position: f64, radius: f64) -> Point {
        let (sin, cos) = (self.turn(position) * TAU).sin_cos();
        (self.centre.0 + radius * sin, self.centre.1 - radius * cos)
    }

    /// Returns the distance in pixels from position 0 to position 1.
    pub(crate) fn length(self, radius: f64) -> f64 {
        TAU * radius * (1.0 - self.gap)
    }

    /// Adds the area between two positions and two radii to `path`.
    pub(crate) fn block(self, path: &mut Path, (start, end): (f64, f64), (low, high): (f64, f64)) {
        // A polygon with this many sides is within 0.1 px of a circle that fills a screen.
        const SIDES: f64 = 160.0;
        let steps = ((end - start) * SIDES).ceil().clamp(1.0, SIDES) as u32;
        let along =
            (0..=steps).map(|step| start + (end - start) * f64::from(step) / f64::from(steps));
        let back = along.clone().rev().map(|at| self.point(at, low));
        path.line(along.map(|at| self.point(at, high)).chain(back));
        path.0.push('Z');
    }
}
