//! What a node shows of itself to whoever drives, draws or tests it. To look changes nothing.

use crate::keyspace::Load;
use crate::ring::NodeId;
use crate::store::model::pair::Key;
use crate::store::model::version::Siblings;
use crate::store::protocol::layout::Layout;
use crate::store::protocol::message::NodeState;
use crate::store::storage::disk::Disk;
use crate::store::storage::{Lsm, Storage};

use super::Node;

impl<D: Disk> Node<D> {
    /// Its id.
    ///
    /// ```
    /// use ringlab::{store::node::Node, ring::NodeId, store::model::settings::Settings};
    /// assert_eq!(Node::joining(NodeId(7), Settings::DEFAULT).id(), NodeId(7));
    /// ```
    #[must_use]
    pub const fn id(&self) -> NodeId {
        self.id
    }

    /// Where it is in its life.
    ///
    /// ```
    /// use ringlab::{store::protocol::message::NodeState, store::node::Node, ring::NodeId, store::model::settings::Settings};
    /// assert_eq!(Node::joining(NodeId(7), Settings::DEFAULT).state(), NodeState::Joining);
    /// ```
    #[must_use]
    pub const fn state(&self) -> NodeState {
        self.state
    }

    /// What it knows of the membership; nothing before it is announced.
    ///
    /// ```
    /// # use ringlab::{HashRing, store::protocol::layout::Layout, store::node::Node, ring::NodeId, store::model::settings::Settings, store::storage::Storage};
    /// # let ring = HashRing::builder().nodes(["amber", "birch"]).build()?.ring().clone();
    /// # let layout = Layout::settled(1, ring.into(), Settings::DEFAULT.sizes());
    /// let node = Node::restored(NodeId(0), Settings::DEFAULT, layout, Storage::default());
    /// assert_eq!(node.layout().map(|layout| layout.reads().len()), Some(2));
    /// # Ok::<(), Box<dyn std::error::Error>>(())
    /// ```
    #[must_use]
    pub const fn layout(&self) -> Option<&Layout> {
        self.layout.as_ref()
    }

    /// What it stores.
    ///
    /// ```
    /// use ringlab::{store::model::pair::{Key, Value}, store::model::version::Siblings};
    /// # use ringlab::{HashRing, store::protocol::layout::Layout, store::node::Node, ring::NodeId, store::model::settings::Settings, store::storage::Storage};
    /// # let ring = HashRing::builder().nodes(["amber"]).build()?.ring().clone();
    /// # let layout = Layout::settled(1, ring.into(), Settings::DEFAULT.sizes());
    /// let (key, cell) = (Key::new(b"left-pad")?, Siblings::loaded(Value::new(b"42")?));
    /// let mut storage = Storage::default();
    /// storage.join(&key, &cell);
    /// let node = Node::restored(NodeId(0), Settings::DEFAULT, layout, storage);
    /// assert_eq!(node.storage().try_cells()?, [(key, cell)]);
    /// # Ok::<(), Box<dyn std::error::Error>>(())
    /// ```
    #[must_use]
    pub const fn storage(&self) -> &Storage<Lsm<D>> {
        self.replica.storage()
    }

    /// What it would answer of a key, as its replica; nothing when its disk does not give it back.
    ///
    /// ```
    /// use ringlab::{store::model::pair::{Key, Value}, store::model::version::Siblings};
    /// # use ringlab::{HashRing, store::protocol::layout::Layout, store::node::Node, ring::NodeId, store::model::settings::Settings, store::storage::Storage};
    /// # let ring = HashRing::builder().nodes(["amber"]).build()?.ring().clone();
    /// # let layout = Layout::settled(1, ring.into(), Settings::DEFAULT.sizes());
    /// let (key, cell) = (Key::new(b"left-pad")?, Siblings::loaded(Value::new(b"42")?));
    /// let mut node = Node::restored(NodeId(0), Settings::DEFAULT, layout, Storage::default());
    /// assert_eq!(node.cell(&key), Some(Siblings::default()));
    /// node.stock(None, [(&key, &cell)])?;
    /// assert_eq!(node.cell(&key), Some(cell));
    /// # Ok::<(), Box<dyn std::error::Error>>(())
    /// ```
    #[must_use]
    pub fn cell(&self, key: &Key) -> Option<Siblings> {
        self.storage().try_get(key).ok()
    }

    /// What it keeps of a key in the place of replicas that could not be reached.
    ///
    /// ```
    /// use ringlab::store::protocol::message::{Input, Message, RequestId};
    /// # use ringlab::{store::model::pair::{Key, Value}, store::model::version::Siblings};
    /// # use ringlab::{HashRing, store::protocol::layout::Layout, store::node::Node, ring::NodeId, store::model::settings::Settings, store::storage::Storage, time::Instant};
    /// # let ring = HashRing::builder().nodes(["amber", "birch", "cedar"]).build()?.ring().clone();
    /// # let layout = Layout::settled(1, ring.into(), Settings::DEFAULT.sizes());
    /// # let (request, stage) = (RequestId::default(), layout.stage());
    /// # let (key, cell) = (Key::new(b"left-pad")?, Siblings::loaded(Value::new(b"42")?));
    /// let mut node = Node::restored(NodeId(0), Settings::DEFAULT, layout, Storage::default());
    /// let (from, place) = (NodeId(1), Some(NodeId(2)));
    /// let (asked, siblings) = (key.clone(), cell.clone());
    /// let message = Message::Replicate { request, stage, key: asked, siblings, place };
    /// node.handle(Instant::ZERO, &mut || 0, Input::Message { from, message }, &mut Vec::new());
    /// assert_eq!((node.kept(&key), node.cell(&key)), (cell, Some(Siblings::default())));
    /// # Ok::<(), Box<dyn std::error::Error>>(())
    /// ```
    #[must_use]
    pub fn kept(&self, key: &Key) -> Siblings {
        self.replica.hints().known(key)
    }

    /// How much it stores. O(1).
    ///
    /// ```
    /// use ringlab::{store::model::pair::{Key, Value}, store::model::version::Siblings};
    /// # use ringlab::{HashRing, store::protocol::layout::Layout, store::node::Node, ring::NodeId, store::model::settings::Settings, store::storage::Storage};
    /// # let ring = HashRing::builder().nodes(["amber"]).build()?.ring().clone();
    /// # let layout = Layout::settled(1, ring.into(), Settings::DEFAULT.sizes());
    /// let (key, cell) = (Key::new(b"left-pad")?, Siblings::loaded(Value::new(b"42")?));
    /// let mut node = Node::restored(NodeId(0), Settings::DEFAULT, layout, Storage::default());
    /// node.stock(None, [(&key, &cell)])?;
    /// assert_eq!((node.load().keys, node.load().bytes), (1, 10));
    /// # Ok::<(), Box<dyn std::error::Error>>(())
    /// ```
    #[must_use]
    pub const fn load(&self) -> Load {
        self.replica.storage().load()
    }

    /// How many writes it keeps in the place of replicas that could not be reached. O(1).
    ///
    /// ```
    /// use ringlab::store::protocol::message::{Input, Message, RequestId};
    /// # use ringlab::{store::model::pair::{Key, Value}, store::model::version::Siblings};
    /// # use ringlab::{HashRing, store::protocol::layout::Layout, store::node::Node, ring::NodeId, store::model::settings::Settings, store::storage::Storage, time::Instant};
    /// # let ring = HashRing::builder().nodes(["amber", "birch", "cedar"]).build()?.ring().clone();
    /// # let layout = Layout::settled(1, ring.into(), Settings::DEFAULT.sizes());
    /// # let (request, stage) = (RequestId::default(), layout.stage());
    /// # let (key, cell) = (Key::new(b"left-pad")?, Siblings::loaded(Value::new(b"42")?));
    /// let mut node = Node::restored(NodeId(0), Settings::DEFAULT, layout, Storage::default());
    /// let (from, place) = (NodeId(1), Some(NodeId(2)));
    /// let message = Message::Replicate { request, stage, key, siblings: cell, place };
    /// node.handle(Instant::ZERO, &mut || 0, Input::Message { from, message }, &mut Vec::new());
    /// assert_eq!(node.hints(), 1);
    /// # Ok::<(), Box<dyn std::error::Error>>(())
    /// ```
    #[must_use]
    pub fn hints(&self) -> usize {
        self.replica.hints().len()
    }

    /// Whether its disk does all it is asked, and all is there that damage took: it is not full, and has
    /// not failed.
    ///
    /// ```
    /// # use std::{cell::RefCell, rc::Rc};
    /// # use ringlab::{store::protocol::message::Input, ring::NodeId, store::model::settings::Settings, time::Instant};
    /// use ringlab::{store::storage::disk::MemoryDisk, store::node::{Machine, Node}};
    /// let disk = Rc::new(RefCell::new(MemoryDisk::default()));
    /// let mut node = Node::open(NodeId(7), Settings::DEFAULT, Machine::new(disk.clone()))?;
    /// assert!(node.is_well());
    /// disk.replace(MemoryDisk::default());
    /// node.handle(Instant::ZERO, &mut || 0, Input::Sync, &mut Vec::new());
    /// assert!(!node.is_well(), "its files are gone");
    /// # Ok::<(), ringlab::store::node::OpenError>(())
    /// ```
    #[must_use]
    pub fn is_well(&self) -> bool {
        self.replica.is_well() && self.replica.damaged().is_empty()
    }

    /// Requests it coordinates now.
    ///
    /// ```
    /// use ringlab::store::protocol::message::{Command, Input, Options, RequestId};
    /// # use ringlab::{HashRing, store::protocol::layout::Layout, store::node::Node, ring::NodeId, store::model::settings::Settings, store::storage::Storage, time::Instant};
    /// # let ring = HashRing::builder().nodes(["amber", "birch", "cedar"]).build()?.ring().clone();
    /// # let layout = Layout::settled(1, ring.into(), Settings::DEFAULT.sizes());
    /// let mut node = Node::restored(NodeId(0), Settings::DEFAULT, layout, Storage::default());
    /// let command = Command::Get { key: ringlab::store::model::pair::Key::new(b"left-pad")? };
    /// let request = Input::Request { id: RequestId::default(), command, options: Options::default() };
    /// node.handle(Instant::ZERO, &mut || 0, request, &mut Vec::new());
    /// assert_eq!(node.requests_in_flight(), 1, "no other replica has replied");
    /// # Ok::<(), Box<dyn std::error::Error>>(())
    /// ```
    #[must_use]
    pub fn requests_in_flight(&self) -> usize {
        self.coordinator.len()
    }
}
