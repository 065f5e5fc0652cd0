//! The store that a database or server runs on: Ringlab's own nodes, or Valkey.

use std::sync::Arc;

use ringlab_client::StoreStatus;

use crate::api_error::{ApiResult, Code};
use crate::backend::Backend;
use crate::cluster::{NodeHost, PeerPort, RequestGate};
#[cfg(feature = "valkey")]
use crate::valkey::Gateway;
use crate::{Config, Error};

#[derive(Clone)]
pub enum Store {
    Ringlab(Arc<NodeHost>),
    #[cfg(feature = "valkey")]
    Valkey(Arc<Gateway>),
}

impl Store {
    pub async fn open(
        config: &Config,
        port: Option<&PeerPort>,
        gate: &dyn RequestGate,
    ) -> Result<Self, Error> {
        #[cfg(feature = "valkey")]
        if let Some(options) = &config.backend {
            let gateway = Gateway::connect(options, gate, config.option_surface).await?;
            return Ok(Self::Valkey(Arc::new(gateway)));
        }
        NodeHost::start(config, port, gate).await.map(Self::Ringlab)
    }

    pub fn backend(&self) -> Arc<dyn Backend> {
        match self {
            Self::Ringlab(cluster) => cluster.clone(),
            #[cfg(feature = "valkey")]
            Self::Valkey(gateway) => gateway.clone(),
        }
    }

    /// Returns Ringlab's own cluster, unless this is a gateway.
    pub(crate) const fn local_cluster(&self) -> Option<&Arc<NodeHost>> {
        match self {
            Self::Ringlab(cluster) => Some(cluster),
            #[cfg(feature = "valkey")]
            Self::Valkey(_) => None,
        }
    }

    /// Returns Ringlab's own cluster, which membership and settings require.
    pub fn cluster(&self) -> ApiResult<&Arc<NodeHost>> {
        self.local_cluster().ok_or_else(|| {
            Code::Unsupported.error(
                "a gateway cannot manage Valkey's nodes or settings; use valkey-cli, and \
                 `ringlab plan --from` to plan a change",
            )
        })
    }

    /// Fails unless this process can read at least some keys. A gateway must read them from a primary.
    pub fn check_serves_keys(&self) -> ApiResult<()> {
        match self {
            Self::Ringlab(cluster) => cluster.health().check_serves_keys(),
            #[cfg(feature = "valkey")]
            Self::Valkey(gateway) if gateway.topology().serves_any_keys() => Ok(()),
            #[cfg(feature = "valkey")]
            Self::Valkey(_) => Err(Code::Unavailable
                .error("no slot has a primary that serves reads")
                .advise(crate::api_error::Remedy::SeeStatus)),
        }
    }

    pub fn status(&self) -> StoreStatus {
        match self {
            Self::Ringlab(cluster) => StoreStatus::Ringlab(cluster.monitor().status()),
            #[cfg(feature = "valkey")]
            Self::Valkey(gateway) => StoreStatus::Valkey(gateway.status()),
        }
    }

    /// Runs the store's background work. Returns only if this process's join is rolled back.
    pub async fn supervise(&self) {
        match self {
            Self::Ringlab(cluster) => cluster.supervise().await,
            #[cfg(feature = "valkey")]
            Self::Valkey(gateway) => gateway.supervise().await,
        }
    }
}
