//! Links to a plan: `plan2.`, the plan as zlib-compressed JSON in base64url, a dot and the run's link.
//!
//! Its topology is a saved one. In `plan1.` links, which still open, it is a text of its own system.
//! A plan that has suggested weights is `plan3.`, which is otherwise the same.

use ringlab_plan::internal::without_comment;
use ringlab_sim::internal::engine::protocol::ClusterSpec;
use ringlab_sim::internal::lab::protocol::LinkError;
use ringlab_sim::internal::spec::FRAGMENT_BYTES_MAX;

use super::topology::save;
use crate::wire::link::SharedPlan;
use crate::wire::plan::{Inputs, Staged};
use crate::worker::packing::{pack, unpack};

#[cfg(test)]
mod tests;

const PREFIX: &str = "plan2.";
const FIRST_PREFIX: &str = "plan1.";
const REBALANCE_PREFIX: &str = "plan3.";
/// Maximum decompressed size, so that a small link cannot exhaust memory.
const JSON_BYTES_MAX: usize = 4 << 20;

/// Returns the fragment for `plan` and `run`. The pasted text is replaced by the parsed topology.
pub(crate) fn encode(
    mut plan: SharedPlan,
    spec: &ClusterSpec,
    run: &str,
) -> Result<String, String> {
    strip(&mut plan.inputs, spec)?;
    Ok(pack_plan(&plan)? + run)
}

/// Returns what `plan` puts before the run in the address bar, or `None` if its topology is invalid.
pub(crate) fn encode_prefix(
    mut plan: SharedPlan,
    spec: &ClusterSpec,
) -> Option<Result<String, String>> {
    strip(&mut plan.inputs, spec).ok()?;
    Some(if plan == SharedPlan::default() {
        Ok(String::new())
    } else {
        pack_plan(&plan)
    })
}

/// Leaves out the pasted text, and the comments on added servers.
fn strip(inputs: &mut Inputs, spec: &ClusterSpec) -> Result<(), String> {
    for change in &mut inputs.changes {
        if let Staged::Add(line) = change {
            *line = without_comment(line).to_owned();
        }
    }
    inputs.config = save(&inputs.config, spec)?;
    Ok(())
}

fn pack_plan(plan: &SharedPlan) -> Result<String, String> {
    let json = serde_json::to_vec(plan).map_err(|error| error.to_string())?;
    let packed = pack(&json);
    if json.len() > JSON_BYTES_MAX || packed.len() > FRAGMENT_BYTES_MAX {
        return Err(
            "this topology is too large for a link: download the report instead".to_owned(),
        );
    }
    let prefix = if plan.inputs.machine_sizes().is_empty() {
        PREFIX
    } else {
        REBALANCE_PREFIX
    };
    Ok(format!("{prefix}{packed}."))
}

/// Splits a fragment into its packed plan, if it has one, and the link of its run.
fn split(fragment: &str) -> (Option<&str>, &str) {
    let mut prefixes = [FIRST_PREFIX, PREFIX, REBALANCE_PREFIX].into_iter();
    match prefixes.find_map(|prefix| fragment.strip_prefix(prefix)) {
        Some(rest) => {
            let (packed, run) = rest.split_once('.').unwrap_or_default();
            (Some(packed), run)
        }
        None => (None, fragment),
    }
}

/// Returns the part of a fragment before its run.
pub(crate) fn prefix_of(fragment: &str) -> &str {
    &fragment[..fragment.len() - split(fragment).1.len()]
}

/// Returns the plan of a fragment, if it has one, and the link of its run.
pub(crate) fn decode(fragment: &str) -> Result<(Option<SharedPlan>, &str), LinkError> {
    let (Some(packed), run) = split(fragment) else {
        return Ok((None, fragment));
    };
    if packed.len() > FRAGMENT_BYTES_MAX {
        return Err(LinkError::TooLong);
    }
    let plan = unpack(packed, JSON_BYTES_MAX).and_then(|json| serde_json::from_slice(&json).ok());
    let mut plan: SharedPlan = plan.ok_or(LinkError::Broken)?;
    let config = &mut plan.inputs.config;
    // In that format, a Kafka topic without a partitioner has Java's.
    if fragment.starts_with(FIRST_PREFIX) && config.text.contains("PartitionCount") {
        config
            .algorithm
            .get_or_insert_with(|| "kafka-java".to_owned());
    }
    Ok((Some(plan), run))
}
