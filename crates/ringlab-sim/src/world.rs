//! A cluster of real nodes on a simulated network, disks and clocks.

pub(crate) mod clock;
pub(crate) mod cluster;
pub(crate) mod disk;
pub(crate) mod fault;
pub(crate) mod history;
pub(crate) mod network;
pub(crate) mod origin;
pub(crate) mod random;
pub(crate) mod schedule;
pub(crate) mod settings;
pub(crate) mod session;
