//! Parser for Envoy clusters, in a bootstrap file, a CDS resource or a configuration dump.

mod hosts;
mod message;
mod rewrites;
mod routes;

use std::collections::BTreeMap;

use self::message::Message;
use self::routes::Routes;
use super::config::{Balancing, Config, NamedConfig, Settings};
use super::yaml::Yaml;
use super::{ImportError, Position};
use crate::placement::TableSize;
use crate::placement::system::envoy::RING_MAX;
use crate::placement::topology::router::{Envoy, EnvoyPolicy, Proxy};

const HASHING: &str = "consistent_hashing_lb_config";

/// Fields that make owners depend on more than the key and the hosts.
const UNSUPPORTED: [&str; 3] = [
    "lb_subset_config",
    "locality_weighted_lb_config",
    "hash_balance_factor",
];

/// The parts of a dump with the clusters and listeners that take no new connections.
const NOT_IN_USE: [&str; 4] = [
    "dynamic_warming_clusters",
    "warming_state",
    "draining_state",
    "error_state",
];

pub(super) fn read(text: &str) -> Result<Vec<NamedConfig>, ImportError> {
    let root = Yaml::parse(text, "an Envoy configuration")?;
    let mut resources = Resources::default();
    resources.collect(&root);
    let mut clusters: Vec<NamedConfig> = Vec::new();
    for &(name, cluster) in &resources.clusters {
        // A dump has each static cluster twice: in the bootstrap, and then as it is in use.
        if root.get("configs").is_some() {
            clusters.retain(|earlier| earlier.name != name.text());
        }
        clusters.push(match policy(cluster) {
            Ok((is_ring, settings)) => NamedConfig::new(
                name.word(),
                if resources.routes.is_only_mirror(name.text()) {
                    Balancing::Other
                } else {
                    Balancing::Hashed
                },
                config(&resources, name.text(), cluster, is_ring, settings),
            ),
            Err(error) => NamedConfig::new(name.word(), Balancing::Other, Err(error)),
        });
    }
    if clusters.is_empty() {
        return Err(ImportError::new(
            Position::START,
            "the input has no Envoy cluster",
        ));
    }
    Ok(clusters)
}

/// The parts of a file that decide placement.
#[derive(Default)]
struct Resources<'a> {
    /// Each cluster's name and settings.
    clusters: Vec<(&'a Yaml, Message<'a>)>,
    /// The endpoints that EDS supplies, by service name.
    assignments: BTreeMap<&'a str, Message<'a>>,
    routes: Routes<'a>,
    /// The runtime's panic threshold, which overrides that of every cluster.
    panic_threshold: Option<&'a Yaml>,
}

impl<'a> Resources<'a> {
    fn collect(&mut self, value: &'a Yaml) {
        let field = |name| message::field(value, name);
        let is_cluster = ["load_assignment", "lb_policy", "load_balancing_policy"]
            .into_iter()
            .any(|name| field(name).is_some());
        if let Some(name) = value.get("name").filter(|_| is_cluster) {
            self.clusters.push((name, Message::new(value)));
        } else if let (Some(name), Some(_)) = (field("cluster_name"), field("endpoints")) {
            self.assignments.insert(name.text(), Message::new(value));
        } else if let Some(layer) = field("static_layer") {
            let nested = || layer.get("upstream")?.get("healthy_panic_threshold");
            let threshold = layer
                .get("upstream.healthy_panic_threshold")
                .or_else(nested);
            self.panic_threshold = threshold.or(self.panic_threshold);
        } else if !self.routes.visit(value) {
            let unused = NOT_IN_USE.map(field);
            let is_used = |child| {
                !unused
                    .iter()
                    .flatten()
                    .any(|&part| std::ptr::eq(part, child))
            };
            for child in value.children().filter(|&child| is_used(child)) {
                self.collect(child);
            }
        }
    }

    fn assignment(&self, name: &str, cluster: Message<'a>) -> Result<Message<'a>, ImportError> {
        if cluster.word("load_assignment")?.is_some() {
            return cluster.child("load_assignment");
        }
        let service = cluster.child("eds_cluster_config")?.text("service_name")?;
        let missing = || {
            cluster.start().error(
                "this cluster lists no endpoints: for EDS, save /config_dump?include_eds, or \
                 else put them in its load_assignment",
            )
        };
        self.assignments
            .get(service.unwrap_or(name))
            .copied()
            .ok_or_else(missing)
    }
}

/// Returns whether the cluster uses a ring instead of Maglev, and the policy's settings.
fn policy(cluster: Message<'_>) -> Result<(bool, Message<'_>), ImportError> {
    let (name, settings) = match cluster
        .child("load_balancing_policy")?
        .list("policies")?
        .first()
    {
        Some(policy) => {
            let settings = policy
                .child("typed_extension_config")?
                .child("typed_config")?;
            (settings.required("@type")?, Some(settings))
        }
        None => (
            cluster
                .word("lb_policy")?
                .unwrap_or_else(|| cluster.start().with_text("ROUND_ROBIN")),
            None,
        ),
    };
    match name.text.to_ascii_lowercase().rsplit('.').next() {
        Some("ring_hash" | "ringhash") => Ok((
            true,
            settings.unwrap_or(cluster.child("ring_hash_lb_config")?),
        )),
        Some("maglev") => Ok((
            false,
            settings.unwrap_or(cluster.child("maglev_lb_config")?),
        )),
        _ => Err(name.expected("a policy that hashes, RING_HASH or MAGLEV")),
    }
}

fn config<'a>(
    resources: &Resources<'a>,
    name: &str,
    cluster: Message<'a>,
    is_ring: bool,
    settings: Message<'a>,
) -> Result<Config, ImportError> {
    cluster.only_with_prefix("ring", "ring_hash_lb_config")?;
    cluster.only_with_prefix("maglev", "maglev_lb_config")?;
    let (common, hashing) = (cluster.child("common_lb_config")?, settings.child(HASHING)?);
    let mut by_hostname = false;
    for message in [cluster, common, common.child(HASHING)?, settings, hashing] {
        for name in UNSUPPORTED {
            if let Some(value) = message.word(name)? {
                return Err(value.error(format!(
                    "with {name}, the key alone does not decide the host: remove it"
                )));
            }
        }
        by_hostname |= message.flag("use_hostname_for_hashing")?.is_some();
    }
    let mut proxy = Envoy::new(if is_ring {
        ring(settings)?
    } else {
        maglev(settings)?
    });
    if let Some(threshold) = resources.panic_threshold {
        proxy.panic_threshold = threshold
            .word()
            .number::<u32>("a whole percentage")?
            .min(100)
            .into();
    } else if common.word("healthy_panic_threshold")?.is_some() {
        proxy.panic_threshold = common
            .child("healthy_panic_threshold")?
            .number("value", 0.0)?;
    }
    let assignment = resources.assignment(name, cluster)?;
    let (nodes, mut warnings) = hosts::read(cluster, assignment, by_hostname, &mut proxy)?;
    let protocol = cluster
        .child("typed_extension_protocol_options")?
        .child("envoy.extensions.upstreams.http.v3.HttpProtocolOptions")?;
    let hashed = resources
        .routes
        .key(name, [hashing, protocol], &mut proxy, &mut warnings)?;
    Ok(Config {
        settings: Settings::Proxy(Proxy::Envoy(proxy)),
        hashed: Some(hashed),
        nodes,
        warnings,
    })
}

fn ring(settings: Message<'_>) -> Result<EnvoyPolicy, ImportError> {
    settings.only(&[
        "@type",
        "minimum_ring_size",
        "maximum_ring_size",
        "hash_function",
        "use_hostname_for_hashing",
        "consistent_hashing_lb_config",
    ])?;
    if let Some(function) = settings.word("hash_function")?
        && !matches!(function.text, "XX_HASH" | "DEFAULT_HASH")
    {
        return Err(function.error("only the XX_HASH function is supported"));
    }
    let minimum = settings.number("minimum_ring_size", 1_024)?;
    let maximum = settings.number("maximum_ring_size", RING_MAX)?;
    if !(1..=maximum).contains(&minimum) || maximum > RING_MAX {
        return Err(settings.start().error(format!(
            "expected 1 <= minimum_ring_size <= maximum_ring_size <= {RING_MAX}"
        )));
    }
    Ok(EnvoyPolicy::Ring { minimum, maximum })
}

fn maglev(settings: Message<'_>) -> Result<EnvoyPolicy, ImportError> {
    settings.only(&["@type", "table_size", "consistent_hashing_lb_config"])?;
    let size = TableSize::new(settings.number("table_size", 65_537)?);
    size.map(EnvoyPolicy::Maglev)
        .map_err(|error| settings.start().error(error.to_string()))
}
