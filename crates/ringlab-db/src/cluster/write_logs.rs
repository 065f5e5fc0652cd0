//! Follows the [`WriteLog`] of every member, in this process or another.
//!
//! A replica logs every record that it stores. So a watch also learns of a write whose coordinator
//! crashed, or that arrives later through a hint or a repair.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use futures_util::StreamExt;
use futures_util::stream::FuturesUnordered;
use ringlab_core::ring::NodeId;
use ringlab_wire::{Call, Reply};
use tokio::time::{interval, sleep};

use super::Nodes;
use super::view::no_node;
use crate::api_error::ApiResult;
use crate::backend::{WriteLog, WriteReport, Writes};

/// How often new members, and those whose logs could not be read, are tried.
const MEMBERS_INTERVAL: Duration = Duration::from_secs(1);
/// The pause between two reads of one log, which batches the writes of a busy node.
const READ_INTERVAL: Duration = Duration::from_millis(10);

pub(super) struct WriteLogs<'a> {
    nodes: &'a Nodes,
}

impl<'a> WriteLogs<'a> {
    pub(super) const fn new(nodes: &'a Nodes) -> Self {
        Self { nodes }
    }

    pub(super) async fn follow_members(self, report: WriteReport<'_>) {
        let (mut followed, mut positions) = (BTreeSet::new(), BTreeMap::new());
        let mut following = FuturesUnordered::new();
        let mut ticks = interval(MEMBERS_INTERVAL);
        loop {
            tokio::select! {
                Some((id, position)) = following.next() => {
                    followed.remove(&id);
                    positions.insert(id, position);
                }
                _ = ticks.tick() => {
                    let members = self.nodes.view().members().into_keys().collect::<Vec<_>>();
                    for id in members.into_iter().filter(|&id| followed.insert(id)) {
                        following.push(self.follow_node(id, positions.remove(&id).flatten(), report));
                    }
                }
            }
        }
    }

    /// Returns the node and its last position, once its log cannot be read.
    async fn follow_node(
        &self,
        id: NodeId,
        mut position: Option<u64>,
        report: WriteReport<'_>,
    ) -> (NodeId, Option<u64>) {
        while let Ok((writes, end)) = self.read_log(id, position).await {
            report(writes);
            position = Some(end);
            sleep(READ_INTERVAL).await;
        }
        (id, position)
    }

    async fn read_log(&self, id: NodeId, position: Option<u64>) -> ApiResult<(Writes, u64)> {
        let Some(link) = self.nodes.link(id) else {
            return Ok(self.local_log(id)?.read(position).await);
        };
        match link.ask(Call::Writes(position)).await? {
            Reply::Writes(tokens, end) => Ok((tokens.map_or(Writes::Unknown, Writes::To), end)),
            _ => Err(no_node()),
        }
    }

    /// Answers a peer that follows node `id` of this process.
    pub(super) async fn answer_writes(&self, id: NodeId, from: Option<u64>) -> ApiResult<Reply> {
        Ok(match self.local_log(id)?.read(from).await {
            (Writes::To(tokens), end) => Reply::Writes(Some(tokens), end),
            (Writes::Unknown, end) => Reply::Writes(None, end),
        })
    }

    fn local_log(&self, id: NodeId) -> ApiResult<WriteLog> {
        let state = self.nodes.state();
        let node = state.nodes.get(&id).filter(|node| !node.has_exited());
        Ok(node.ok_or_else(no_node)?.write_log().clone())
    }
}
