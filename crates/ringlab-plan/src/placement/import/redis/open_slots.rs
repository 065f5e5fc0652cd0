//! Finds the slots whose migration has begun, but not ended.

use std::collections::BTreeSet;

use crate::placement::topology::list;

/// Names the open slots in `CLUSTER NODES` or `--cluster check`. Other forms do not show them.
pub(super) fn warning(text: &str) -> Option<String> {
    let marked = text.split_whitespace().filter_map(|word| {
        let word = word.strip_prefix('[')?;
        let (slot, _) = word.split_once("->-").or_else(|| word.split_once("-<-"))?;
        Some(slot)
    });
    let reported = text
        .lines()
        .filter_map(|line| line.split_once("slots are open:"))
        .flat_map(|(_, slots)| slots.split([',', '.']).map(str::trim));
    let slots: BTreeSet<_> = marked.chain(reported).flat_map(str::parse::<u16>).collect();
    (!slots.is_empty()).then(|| {
        format!(
            "slots that are migrating count for their current owners: {}; let that migration end \
             before you move others",
            list(slots.iter().map(u16::to_string))
        )
    })
}
