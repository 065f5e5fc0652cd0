//! Discovers the topology, over a direct connection to each node.

use std::collections::BTreeMap;
use std::sync::Arc;

use futures_util::future::join_all;
use redis::aio::MultiplexedConnection;
use redis::{AsyncConnectionConfig, Cmd, FromRedisValue, InfoDict, Pipeline, RedisResult, cmd};
use tokio::sync::{Mutex, watch};

use super::endpoint::{Address, Endpoint, NODE_TIMEOUT};
use super::topology::{Node, Topology};
use crate::Error;

pub(super) struct Monitor {
    pub(super) endpoint: Endpoint,
    connections: Mutex<BTreeMap<Address, MultiplexedConnection>>,
    latest: watch::Sender<Arc<Topology>>,
}

impl Monitor {
    pub(super) async fn connect(endpoint: Endpoint) -> Result<Self, Error> {
        let monitor = Self {
            endpoint,
            connections: Mutex::default(),
            latest: watch::Sender::new(Arc::new(Topology::new(String::new(), Vec::new()))),
        };
        let topology = monitor.discover(&monitor.endpoint.seed).await;
        monitor.publish(topology.map_err(|error| {
            let remedy = "check the address, the credentials and whether it expects TLS";
            monitor.endpoint.error(format!("{error}; {remedy}"))
        })?);
        Ok(monitor)
    }

    /// Returns the topology as of the last refresh.
    pub(super) fn topology(&self) -> Arc<Topology> {
        self.latest.borrow().clone()
    }

    /// Asks the known nodes in turn, healthy ones first. If none answers, all are marked as down.
    pub(super) async fn refresh(&self) -> Arc<Topology> {
        let known = self.topology();
        let mut nodes = known.nodes.clone();
        nodes.sort_by_key(|node| !node.is_up());
        for node in &mut nodes {
            match self.discover(&node.address).await {
                // A node that was removed and reset knows no slots.
                Ok(topology) if topology.primaries().next().is_none() => {
                    node.problem = Some("it knows of no assigned slot".into());
                }
                Ok(topology) => return self.publish(topology),
                Err(error) => node.problem = Some(error.to_string()),
            }
        }
        // Every address may have changed, with the seed's name pointing at a new one.
        let topology = self.discover(&self.endpoint.seed).await;
        self.publish(topology.unwrap_or_else(|_| Topology::new(known.description.clone(), nodes)))
    }

    /// Returns the slots that `node` is sending away, each with the id of its target. Only the
    /// nodes involved know of a migration.
    pub(super) async fn migrations(&self, node: &Node) -> RedisResult<Vec<(u16, String)>> {
        let parse = |field: &str| {
            let (slot, target) = field.trim_matches(['[', ']']).split_once("->-")?;
            Some((slot.parse().ok()?, target.to_owned()))
        };
        let description = self.describe(&node.address).await?;
        Ok(description.split_whitespace().filter_map(parse).collect())
    }

    pub(super) async fn query<T: FromRedisValue>(
        &self,
        address: &Address,
        command: &Cmd,
    ) -> RedisResult<T> {
        let result = command
            .query_async(&mut self.connection(address).await?)
            .await;
        self.disconnect_on_error(address, result).await
    }

    pub(super) async fn query_all<T: FromRedisValue>(
        &self,
        address: &Address,
        commands: &Pipeline,
    ) -> RedisResult<Vec<T>> {
        if commands.is_empty() {
            return Ok(Vec::new());
        }
        let result = commands
            .query_async(&mut self.connection(address).await?)
            .await;
        self.disconnect_on_error(address, result).await
    }

    async fn discover(&self, source: &Address) -> RedisResult<Topology> {
        let info: InfoDict = self.query(source, cmd("INFO").arg("cluster")).await?;
        let (description, mut nodes) = if info.get("cluster_enabled") == Some(1) {
            let description = self.describe(source).await?;
            let parse = |line| Node::parse(line, source, self.endpoint.uses_tls());
            let nodes = description.lines().filter_map(parse).collect();
            (description, nodes)
        } else {
            (String::new(), vec![Node::standalone(source.clone())])
        };
        let running = nodes.iter_mut().filter(|node| node.is_up());
        join_all(running.map(|node| self.inspect(node))).await;
        let mut connections = self.connections.lock().await;
        connections.retain(|address, _| nodes.iter().any(|node| node.address == *address));
        Ok(Topology::new(description, nodes))
    }

    async fn describe(&self, address: &Address) -> RedisResult<String> {
        self.query(address, cmd("CLUSTER").arg("NODES")).await
    }

    async fn inspect(&self, node: &mut Node) {
        match self.query(&node.address, &cmd("INFO")).await {
            Ok(info) => node.update(&info, self.endpoint.database()),
            Err(error) => node.problem = Some(error.to_string()),
        }
    }

    fn publish(&self, topology: Topology) -> Arc<Topology> {
        let topology = Arc::new(topology);
        let previous = self.latest.send_replace(topology.clone());
        if previous.ready && !topology.ready {
            tracing::warn!("some slots have no working primary; see `ringlab status`");
        }
        topology
    }

    async fn connection(&self, address: &Address) -> RedisResult<MultiplexedConnection> {
        if let Some(connection) = self.connections.lock().await.get(address) {
            return Ok(connection.clone());
        }
        let config = AsyncConnectionConfig::new()
            .set_connection_timeout(Some(NODE_TIMEOUT))
            .set_response_timeout(Some(NODE_TIMEOUT));
        let client = self.endpoint.client(address)?;
        let connection = client
            .get_multiplexed_async_connection_with_config(&config)
            .await?;
        let mut connections = self.connections.lock().await;
        connections.insert(address.clone(), connection.clone());
        Ok(connection)
    }

    async fn disconnect_on_error<T>(
        &self,
        address: &Address,
        result: RedisResult<T>,
    ) -> RedisResult<T> {
        if result.is_err() {
            self.connections.lock().await.remove(address);
        }
        result
    }
}
