//! The options of a process that runs one node of a larger cluster.

use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::path::PathBuf;

use super::NODES_MAX;
use crate::terms::Terms;

/// In a cluster of this size, every default quorum includes a node that would notice a restored one.
const SELF_CHECKING_SIZE: u32 = 3;

/// How a process reaches the others of its cluster.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Peering {
    /// The address to accept peers on.
    pub listen: SocketAddr,
    /// The `HOST:PORT` that peers dial. Defaults to the bound address or, if that is a wildcard
    /// and `expect` is set, to the address in `join` that leads to this process.
    pub advertise: Option<String>,
    /// The peer addresses of some members. Without any, an empty data directory founds a cluster.
    /// A node that has joined uses them to find peers that have moved. A directory that may be a
    /// copy, and has a new address, dials only these and the members that they name. One that knows
    /// fewer members may be an old snapshot, and waits to hear from them.
    pub join: Vec<String>,
    /// The number of addresses in `join`, if they are those of all processes, this one included.
    /// The processes then form a cluster once all are running and none has data.
    pub expect: Option<u32>,
    /// Whether a new process waits for an operator to add it, instead of joining at once.
    pub standby: bool,
    /// The cluster secret. A founder or [`create_secret`](Self::create_secret) creates this file,
    /// and every node needs a copy. A process with `join` waits for it.
    pub secret: PathBuf,
}

impl Peering {
    /// The default of [`secret`](Self::secret).
    pub const DEFAULT_SECRET: &str = "./ringlab-cluster.secret";

    /// Returns the options that found a cluster, or restart a node, on `listen`.
    #[must_use]
    pub fn new(listen: SocketAddr) -> Self {
        Self {
            listen,
            advertise: None,
            join: Vec::new(),
            expect: None,
            standby: false,
            secret: Self::DEFAULT_SECRET.into(),
        }
    }

    /// Returns the sorted addresses of the processes that may form a new cluster.
    pub(crate) fn founders(&self) -> Option<Vec<String>> {
        let addresses = BTreeSet::from_iter(self.join.iter().cloned());
        self.expect.map(|_| addresses.into_iter().collect())
    }

    /// Returns the number of members that a data directory must know to start without hearing from
    /// them. Without `expect`, `join` may hold spare addresses, so it counts only up to a safe size.
    pub(crate) fn cluster_size(&self, is_own: impl Fn(&str) -> bool) -> u32 {
        let others = BTreeSet::from_iter(self.join.iter().filter(|seed| !is_own(seed)));
        self.expect
            .unwrap_or((others.len() as u32 + 1).min(SELF_CHECKING_SIZE))
    }

    pub(super) fn problem(&self, terms: &Terms) -> Option<String> {
        let Terms {
            set, join, expect, ..
        } = terms;
        let mut addresses = self.join.iter().chain(&self.advertise);
        if let Some(address) = addresses.find(|address| !can_be_dialled(address)) {
            Some(format!(
                "cannot dial {address:?}; expected an address such as 10.0.0.1:7000"
            ))
        } else if self
            .expect
            .is_some_and(|size| !(1..=NODES_MAX).contains(&size))
        {
            Some(format!("{expect} must be from 1 to {NODES_MAX}"))
        } else if let Some((size, listed)) = self.expect.zip(self.founders())
            && listed.len() != size as usize
        {
            Some(format!(
                "{expect} is {size}, but {join} has {} different addresses; list every node once, \
                 this one included",
                listed.len()
            ))
        } else if self.standby && self.expect.is_some() {
            Some(format!(
                "a standby does not form a cluster; {} {}, or replace {} with {}",
                terms.unset, terms.standby, terms.expect_or_variable, terms.advertise_address
            ))
        } else if self.listen.ip().is_unspecified()
            && self.advertise.is_none()
            && self.expect.is_none()
        {
            Some(format!(
                "peers cannot dial {}; {set} {}",
                self.listen, terms.advertise_address
            ))
        } else if self.standby && self.join.is_empty() {
            Some(format!("a standby needs a member's address; {set} {join}"))
        } else {
            None
        }
    }
}

/// Checks only the syntax. A name is resolved at each connection, and may not exist yet.
fn can_be_dialled(address: &str) -> bool {
    if let Ok(address) = address.parse::<SocketAddr>() {
        return !address.ip().is_unspecified() && address.port() != 0;
    }
    address.split_once(':').is_some_and(|(host, port)| {
        (1..=253).contains(&host.len())
            && host
                .bytes()
                .all(|byte| byte.is_ascii_alphanumeric() || b"-._".contains(&byte))
            && port.parse::<u16>().is_ok_and(|port| port != 0)
    })
}
