//! `track` gives a server the state of another, which may be in any backend.

use std::collections::BTreeMap;

use super::section::Section;

/// Marks the servers as down that track a disabled one, directly or through others.
pub(super) fn disable_trackers(backends: &mut [Section<'_>]) {
    let mut trackers = BTreeMap::<String, Vec<_>>::new();
    let mut disabled = Vec::new();
    for (backend, section) in backends.iter().enumerate() {
        for &(server, target) in &section.servers.tracked {
            let path = if target.contains('/') {
                target.to_owned()
            } else {
                format!("{}/{target}", section.name.text)
            };
            trackers.entry(path).or_default().push((backend, server));
        }
        let nodes = section.servers.nodes.iter().enumerate();
        disabled
            .extend(nodes.filter_map(|(server, node)| node.is_down.then_some((backend, server))));
    }
    while let Some((backend, server)) = disabled.pop() {
        let section = &mut backends[backend];
        let node = &mut section.servers.nodes[server];
        node.is_down = true;
        let path = format!("{}/{}", section.name.text, node.name);
        disabled.extend(trackers.remove(&path).unwrap_or_default());
    }
}
