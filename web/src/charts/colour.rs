//! Colours that follow the theme without a re-render.

use ringlab_core::ring::NodeId;

use crate::ui::palette;

/// The colour of a line, bar or range.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Colour {
    /// The theme's main colour.
    #[default]
    Accent,
    /// Grey, for context.
    Muted,
    /// Green.
    Good,
    /// Amber.
    Warn,
    /// Red.
    Bad,
    /// The colour that this node has everywhere in the dashboard.
    Node(NodeId),
    /// One of a sequence of distinct colours, counted from zero.
    Series(usize),
}

impl Colour {
    /// Returns a CSS colour that suits both themes.
    #[must_use]
    pub fn css(self) -> String {
        match self {
            Self::Accent => "var(--accent)".to_owned(),
            Self::Muted => "var(--ink-muted)".to_owned(),
            Self::Good => "var(--good)".to_owned(),
            Self::Warn => "var(--warn)".to_owned(),
            Self::Bad => "var(--bad)".to_owned(),
            Self::Series(index) => palette::css(index as u32 + 1)[0].clone(),
            Self::Node(NodeId(id)) => format!("var(--node-{id}, {})", palette::css(id)[0]),
        }
    }

    /// Returns a `style` attribute that sets `currentColor`.
    pub(crate) fn style(self) -> String {
        format!("color: {}", self.css())
    }
}

/// A node or another named participant in a drawing.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Owner {
    /// The label.
    pub name: String,
    /// The colour.
    pub colour: Colour,
}
