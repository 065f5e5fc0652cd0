//! The endpoints of an Envoy cluster. Each node is named by the text that Envoy hashes for it.

use std::net::{IpAddr, SocketAddr};
use std::num::NonZeroU32;

use super::super::words::Names;
use super::{ImportError, Message};
use crate::placement::topology::{Node, Role};

/// Returns the nodes and any warnings, and adds the names of draining hosts to `draining`.
pub(super) fn read(
    cluster: Message<'_>,
    assignment: Message<'_>,
    by_hostname: bool,
    draining: &mut Vec<String>,
) -> Result<(Vec<Node>, Vec<String>), ImportError> {
    let uses_dns = cluster
        .text("type")?
        .is_some_and(|kind| kind.to_ascii_uppercase().ends_with("_DNS"));
    let (mut nodes, mut names, mut warnings) = (Vec::new(), Names::default(), Vec::new());
    let groups = assignment.list("endpoints")?;
    for group in &groups {
        if let Some(weight) = group
            .word("load_balancing_weight")?
            .filter(|_| groups.len() > 1)
        {
            warnings.push(weight.warning(
                "locality weights are taken to have no effect without locality_weighted_lb_config",
            ));
        }
        let zone = group.child("locality")?.text("zone")?.unwrap_or_default();
        let role = if group.number("priority", 0_u32)? == 0 {
            Role::Active
        } else {
            Role::Backup
        };
        for entry in group.list("lb_endpoints")? {
            let node = Node {
                role: role.clone(),
                ..host(entry, by_hostname, uses_dns)?.with_zone(zone)
            };
            if entry.text("health_status")? == Some("DRAINING") {
                draining.push(node.name.clone());
            }
            nodes.push(names.admit(node, entry.start())?);
        }
    }
    if nodes.is_empty() {
        return Err(cluster
            .start()
            .error("this cluster lists no endpoints: put them in its load_assignment"));
    }
    if nodes.iter().any(|node| node.role == Role::Backup) {
        if nodes.iter().any(|node| node.is_down) {
            return Err(cluster.start().error("spillover from unhealthy hosts to a lower priority cannot be reproduced: keep one priority"));
        }
        warnings.push(
            "only priority 0 is placed; spillover to lower priorities in an outage is not modelled"
                .to_owned(),
        );
    }
    Ok((nodes, warnings))
}

fn host(entry: Message<'_>, by_hostname: bool, uses_dns: bool) -> Result<Node, ImportError> {
    entry.only(&[
        "endpoint",
        "health_status",
        "metadata",
        "load_balancing_weight",
    ])?;
    let endpoint = entry.child("endpoint")?;
    endpoint.only(&[
        "address",
        "hostname",
        "health_check_config",
        "additional_addresses",
    ])?;
    let socket = endpoint.child("address")?.child("socket_address")?;
    let (host, port) = (
        socket.required("address")?,
        socket.required("port_value")?.number("a port")?,
    );
    let resolved = host
        .text
        .parse::<IpAddr>()
        .ok()
        .map(|ip| SocketAddr::new(ip, port).to_string());
    let metadata = entry
        .child("metadata")?
        .child("filter_metadata")?
        .child("envoy.lb")?;
    let name = match metadata.string("hash_key")? {
        Some(key) => key,
        None if by_hostname => {
            let hostname = endpoint.text("hostname")?.or(uses_dns.then_some(host.text));
            hostname.ok_or_else(|| {
                host.error("use_hostname_for_hashing needs a hostname for this endpoint")
            })?
        }
        None => resolved.as_deref().ok_or_else(|| {
            host.error("Envoy hashes the resolved address: replace this name with its IP address")
        })?,
    };
    let mut node = Node::new(name).with_weight(
        entry
            .number("load_balancing_weight", NonZeroU32::MIN)?
            .get()
            .into(),
    );
    node.address = resolved.filter(|address| *address != node.name);
    if let Some(status) = entry.word("health_status")? {
        node.is_down = match status.text {
            "HEALTHY" | "UNKNOWN" => false,
            "UNHEALTHY" | "DRAINING" | "TIMEOUT" => true,
            _ => return Err(status.expected("HEALTHY, UNKNOWN, UNHEALTHY, DRAINING or TIMEOUT")),
        };
    }
    Ok(node)
}
