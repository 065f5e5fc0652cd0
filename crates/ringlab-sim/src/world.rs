//! A cluster of real nodes on a simulated network, disks and clocks.

pub mod clock;
pub mod cluster;
pub mod disk;
pub mod fault;
pub mod history;
pub mod network;
pub mod origin;
pub mod random;
pub mod schedule;
pub mod settings;
pub mod session;
