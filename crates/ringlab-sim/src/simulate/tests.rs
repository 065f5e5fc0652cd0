//! Tests of `simulate` as an application uses it.

mod client;
mod clients;
mod failures;
mod faults;
mod tasks;

use std::sync::Arc;
use std::time::Duration;

use ringlab_core::keyspace::KeyspaceBuilder;
use ringlab_core::kv::{self, Code, Store};

use super::*;
use crate::FaultKind;
use crate::lab::Lab;
use crate::lab::protocol::{Link, Watch};

const SECOND: Duration = Duration::from_secs(1);

fn once() -> Options {
    Options::new().seed(1)
}

/// Opens a failure's link as the dashboard does, and checks that it leads to the same history.
fn replay(failure: &Failure) -> Lab {
    let (_, fragment) = failure.link().unwrap().split_once('#').unwrap();
    let link = Link::from_fragment(fragment).unwrap();
    let mut lab = Lab::open(link, Arc::new(KeyspaceBuilder::new(0).finish())).unwrap();
    assert!(lab.frame(&Watch::default()).test.unwrap().has_failed);
    assert!(!lab.test_history().has_diverged);
    lab
}
