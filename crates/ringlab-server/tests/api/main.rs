//! Tests of the HTTP API, on real directories and loopback sockets.
#![cfg(test)]
#![cfg(unix)]

mod client;
mod harness;
mod schema;

mod contract;
mod keys;
mod listing;
mod watch;
mod batch;
mod classic;
mod admin;
mod backup;
mod recovery;
mod storage;
mod formats;
mod access;
mod cors;
mod limits;
mod isolation;
mod timeouts;
mod operations;
mod dashboard;
mod database;
mod rust_client;
mod real_services;
