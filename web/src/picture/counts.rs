//! Writes the number of copies that each node holds above its column, and what the last change did to it.

use yew::{Html, html};

use super::layout::Columns;
use super::scene::{Keys, Scene};
use crate::charts::geometry::px;
use crate::charts::labels::{label, shorten};
use crate::format::numbers::{count, short_count};
use crate::format::text::plural;

/// The width of a digit and the height of a line, relative to the font size.
const DIGIT_WIDTH: f64 = 0.63;
const LINE_HEIGHT: f64 = 1.2;
const FONT_SIZE_MIN: f64 = 11.0;
/// A longer upright line over an outer column would reach the ring. It is relative to the radius.
const UPRIGHT_LENGTH_MAX: f64 = 0.55;

/// How the counts are written, which depends on the width of a column.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Counts {
    Hidden,
    /// In two lines, at this font size.
    Level(f64),
    /// In one line that reads upwards. It includes the change only if that stays clear of the ring.
    Upright {
        length: f64,
        has_change: bool,
    },
    /// Only for the node that is singled out.
    Subject,
}

impl Counts {
    /// Chooses how to show the key counts of columns that are `pitch` apart, in a circle of this `radius`.
    pub(super) fn fitting(scene: &Scene, pitch: f64, radius: f64) -> Self {
        if !scene.shows_counts || scene.has_large_cards {
            return Self::Hidden;
        }
        if scene.is_crowded() || pitch < FONT_SIZE_MIN {
            return Self::Subject;
        }
        let lengths = scene
            .nodes
            .iter()
            .map(|node| texts(node.keys).map(|it| it.chars().count()));
        let longest = lengths.clone().flatten().max().unwrap_or(1);
        // From five characters, one is a comma or a point, which is half as wide.
        let size = (pitch - 2.0) / ((longest as f64 - 0.5 * f64::from(longest > 4)) * DIGIT_WIDTH);
        if size >= FONT_SIZE_MIN {
            return Self::Level(size.min(font_size_max(radius)));
        }
        Self::upright(lengths, radius)
    }

    /// Lays the counts out as vertical text. For each column, `lengths` has the number of characters
    /// in its count, such as "2,512", and in its change, such as "+1,230".
    fn upright(lengths: impl Iterator<Item = [usize; 2]> + Clone, radius: f64) -> Self {
        let length = |has_change| {
            let line = |[count, change]: [usize; 2]| count + change * usize::from(has_change);
            let longest = lengths.clone().map(line).max().unwrap_or(0);
            longest as f64 * DIGIT_WIDTH * FONT_SIZE_MIN + 6.0
        };
        let has_change = length(true) <= radius * UPRIGHT_LENGTH_MAX;
        let length = length(has_change);
        Self::Upright { length, has_change }
    }

    /// Returns the height that the counts take from the columns. New figures seldom change it.
    pub(super) fn height(self, radius: f64) -> f64 {
        match self {
            Self::Hidden => 0.0,
            Self::Level(_) | Self::Subject => 2.0 * LINE_HEIGHT * font_size_max(radius),
            Self::Upright { length, .. } => length.min(radius * 0.45),
        }
    }
}

fn font_size_max(radius: f64) -> f64 {
    (radius / 15.0).clamp(FONT_SIZE_MIN, 16.0)
}

/// Returns the count, and the signed difference unless that is zero.
fn texts(
    Keys {
        count: keys,
        gained,
        ..
    }: Keys,
) -> [String; 2] {
    let format = |keys| {
        if keys < 100_000 {
            count(keys)
        } else {
            short_count(keys)
        }
    };
    let gained = match gained {
        0 => String::new(),
        keys @ 1.. => format!("+{}", format(keys.unsigned_abs())),
        keys => format!("\u{2212}{}", format(keys.unsigned_abs())),
    };
    [format(keys), gained]
}

pub(super) fn draw(scene: &Scene, columns: &Columns) -> Html {
    let floor = columns.baseline - columns.height - 6.0;
    let is_covered = columns.baseline - floor < columns.cards_height_min;
    let places = scene.nodes.iter().zip(&columns.xs).filter(|_| !is_covered);
    let labels = places.filter_map(|(node, &x)| {
        let (size, angle, has_change) = match columns.counts {
            Counts::Level(size) => (size, 0, true),
            Counts::Upright { has_change, .. } => (FONT_SIZE_MIN, -90, has_change),
            Counts::Hidden | Counts::Subject => return None,
        };
        let [count, gained] = texts(node.keys);
        let gained = if has_change { gained } else { String::new() };
        let is_level = angle == 0;
        let x = if is_level { x } else { x + size * 0.35 };
        Some(html! {
            <text class={if is_level { "o-count c-middle" } else { "o-count" }} data-count={node.name.clone()} font-size={px(size)}
                transform={format!("translate({} {}) rotate({angle})", px(x), px(floor))}>
                <tspan>{ count }</tspan>
                <tspan class={if node.keys.gained > 0 { "o-gained" } else { "o-given" }} x={is_level.then_some("0")} y={is_level.then(|| px(-size * LINE_HEIGHT))} dx={(!is_level).then_some("3")}>{ gained }</tspan>
            </text>
        })
    });
    let subject = scene
        .subject()
        .filter(|_| columns.counts == Counts::Subject && !is_covered)
        .map(|node| {
            let [_, gained] = texts(node.keys);
            let gained = if gained.is_empty() {
                gained
            } else {
                format!(" ({gained})")
            };
            let text = format!(
                "{}: {}{gained}",
                shorten(&node.name, 80.0),
                if scene.has_copies() {
                    plural(node.keys.count, "copy", "copies")
                } else {
                    plural(node.keys.count, "key", "keys")
                }
            );
            let (middle, _) = columns.area().middle;
            label("o-callout c-middle c-halo", (middle, floor - 23.0), &text)
        });
    html! {
        <g data-layer="counts">
            <g>{ for labels }</g>
            { subject }
        </g>
    }
}

#[cfg(test)]
mod tests {
    use super::Counts;

    #[test]
    fn only_a_small_ring_leaves_the_change_out_of_upright_counts() {
        let lengths = [["2,512", "+1,230"], ["124", ""]].map(|texts| texts.map(str::len));
        let has_change = |radius| match Counts::upright(lengths.into_iter(), radius) {
            Counts::Upright { has_change, .. } => has_change,
            other => panic!("{other:?}"),
        };
        assert_eq!([115.0, 160.0].map(has_change), [false, true]);
    }
}
