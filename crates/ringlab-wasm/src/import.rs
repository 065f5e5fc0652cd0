//! Bindings that build placements from other systems' configuration files and command output.

use ringlab::placement::import::{self, Format, ImportError, Pool, Pools};
use ringlab::placement::{
    Cassandra, CassandraStrategy, Placement as CorePlacement, PlacementError, RedisCluster,
};
use wasm_bindgen::prelude::*;

use crate::errors::{error, import_error, placement_error};
use crate::placement::Placement;

#[wasm_bindgen]
impl Placement {
    /// Imports a pool from an nginx, HAProxy or twemproxy configuration. `name` may be omitted if
    /// there is only one pool.
    ///
    /// # Errors
    ///
    /// Fails if the text cannot be parsed, or the pool is missing, ambiguous or uses an unsupported
    /// feature.
    #[wasm_bindgen(js_name = ofPool)]
    pub fn of_pool(system: &str, text: &str, name: Option<String>) -> Result<Self, JsValue> {
        let pools = match system {
            "nginx" => import::nginx_upstreams(text),
            "haproxy" => import::haproxy_backends(text),
            _ => import::twemproxy_pools(text),
        };
        let pool = select_pool(or_throw(pools)?, name.as_deref())?;
        let algorithm = pool.system.name();
        wrap(algorithm, pool.place())
    }

    /// Imports a Redis Cluster from the output of `CLUSTER NODES` or `CLUSTER SHARDS`.
    ///
    /// # Errors
    ///
    /// Fails if the text is malformed or inconsistent.
    #[wasm_bindgen(js_name = ofRedis)]
    pub fn of_redis(text: &str) -> Result<Self, JsValue> {
        let groups = match Format::detect(text) {
            Some(Format::RedisGroups) => import::redis_groups(text),
            _ => import::redis_nodes(text),
        };
        let groups = or_throw(groups)?;
        wrap("redis", RedisCluster::new(&groups))
    }

    /// Imports a Cassandra cluster from the output of `nodetool ring`. `copies` holds a replication
    /// factor per datacenter, or a single one if `datacenters` is empty.
    ///
    /// # Errors
    ///
    /// Fails if the text is malformed or a datacenter is unknown.
    #[wasm_bindgen(js_name = ofCassandra)]
    pub fn of_cassandra(
        text: &str,
        datacenters: Vec<String>,
        copies: &[u32],
    ) -> Result<Self, JsValue> {
        let nodes = or_throw(import::cassandra_ring(text))?;
        let mut counts = copies.iter().map(|&count| count as usize);
        let strategy = if datacenters.is_empty() {
            CassandraStrategy::Simple(counts.next().unwrap_or_default())
        } else {
            let factors = datacenters.into_iter().zip(counts);
            CassandraStrategy::NetworkTopology(factors.collect())
        };
        wrap("cassandra", Cassandra::new(&nodes, &strategy))
    }

    /// Imports a Cassandra cluster from the output of `nodetool describering`, which lists
    /// replicas.
    ///
    /// # Errors
    ///
    /// Fails if the text is malformed or comes from `nodetool ring`, which needs a replication
    /// factor.
    #[wasm_bindgen(js_name = ofCassandraRanges)]
    pub fn of_cassandra_ranges(text: &str) -> Result<Self, JsValue> {
        if Format::detect(text) == Some(Format::Cassandra) {
            let message =
                "`nodetool ring` does not list replicas: pass { replicas: 3 } or { datacenter: 3 }";
            return Err(error("BAD_OPTION", message));
        }
        let (nodes, listed) = or_throw(import::cassandra_ranges(text))?;
        wrap("cassandra", Cassandra::new(&nodes, &listed))
    }
}

fn wrap<P: CorePlacement + 'static>(
    algorithm: &'static str,
    inner: Result<P, PlacementError>,
) -> Result<Placement, JsValue> {
    let inner = Box::new(inner.map_err(|error| placement_error(&error))?);
    Ok(Placement { algorithm, inner })
}

fn or_throw<T>(topology: Result<T, ImportError>) -> Result<T, JsValue> {
    topology.map_err(|error| import_error(&error))
}

/// Returns the pool called `name`, or the only pool if no name is given.
fn select_pool(mut pools: Pools, name: Option<&str>) -> Result<Pool, JsValue> {
    let index = match name {
        Some(name) => pools.iter().position(|(known, _)| known == name),
        None => (pools.len() == 1).then_some(0),
    };
    let Some(index) = index else {
        let known: Vec<&str> = pools.iter().map(|(name, _)| name.as_str()).collect();
        let known = known.join(", ");
        let message = match name {
            Some(name) => format!("no pool is named {name:?}; choose one of: {known}"),
            None => format!("a pool name is required; choose one of: {known}"),
        };
        return Err(error("BAD_OPTION", &message));
    };
    or_throw(pools.swap_remove(index).1)
}
