//! Tests of the `ringlab` executable on real directories and sockets.
//!
//! `RINGLAB_TEST_BINARY` selects another build, by its absolute path.

#![cfg(test)]
#![cfg(unix)]

mod support;
#[cfg(target_os = "linux")]
mod network;
mod commands;
mod statuses;
mod local;
mod keys;
mod backup;
mod offline;
mod docs;
mod planning;
mod reshard;
mod directories;
mod interference;
mod swaps;
mod damage;
mod restores;
mod crash;
mod differential;
mod peers;
mod failover_table;
#[cfg(target_os = "linux")]
mod exhaustion;
#[cfg(target_os = "linux")]
mod full_disk;
