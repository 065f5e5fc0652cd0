//! The picture of a ring: who owns which range, and a sample of the keys.
//!
//! It is an SVG drawing of the ring with the keys on it, around a column of the same keys for each
//! node. Traffic moves on a canvas behind it, so a frame touches the DOM only while keys are moving.

mod actors;
mod cards;
pub(crate) mod columns;
mod envelopes;
mod counts;
mod departures;
pub(crate) mod dots;
mod flights;
mod gestures;
mod hints;
pub(crate) mod key_state;
mod layers;
pub(crate) mod layout;
pub(crate) mod legend;
mod colours;
mod batches;
mod markers;
mod named;
mod names;
mod stacks;
mod pin;
mod remainders;
pub(crate) mod scene;
pub(crate) mod side_by_side;
pub(crate) mod stage;
mod standalone;
#[cfg(test)]
mod tests;
mod thumbnail;
pub(crate) mod traffic;
pub(crate) mod walk;
pub(crate) mod window;
mod zones;

pub(crate) use self::actors::Tally;
pub(crate) use self::cards::{Card, CardState, NodeCards};
pub(crate) use self::colours::ColoursByName;
pub(crate) use self::envelopes::Envelope;
pub(crate) use self::scene::{Keys, Node, Pin, Presence, UserKey};
pub(crate) use self::standalone::{ClusterDrawing, ClusterFigure, Gallery, PlacementFigure};
pub(crate) use self::traffic::Animator;
