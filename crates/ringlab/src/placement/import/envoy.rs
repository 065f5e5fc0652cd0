//! Parser for Envoy clusters, in a bootstrap file, a CDS resource or a configuration dump.

mod hosts;
mod message;

use self::message::Message;
use super::config::{Balancing, Config, NamedConfig};
use super::yaml::Yaml;
use super::{ImportError, Position};
use crate::placement::TableSize;
use crate::placement::system::envoy::RING_MAX;
use crate::placement::topology::router::{Envoy, EnvoyPolicy, Proxy};

/// Fields that make owners depend on more than the key and the hosts.
const UNSUPPORTED: [&str; 3] = [
    "lb_subset_config",
    "locality_weighted_lb_config",
    "hash_balance_factor",
];

pub(super) fn read(text: &str) -> Result<Vec<NamedConfig>, ImportError> {
    let mut clusters = Vec::new();
    collect(&Yaml::parse(text, "an Envoy configuration")?, &mut clusters);
    if clusters.is_empty() {
        return Err(ImportError::new(
            Position::START,
            "the input has no Envoy cluster",
        ));
    }
    Ok(clusters)
}

fn collect(value: &Yaml, clusters: &mut Vec<NamedConfig>) {
    let has = |name| message::field(value, name).is_some();
    let is_cluster = ["load_assignment", "lb_policy", "load_balancing_policy"]
        .into_iter()
        .any(has);
    let Some(name) = value.get("name").filter(|_| is_cluster) else {
        return value.children().for_each(|child| collect(child, clusters));
    };
    let cluster = Message::new(value);
    clusters.push(match policy(cluster) {
        Ok((is_ring, settings)) => NamedConfig::new(
            name.word(),
            Balancing::Consistent,
            config(cluster, is_ring, settings),
        ),
        Err(error) => NamedConfig::new(name.word(), Balancing::Other, Err(error)),
    });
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

fn config(
    cluster: Message<'_>,
    is_ring: bool,
    settings: Message<'_>,
) -> Result<Config, ImportError> {
    const HASHING: &str = "consistent_hashing_lb_config";
    cluster.only_with_prefix("ring", "ring_hash_lb_config")?;
    cluster.only_with_prefix("maglev", "maglev_lb_config")?;
    let common = cluster.child("common_lb_config")?;
    let mut by_hostname = false;
    for message in [
        cluster,
        common,
        common.child(HASHING)?,
        settings,
        settings.child(HASHING)?,
    ] {
        for name in UNSUPPORTED {
            if let Some(value) = message.word(name)? {
                return Err(value.error(format!(
                    "with {name}, the key alone does not decide the host: remove it"
                )));
            }
        }
        if let Some(flag) = message.word("use_hostname_for_hashing")? {
            by_hostname = flag.number("true or false")?;
        }
    }
    let mut proxy = Envoy::new(if is_ring {
        ring(settings)?
    } else {
        maglev(settings)?
    });
    proxy.panic_threshold = common
        .child("healthy_panic_threshold")?
        .number("value", proxy.panic_threshold)?;
    let (nodes, mut warnings) = hosts::read(cluster, by_hostname)?;
    warnings.push(
        "each key must be the value of the route's only hash_policy, such as a header".to_owned(),
    );
    Ok(Config {
        proxy: Proxy::Envoy(proxy),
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
