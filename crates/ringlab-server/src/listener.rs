//! Accepts a limited number of connections, and drains them at shutdown.

mod budget;
mod connection;
pub(crate) mod client_connection;
mod pool;
mod timeouts;
mod tls;

use std::io;
use std::net::SocketAddr;
use std::pin::pin;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use ringlab_db::internal::socket::listen;
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::{OwnedSemaphorePermit, Semaphore, watch};
use tokio::task::JoinSet;

use self::budget::Budget;
use self::client_connection::{Place, Shared};
use self::connection::Connection;
use self::pool::{Activity, Pools};
use self::timeouts::Timeouts;
pub use self::tls::Certificate;
use crate::gate::Gate;
use crate::workers::Workers;
use crate::{Config, Error};

/// The pause after a failed accept, which usually means that no descriptor is free.
const ACCEPT_RETRY: Duration = Duration::from_millis(100);

pub(crate) struct Listener {
    socket: TcpListener,
    address: SocketAddr,
    tls: Option<Certificate>,
    gate: Gate,
    connections: JoinSet<()>,
    workers: Workers,
    /// One permit for each connection that may be accepted, with or without a slot in a pool.
    admissions: Arc<Semaphore>,
    pools: Arc<Pools>,
    /// Dropped at shutdown.
    stop: watch::Sender<()>,
    client_timeout: Duration,
    idle_timeout: Duration,
    shutdown_timeout: Duration,
}

impl Listener {
    pub(crate) fn bind(config: &Config, gate: Gate) -> Result<Self, Error> {
        let tls = config.tls.as_ref().map(Certificate::load).transpose()?;
        let error = |error| Error::listen(config.listen, error);
        let socket = listen(config.listen).map_err(error)?;
        let budget = Budget::claim(config)?;
        let admissions = (budget.connections + budget.refusals).min(Semaphore::MAX_PERMITS);
        Ok(Self {
            address: socket.local_addr().map_err(error)?,
            socket,
            tls,
            gate,
            connections: JoinSet::new(),
            workers: Workers::start(budget.threads).map_err(error)?,
            admissions: Arc::new(Semaphore::new(admissions)),
            pools: Pools::new(budget.connections, budget.watching),
            stop: watch::Sender::new(()),
            client_timeout: config.client_timeout,
            idle_timeout: config.idle_timeout,
            shutdown_timeout: config.shutdown_timeout,
        })
    }

    pub(crate) fn address(&self) -> SocketAddr {
        self.address
    }

    pub(crate) const fn workers_mut(&mut self) -> &mut Workers {
        &mut self.workers
    }

    pub(crate) fn workers(&self) -> Workers {
        self.workers.clone()
    }

    pub(crate) fn certificate(&self) -> Option<Certificate> {
        self.tls.clone()
    }

    /// Accepts connections while `task` runs. They stay open afterwards.
    pub(crate) async fn serve_while<T>(&mut self, task: impl Future<Output = T>) -> T {
        let mut task = pin!(task);
        loop {
            let accept = async {
                let admission = self.admissions.clone().acquire_owned().await.ok();
                (self.socket.accept().await, admission)
            };
            let (accepted, admission) = tokio::select! {
                result = &mut task => return result,
                Some(_) = self.connections.join_next() => continue,
                accepted = accept => accepted,
            };
            if let Err(error) = accepted.and_then(|(stream, _)| self.spawn(stream, admission)) {
                tracing::warn!(%error, "cannot accept a connection");
                tokio::time::sleep(ACCEPT_RETRY).await;
            }
        }
    }

    /// Moves a connection to a worker, which serves it from then on.
    fn spawn(
        &mut self,
        stream: TcpStream,
        admission: Option<OwnedSemaphorePermit>,
    ) -> io::Result<()> {
        let worker = self.workers.least_loaded();
        let _context = worker.enter();
        let stream = TcpStream::from_std(stream.into_std()?)?;
        let activity = Arc::new(Activity::default());
        let slot = self.pools.ordinary.all.try_enter(&activity);
        let connection = Connection {
            _worker: worker.clone(),
            gate: self.gate.clone(),
            timeouts: Timeouts::new(self.client_timeout, self.idle_timeout, activity.clone()),
            shared: Arc::new(Shared {
                socket: Arc::new(Mutex::new(stream)),
                activity,
                place: Mutex::new(Place {
                    slot,
                    share: None,
                    admission,
                }),
                pools: self.pools.clone(),
                stopping: self.stop.subscribe(),
            }),
        };
        let tls = self.tls.as_ref().map(Certificate::acceptor);
        self.connections.spawn(connection.run(tls));
        Ok(())
    }

    /// Stops listening, and waits for the requests in flight.
    pub(crate) async fn close(self) {
        let mut tasks = self.connections;
        drop((self.socket, self.stop));
        let drain = async { while tasks.join_next().await.is_some() {} };
        if tokio::time::timeout(self.shutdown_timeout, drain)
            .await
            .is_err()
        {
            tracing::warn!(connections = tasks.len(), "closing busy connections");
            tasks.shutdown().await;
        }
    }
}
