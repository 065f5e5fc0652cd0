//! The playback of one request: its steps, its messages on the picture, and what each disk holds.

pub(crate) mod actors;
pub(crate) mod cards;
pub(crate) mod diagram;
pub(crate) mod envelopes;
pub(crate) mod player;
pub(crate) mod story;

pub(crate) use self::actors::Tally;
pub(crate) use self::cards::{Card, CardState, NodeCards};
pub(crate) use self::diagram::RequestDiagram;
pub(crate) use self::envelopes::Envelope;
pub(crate) use self::player::{Player, use_player};
