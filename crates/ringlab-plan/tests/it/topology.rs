//! `Topology` on configuration files and command output.

mod assumptions;
mod changing;
mod formats;
mod headlines;
mod keys;
mod limits;
mod outages;
mod processes;
mod recorded;
#[cfg(feature = "serde")]
mod saved;
mod settings;
mod slips;

use ringlab_plan::placement::topology::{Edit, ParseOptions, Source, Topology, TopologyError};

fn fixture(name: &str) -> String {
    std::fs::read_to_string(format!(
        "{}/vectors/topologies/{name}",
        env!("CARGO_MANIFEST_DIR")
    ))
    .unwrap()
}

fn parse(text: &str) -> Result<Topology, TopologyError> {
    Topology::parse(text.as_bytes(), &recorded_release(text))
}

/// Returns options that leave the key type and the partitioner open.
fn for_planner() -> ParseOptions {
    let mut options = ParseOptions::default();
    options.for_planner = true;
    options
}

/// Returns options with the version of HAProxy that the vectors are from, if `text` is for it.
fn recorded_release(text: &str) -> ParseOptions {
    let contents = Topology::inspect(text.as_bytes(), None);
    let is_haproxy = contents.is_ok_and(|it| it.system == Source::Haproxy);
    let mut options = for_planner();
    options.haproxy_version = "2.6".parse().ok().filter(|_| is_haproxy);
    options
}

fn java_topic(text: &str) -> Topology {
    let mut options = for_planner();
    options.algorithm = "java".parse().ok();
    Topology::parse(text.as_bytes(), &options).unwrap()
}

fn owner<'a>(topology: &'a Topology, key: &str) -> &'a str {
    &topology.nodes()[topology.owner(key.as_bytes()).unwrap()].name
}
