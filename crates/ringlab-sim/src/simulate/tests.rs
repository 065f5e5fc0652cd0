//! Tests of `simulate` as an application uses it.

mod client;
mod failures;
mod faults;

use std::sync::Arc;
use std::time::Duration;

use ringlab_core::keyspace::KeyspaceBuilder;
use ringlab_core::kv::{self, Code, Store};

use super::*;
use crate::FaultKind;
use crate::lab::Lab;
use crate::lab::protocol::{Frame, Link, Watch};

const SECOND: Duration = Duration::from_secs(1);

fn once() -> Options {
    Options::new().seed(1)
}

/// Opens a failure's link as the dashboard does, and checks that it leads to the same history.
fn replay(failure: &Failure) -> Frame {
    let (_, fragment) = failure.link().unwrap().split_once('#').unwrap();
    let link = Link::from_fragment(fragment).unwrap();
    let mut lab = Lab::open(link, Arc::new(KeyspaceBuilder::new(0).finish())).unwrap();
    let frame = lab.frame(&Watch::default());
    let report = frame.test.as_ref().unwrap();
    assert!(report.failure.is_some() && !report.has_diverged);
    frame
}
