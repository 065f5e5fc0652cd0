//! The playback of one request: its steps, the player that goes through them, and its diagram.

pub(crate) mod diagram;
pub(crate) mod player;
pub(crate) mod story;

pub(crate) use self::diagram::RequestDiagram;
pub(crate) use self::player::{Player, use_player};
