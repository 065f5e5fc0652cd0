//! Runs the planner for the Plan and Compare views.

mod run;
mod topology;
mod outline;

use std::rc::Rc;

use ringlab::plan::PlanError;
use wasm_bindgen_futures::spawn_local;
use web_sys::File;

use self::run::Run;
use super::job::{Cancelled, Jobs};
use super::service::Service;
use super::state::WorkerState;
use crate::wire::plan::{PlanChannel, Problem, Reply, Request};

#[derive(Default)]
pub(super) struct Planner {
    jobs: Jobs,
}

/// The reason that a task has no result.
enum Stop {
    Cancelled,
    Failed(Problem),
}

impl From<Cancelled> for Stop {
    fn from(_: Cancelled) -> Self {
        Self::Cancelled
    }
}

impl From<Problem> for Stop {
    fn from(problem: Problem) -> Self {
        Self::Failed(problem)
    }
}

impl From<PlanError> for Stop {
    fn from(error: PlanError) -> Self {
        Self::Failed(match error {
            PlanError::Placement(_) | PlanError::NoNodes => Problem::Change(error.to_string()),
            _ => Problem::Other(error.to_string()),
        })
    }
}

impl Service for Planner {
    type Channel = PlanChannel;

    fn handle(self: Rc<Self>, worker: &Rc<WorkerState>, request: Request, _: Option<File>) {
        let (Request::Run { id, inputs, task }, Some(spec), Some(keys)) =
            (request, worker.spec(), worker.keys())
        else {
            return self.jobs.cancel();
        };
        let run = Run::new(id, self.jobs.start(), *inputs, spec, keys);
        spawn_local(async move {
            match run.perform(task).await {
                Ok(reply) => Self::reply(&(id, reply)),
                Err(Stop::Failed(problem)) => Self::reply(&(id, Reply::Failed(problem))),
                Err(Stop::Cancelled) => {}
            }
        });
    }
}
