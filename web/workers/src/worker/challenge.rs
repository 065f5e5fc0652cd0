//! Answers the page's requests for a verdict on the current run.

#[cfg(test)]
mod tests;

use std::rc::Rc;

use ringlab_sim::internal::lab::Lab;

use super::service::Service;
use super::state::WorkerState;
use crate::curriculum::attempt::{Attempt, Status, Verdict};
use crate::curriculum::judge;
use crate::linked::{Course, LinkedView};
use crate::wire::challenge::ChallengeChannel;

#[derive(Default)]
pub(super) struct Challenges;

impl Service for Challenges {
    type Channel = ChallengeChannel;

    fn handle(self: Rc<Self>, worker: &Rc<WorkerState>, (run, attempt): (u32, Attempt)) {
        if let Some(verdict) = worker.with_lab(|lab| judge(&attempt, lab)) {
            let solution = (verdict.status == Status::Solved).then(|| {
                let mut link = worker.link()?;
                link.view = LinkedView {
                    course: Some(Course::Challenge(attempt)),
                    ..LinkedView::default()
                }
                .to_string();
                link.to_fragment().ok()
            });
            Self::reply(&(run, verdict, solution.flatten()));
        }
    }
}

pub(super) fn judge(attempt: &Attempt, lab: &Lab) -> Verdict {
    let is_settled = lab.engine().is_settled();
    judge::judge(attempt, &lab.link(), lab.summary(), &lab.spec(), is_settled)
}
