//! What a test can do to its cluster and its clock.

use std::future::poll_fn;
use std::pin::pin;
use std::task::Poll;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use super::executor::{Event, RunId};
use super::{Client, Task, TaskOutput};
use crate::lab::protocol::{CLIENT_BYTES_MAX, CLIENT_DELAY_MS_MAX};
use crate::lab::test_run::{ChosenClientFault, ChosenFault, TestError};

/// One run of a test. It is `Copy`, so each task can have its own.
///
/// # Choosing faults
///
/// The nodes are named `node-1`, `node-2` and so on, and a client has the name that it connected with. A fault takes effect at once, lasts until the test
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
/// A method panics if it is given a name that no node or client has, or is called on another thread or after its run.
#[derive(Clone, Copy, Debug)]
pub struct Simulation {
    pub(super) run: RunId,
    pub(super) seed: u32,
}

/// The error of a [`timeout`](Simulation::timeout).
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("timed out after {0:?} of virtual time")]
pub struct TimedOut(Duration);

impl Simulation {
    /// Returns the seed of this run.
    #[must_use]
    pub const fn seed(self) -> u32 {
        self.seed
    }

    /// Creates a client. The dashboard shows its requests under `name`. Clients of one name share their
    /// faults.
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
        let process = self.run.with(|state| {
            state.scheduler.run.connect(name);
            state.processes.current(name)
        });
        Client::new(self, process)
    }

    /// Runs `future` concurrently with the rest of the test. For work that a crash of its client stops, use
    /// [`Client::spawn`].
    ///
    /// A panic fails the test. So does an error that the test does not receive, because it drops the [`Task`]
    /// or ends without awaiting it.
    pub fn spawn<T: TaskOutput>(self, future: impl Future<Output = T> + 'static) -> Task<T> {
        Task::spawn(self.run, future)
    }

    /// Waits for `duration` of virtual time.
    pub async fn sleep(self, duration: Duration) {
        let timer = self.run.with(|state| state.scheduler.set_timer(duration));
        self.run.wait(Event::Timer(timer)).await;
    }

    /// Waits for `future`, but for at most `limit` of virtual time.
    ///
    /// # Errors
    ///
    /// Fails when the time is up, and drops the future. A request that it has sent may still take effect.
    pub async fn timeout<T>(
        self,
        limit: Duration,
        future: impl Future<Output = T>,
    ) -> Result<T, TimedOut> {
        let (mut future, mut sleep) = (pin!(future), pin!(self.sleep(limit)));
        poll_fn(|context| match future.as_mut().poll(context) {
            Poll::Ready(output) => Poll::Ready(Ok(output)),
            Poll::Pending => sleep.as_mut().poll(context).map(|()| Err(TimedOut(limit))),
        })
        .await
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

    /// Crashes a client. [Its tasks](Client::spawn) stop where they are, and the seed decides whether its
    /// requests in flight still arrive. No call of its [`Client`] ends any more, so connect again to restart it.
    #[track_caller]
    pub fn crash_client(self, client: &str) {
        self.inject_client(client, ChosenClientFault::Crash);
        self.run.with(|state| state.crash(client));
    }

    /// Cuts a client off from the server. Its requests fail with
    /// [`Code::Network`](ringlab_core::kv::Code::Network), and those in flight may have taken effect.
    #[track_caller]
    pub fn disconnect_client(self, client: &str) {
        self.inject_client(client, ChosenClientFault::Disconnect);
    }

    /// Adds `delay`, rounded up to milliseconds, to each further request of a client and to each response. This
    /// replaces any earlier delay.
    ///
    /// # Panics
    ///
    /// Panics if the delay is longer than a day.
    #[track_caller]
    pub fn delay_client(self, client: &str, delay: Duration) {
        let ms = delay.as_micros().div_ceil(1_000);
        assert!(
            ms <= CLIENT_DELAY_MS_MAX.into(),
            "the delay of {client} is {delay:?}; it must be at most a day"
        );
        self.inject_client(client, ChosenClientFault::Delay(ms as u32));
    }

    /// Ends a client's disconnection and its delay.
    #[track_caller]
    pub fn reconnect_client(self, client: &str) {
        self.inject_client(client, ChosenClientFault::Reconnect);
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
        self.check(self.run.with(|state| state.scheduler.run.inject(&fault)));
    }

    #[track_caller]
    fn inject_client(self, client: &str, fault: ChosenClientFault) {
        self.check(
            self.run
                .with(|state| state.scheduler.inject_client(client, fault)),
        );
    }

    #[track_caller]
    fn check(self, injected: Result<(), TestError>) {
        match injected {
            Ok(()) => {}
            Err(TestError::Invalid(reason)) => panic!("{reason}"),
            Err(limit) => self.run.halt(limit),
        }
    }
}
