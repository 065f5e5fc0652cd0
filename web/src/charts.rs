//! SVG charts of plain data. They fill their parent's width and take their colours from the theme.

pub(crate) mod band;
pub(crate) mod figure;
pub(crate) mod geometry;
pub(crate) mod labels;
mod bars;
mod colour;
mod export;
mod line;
mod matrix;
mod scale;
mod sequence;
#[cfg(test)]
mod tests;

pub use bars::{Bar, BarChart};
pub use colour::{Colour, Owner};
pub(crate) use export::ExportButtons;
pub use line::{LineChart, Marker, Series};
pub use matrix::{Transfer, TransferMatrix};
pub use scale::{Axis, Unit};
pub use sequence::{Arrow, ArrowKind, SequenceDiagram};
