//! Turns a new process into a node.
//!
//! The process has no id while it waits, because the ring takes ids only in ascending order. The
//! member that starts the change calls it back with one, and announces the change once the new node
//! and all members have reached each other. So a wrong address never leaves a change blocked.

use std::convert::Infallible;
use std::io::ErrorKind;
use std::sync::Arc;
use std::time::Duration;

use ringlab::ring::NodeId;
use ringlab_wire::{Contact, Request, Response};

use super::admin::wait_until;
use super::calls::member_contacts;
use super::{Cluster, DataDir, Peers};
use crate::api_error::{ApiError, ApiResult, Code};
use crate::peer::{Calls, Network, unexpected_response};
use crate::{Error, Peering};

const RETRY_INTERVAL: Duration = Duration::from_millis(500);

/// Offers this process to the cluster until a member assigns it an id, and stores that.
pub(super) async fn enrol(
    network: &Arc<Network>,
    calls: &mut Calls,
    options: &Peering,
    address: &str,
    data_dir: &mut DataDir,
) -> Result<Contact, Error> {
    let mut offering = std::pin::pin!(offer(network, options, address));
    loop {
        let (request, reply) = tokio::select! {
            Some(call) = calls.recv() => call,
            Err(error) = &mut offering => return Err(error),
        };
        match request {
            Request::Assign(id, contacts) if !reply.is_closed() => {
                let local = data_dir.begin_run(id, address, contacts)?;
                // If the member has gone, this node is not added and gives its id up.
                let _ = reply.send(Ok(Response::Assigned(local.clone())));
                return Ok(local);
            }
            _ => drop(reply.send(Err(Code::Unavailable.error("it has not joined a cluster")))),
        }
    }
}

/// Keeps asking the members in turn, unless a mistake in the options makes that pointless.
async fn offer(
    network: &Arc<Network>,
    options: &Peering,
    address: &str,
) -> Result<Infallible, Error> {
    let request = if options.standby {
        tracing::info!("standing by for `ringlab node add` or `ringlab node replace`");
        Request::Standby(address.to_owned())
    } else {
        Request::Join(address.to_owned())
    };
    let (mut members, mut logged) = (Vec::new(), Vec::new());
    loop {
        let mut problems = Vec::new();
        for seed in [&options.join[..], &members].concat() {
            let fatal = |cause: &str| Error::Join(format!("{seed}: {cause}"));
            match network.call_once(&seed, request.clone()).await {
                Ok(Ok(response)) => {
                    if let Response::Members(contacts) = response {
                        members = contacts.into_iter().map(|member| member.address).collect();
                    }
                    problems.clear();
                    break;
                }
                Ok(Err(error)) if error.code == Code::BadRequest => {
                    return Err(fatal(&error.message));
                }
                Err(error) if error.kind() == ErrorKind::InvalidData && members.is_empty() => {
                    return Err(fatal(&error.to_string()));
                }
                Ok(Err(error)) => problems.push(format!("{seed}: {}", error.message)),
                Err(error) => problems.push(format!("{seed}: {error}")),
            }
        }
        for problem in problems.iter().filter(|problem| !logged.contains(*problem)) {
            tracing::warn!(problem, "cannot join yet; retrying");
        }
        logged = problems;
        tokio::time::sleep(RETRY_INTERVAL).await;
    }
}

impl Cluster {
    /// Has the given process, or else a standby, run node `id`. Blocks until it is connected.
    pub(super) fn recruit(
        &self,
        peers: &Peers,
        id: NodeId,
        process: Option<&str>,
    ) -> ApiResult<()> {
        let Some(address) = process
            .map(str::to_owned)
            .or_else(|| peers.standby().pop_first())
        else {
            return Err(Code::Conflict.error(format!(
                "each node of this cluster is a process, and none is standing by; start one with \
                 `ringlab serve --peer-listen ADDR --join {} --standby`",
                peers.local.address
            )));
        };
        let (network, view) = (&peers.network, self.view());
        let request = Request::Assign(id, member_contacts(peers, &view));
        let response = network
            .block_on(network.call_once(&address, request))
            .map_err(|error| {
                ApiError::bad_request(format!(
                    "node {} cannot reach the new process at {address} ({error}); check its \
                 --advertise and firewalls",
                    peers.local.id.0
                ))
            })?;
        let Response::Assigned(contact) = response? else {
            return Err(unexpected_response());
        };
        network
            .learn(&contact)
            .map_err(|problem| Code::Conflict.error(problem))?;

        let reaches = |from, to| {
            if from == peers.local.id {
                return network.link(to).is_some_and(|link| link.is_connected());
            }
            let report = network.link(from).and_then(|link| link.report());
            report.is_some_and(|report| report.reaches.contains(&to))
        };
        wait_until(&format!("every node to connect to {address}"), || {
            self.refresh_blocking();
            view.serving()
                .all(|(member, _)| reaches(member, id) && reaches(id, member))
        })
    }
}
