//! Keeps the planning commands' `-h` to one screen.

use clap::Arg;

/// The arguments that `-h` lists. `--help` lists all.
const ESSENTIAL: [&str; 14] = [
    "key",
    "topology",
    "nodes",
    "partitions",
    "keys",
    "add",
    "remove",
    "disable",
    "to",
    "budget",
    "write_quorum",
    "local_quorum",
    "algorithms",
    "weights_are_capacity",
];

pub(super) fn brief(argument: Arg) -> Arg {
    let is_essential = ESSENTIAL.contains(&argument.get_id().as_str());
    argument.hide_short_help(!is_essential)
}
