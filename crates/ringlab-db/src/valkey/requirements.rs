//! The settings that a gateway requires of Valkey, which keep a crash or a failover from losing an
//! acknowledged write.

use std::fmt::Write;

use ringlab_core::internal::api::Surface;

use super::Options;
use super::endpoint::Address;
use crate::terms::Terms;

/// What is known of one node's settings.
#[derive(Clone, Debug, Default)]
pub(super) struct Settings {
    pub(super) address: Address,
    pub(super) has_aof: bool,
    pub(super) evicts: bool,
    /// Whether it refuses writes for lack of replicas, however many it asks for.
    pub(super) needs_replicas: bool,
    /// Absent if `CONFIG GET` is forbidden, or the operator vouches for what it would tell.
    pub(super) config: Option<Config>,
}

/// The settings that only `CONFIG GET` tells.
#[derive(Clone, Copy, Debug)]
pub(super) struct Config {
    pub(super) syncs_always: bool,
    pub(super) syncs_during_rewrites: bool,
    pub(super) min_replicas: u32,
}

/// Everything that keeps a deployment from meeting the requirements.
#[derive(Debug, Default)]
pub(super) struct Findings {
    /// Each node that lacks some settings, with those as lines of its configuration.
    missing: Vec<(Address, Vec<String>)>,
    /// Why a node could not be checked.
    unchecked: Vec<String>,
    /// The primaries that have replicas, but do not allow `WAIT`.
    without_wait: Vec<Address>,
    /// Whether `min-replicas-to-write` would stop the shard whenever its only replica stops.
    would_stop_with_replica: bool,
}

impl Findings {
    /// Judges one node. Outside a cluster, `shard_nodes` counts the primary and its replicas.
    pub(super) fn judge(&mut self, node: &Settings, shard_nodes: Option<u32>, options: &Options) {
        let config = node.config;
        let lacks = |is_set: fn(Config) -> bool| config.is_some_and(|config| !is_set(config));
        let minimum = shard_nodes.filter(|_| options.w > 1).unwrap_or(0) / 2;
        let is_too_low = config.is_some_and(|config| config.min_replicas < minimum);
        let lacks_minimum = minimum > 0 && (!node.needs_replicas || is_too_low);
        // A lag of 0 turns the minimum off.
        let is_disabled = !node.needs_replicas && lacks(|config| config.min_replicas == 0);
        let lines = [
            (!node.has_aof, "appendonly yes"),
            (lacks(|config| config.syncs_always), "appendfsync always"),
            (
                lacks(|config| config.syncs_during_rewrites),
                "no-appendfsync-on-rewrite no",
            ),
            (node.evicts, "maxmemory-policy noeviction"),
            (lacks_minimum, &format!("min-replicas-to-write {minimum}")),
            (lacks_minimum && is_disabled, "min-replicas-max-lag 10"),
        ];
        let missing = lines.iter().filter(|(is_missing, _)| *is_missing);
        let missing = Vec::from_iter(missing.map(|(_, line)| (*line).to_owned()));
        if !missing.is_empty() {
            self.missing.push((node.address.clone(), missing));
        }
        self.would_stop_with_replica |= lacks_minimum && shard_nodes == Some(2);
        if config.is_none() && !options.trust_settings {
            let reason = format!("{} does not allow CONFIG GET", node.address);
            self.note_unchecked(reason);
        }
    }

    pub(super) fn note_unchecked(&mut self, reason: String) {
        self.unchecked.push(reason);
    }

    pub(super) fn note_missing_wait(&mut self, primary: Address) {
        self.without_wait.push(primary);
    }

    /// Returns why a gateway must not start, with every remedy.
    pub(super) fn refusal(&self, surface: Surface) -> Option<String> {
        let Terms {
            lower_backend_w,
            trust_settings,
            accept_volatile,
            ..
        } = Terms::of(surface);
        let mut parts = Vec::from_iter(self.describe_missing_waits(surface));
        if !self.missing.is_empty() {
            let mut part =
                "its settings can lose acknowledged writes. Run these commands, and put \
                            the same settings in each node's configuration file:\n"
                    .to_owned();
            for (Address { host, port }, lines) in &self.missing {
                for line in lines {
                    let _ = write!(part, "\nvalkey-cli -h {host} -p {port} CONFIG SET {line}");
                }
            }
            parts.push(part);
        }
        if self.would_stop_with_replica {
            parts.push(format!(
                "With min-replicas-to-write, a primary that has one replica stops whenever that replica \
                 does. If nothing fails over automatically, you can {lower_backend_w} instead, and writes \
                 then wait for no replica."
            ));
        }
        if !self.unchecked.is_empty() {
            let reasons = self.unchecked.join(", and ");
            parts.push(format!(
                "the gateway cannot check all settings: {reasons}. Make sure that every node has \
                 `appendonly yes`, `appendfsync always` and no eviction, and outside a cluster a \
                 `min-replicas-to-write` of half the nodes, rounded down. Then {trust_settings} to vouch \
                 for that."
            ));
        }
        if !self.missing.is_empty() || !self.unchecked.is_empty() {
            parts.push(format!(
                "For a cache or a managed service, {accept_volatile} to accept such losses instead."
            ));
        }
        (!parts.is_empty()).then(|| parts.join("\n\n"))
    }

    /// Returns a line for each finding, for the status of a gateway that is running.
    pub(super) fn warnings(&self) -> Vec<String> {
        let missing = self.missing.iter().map(|(address, lines)| {
            let lines = lines.join("`, `");
            format!("{address} can lose acknowledged writes; set `{lines}` there")
        });
        let unchecked = self.unchecked.iter().map(|reason| {
            format!(
                "the gateway cannot check all settings: {reason}; check them yourself, and restart \
                 it with --backend-trust-settings"
            )
        });
        let without_wait = self.describe_missing_waits(Surface::Http);
        missing.chain(unchecked).chain(without_wait).collect()
    }

    fn describe_missing_waits(&self, surface: Surface) -> impl Iterator<Item = String> {
        let lower_w = Terms::of(surface).lower_backend_w;
        self.without_wait.iter().map(move |primary| {
            format!(
                "{primary} has replicas, but does not let the gateway run WAIT; allow that, or {lower_w} \
                 to acknowledge writes that no replica has"
            )
        })
    }
}

#[cfg(test)]
mod tests;
