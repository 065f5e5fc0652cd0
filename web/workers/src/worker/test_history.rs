//! Gives the Test tab what an application's test has done. That is too much for every frame.

use std::rc::Rc;

use super::service::Service;
use super::state::WorkerState;
use crate::wire::test::{TestChannel, TestReply};

#[derive(Default)]
pub(super) struct TestHistories;

impl Service for TestHistories {
    type Channel = TestChannel;

    fn handle(self: Rc<Self>, worker: &Rc<WorkerState>, operation: Option<u32>) {
        worker.with_lab(|lab| {
            Self::reply(&match operation {
                Some(number) => TestReply::Sequence(number, lab.test_sequence(number).cloned()),
                None => TestReply::History(lab.test_history()),
            });
        });
    }
}
