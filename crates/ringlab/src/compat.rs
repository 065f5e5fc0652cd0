//! Aliases that keep released paths and names working.

#[doc(hidden)]
pub mod client {
    pub use crate::store::client::*;
}

#[doc(hidden)]
pub mod collection {
    pub use crate::store::tombstone_gc::*;
}

#[doc(hidden)]
pub mod coordinator {
    pub use crate::store::coordinator::*;
}

#[doc(hidden)]
pub mod disk {
    pub use crate::store::storage::disk::*;
}

#[doc(hidden)]
pub mod event {
    pub use crate::store::protocol::event::*;
}

#[doc(hidden)]
pub mod gossip {
    pub use crate::store::gossip::*;
}

#[doc(hidden)]
pub mod handoff {
    pub use crate::store::replica::handoff::*;
}

#[doc(hidden)]
pub mod hash {
    pub use crate::ring::hash::*;
}

#[doc(hidden)]
pub mod health {
    pub use crate::store::model::health::*;
}

#[doc(hidden)]
pub mod journal {
    pub use crate::store::replica::journal::*;
}

#[doc(hidden)]
pub mod layout {
    pub use crate::store::protocol::layout::*;
}

#[doc(hidden)]
pub mod merkle {
    pub use crate::store::protocol::merkle::*;
}

#[doc(hidden)]
pub mod message {
    pub use crate::store::protocol::message::*;
}

#[doc(hidden)]
pub mod movement {
    pub use crate::ring::movement::*;
}

#[doc(hidden)]
pub mod node {
    pub use crate::store::node::*;
}

#[doc(hidden)]
pub mod pair {
    pub use crate::store::model::pair::*;
}

#[doc(hidden)]
pub mod quorum {
    pub use crate::store::model::quorum::*;
}

#[doc(hidden)]
pub mod replica {
    pub use crate::store::replica::*;
}

#[doc(hidden)]
pub mod settings {
    pub use crate::store::model::settings::*;
}

#[doc(hidden)]
pub mod storage {
    pub use crate::store::storage::*;
}

#[doc(hidden)]
pub mod transfer {
    pub use crate::store::membership::transfer::*;
}

#[doc(hidden)]
pub mod version {
    pub use crate::store::model::version::*;
}
