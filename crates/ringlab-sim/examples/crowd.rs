//! Measures simulation speed relative to real time, with 50 nodes, 1,000 operations per simulated
//! second and no faults.
//!
//! Run it with `cargo run --release -p ringlab-sim --example crowd`, or in a browser worker with
//! `cargo xtask bench page`.

use std::error::Error;
use std::sync::Arc;
use std::time::Duration;

use ringlab_core::keyspace::KeyspaceBuilder;
use ringlab_core::ring::{NodeId, NodeSpec, Ring, Weight, Zone};
use ringlab_core::store::model::pair::{Key, Value};
use ringlab_core::store::model::settings::Settings;
use ringlab_core::store::model::version::VersionVector;
use ringlab_core::store::protocol::message::{Command, RequestId};
use ringlab_core::time::Instant;
use ringlab_sim::world::cluster::{Cluster, InitialState, WorldOptions};
use ringlab_sim::world::random::SimRng;

const NODES: u32 = 50;
const KEYS: u32 = 10_000;
/// Simulated time between operations.
const OPERATION_INTERVAL: Duration = Duration::from_millis(1);
const OPERATIONS: u64 = 100_000;
/// Number of measurements. The first is slower because of page faults and browser JIT warm-up.
const ROUNDS: u32 = 4;

fn main() -> Result<(), Box<dyn Error>> {
    for _ in 0..ROUNDS {
        platform::log(&measure()?);
    }
    Ok(())
}

/// Runs one measurement and returns its summary line, which the benchmark tools parse.
fn measure() -> Result<String, Box<dyn Error>> {
    let specs = (0..NODES).map(|id| {
        Ok(NodeSpec {
            id: NodeId(id),
            name: format!("node-{id}").parse()?,
            weight: Weight::ONE,
            zone: Zone::default(),
        })
    });
    let specs = specs.collect::<Result<Vec<_>, Box<dyn Error>>>()?;
    let settings = Settings {
        gossips: true,
        ..Settings::SMALL
    };
    let origin = InitialState {
        ring: Ring::with_nodes(256, specs)?,
        settings,
        keyspace: Arc::new(KeyspaceBuilder::new(0).finish()),
        cells: Vec::new(),
        coordinators: Vec::new(),
    };
    let mut cluster = Cluster::new(origin, WorldOptions::DATA_CENTRE, Instant::ZERO, 1);
    let keys = (0..KEYS).map(|number| Key::new(format!("key-{number}").as_bytes()));
    let keys = keys.collect::<Result<Vec<_>, _>>()?;
    let mut rng = SimRng::new(2);
    let mut events = Vec::new();
    let began = platform::seconds();
    for number in 0..OPERATIONS {
        let key = keys[rng.up_to(KEYS - 1) as usize].clone();
        // Three reads per write. Each write supersedes the key's current versions.
        let command = match rng.up_to(3) {
            0 => Command::Put {
                context: current_context(&cluster, &key),
                value: Value::new(&number.to_le_bytes())?,
                key,
            },
            _ => Command::Get { key },
        };
        let coordinator = NodeId(rng.up_to(NODES - 1));
        cluster.request(coordinator, RequestId { number, leg: 0 }, command);
        cluster.run(OPERATION_INTERVAL);
        cluster.take_events(&mut events);
    }
    let real = platform::seconds() - began;
    let simulated = cluster.now().since(Instant::ZERO).as_secs_f64();
    Ok(format!(
        "{NODES} nodes, {OPERATIONS} operations, {} events: {simulated:.0} s simulated in {real:.2} s, \
         {:.0} times as fast; {:.0} operations a second",
        cluster.history().events(),
        simulated / real,
        OPERATIONS as f64 / real
    ))
}

/// Returns the context of the primary's record, standing in for a client that has just read the
/// key.
fn current_context(cluster: &Cluster, key: &Key) -> VersionVector {
    let layout = cluster.nodes().find_map(|node| node.layout());
    let primary = layout.and_then(|layout| layout.reads().primary(key.token()));
    let primary = primary.and_then(|primary| cluster.node(primary));
    let record = primary.and_then(|primary| primary.cell(key));
    record.unwrap_or_default().context()
}

#[cfg(not(all(target_arch = "wasm32", target_os = "unknown")))]
#[expect(
    clippy::disallowed_methods,
    reason = "this benchmark measures wall-clock time"
)]
mod platform {
    use std::sync::LazyLock;
    use std::time::Instant;

    static START: LazyLock<Instant> = LazyLock::new(Instant::now);

    /// Returns the seconds elapsed since the first call.
    pub(crate) fn seconds() -> f64 {
        START.elapsed().as_secs_f64()
    }

    pub(crate) fn log(text: &str) {
        println!("{text}");
    }
}

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
mod platform {
    pub(crate) fn seconds() -> f64 {
        js_sys::Date::now() / 1_000.0
    }

    pub(crate) fn log(text: &str) {
        web_sys::console::log_1(&text.into());
    }
}
