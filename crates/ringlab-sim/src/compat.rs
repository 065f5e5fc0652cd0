//! Aliases that keep released paths and names working.

#[doc(hidden)]
pub mod checker {
    pub use crate::campaign::checker::*;
}

#[doc(hidden)]
pub mod chosen {
    pub use crate::campaign::settings_bounds::*;
}

#[doc(hidden)]
pub mod chronicle {
    pub use crate::campaign::operation_history::*;
}

#[doc(hidden)]
pub mod clock {
    pub use crate::world::clock::*;
}

#[doc(hidden)]
pub mod cluster {
    pub use crate::world::cluster::*;
}

#[doc(hidden)]
pub mod diagram {
    pub use crate::scenario::diagram::*;
}

#[doc(hidden)]
pub mod disk {
    pub use crate::world::disk::*;
}

#[doc(hidden)]
pub mod fault {
    pub use crate::campaign::fault::*;
}

#[doc(hidden)]
pub mod history {
    pub use crate::world::history::*;
}

#[doc(hidden)]
pub mod judge {
    pub use crate::campaign::history_checker::*;
}

#[doc(hidden)]
pub mod keyfile {
    pub use crate::dataset::keyfile::*;
}

#[doc(hidden)]
pub mod loading {
    pub use crate::dataset::loading::*;
}

#[doc(hidden)]
pub mod network {
    pub use crate::world::network::*;
}

#[doc(hidden)]
pub mod oracle {
    pub use crate::campaign::oracle::*;
}

#[doc(hidden)]
pub mod population {
    pub use crate::dataset::population::*;
}

#[doc(hidden)]
pub mod protocol {
    pub use crate::engine::protocol::*;
}

#[doc(hidden)]
pub mod random {
    pub use crate::world::random::*;
}

#[doc(hidden)]
pub mod run {
    pub use crate::campaign::run::*;
}

#[doc(hidden)]
pub mod sabotage {
    pub use crate::campaign::injected_bug::*;
}

#[doc(hidden)]
pub mod schedule {
    pub use crate::world::schedule::*;
}

#[doc(hidden)]
pub mod script {
    pub use crate::campaign::script::*;
}

#[doc(hidden)]
pub mod shrink {
    pub use crate::campaign::shrink::*;
}

#[doc(hidden)]
pub mod situation {
    pub use crate::engine::spec::*;
}

#[doc(hidden)]
pub mod workload {
    pub use crate::campaign::workload::*;
}
