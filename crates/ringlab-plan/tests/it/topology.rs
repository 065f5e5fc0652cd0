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

use ringlab_plan::placement::topology::{Edit, ParseOptions, Topology, TopologyError};

fn fixture(name: &str) -> String {
    std::fs::read_to_string(format!(
        "{}/vectors/topologies/{name}",
        env!("CARGO_MANIFEST_DIR")
    ))
    .unwrap()
}

fn parse(text: &str) -> Result<Topology, TopologyError> {
    Topology::parse(text.as_bytes(), &ParseOptions::default())
}

fn java_topic(text: &str) -> Topology {
    let mut options = ParseOptions::default();
    options.algorithm = "java".parse().ok();
    Topology::parse(text.as_bytes(), &options).unwrap()
}

fn owner<'a>(topology: &'a Topology, key: &str) -> &'a str {
    &topology.nodes()[topology.owner(key.as_bytes()).unwrap()].name
}
