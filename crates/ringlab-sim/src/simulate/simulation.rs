//! What a test can do to its cluster and its clock.

use std::time::{Duration, SystemTime, UNIX_EPOCH};

use super::executor::{Event, RunId};
use super::{Client, Task};
use crate::lab::protocol::CLIENT_BYTES_MAX;
use crate::lab::test_run::{ChosenFault, TestError};

/// One run of a test. It is `Copy`, so each task can have its own.
///
/// # Choosing faults
///
/// The nodes are named `node-1`, `node-2` and so on. A fault takes effect at once, lasts until the test
/// ends it, and is part of a failure's replay. The random faults of [`Options::faults`](super::Options::faults)
/// come on top.
///
/// ```
/// use ringlab_sim::kv::{Code, Store};
/// use ringlab_sim::{Options, simulate};
///
/// simulate(Options::new().nodes(3).seeds(3), async |sim| {
///     let store = sim.connect("shop");
///     sim.crash("node-1");
///     store.put("stock", "7").await?;
///     sim.partition(["node-2"]);
///     assert_eq!(store.get("stock").await.unwrap_err().code(), Code::QuorumUnreachable);
///     sim.heal().await;
///     assert_eq!(store.get("stock").await?, Some("7".into()));
///     Ok(())
/// });
/// ```
///
/// # Panics
///
/// A method panics if it is given a name that no node has, or is called on another thread or after its run.
#[derive(Clone, Copy, Debug)]
pub struct Simulation {
    pub(super) run: RunId,
    pub(super) seed: u32,
}

impl Simulation {
    /// Returns the seed of this run.
    #[must_use]
    pub const fn seed(self) -> u32 {
        self.seed
    }

    /// Creates a client. The dashboard shows its requests under `name`.
    ///
    /// # Panics
    ///
    /// Panics unless the name has 1 to 64 bytes.
    #[must_use]
    #[track_caller]
    pub fn connect(self, name: &str) -> Client {
        assert!(
            (1..=CLIENT_BYTES_MAX).contains(&name.len()),
            "the client's name is {name:?}; it must have 1 to {CLIENT_BYTES_MAX} bytes"
        );
        Client::new(self, name)
    }

    /// Runs `future` concurrently with the rest of the test. If it panics, the run fails.
    pub fn spawn<T: 'static>(self, future: impl Future<Output = T> + 'static) -> Task<T> {
        Task::spawn(self.run, future)
    }

    /// Waits for `duration` of virtual time.
    pub async fn sleep(self, duration: Duration) {
        let timer = self.run.with(|state| state.scheduler.set_timer(duration));
        self.run.wait(Event::Timer(timer)).await;
    }

    /// Returns the virtual time, by which values expire. Every run starts at the same date in 2027.
    #[must_use]
    pub fn now(self) -> SystemTime {
        UNIX_EPOCH + self.run.with(|state| state.engine().cluster().unix_time())
    }

    /// Returns a number in [0, 1) that depends on the seed.
    #[must_use]
    pub fn random(self) -> f64 {
        self.run.with(|state| state.scheduler.random())
    }

    /// Stops a node. It keeps what it had synced to its disk.
    #[track_caller]
    pub fn crash(self, node: &str) {
        self.inject(ChosenFault::Crash(node.to_owned()));
    }

    /// Starts a crashed node from its disk.
    #[track_caller]
    pub fn restart(self, node: &str) {
        self.inject(ChosenFault::Restart(node.to_owned()));
    }

    /// Cuts `nodes` off from the other nodes and from the clients. This replaces any earlier partition, so an
    /// empty list ends it.
    #[track_caller]
    pub fn partition<'a>(self, nodes: impl IntoIterator<Item = &'a str>) {
        let nodes = nodes.into_iter().map(str::to_owned);
        self.inject(ChosenFault::Partition(nodes.collect()));
    }

    /// Drops the messages from one node to another until [`heal`](Self::heal). The other direction still works.
    #[track_caller]
    pub fn cut(self, from: &str, to: &str) {
        self.inject(ChosenFault::Cut(from.to_owned(), to.to_owned()));
    }

    /// Begins to add a node, and returns its name. The keys move while the test goes on, and a further change
    /// waits for its turn.
    #[track_caller]
    pub fn add_node(self) -> String {
        let name = self.run.with(|state| state.scheduler.run.next_node());
        self.inject(ChosenFault::Add);
        name.to_string()
    }

    /// Begins to remove a node, which hands over its keys while the test goes on. A node that is down is
    /// declared lost, unless it has the last copy of some keys.
    ///
    /// # Panics
    ///
    /// Panics if it is the last node.
    #[track_caller]
    pub fn remove_node(self, node: &str) {
        self.inject(ChosenFault::Remove(node.to_owned()));
    }

    /// Ends the chosen faults, and the random ones for the rest of the run. Then waits, for up to a virtual
    /// minute, until earlier requests and changes of the nodes have ended, every node is up and the replicas
    /// agree. Call it before the final assertions.
    pub async fn heal(self) {
        let healed = self.run.with(|state| state.scheduler.heal());
        if let Some(timer) = self.run.or_halt(healed).await {
            self.run.wait(Event::Timer(timer)).await;
        }
    }

    #[track_caller]
    fn inject(self, fault: ChosenFault) {
        match self.run.with(|state| state.scheduler.run.inject(&fault)) {
            Ok(()) => {}
            Err(TestError::Invalid(reason)) => panic!("{reason}"),
            Err(limit) => self.run.halt(limit),
        }
    }
}
