//! Decides which flags apply to today's topology, and which to that of `--to`.

use ringlab_plan::placement::topology::{Contents, ParseOptions, Source, Topology};

use super::cluster::Text;

/// Returns the options of each side. A flag goes to the sides that leave its setting open. If neither
/// does, it goes to today's, which then uses it with a note or refuses it.
pub(super) fn divide(options: &ParseOptions, before: &Text, after: &Text) -> [ParseOptions; 2] {
    let mut sides = [options.clone(), options.clone()];
    // `--system` settles only a target that could be anything.
    let detected = Topology::inspect(&after.bytes, None).ok();
    if detected.is_some_and(|file| file.system != Source::Nodes) {
        sides[1].system = None;
    }
    let inspect = |text: &Text, side: &ParseOptions| {
        Topology::inspect(&text.bytes, text.system.or(side.system))
    };
    let (Ok(before), Ok(after)) = (inspect(before, &sides[0]), inspect(after, &sides[1])) else {
        return sides;
    };
    let mut confine = |is_open: &dyn Fn(&Contents) -> bool, clear: fn(&mut ParseOptions)| match (
        is_open(&before),
        is_open(&after),
    ) {
        (true, true) => {}
        (false, true) => clear(&mut sides[0]),
        (_, false) => clear(&mut sides[1]),
    };
    confine(
        &|file| {
            file.pools
                .iter()
                .any(|(name, _)| Some(name) == options.pool.as_ref())
        },
        |side| side.pool = None,
    );
    let accepts = |file: &Contents| {
        options
            .algorithm
            .is_some_and(|chosen| file.placements.contains(&chosen.name()))
    };
    confine(&|file| accepts(file) && file.placement.is_none(), |side| {
        side.algorithm = None
    });
    confine(
        &|file| {
            file.system == Source::Nodes
                && !file.has_virtual_nodes
                && file.placement.is_none_or(|name| name == "ring")
        },
        |side| side.virtual_nodes = None,
    );
    confine(&|file| !file.has_replicas, |side| side.replicas = None);
    confine(&|file| file.needs_replicas, |side| {
        side.datacenters.clear();
        side.simple_strategy = false;
    });
    let is_list_on = |file: &Contents, family: &str| {
        let placement = file
            .placement
            .or(options.algorithm.map(|chosen| chosen.name()));
        file.system == Source::Nodes && placement.is_some_and(|name| name.starts_with(family))
    };
    let has_key_types = |file: &Contents| file.key_types.is_some() || is_list_on(file, "kafka-");
    confine(
        &|file| file.system == Source::Haproxy || is_list_on(file, "haproxy"),
        |side| side.haproxy_version = None,
    );
    confine(&|file| file.may_have_header, |side| {
        side.topology_header = None
    });
    confine(&has_key_types, |side| side.key_type = None);
    sides
}
