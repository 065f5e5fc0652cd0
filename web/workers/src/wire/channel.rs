//! Typed channels between a view and its service in the worker.

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

/// The messages that one view exchanges with the worker.
pub trait Channel: 'static {
    /// A name that no other channel has.
    const NAME: &'static str;
    /// A message to the worker.
    type Request: Serialize + DeserializeOwned + 'static;
    /// A message from the worker. A request may have any number of replies.
    type Reply: Serialize + DeserializeOwned + 'static;
}

/// An encoded message and the name of its channel.
#[derive(Debug, Serialize, Deserialize)]
pub struct Envelope {
    pub channel: String,
    body: Vec<u8>,
}

impl Envelope {
    pub fn new(channel: &str, message: &impl Serialize) -> Self {
        Self {
            channel: channel.to_owned(),
            body: super::encode(message),
        }
    }

    pub fn open<M: DeserializeOwned>(&self) -> M {
        postcard::from_bytes(&self.body).expect("both ends of a channel use the same types")
    }
}
