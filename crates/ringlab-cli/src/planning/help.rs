//! Keeps the planning commands' `-h` to one screen.

use clap::Arg;

/// The arguments that `-h` lists. `--help` lists all.
const ESSENTIAL: [&str; 15] = [
    "key",
    "topology",
    "nodes",
    "partitions",
    "keys",
    "add",
    "remove",
    "disable",
    "to_partitions",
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

/// Like [`brief`], for the command whose answer depends most on the number of copies.
pub(super) fn brief_with_replicas(argument: Arg) -> Arg {
    if argument.get_id() == "replicas" {
        argument
    } else {
        brief(argument)
    }
}
