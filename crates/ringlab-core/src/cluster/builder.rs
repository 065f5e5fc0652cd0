//! Configures and founds a [`Cluster`].

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use super::clock::{CLOCK_MAX, Clock};
use super::driver::Driver;
use super::membership::check_size;
use super::{Cluster, LastRoute};
use crate::kv::Result;
use crate::ring::NodeId;
use crate::ring::hash_ring::{HashRing, HashRingBuilder, Node};
use crate::store::api::{ApiError, ApiResult, Remedy};
use crate::store::model::settings::{Setting, SettingError, Settings};
use crate::store::node::{MemoryNode, StartOptions};
use crate::store::protocol::layout::Layout;

/// Configures and builds a [`Cluster`].
///
/// ```
/// # use ringlab_core as ringlab;
/// use ringlab::{Cluster, Node};
///
/// let cluster = Cluster::builder()
///     .node(Node::named("a").zone("east"))
///     .node(Node::named("b").zone("east"))
///     .node(Node::named("c").zone("west").weight(2.0))
///     .n(2)
///     .r(1)
///     .setting("spread", "zones")
///     .build()?;
/// assert!(cluster.replicas("user:42").contains(&"c"));
/// # Ok::<(), ringlab::kv::Error>(())
/// ```
#[derive(Clone, Debug, Default)]
#[must_use]
pub struct ClusterBuilder {
    ring: HashRingBuilder,
    settings: Vec<(String, String)>,
    start_time: Option<SystemTime>,
}

impl ClusterBuilder {
    /// Adds a node, given as a name or a [`Node`].
    pub fn node(self, node: impl Into<Node>) -> Self {
        self.nodes([node])
    }

    /// Adds several nodes. A cluster has from 1 to 64.
    pub fn nodes<N: Into<Node>>(mut self, nodes: impl IntoIterator<Item = N>) -> Self {
        self.ring = self.ring.nodes(nodes);
        self
    }

    /// Sets the number of [virtual nodes](HashRingBuilder::virtual_nodes) per unit of weight. The
    /// default is 160.
    pub fn virtual_nodes(mut self, virtual_nodes: u32) -> Self {
        self.ring = self.ring.virtual_nodes(virtual_nodes);
        self
    }

    /// Sets N, the number of replicas of each key: from 1 to 8, by default 3. While the cluster has
    /// fewer nodes, that number caps N, R and W.
    pub fn n(self, n: u32) -> Self {
        self.setting("n", n)
    }

    /// Sets R, the number of replicas that must answer a read. The default is a majority of N.
    pub fn r(self, r: u32) -> Self {
        self.setting("r", r)
    }

    /// Sets W, the number of replicas that must store a write. The default is a majority of N.
    pub fn w(self, w: u32) -> Self {
        self.setting("w", w)
    }

    /// Sets any setting as `ringlab serve --set` does, such as `strictness` to `sloppy`, or
    /// `value-bytes-max` to `64 KiB`. The variants of [`Setting`] list them.
    pub fn setting(mut self, name: &str, value: impl ToString) -> Self {
        self.settings.push((name.to_owned(), value.to_string()));
        self
    }

    /// Gives the cluster a virtual [clock](Cluster::now) instead of the system's. It starts at `time`, and
    /// moves only in [`Cluster::advance`] and [`Cluster::set_time`].
    ///
    /// ```
    /// # use ringlab_core as ringlab;
    /// use std::time::{Duration, UNIX_EPOCH};
    /// use ringlab::{Cluster, kv::WriteOptions};
    ///
    /// let start = UNIX_EPOCH + Duration::from_secs(1_800_000_000);
    /// let minute = Duration::from_secs(60);
    /// let mut cluster = Cluster::builder().node("a").start_time(start).build()?;
    /// cluster.put_with("session:7", "ada", WriteOptions::new().ttl(minute))?;
    /// assert_eq!(cluster.read("session:7")?.values[0].expires_at, Some(start + minute));
    /// # Ok::<(), ringlab::kv::Error>(())
    /// ```
    pub const fn start_time(mut self, time: SystemTime) -> Self {
        self.start_time = Some(time);
        self
    }

    /// Starts the nodes.
    ///
    /// # Errors
    ///
    /// Fails if a node, a setting or the start time is invalid, a name is repeated, or no node can
    /// store keys.
    pub fn build(self) -> Result<Cluster> {
        let (clock, start) = match self.start_time {
            Some(time) => (Clock::Virtual, since_1970(time)?),
            None => Clock::of_system(),
        };
        let settings = configure(&self.settings).map_err(explain)?;
        let ring = self.ring.build().map_err(ApiError::from)?;
        check_size(&ring)?;
        Ok(Cluster::start(ring, settings, clock, start))
    }
}

impl Cluster {
    /// Starts the nodes of `ring` without records, at the time `start` since 1970.
    pub(super) fn start(ring: HashRing, settings: Settings, clock: Clock, start: Duration) -> Self {
        let sizes = settings.quorum_config();
        let layout = Layout::settled(1, Arc::new(ring.ring().clone()), sizes);
        let mut cluster = Self {
            driver: Driver::default(),
            crashed: BTreeMap::new(),
            ring,
            previous_ring: None,
            placement: layout.placement().clone(),
            version: layout.stage().version,
            settings,
            route: LastRoute::default(),
            sequencer: Default::default(),
            replicas_agree: false,
            collector: Default::default(),
            lineage: Default::default(),
            changes: Default::default(),
            clock,
            start,
        };
        cluster.driver.skip(start);
        cluster.driver.set_wall_clock(start);
        let found = |id| MemoryNode::founder(&cluster.start_options(id), settings, &layout);
        let ids = layout.reads().nodes().map(|node| node.id);
        let nodes: Vec<_> = ids.map(found).collect();
        cluster.driver.start(nodes);
        cluster.driver.run_for(Duration::ZERO);
        cluster.set_replicas_agree(true);
        cluster
    }

    pub(super) fn start_options(&mut self, id: NodeId) -> StartOptions {
        let mut options = self.driver.start_options(id);
        options.peers = self.placement.ring.nodes().map(|node| node.id).collect();
        options.entropy ^= self.lineage.id();
        options.traces_requests = false;
        options
    }
}

fn since_1970(start_time: SystemTime) -> ApiResult<Duration> {
    let elapsed = start_time.duration_since(UNIX_EPOCH).ok();
    let invalid =
        || ApiError::bad_request("the start time is out of range").advise(Remedy::LimitStartTime);
    elapsed
        .filter(|&elapsed| elapsed <= CLOCK_MAX)
        .ok_or_else(invalid)
}

fn configure(settings: &[(String, String)]) -> Result<Settings, SettingError> {
    let mut values = Vec::new();
    for (name, text) in settings {
        let setting = Setting::from_name(name)?;
        values.push((setting, setting.parse(text)?));
    }
    let n = values.iter().rfind(|value| value.0 == Setting::N);
    let n = n.map_or(Settings::DEFAULT.get(Setting::N), |&(_, n)| n);
    // Later values override these. N comes first, so that it gets the blame if it is invalid.
    let majority = n / 2 + 1;
    let quorums = [
        (Setting::N, n),
        (Setting::R, majority),
        (Setting::W, majority),
    ];
    Settings::DEFAULT.with(&[&quorums, &values[..]].concat())
}

fn explain(error: SettingError) -> ApiError {
    if !matches!(error, SettingError::Unknown { .. }) {
        return ApiError::bad_request(error);
    }
    let names = Setting::ALL.map(Setting::name).join(", ");
    ApiError::bad_request(format!("{error}; the settings are {names}"))
}
