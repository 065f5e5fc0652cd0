//! The interceptor of a test cluster, which drops messages by type and applies the injected bug.

use std::cell::{Cell, RefCell};

use ringlab_core::internal::protocol::{AntiEntropyMessage, Command, Message, Options};
use ringlab_core::ring::NodeId;
use ringlab_core::store::Random;
use ringlab_sim::internal::world::cluster::Interceptor;
use ringlab_sim::internal::world::cluster::{Cluster, Tampered};
use ringlab_sim::internal::world::random::SimRng;

use super::{Bug, Setup};

#[derive(Debug)]
pub(crate) struct Filter {
    pub(crate) drop_hints: Cell<bool>,
    /// Drops the repairs that a coordinator sends after answering a read.
    pub(crate) drop_read_repairs: Cell<bool>,
    /// Drops the checkpoints by which peers notice a node that starts from an older copy of its disk.
    pub(crate) drop_checkpoints: Cell<bool>,
    /// If set, drops the requests with which any other node starts an anti-entropy exchange.
    pub(crate) only_initiator: Cell<Option<NodeId>>,
    /// Options for puts and deletes. Reads keep the defaults.
    pub(crate) write_options: Cell<Options>,
    /// See [`Setup::loss`].
    pub(super) loss: Cell<u64>,
    pub(super) bug: Bug,
    rng: RefCell<SimRng>,
}

impl Filter {
    pub(super) fn new(setup: &Setup, seed: u64) -> Self {
        Self {
            drop_hints: Cell::default(),
            drop_read_repairs: Cell::default(),
            drop_checkpoints: Cell::default(),
            only_initiator: Cell::default(),
            write_options: Cell::default(),
            loss: Cell::new(setup.loss),
            bug: setup.bug,
            rng: RefCell::new(SimRng::new(seed)),
        }
    }
}

impl Interceptor for Filter {
    fn on_message(
        &self,
        cluster: &Cluster,
        from: NodeId,
        to: NodeId,
        message: Message,
    ) -> Tampered {
        assert_ne!(from, to, "a node must handle its own messages locally");
        let is_dropped = match message {
            Message::Hint { .. } => self.drop_hints.get(),
            Message::Checkpoint { .. } => self.drop_checkpoints.get(),
            Message::Repair { .. } => self.drop_read_repairs.get(),
            Message::AntiEntropy(AntiEntropyMessage::Digests { .. })
                if self.only_initiator.get().is_some_and(|node| node != from) =>
            {
                true
            }
            Message::Replicate { .. } | Message::Gossip { .. } | Message::AntiEntropy(_) => {
                let loss = self.loss.get();
                loss > 0 && self.rng.borrow_mut().next_u64().is_multiple_of(loss)
            }
            _ => false,
        };
        if is_dropped {
            return Tampered::default();
        }
        self.bug.tamper(cluster, from, to, message)
    }

    fn on_request(&self, command: &Command, options: Options) -> Options {
        match command {
            Command::Get { .. } => options,
            Command::Put { .. } | Command::Delete { .. } => self.write_options.get(),
        }
    }
}
