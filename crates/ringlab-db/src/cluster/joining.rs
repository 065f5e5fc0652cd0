//! Turns a new process into a node.
//!
//! The process has no id while it waits, because the ring takes ids only in ascending order. The
//! member that starts the change calls it back with one, and announces the change once the new node
//! and all members have reached each other. So a wrong address never leaves a change blocked.

use ringlab_core::ring::NodeId;
use ringlab_wire::{Request, Response};

use super::calls::member_contacts;
use super::waits::wait_until;
use super::{Nodes, Peers};
use crate::api_error::{ApiError, ApiResult, Code};
use crate::peer::unexpected_response;

/// Has the given process, or else a standby, run node `id`. Blocks until it is connected.
pub(super) fn recruit(
    nodes: &Nodes,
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
    let (network, view) = (&peers.network, nodes.view());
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
        nodes.refresh_blocking();
        view.serving()
            .all(|(member, _)| reaches(member, id) && reaches(id, member))
    })
}
