//! Writes the node directories and the redb file into the current directory.
//!
//! See `fixtures/README.md` for when to run this.

#![allow(deprecated, reason = "exercises the released API")]

use std::error::Error;
use std::sync::Arc;
use std::time::Duration;

use ringlab::layout::{Layout, MembershipChange};
use ringlab::message::{Command, Input};
use ringlab::node::{Machine, Node, format};
use ringlab::pair::Value;
use ringlab::ring::{NodeId, NodeSpec, Ring, Weight, Zone};
use ringlab::settings::{Setting, Settings};
use ringlab::storage::Cells;
use ringlab::version::VersionVector;
use ringlab_compat::{Cluster, key};
use ringlab_disk::directory::Directory;
use ringlab_disk::redb_cells::RedbCells;

fn main() -> Result<(), Box<dyn Error>> {
    let mut cluster = bootstrap()?;
    let changes = [
        (Setting::Strictness, 1),
        (Setting::Gossip, 1),
        (Setting::SiblingsMax, 17),
        (Setting::MemtableBytes, 4096),
    ];
    cluster.submit(Input::Settings(changes.into()));

    put(&mut cluster, "cart", "tea");
    put(&mut cluster, "cart", "coffee");
    let context = put(&mut cluster, "deleted", "old");
    cluster.request(Command::Delete {
        key: key("deleted"),
        context,
    });
    for index in 0..100 {
        put(
            &mut cluster,
            &format!("key-{index}"),
            &format!("value-{index}"),
        );
    }

    let mut redb = RedbCells::new(redb::Database::create("store.redb")?)?;
    for node in cluster.nodes.values() {
        for (key, siblings) in node.storage().try_cells()? {
            redb.join(&key, &siblings)?;
        }
    }
    redb.sync()?;

    // With node 3 down, its writes become hints and the membership change cannot finish.
    cluster.nodes.remove(&NodeId(3));
    cluster.advance(Duration::from_secs(60));
    for index in 0..10 {
        put(&mut cluster, &format!("late-{index}"), "hinted");
    }
    cluster.submit(Input::Admin(Arc::new(MembershipChange {
        reweight: vec![(NodeId(2), "2".parse()?)],
        ..MembershipChange::default()
    })));
    Ok(())
}

fn bootstrap() -> Result<Cluster, Box<dyn Error>> {
    let ids = [1, 2, 3].map(NodeId);
    let specs = ids.map(|id| NodeSpec {
        id,
        name: format!("node-{}", id.0).parse().expect("valid name"),
        weight: Weight::ONE,
        zone: Zone::default(),
    });
    // N = 2 leaves one node free to act as a fallback.
    let settings = Settings::DEFAULT.with(&[(Setting::N, 2)])?;
    let layout = Layout::settled(1, Arc::new(Ring::with_nodes(8, specs)?), settings.sizes());
    let mut nodes = Vec::new();
    for id in ids {
        let mut disk = Directory::open(format!("node-{}", id.0))?;
        format(&mut disk, &layout)?;
        nodes.push(Node::founded(
            id,
            settings,
            layout.clone(),
            Machine::new(disk),
        )?);
    }
    Ok(Cluster::start(nodes))
}

/// Writes without a causal context, and returns the resulting context.
fn put(cluster: &mut Cluster, name: &str, value: &str) -> VersionVector {
    let command = Command::Put {
        key: key(name),
        context: VersionVector::default(),
        value: Value::new(value.as_bytes()).expect("valid value"),
    };
    cluster.request(command).context()
}
