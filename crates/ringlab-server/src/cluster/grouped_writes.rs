//! Sends many writes to each coordinator as one job.
//!
//! The coordinator handles a job as one input, so its writes travel to each replica together and share
//! their timers and syncs. Each write still has its own quorum and outcome.

use std::collections::BTreeMap;
use std::time::Duration;

use futures_util::future::{join, join_all};
use ringlab_core::ring::NodeId;
use ringlab_core::store::api::{Write, Written};
use ringlab_core::store::model::version::Siblings;
use ringlab_core::store::{Outcome, Refusal, Request};

use super::Cluster;
use super::keys::reply_deadline;
use super::ordering::{Round, Rounds, Turns, await_replies};
use crate::api_error::ApiResult;
use crate::backend::{Backend, largest_value};
use crate::driver::{Job, Outcomes, ReplyTo};

/// The writes for one coordinator.
#[derive(Default)]
struct Group {
    /// Each write's position among all writes, and its request.
    requests: Vec<(usize, Request)>,
    turns: Turns,
    /// The coordinator's request deadline.
    deadline: Duration,
}

impl Cluster {
    /// Stores writes to distinct keys, and returns their results in order.
    pub(super) async fn write_grouped(&self, writes: &[&Write]) -> Vec<ApiResult<Written>> {
        let per_slot = self.writes_per_slot(largest_value(writes.iter().copied()));
        let mut groups = BTreeMap::<NodeId, Group>::new();
        let (mut results, mut singles) = (Vec::with_capacity(writes.len()), Vec::new());
        for (index, write) in writes.iter().enumerate() {
            match self.deployment().write_request(write) {
                Ok(request) => singles.extend(self.add_to_group(&mut groups, index, request)),
                Err(error) => results.push((index, Err(error))),
            }
        }
        let groups = groups
            .into_iter()
            .map(|(id, group)| self.execute_group(id, group, per_slot));
        let (grouped, singles) = join(join_all(groups), self.execute_singly(singles)).await;
        results.extend(grouped.into_iter().flatten().chain(singles));
        results.sort_by_key(|(index, _)| *index);
        let written = |(index, record): (usize, ApiResult<Siblings>)| {
            Ok(self.deployment().written(writes[index], &record?))
        };
        results.into_iter().map(written).collect()
    }

    /// Adds a write to its coordinator's group, or returns it if it cannot start at once. A group
    /// never waits for a turn, because two groups could then wait for each other.
    fn add_to_group(
        &self,
        groups: &mut BTreeMap<NodeId, Group>,
        index: usize,
        request: Request,
    ) -> Option<(usize, Request)> {
        let coordinator = self.pick_coordinator(request.command().key().token(), &[]);
        let turn = self
            .write_order
            .as_ref()
            .map(|order| order.try_turn(&request));
        let (Some((id, deadline)), None | Some(Some(_))) = (coordinator, &turn) else {
            return Some((index, request));
        };
        let group = groups.entry(id).or_default();
        group.requests.push((index, request));
        group.turns.extend(turn.flatten());
        group.deadline = deadline;
        None
    }

    async fn execute_group(
        &self,
        id: NodeId,
        group: Group,
        per_slot: usize,
    ) -> Vec<(usize, ApiResult<Siblings>)> {
        let Group {
            requests,
            turns,
            deadline,
        } = group;
        let slots = requests.len().div_ceil(per_slot);
        let mut outcomes = match self.send_group(id, &requests, slots, turns, deadline).await {
            Ok(outcomes) => outcomes.into_iter(),
            Err(error) => {
                let fail = |(index, _)| (index, Err(error.clone()));
                return requests.into_iter().map(fail).collect();
            }
        };
        let (mut results, mut refused) = (Vec::with_capacity(requests.len()), Vec::new());
        for (index, request) in requests {
            match outcomes.next().flatten() {
                Some(Outcome::Refused(
                    Refusal::NotInCluster
                    | Refusal::Overtaken(_)
                    | Refusal::Unreplicated(_)
                    | Refusal::Unordered,
                )) => refused.push((index, request)),
                outcome => results.push((
                    index,
                    self.result_of(&request, request.command().kind(), id, outcome),
                )),
            }
        }
        results.extend(self.execute_singly(refused).await);
        results
    }

    async fn send_group(
        &self,
        coordinator: NodeId,
        requests: &[(usize, Request)],
        slots: usize,
        mut turns: Turns,
        deadline: Duration,
    ) -> ApiResult<Outcomes> {
        let _slots = self.limits.operations.borrow(slots).await?;
        let attempts = requests
            .iter()
            .map(|(_, request)| self.attempt(request.clone()));
        let mut attempts = Vec::from_iter(attempts);
        let order = self.write_order.as_ref();
        let started = attempts
            .iter_mut()
            .map(|attempt| Round::start(order, attempt));
        let (mut rounds, requests): (Rounds<'_>, _) = started.unzip();
        self.save_epoch(rounds.last().map_or(0, |round| round.epoch))
            .await?;
        let (sender, reply) = ReplyTo::channel();
        self.send(coordinator, Job::Requests(requests, sender))?;
        let mut outcomes =
            await_replies(reply, reply_deadline(deadline), &mut turns, &mut rounds).await;
        for (round, outcome) in rounds.into_iter().zip(&mut outcomes) {
            // A write that needs another round keeps its refusal, and the caller sends it again.
            round.conclude(outcome.as_mut());
        }
        Ok(outcomes)
    }

    async fn execute_singly(
        &self,
        requests: Vec<(usize, Request)>,
    ) -> Vec<(usize, ApiResult<Siblings>)> {
        let execute = |(index, request)| async move { (index, self.execute(request).await) };
        join_all(requests.into_iter().map(execute)).await
    }
}
