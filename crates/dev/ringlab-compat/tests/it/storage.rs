//! Node directories from earlier releases open with all their data.

use ringlab_compat::key;
use ringlab_core::ring::NodeId;
use ringlab_core::store::model::settings::{Setting, Settings, Strictness};
use ringlab_core::store::model::version::Siblings;
use ringlab_core::store::{Event, Node, Request};

use crate::directories::{Directories, Files, files, fixture};

/// Returns the files as they are, and as a crash during one more write would have left them.
fn intact_and_torn(intact: Files) -> [Files; 2] {
    let mut torn = intact.clone();
    let is_log = |name: &str| name.ends_with(".log") || name.ends_with(".wal");
    let log = torn
        .iter_mut()
        .rfind(|(name, _)| is_log(name.to_str().unwrap()));
    log.unwrap().1.extend([7; 30]);
    [intact, torn]
}

/// Returns the three directories of format 1, with no node running.
fn v1_directories(is_torn: bool) -> Directories {
    let mut dirs = Directories::empty();
    for id in 1..=3 {
        let copies = intact_and_torn(fixture(&format!("1719b52/node-{id}")));
        dirs.restore(id, &copies[usize::from(is_torn)]);
    }
    dirs
}

fn assert_no_loss(dirs: &Directories) {
    let mut events = dirs.cluster.events.iter();
    let loss = events.find(|event| matches!(event, Event::DataLost { .. }));
    assert!(loss.is_none(), "{loss:?}");
}

fn values(siblings: &Siblings) -> Vec<&str> {
    let mut values: Vec<_> = siblings
        .values()
        .map(|value| str::from_utf8(value.bytes()).unwrap())
        .collect();
    values.sort_unstable();
    values
}

fn assert_contents(mut get: impl FnMut(&str) -> Siblings) {
    for index in 0..100 {
        assert_eq!(
            values(&get(&format!("key-{index}"))),
            [format!("value-{index}")]
        );
    }
    assert_eq!(values(&get("cart")), ["coffee", "tea"]);
    let tombstone = get("deleted");
    assert_eq!(tombstone.versions().len(), 1);
    assert!(values(&tombstone).is_empty());
}

#[test]
fn v1_directories_restore_data_settings_hints_and_pending_change() {
    // The second start reads the files as the first has upgraded them.
    for mut dirs in [false, true].map(v1_directories) {
        assert_v1_state(&mut dirs);
        assert_v1_state(&mut dirs);
    }
}

fn assert_v1_state(dirs: &mut Directories) {
    let recover = |id| Node::recover(&dirs.options(id), Settings::DEFAULT, dirs.disk(id));
    let nodes = [1, 2, 3].map(recover).map(Result::unwrap);
    for node in &nodes {
        assert!(node.is_storage_healthy());
        let settings = node.settings();
        assert_eq!((settings.replication.n, settings.siblings_max), (2, 17));
        assert_eq!(settings.strictness, Strictness::Sloppy);
        assert_eq!(
            node.layout().unwrap().change().is_some(),
            node.id() != NodeId(3)
        );
    }
    assert_eq!(nodes.each_ref().map(Node::hints), [4, 6, 0]);
    assert_contents(|name| {
        let copies: Vec<_> = nodes
            .iter()
            .filter_map(|node| node.cell(&key(name)))
            .filter(|copy| !copy.is_empty())
            .collect();
        assert_eq!(copies.len(), 2, "{name}");
        assert_eq!(copies[0], copies[1], "{name}");
        copies[0].clone()
    });
}

#[test]
fn v1_cluster_delivers_hints_and_finishes_pending_change() {
    let mut dirs = v1_directories(false);
    (1..=3).for_each(|id| dirs.restart(id));
    (0..2).for_each(|_| dirs.settle());
    let cluster = &dirs.cluster;
    for node in cluster.nodes.values() {
        let layout = node.layout().unwrap();
        assert!(layout.change().is_none());
        assert_eq!(
            layout.reads().node(NodeId(2)).unwrap().weight.thousandths(),
            2_000
        );
        assert_eq!(node.hints(), 0);
    }
    for index in 0..10 {
        let key = key(&format!("late-{index}"));
        let copies = cluster.nodes.values().filter_map(|node| node.cell(&key));
        assert_eq!(copies.filter(|copy| values(copy) == ["hinted"]).count(), 2);
    }
    assert_contents(|name| dirs.request(1, Request::get(key(name))).unwrap());
    assert_no_loss(&dirs);
}

#[test]
fn directories_of_each_format_keep_data_and_founding_settings() {
    let mut dirs = Directories::create(1, &[(Setting::SiblingsMax, 17)]);
    dirs.put(1, "cart", "tea");
    dirs.restart(1);
    dirs.put(1, "cart", "coffee");
    let [v2, v3, v4] = [2, 3, 4].map(|format| fixture(&format!("directory-v{format}/node-1")));
    for copy in [files(dirs.path(1)), v2, v3, v4]
        .into_iter()
        .flat_map(intact_and_torn)
    {
        dirs.restore(1, &copy);
        dirs.restart(1);
        dirs.put(1, "cart", "milk");
        dirs.restart(1);
        assert_eq!(dirs.node(1).settings().siblings_max, 17);
        assert_eq!(dirs.get(1, "cart").unwrap(), "coffee,milk,tea");
    }
    assert_no_loss(&dirs);
}
