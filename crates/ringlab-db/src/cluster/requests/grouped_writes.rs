//! Sends many writes to each coordinator as one job.
//!
//! The coordinator handles a job as one input, so its writes travel to each replica together and share
//! their timers and syncs. Each write still has its own quorum and outcome.

use std::collections::BTreeMap;

use futures_util::future::{join, join_all};
use ringlab_core::internal::api::{Write, Written};
use ringlab_core::store::Client;
use ringlab_core::store::model::version::Siblings;

use super::{Coordinator, Requests, Turns};
use crate::api_error::ApiResult;
use crate::backend::largest_value;

/// Results, each with the position of its write among all writes.
type Results = Vec<(usize, ApiResult<Siblings>)>;

/// The writes for one coordinator.
#[derive(Default)]
struct Group {
    /// The position of each client's write among all writes.
    positions: Vec<usize>,
    clients: Vec<Client>,
    turns: Turns,
}

impl Requests {
    /// Stores writes to distinct keys, and returns their results in order.
    pub(in crate::cluster) async fn write_grouped(
        &self,
        writes: &[&Write],
    ) -> Vec<ApiResult<Written>> {
        let per_slot = self.writes_per_slot(largest_value(writes.iter().copied()));
        let mut groups = BTreeMap::new();
        let (mut results, mut singles) = (Vec::with_capacity(writes.len()), Vec::new());
        for (index, write) in writes.iter().enumerate() {
            match self.nodes.deployment().write_request(write) {
                Ok(write) => {
                    singles.extend(self.add_to_group(&mut groups, index, self.client(write)))
                }
                Err(error) => results.push((index, Err(error))),
            }
        }
        let groups = groups
            .into_iter()
            .map(|(coordinator, group)| self.execute_group(coordinator, group, per_slot));
        let (grouped, singles) = join(join_all(groups), self.finish_singly(singles)).await;
        results.extend(grouped.into_iter().flatten().chain(singles));
        results.sort_by_key(|(index, _)| *index);
        let written = |(index, record): (usize, ApiResult<Siblings>)| {
            Ok(self.nodes.deployment().written(writes[index], &record?))
        };
        results.into_iter().map(written).collect()
    }

    /// Adds a write to its coordinator's group, or returns it if it cannot start at once. A group
    /// never waits for a turn, because two groups could then wait for each other.
    fn add_to_group(
        &self,
        groups: &mut BTreeMap<Coordinator, Group>,
        index: usize,
        mut client: Client,
    ) -> Option<(usize, Client)> {
        let coordinator = self.pick_coordinator(&client);
        let Some((coordinator, turns)) = coordinator.zip(self.write_order.try_turn(&mut client))
        else {
            return Some((index, client));
        };
        let group = groups.entry(coordinator).or_default();
        group.positions.push(index);
        group.clients.push(client);
        group.turns.extend(turns);
        None
    }

    /// Sends the first round of each write together. The few that need more go on singly.
    async fn execute_group(&self, to: Coordinator, mut group: Group, per_slot: usize) -> Results {
        let slots = group.clients.len().div_ceil(per_slot);
        let sent = async {
            let _slots = self.operations.borrow(slots).await?;
            self.send_rounds(to, &mut group.clients, group.turns).await
        };
        if let Err(error) = sent.await {
            (group.clients.iter_mut()).for_each(|client| client.give_up(error.clone()));
        }
        let (mut results, mut unfinished) = (Vec::with_capacity(group.clients.len()), Vec::new());
        for (index, client) in group.positions.into_iter().zip(group.clients) {
            match self.result_of(&client) {
                Some(result) => results.push((index, result)),
                None => unfinished.push((index, client)),
            }
        }
        results.extend(self.finish_singly(unfinished).await);
        results
    }

    async fn finish_singly(&self, clients: Vec<(usize, Client)>) -> Results {
        let finish = |(index, mut client)| async move { (index, self.finish(&mut client).await) };
        join_all(clients.into_iter().map(finish)).await
    }
}
