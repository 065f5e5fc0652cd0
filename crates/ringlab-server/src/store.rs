//! The store that a server runs on: Ringlab's own nodes, or Valkey.

use std::sync::Arc;

use ringlab_client::StoreStatus;

use crate::api_error::{ApiResult, Code, Remedy};
use crate::backend::Backend;
use crate::cluster::{Cluster, PeerPort, RequestGate};
use crate::valkey::Gateway;
use crate::{Config, Error};

#[derive(Clone)]
pub(crate) enum Store {
    Ringlab(Arc<Cluster>),
    Valkey(Arc<Gateway>),
}

impl Store {
    pub(crate) async fn open(
        config: &Config,
        port: Option<&PeerPort>,
        gate: &dyn RequestGate,
    ) -> Result<Self, Error> {
        if let Some(options) = &config.backend {
            return Ok(Self::Valkey(Arc::new(Gateway::connect(options).await?)));
        }
        Cluster::start(config, port, gate).await.map(Self::Ringlab)
    }

    pub(crate) fn backend(&self) -> Arc<dyn Backend> {
        match self {
            Self::Ringlab(cluster) => cluster.clone(),
            Self::Valkey(gateway) => gateway.clone(),
        }
    }

    /// Returns Ringlab's own cluster, which membership and settings require.
    pub(crate) fn cluster(&self) -> ApiResult<&Arc<Cluster>> {
        match self {
            Self::Ringlab(cluster) => Ok(cluster),
            Self::Valkey(_) => Err(Code::Unsupported.error(
                "a gateway cannot manage Valkey's nodes or settings; use valkey-cli, and \
                 `ringlab plan --from` to plan a change",
            )),
        }
    }

    /// Fails unless this process can read at least some keys. A gateway must read them from a primary.
    pub(crate) fn check_serves_keys(&self) -> ApiResult<()> {
        match self {
            Self::Ringlab(cluster) => cluster.check_serves_keys(),
            Self::Valkey(gateway) if gateway.topology().serves_any_keys() => Ok(()),
            Self::Valkey(_) => Err(Code::Unavailable
                .error("no slot has a primary that serves reads")
                .advise(Remedy::SeeStatus)),
        }
    }

    pub(crate) fn status(&self) -> StoreStatus {
        match self {
            Self::Ringlab(cluster) => StoreStatus::Ringlab(cluster.status()),
            Self::Valkey(gateway) => StoreStatus::Valkey(gateway.topology().status()),
        }
    }

    /// Runs the store's background work. Returns only if this process's join is rolled back.
    pub(crate) async fn supervise(&self) {
        match self {
            Self::Ringlab(cluster) => cluster.supervise().await,
            Self::Valkey(gateway) => gateway.supervise().await,
        }
    }
}
