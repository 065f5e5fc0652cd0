//! Chooses the size of the cards' text, so that each card stays within its column and breaks no word.
//! Lengths are in pixels, and must agree with `cards.css`.

use super::{CardState, NodeCards};
use crate::charts::labels::{widest, width_of};

const FONT_SIZE_MIN: f64 = 11.0;
/// The font size at which `width_of` is right for a card's bold text.
const MEASURED_SIZE: f64 = 11.5;
/// The height of a line, relative to the font size.
const LINE_HEIGHT: f64 = 1.09;
/// The height of a line of the smallest text.
const LINE: f64 = FONT_SIZE_MIN * LINE_HEIGHT;
/// The borders on both sides.
const BORDERS: f64 = 4.0;
/// The height of the node's name, in lines.
const NAME_LINES: f64 = 1.4;
/// The most lines that a card asks of the columns: three siblings and their note.
const LINES_MAX: usize = 7;

/// The most that a card can take.
#[derive(Clone, Copy)]
pub(super) struct Room {
    pub width: f64,
    pub height: f64,
    /// The font size of a value that has all the room it needs.
    pub font_size: f64,
    pub has_name: bool,
    pub has_footer: bool,
}

/// How much space the layout must reserve for the cards. A card shows one node's copy of a key.
#[derive(Clone, Copy, Default, PartialEq)]
pub(crate) struct Needs {
    /// The number of nodes that have a card.
    pub count: usize,
    /// The preferred height of the tallest card, in lines of text. Each value takes two lines: one for
    /// itself and one for its version or writer.
    pub lines: usize,
    /// The height of the tallest card after shrinking, in lines of text. It allows one line for the values,
    /// and one for each word of the note, such as "2 siblings", because a narrow card may wrap at every word.
    pub lines_min: usize,
}

impl Needs {
    pub(crate) fn of(nodes: &[NodeCards]) -> Self {
        let mut needs = Self::default();
        for node in nodes {
            let (mut lines, mut lines_min) = (0, 0);
            for card in &node.cards {
                // A hint's note takes two lines.
                lines += 2 * card.versions.len() + 1 + usize::from(card.state == CardState::Hint);
                lines_min += card.versions.len().min(1) + card.note.split_whitespace().count();
            }
            needs.count += usize::from(!node.cards.is_empty());
            needs.lines = needs.lines.max(lines);
            needs.lines_min = needs.lines_min.max(lines_min);
        }
        // Room for one version keeps the names above still while a put arrives.
        needs.lines = needs.lines.clamp(3, LINES_MAX);
        needs
    }
}

/// Returns the height of a card with this many lines of the smallest text.
pub(crate) fn height_of(lines: usize, has_name: bool) -> f64 {
    (lines as f64 + NAME_LINES * f64::from(has_name)) * LINE + BORDERS
}

impl Room {
    /// Returns the largest font size at which the cards of all `nodes` fit, or else the smallest.
    pub(super) fn font_size_for(self, nodes: &[NodeCards]) -> f64 {
        let mut size = self.font_size;
        while size > FONT_SIZE_MIN && !nodes.iter().all(|node| self.holds(node, size)) {
            size -= 1.0;
        }
        size.max(FONT_SIZE_MIN)
    }

    /// Returns the lines that are left for a node's values, if the card cannot show them in full.
    pub(super) fn line_limit(self, node: &NodeCards, size: f64) -> Option<usize> {
        if self.holds(node, size) {
            return None;
        }
        let free = (self.height - BORDERS) / LINE - self.other_lines(node, size);
        Some(((free + 0.01) as usize).max(1))
    }

    fn holds(self, node: &NodeCards, size: f64) -> bool {
        let mut height = BORDERS + self.other_lines(node, size) * detail_size(size) * LINE_HEIGHT;
        for (_, value, label) in node.cards.iter().flat_map(|card| &card.versions) {
            let value = value.as_deref().unwrap_or("deleted");
            if size > FONT_SIZE_MIN && widest(value.split(' ')) > self.line_width(size) {
                return false;
            }
            height += self.lines(value, size) * size * LINE_HEIGHT;
            height += self.lines(label, detail_size(size)) * detail_size(size) * LINE_HEIGHT;
        }
        height <= self.height + 0.01
    }

    /// Returns the lines of the node's name, the notes and the footer.
    fn other_lines(self, node: &NodeCards, size: f64) -> f64 {
        let lines = |text: &str| self.lines(text, detail_size(size));
        let notes: f64 = node.cards.iter().map(|card| lines(&card.note)).sum();
        notes
            + NAME_LINES * f64::from(self.has_name)
            + lines(&node.footer) * f64::from(self.has_footer)
    }

    /// Returns how much text fits on a line, as `width_of` measures it. Larger text keeps a margin.
    fn line_width(self, size: f64) -> f64 {
        let margins = size - FONT_SIZE_MIN;
        (self.width - BORDERS - margins) * MEASURED_SIZE / size
    }

    /// Returns the lines that `text` takes when it wraps between words.
    fn lines(self, text: &str, size: f64) -> f64 {
        let room = self.line_width(size);
        let space = width_of(" ") / 2.0;
        let (mut lines, mut end) = (0.0, f64::INFINITY);
        for width in text.split_whitespace().map(width_of) {
            end += space + width;
            if end > room {
                lines += 1.0;
                end = width;
            }
        }
        lines
    }
}

/// Returns the font size of the names, labels and notes beside values of this `size`.
pub(super) fn detail_size(size: f64) -> f64 {
    (size * 0.66).max(FONT_SIZE_MIN)
}
