//! Drives the core's [`Client`] for each of the server's requests, and collects their results.

use std::collections::{BTreeMap, VecDeque};

use ringlab_core::internal::api::ApiResult;
use ringlab_core::ring::NodeId;
use ringlab_core::store::model::version::Siblings;
use ringlab_core::store::{Client, Next, Outcome, Request, Sequencer};

/// One message to a coordinator. Most requests take one.
#[derive(Debug)]
pub struct Round<'a> {
    /// The call that it is for.
    pub call: u32,
    /// The node to send it to.
    pub coordinator: NodeId,
    /// What to send, which can differ from the client's request.
    pub request: Request,
    /// The client that makes it.
    pub client: &'a Client,
    /// Whether it is that client's first round.
    pub is_first: bool,
}

/// A call, its request if that was a write, and the record that the request found or stored.
type Ended = (u32, Option<Request>, ApiResult<Siblings>);

/// A request is known by the number of its call.
#[derive(Clone, Debug, Default)]
pub(super) struct Requests {
    /// Each with whether it has sent a round.
    clients: BTreeMap<u32, (Client, bool)>,
    sequencer: Sequencer<u32>,
    results: VecDeque<Ended>,
}

impl Requests {
    /// Queues a client's first round, behind the earlier writes of its key if it is a write.
    pub(super) fn submit(&mut self, call: u32, client: ApiResult<Client>) {
        match client {
            Ok(client) => {
                self.clients.insert(call, (client, false));
                self.advance(call, &|_, _| None);
            }
            Err(error) => self.results.push_back((call, None, Err(error))),
        }
    }

    pub(super) fn next_round(
        &mut self,
        pick: impl Fn(u32, &Client) -> Option<NodeId>,
    ) -> Option<Round<'_>> {
        loop {
            let call = self.sequencer.pop_ready()?;
            if let Some((coordinator, request)) = self.advance(call, &pick) {
                let (client, has_sent) = self.clients.get_mut(&call)?;
                return Some(Round {
                    call,
                    coordinator,
                    request,
                    client,
                    is_first: !std::mem::replace(has_sent, true),
                });
            }
        }
    }

    pub(super) fn handle_reply(&mut self, call: u32, outcome: Option<Outcome>) {
        let (client, _) = self.clients.get_mut(&call).expect("the call has a request");
        client.handle_reply(&mut self.sequencer, outcome);
        self.advance(call, &|_, _| None);
    }

    pub(super) fn take_result(&mut self) -> Option<Ended> {
        self.results.pop_front()
    }

    pub(super) fn restart(&mut self, epoch: impl FnOnce(u32) -> u32) {
        // Without a coordinator, each request fails.
        self.next_round(|_, _| None);
        let epoch = epoch(self.sequencer.epoch());
        self.sequencer = Sequencer::default();
        self.sequencer.begin_epoch(epoch);
    }

    /// Takes a client's next step, and returns a round to send if its turn has come.
    fn advance(
        &mut self,
        call: u32,
        pick: &dyn Fn(u32, &Client) -> Option<NodeId>,
    ) -> Option<(NodeId, Request)> {
        let (client, _) = self.clients.get_mut(&call).expect("the call has a request");
        match client.next(&mut self.sequencer, call, |client| pick(call, client)) {
            Next::Wait => None,
            // A restart takes the saved epoch from the old sequencer.
            Next::SaveEpoch(_) => self.advance(call, pick),
            Next::Send { to, request } => Some((to, request)),
            Next::Done(record) => {
                let write = client.is_write().then(|| client.request().clone());
                self.clients.remove(&call);
                self.results.push_back((call, write, record));
                None
            }
        }
    }
}
