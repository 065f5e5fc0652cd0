//! The options of a process that runs one node of a larger cluster.

use std::net::SocketAddr;
use std::path::PathBuf;

/// How a process reaches the others of its cluster.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Peering {
    /// The address to accept peers on.
    pub listen: SocketAddr,
    /// The `HOST:PORT` that peers dial. Defaults to the bound address.
    pub advertise: Option<String>,
    /// The peer addresses of some members. Without any, an empty data directory founds a cluster.
    /// A node that has joined uses them only to find peers that have moved.
    pub join: Vec<String>,
    /// Whether a new process waits for an operator to add it, instead of joining at once.
    pub standby: bool,
    /// The cluster secret. The founder creates this file, and every other node needs a copy.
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
            standby: false,
            secret: Self::DEFAULT_SECRET.into(),
        }
    }

    pub(super) fn problem(&self) -> Option<String> {
        let mut addresses = self.join.iter().chain(&self.advertise);
        if let Some(address) = addresses.find(|address| !can_be_dialled(address)) {
            Some(format!(
                "cannot dial {address:?}; expected an address such as 10.0.0.1:7000"
            ))
        } else if self.listen.ip().is_unspecified() && self.advertise.is_none() {
            Some(format!(
                "peers cannot dial {}; add --advertise HOST:PORT",
                self.listen
            ))
        } else if self.standby && self.join.is_empty() {
            Some("a standby needs a member's address; add --join".to_owned())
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
