//! The planner's worker, which serves the Plan and Compare views.

pub(super) mod link;
mod run;
mod topology;
mod outline;
mod picture;

use std::sync::Arc;

use ringlab_core::keyspace::Keyspace;
use ringlab_plan::internal::Dump;
use ringlab_plan::plan::PlanError;
use ringlab_sim::internal::dataset::transfer::{Part, Receiver};
use wasm_bindgen_futures::spawn_local;

use self::run::Run;
use super::job::{Cancelled, Jobs};
use super::link::Links;
use super::planner::{DroppedFiles, EncodedDump, Planner, ToPlanner};
use super::service::Service;
use crate::wire::link::LinkReply;
use crate::wire::plan::{Problem, Reply, Request};

#[derive(Default)]
pub(super) struct Server {
    jobs: Jobs,
    keys: Arc<Keyspace>,
    dump: Arc<Dump>,
    /// The keys that are being received.
    incoming: Receiver,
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
            PlanError::Option {
                option: "keyType",
                message,
            } => Problem::Other(format!("{message}, as the topology's key type")),
            PlanError::Option {
                option: "partitioner",
                message,
            } => Problem::Other(format!("{message}; choose it in the Topology card")),
            _ => Problem::Other(error.to_string()),
        })
    }
}

impl Server {
    pub(super) fn handle(&mut self, message: ToPlanner) {
        match message {
            ToPlanner::Keys { part, dump } => self.add_keys(&part, dump),
            ToPlanner::Plan(Request::Cancel, _) => self.jobs.cancel(),
            ToPlanner::Plan(Request::Run { id, inputs, task }, spec) => {
                let run = Run::new(
                    id,
                    self.jobs.start(),
                    *inputs,
                    spec,
                    self.keys.clone(),
                    self.dump.clone(),
                );
                spawn_local(async move {
                    match run.perform(task).await {
                        Ok(reply) => Planner::reply(&(id, reply)),
                        Err(Stop::Failed(problem)) => Planner::reply(&(id, Reply::Failed(problem))),
                        Err(Stop::Cancelled) => {}
                    }
                });
            }
            ToPlanner::Share { plan, spec, run } => {
                Links::reply(&LinkReply::Shared(link::encode(*plan, &spec, &run)))
            }
            ToPlanner::Encode { plan, spec } => {
                if let Some(prefix) = link::encode_prefix(*plan, &spec) {
                    Links::reply(&LinkReply::PlanEncoded(prefix));
                }
            }
            ToPlanner::Identify(text) => {
                DroppedFiles::reply(&Some(text).filter(|text| topology::is_topology(text)))
            }
        }
    }

    fn add_keys(&mut self, part: &Part, dump: Option<EncodedDump>) {
        self.keys = Arc::default();
        if let Some((keys, dump)) = self.incoming.receive(part).zip(dump) {
            (self.keys, self.dump) = (Arc::new(keys), Arc::new(dump.decode()));
        }
    }
}
