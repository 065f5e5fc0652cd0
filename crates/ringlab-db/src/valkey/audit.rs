//! Reads the settings of every node, and holds them against the [requirements](super::requirements).
//!
//! A gateway starts only if they are met. Later it warns instead, so that neither a failover nor the
//! order of an operator's steps stops it.

use futures_util::future::join_all;
use redis::aio::MultiplexedConnection;
use redis::{FromRedisValue, InfoDict, RedisResult, cmd, pipe};

use super::endpoint::Address;
use super::failure::Failure;
use super::identity::Identity;
use super::monitor::Monitor;
use super::replica::Replica;
use super::requirements::{Config, Findings, Settings};
use super::topology::{Node, Topology, evicts};
use super::wait;

#[derive(Default)]
pub(super) struct Audit {
    pub(super) findings: Findings,
    /// Outside a cluster, the most replicas that the primary's `min-replicas-to-write` is meant for.
    pub(super) replicas_max: Option<u32>,
    /// A node that serves keys, but could not be judged, because it is loading or has not answered.
    pub(super) pending: Option<Address>,
}

/// A node's answers.
struct Inspection {
    server: Identity,
    settings: Settings,
    replicas: Vec<Replica>,
    allows_wait: bool,
}

/// Checks that some node can be reached, and that all have the commands that a gateway needs.
pub(super) fn check_usable(topology: &Topology) -> Result<(), String> {
    if topology.clustered
        && !topology.nodes.iter().any(|it| it.is_up() || it.is_loading)
        && let Some(node) = topology.nodes.first()
    {
        let problem = node.problem.as_deref().unwrap_or_default();
        return Err(format!(
            "no node is usable at the address it announces; {}: {problem}",
            node.address
        ));
    }
    let is_too_old = |node: &&Node| node.is_up() && node.version.as_slice() < [6, 2].as_slice();
    match topology.nodes.iter().find(is_too_old) {
        Some(node) => Err(format!(
            "{} is older than Redis 6.2; upgrade it",
            node.address
        )),
        None => Ok(()),
    }
}

impl Audit {
    /// Judges the nodes that are running. The others get their turn in a later audit.
    pub(super) async fn run(monitor: &Monitor) -> Self {
        let (topology, options) = (monitor.topology(), &monitor.endpoint().options);
        let answered = topology.nodes.iter().filter(|it| !it.run_id.is_empty());
        let inspect = async |node| (node, inspect_member(monitor, node).await);
        let mut audit = Self::default();
        for (node, inspection) in join_all(answered.map(inspect)).await {
            let Some(inspection) = inspection.ok().filter(Inspection::is_settled) else {
                if !node.slots.is_empty() && !options.volatile {
                    audit.pending = Some(node.address.clone());
                }
                continue;
            };
            if !inspection.allows_wait {
                audit.findings.note_missing_wait(node.address.clone());
            }
            if options.volatile {
                continue;
            }
            if topology.clustered {
                audit.findings.judge(&inspection.settings, None, options);
            } else {
                audit.judge_shard(monitor, &inspection).await;
            }
        }
        audit
    }

    /// Judges the gateway's server outside a cluster, and the replicas that it reports.
    async fn judge_shard(&mut self, monitor: &Monitor, own: &Inspection) {
        let options = &monitor.endpoint().options;
        let nodes = 1 + own.replicas.len() as u32 + u32::from(!own.server.is_primary());
        self.findings.judge(&own.settings, Some(nodes), options);
        let minimum = own.settings.config.map(|config| config.min_replicas);
        self.replicas_max = minimum.filter(|&it| it > 0).map(|minimum| 2 * minimum);

        let online = own.replicas.iter().filter(|replica| replica.is_online);
        let inspect = async |address| (address, inspect_replica(monitor, address, own).await);
        for (address, inspection) in join_all(online.map(|it| inspect(&it.address))).await {
            match inspection {
                Some(replica) if replica.is_settled() => {
                    self.findings.judge(&replica.settings, Some(nodes), options);
                }
                None if !options.trust_settings && is_running(monitor, address).await => {
                    let reason = format!("it cannot connect to the replica {address}");
                    self.findings.note_unchecked(reason);
                }
                _ => {}
            }
        }
    }
}

/// Inspects a node of the topology. It must be the server that the gateway uses, wherever its address
/// leads a new connection.
async fn inspect_member(monitor: &Monitor, node: &Node) -> RedisResult<Inspection> {
    let (connections, address) = (&monitor.connections, &node.address);
    let info = connections.query(address, &cmd("INFO")).await?;
    let mut inspection = Inspection::new(address, &info);
    let options = &monitor.endpoint().options;
    if reads_config(monitor) {
        let replies = connections.query_all(address, &config_commands()).await;
        inspection.settings.config = parse_config(replies)?;
    }
    if options.w > 1 && inspection.server.is_primary() && !inspection.replicas.is_empty() {
        let command = wait::test_command();
        if let Err(error) = connections.query::<u32>(address, &command).await {
            inspection.allows_wait = !Failure::new(&command, error).lacks_command();
        }
    }
    Ok(inspection)
}

/// Inspects a replica at the address that its primary gives, unless another server or none answers there.
async fn inspect_replica(
    monitor: &Monitor,
    address: &Address,
    primary: &Inspection,
) -> Option<Inspection> {
    let (mut connection, info): (MultiplexedConnection, _) =
        monitor.endpoint().connect(address).await.ok()?;
    let mut inspection = Inspection::new(address, &info);
    if inspection.is_settled() && !inspection.server.replicates(&primary.server) {
        return None;
    }
    if reads_config(monitor) {
        let replies = config_commands().query_async(&mut connection).await;
        inspection.settings.config = parse_config(replies).ok()?;
    }
    Some(inspection)
}

/// Returns whether the primary still hears from a replica that the gateway has failed to reach.
async fn is_running(monitor: &Monitor, replica: &Address) -> bool {
    let (seed, command) = (&monitor.endpoint().seed, cmd("INFO"));
    let info = monitor.connections.query(seed, &command).await;
    let is_heard = |it: &Replica| it.address == *replica && !it.is_silent;
    info.is_ok_and(|info| Replica::all_in(&info).iter().any(is_heard))
}

/// A user who may not run `CONFIG GET` would fill `ACL LOG` with the attempts.
fn reads_config(monitor: &Monitor) -> bool {
    let options = &monitor.endpoint().options;
    !options.volatile && !options.trust_settings
}

/// Redis 6.2 takes one name for each command.
fn config_commands() -> redis::Pipeline {
    let mut commands = pipe();
    for name in [
        "appendfsync",
        "no-appendfsync-on-rewrite",
        "min-replicas-to-write",
    ] {
        commands.cmd("CONFIG").arg(("GET", name));
    }
    commands
}

/// Returns `None` if the server keeps its settings to itself, and fails if it has not answered.
fn parse_config(replies: RedisResult<Vec<redis::Value>>) -> RedisResult<Option<Config>> {
    let replies = match replies {
        Err(error) if error.is_io_error() => return Err(error),
        replies => replies.unwrap_or_default(),
    };
    let value = |reply| <Vec<String>>::from_redis_value(reply).ok()?.pop();
    let values = Vec::from_iter(replies.into_iter().filter_map(value));
    let [appendfsync, skips_on_rewrite, min_replicas] = values.as_slice() else {
        return Ok(None);
    };
    Ok(min_replicas.parse().ok().map(|min_replicas| Config {
        syncs_always: appendfsync == "always",
        syncs_during_rewrites: skips_on_rewrite == "no",
        min_replicas,
    }))
}

impl Inspection {
    fn new(address: &Address, info: &InfoDict) -> Self {
        let server = Identity::from_info(info);
        let settings = Settings {
            address: address.clone(),
            has_aof: info.get("aof_enabled") == Some(1),
            evicts: evicts(info),
            needs_replicas: server.needs_replicas(),
            config: None,
        };
        Self {
            server,
            settings,
            replicas: Replica::all_in(info),
            allows_wait: true,
        }
    }

    /// A node turns its append-only file off while it loads its data, or copies its primary's.
    const fn is_settled(&self) -> bool {
        !self.server.is_loading() && !self.server.is_copying()
    }
}
