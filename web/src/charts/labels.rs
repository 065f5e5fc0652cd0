//! Fits text into drawings. SVG neither wraps nor truncates it.

use yew::{Html, html};

use super::geometry::{Point, px};
use crate::format::text::abridge;

/// A generous average width of a Latin character in the charts' font.
const CHARACTER_WIDTH: f64 = 6.6;
/// The first code point of the East Asian scripts and emoji, which are about twice as wide.
const FIRST_WIDE: char = '\u{2e80}';
pub(crate) const LINE_HEIGHT: f64 = 14.0;

/// Estimates the width of `text` in pixels.
pub(crate) fn width_of(text: &str) -> f64 {
    let columns = text
        .chars()
        .map(|character| if character < FIRST_WIDE { 1.0 } else { 2.0 });
    columns.sum::<f64>() * CHARACTER_WIDTH
}

pub(crate) fn widest(texts: impl IntoIterator<Item = impl AsRef<str>>) -> f64 {
    texts
        .into_iter()
        .map(|text| width_of(text.as_ref()))
        .fold(0.0, f64::max)
}

/// Shortens `text` to `room` pixels. The middle goes, since names often differ only at the end.
pub(crate) fn shorten(text: &str, room: f64) -> String {
    let width = width_of(text);
    if width <= room + 0.5 {
        return text.to_owned();
    }
    let length = text.chars().count();
    let kept = ((length as f64 * room / width) as usize).saturating_sub(1);
    abridge(text, kept)
}

/// Draws `text`, vertically centred on a point.
pub(crate) fn label(class: &'static str, (x, y): Point, text: &str) -> Html {
    html! { <text {class} x={px(x)} y={px(y + 4.0)}>{ text }</text> }
}

/// Moves ascending `places` at least `gap` apart, keeping them within the bounds if they fit.
pub(crate) fn spread(places: &mut [f64], gap: f64, (mut low, mut high): (f64, f64)) {
    for place in places.iter_mut() {
        *place = place.max(low);
        low = *place + gap;
    }
    for place in places.iter_mut().rev() {
        *place = place.min(high);
        high = *place - gap;
    }
}
