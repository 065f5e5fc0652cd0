//! Copies a live cluster into the simulation.

use ringlab_sim::internal::lab::protocol::Link;
use serde::{Deserialize, Serialize};

use super::Channel;

pub struct LiveChannel;

impl Channel for LiveChannel {
    const NAME: &str = "live";
    type Request = Rehearsal;
    type Reply = ();
}

/// A valid cluster, and its keys with their sizes.
#[derive(Serialize, Deserialize)]
pub struct Rehearsal {
    pub link: Link,
    pub keys: Vec<(Vec<u8>, u64)>,
}
