//! Links to a plan: `plan2.`, the plan as zlib-compressed JSON in base64url, a dot and the run's link.
//!
//! Its topology is a saved one. In `plan1.` links, which still open, it is a text of its own system.
//! A plan that has suggested weights is `plan3.`, which is otherwise the same.

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use miniz_oxide::deflate::compress_to_vec_zlib;
use miniz_oxide::inflate::decompress_to_vec_zlib_with_limit;
use ringlab_sim::internal::engine::protocol::ClusterSpec;
use ringlab_sim::internal::lab::protocol::LinkError;
use ringlab_sim::internal::spec::FRAGMENT_BYTES_MAX;

use super::topology::save;
use crate::wire::link::SharedPlan;

#[cfg(test)]
mod tests;

const PREFIX: &str = "plan2.";
const FIRST_PREFIX: &str = "plan1.";
const REBALANCE_PREFIX: &str = "plan3.";
/// Maximum decompressed size, so that a small link cannot exhaust memory.
const JSON_BYTES_MAX: usize = 4 << 20;
const COMPRESSION_LEVEL: u8 = 6;

/// Returns the fragment for `plan` and `run`. The pasted text is replaced by the parsed topology.
pub(crate) fn encode(
    mut plan: SharedPlan,
    spec: &ClusterSpec,
    run: &str,
) -> Result<String, String> {
    plan.inputs.config = save(&plan.inputs.config, spec)?;
    let json = serde_json::to_vec(&plan).map_err(|error| error.to_string())?;
    let packed = URL_SAFE_NO_PAD.encode(compress_to_vec_zlib(&json, COMPRESSION_LEVEL));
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
    Ok(format!("{prefix}{packed}.{run}"))
}

/// Splits a fragment into its plan, if it has one, and the link of its run.
pub(crate) fn decode(fragment: &str) -> Result<(Option<SharedPlan>, &str), LinkError> {
    let mut prefixes = [FIRST_PREFIX, PREFIX, REBALANCE_PREFIX].into_iter();
    let Some(rest) = prefixes.find_map(|prefix| fragment.strip_prefix(prefix)) else {
        return Ok((None, fragment));
    };
    let (packed, run) = rest.split_once('.').ok_or(LinkError::Broken)?;
    if packed.len() > FRAGMENT_BYTES_MAX {
        return Err(LinkError::TooLong);
    }
    let packed = URL_SAFE_NO_PAD.decode(packed).ok();
    let json =
        packed.and_then(|packed| decompress_to_vec_zlib_with_limit(&packed, JSON_BYTES_MAX).ok());
    let plan = json.and_then(|json| serde_json::from_slice(&json).ok());
    Ok((Some(plan.ok_or(LinkError::Broken)?), run))
}
