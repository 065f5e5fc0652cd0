//! The endpoints of an Envoy cluster. Each node is named by the text that Envoy hashes for it.

use std::net::{IpAddr, SocketAddr};
use std::num::NonZeroU32;

use super::super::words::Names;
use super::{ImportError, Message};
use crate::placement::topology::router::Envoy;
use crate::placement::topology::{Node, Role};

/// Returns the nodes and any warnings, and sets what `proxy` needs to judge their health.
pub(super) fn read(
    cluster: Message<'_>,
    assignment: Message<'_>,
    by_hostname: bool,
    proxy: &mut Envoy,
) -> Result<(Vec<Node>, Vec<String>), ImportError> {
    let uses_dns = uses_dns(cluster)?;
    let (mut nodes, mut names, mut warnings) = (Vec::new(), Names::default(), Vec::new());
    let policy = assignment.child("policy")?;
    proxy.overprovisioning = policy.number("overprovisioning_factor", proxy.overprovisioning)?;
    if let Some(flag) = policy.flag("weighted_priority_health")? {
        return Err(flag.error(
            "weighted_priority_health is not supported: remove it to count healthy hosts instead \
             of their weights",
        ));
    }
    warnings.extend(policy.word("drop_overloads")?.map(|drops| {
        drops.warning("the requests that drop_overloads rejects are counted as if they were served")
    }));
    let groups = assignment.list("endpoints")?;
    for group in &groups {
        for name in ["leds_cluster_locality_config", "load_balancer_endpoints"] {
            if let Some(value) = group.word(name)? {
                return Err(value.error(format!(
                    "{name} is not supported: list these hosts in lb_endpoints"
                )));
            }
        }
        if let Some(weight) = group
            .word("load_balancing_weight")?
            .filter(|_| groups.len() > 1)
        {
            warnings.push(weight.warning(
                "locality weights are taken to have no effect without locality_weighted_lb_config",
            ));
        }
        let locality = group.child("locality")?;
        let zone = locality.text("zone")?.unwrap_or_default();
        let region = locality.text("region")?.filter(|name| !name.is_empty());
        let role = if group.number("priority", 0_u32)? == 0 {
            Role::Active
        } else {
            Role::Backup
        };
        for entry in group.list("lb_endpoints")? {
            let node = Node {
                role: role.clone(),
                datacenter: region.map(str::to_owned),
                ..host(entry, by_hostname, uses_dns)?.with_zone(zone)
            };
            if entry.text("health_status")? == Some("DRAINING") {
                proxy.draining.push(node.name.clone());
            }
            nodes.push(names.admit(node, entry.start())?);
        }
    }
    if nodes.is_empty() {
        return Err(cluster
            .start()
            .error("this cluster lists no endpoints: put them in its load_assignment"));
    }
    // Only among several regions does a zone's name need its region's.
    if nodes
        .iter()
        .all(|node| node.datacenter == nodes[0].datacenter)
    {
        nodes.iter_mut().for_each(|node| node.datacenter = None);
    }
    if nodes.iter().any(|node| node.role == Role::Backup) {
        if nodes.iter().any(|node| node.is_down) || proxy.overprovisioning < 100 {
            return Err(cluster.start().error(
                "spillover to a lower priority, from unhealthy hosts or an overprovisioning_factor \
                 below 100, cannot be reproduced: keep one priority",
            ));
        }
        warnings.push(
            "only priority 0 is placed; spillover to lower priorities in an outage is not modelled"
                .to_owned(),
        );
    }
    let is_unresolved = |node: &Node| node.endpoint().parse::<SocketAddr>().is_err();
    if uses_dns && nodes.iter().any(is_unresolved) {
        warnings.push("each host name is assumed to resolve to one address".to_owned());
    }
    Ok((nodes, warnings))
}

/// Fails if the cluster's hosts are not those that it lists.
fn uses_dns(cluster: Message<'_>) -> Result<bool, ImportError> {
    let custom = cluster.child("cluster_type")?.word("name")?;
    let Some(kind) = custom.or(cluster.word("type")?) else {
        return Ok(false);
    };
    match kind.text.to_ascii_lowercase().rsplit('.').next() {
        Some("static" | "eds") => Ok(false),
        Some("dns" | "strict_dns" | "logical_dns") => Ok(true),
        _ => Err(kind.error(format!(
            "a cluster of type {} finds its hosts elsewhere: list them in a STATIC cluster",
            kind.text
        ))),
    }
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
    let address = resolved.unwrap_or_else(|| format!("{}:{port}", host.text));
    node.address = Some(address).filter(|address| *address != node.name);
    if let Some(status) = entry.word("health_status")? {
        node.is_down = match status.text {
            "HEALTHY" | "UNKNOWN" => false,
            "UNHEALTHY" | "DRAINING" | "TIMEOUT" => true,
            _ => return Err(status.expected("HEALTHY, UNKNOWN, UNHEALTHY, DRAINING or TIMEOUT")),
        };
    }
    Ok(node)
}
