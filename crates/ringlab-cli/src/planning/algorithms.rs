//! Lists the placement registry.

use anyhow::Result;
use ringlab_plan::placement::registry::{self, Descriptor};
use serde_json::json;

use crate::output::Output;

pub(super) fn print(output: Output) -> Result<()> {
    let object = |entry: Descriptor| {
        let max_weight = entry.weights().map(|range| range.max);
        json!({ "name": entry.name(), "summary": entry.summary(), "maxWeight": max_weight, "aliases": entry.aliases().collect::<Vec<_>>() })
    };
    let width = registry::all()
        .map(|entry| entry.name().len())
        .fold(0, usize::max);
    let line = |entry: Descriptor| {
        let limit = entry.weights().map_or(" (no weights)", |_| "");
        let aliases = entry.aliases().collect::<Vec<_>>().join(", ");
        let also = if aliases.is_empty() { "" } else { "; also " };
        format!(
            "{:width$}  {}{limit}{also}{aliases}",
            entry.name(),
            entry.summary()
        )
    };
    let lines: Vec<_> = registry::all().map(line).collect();
    output.print(&registry::all().map(object).collect(), &lines)
}
