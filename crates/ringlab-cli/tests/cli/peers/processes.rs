//! A cluster of server processes, each advertising a proxy's address.

use std::collections::BTreeMap;
use std::net::Ipv4Addr;
use std::ops::Index;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};

use tempfile::TempDir;

use super::proxy::Proxy;
use crate::support::{Server, binary, wait_until};

/// The URL of each node that clients may use.
pub(super) type Urls = Arc<Mutex<BTreeMap<u32, String>>>;

pub(super) struct Processes {
    nodes: BTreeMap<u32, (Server, Proxy)>,
    /// Kept open, so that no other test gets a port that these nodes still dial.
    old_proxies: Vec<Proxy>,
    last_id: u32,
    shared: TempDir,
    pub(super) urls: Urls,
    /// The executable of the processes that start from now on.
    pub(super) program: PathBuf,
}

impl Processes {
    pub(super) fn start(count: u32) -> Self {
        Self::start_with(count, &binary())
    }

    pub(super) fn start_with(count: u32, program: &Path) -> Self {
        let mut cluster = Self {
            nodes: BTreeMap::new(),
            old_proxies: Vec::new(),
            last_id: 0,
            shared: tempfile::tempdir().unwrap(),
            urls: Urls::default(),
            program: program.to_owned(),
        };
        for _ in 0..count {
            cluster.join();
        }
        cluster
    }

    pub(super) fn ids(&self) -> Vec<u32> {
        self.nodes.keys().copied().collect()
    }

    pub(super) fn address(&self, id: u32) -> String {
        self.nodes[&id].1.address.to_string()
    }

    pub(super) fn secret_flag(&self) -> String {
        format!(
            "--cluster-secret={}",
            self.shared.path().join("secret").display()
        )
    }

    pub(super) fn join(&mut self) {
        let id = self.spawn_new(&[]);
        self.await_start(id);
        self.settle();
    }

    /// Starts a process that contacts the newest node, and returns the id that it should get.
    pub(super) fn spawn_new(&mut self, flags: &[&str]) -> u32 {
        let seed = self
            .ids()
            .pop()
            .map(|id| format!("--join={}", self.address(id)));
        self.prepare_new();
        self.spawn(self.last_id, &[flags, seed.as_deref().as_slice()].concat());
        self.last_id
    }

    /// Gives the next process its address, without starting it.
    pub(super) fn prepare_new(&mut self) {
        self.last_id += 1;
        self.nodes
            .insert(self.last_id, (Server::new(&[]), Proxy::start()));
    }

    pub(super) fn server_mut(&mut self, id: u32) -> &mut Server {
        &mut self.nodes.get_mut(&id).unwrap().0
    }

    pub(super) fn restart(&mut self, id: u32, flags: &[&str]) {
        self.spawn(id, flags);
        self.await_start(id);
    }

    pub(super) fn spawn(&mut self, id: u32, flags: &[&str]) {
        self.spawn_with_secret(id, &self.secret_flag(), flags);
    }

    pub(super) fn spawn_with_secret(&mut self, id: u32, secret_flag: &str, flags: &[&str]) {
        let (server, proxy) = self.nodes.get_mut(&id).unwrap();
        let advertise = format!("--advertise={}", proxy.address);
        let flags = [&[super::PEER_LISTEN, &advertise, secret_flag], flags].concat();
        server.args = flags.iter().map(ToString::to_string).collect();
        server.program.clone_from(&self.program);
        spawn_behind(server, proxy);
    }

    pub(super) fn await_start(&mut self, id: u32) {
        self.take_url(id);
        assert_eq!(self[id].http().cluster()["local_node"], id);
        self.urls.lock().unwrap().insert(id, self[id].url.clone());
    }

    /// Waits until a process serves, whichever node it runs.
    pub(super) fn take_url(&mut self, id: u32) {
        let (server, _) = self.nodes.get_mut(&id).unwrap();
        super::await_log(server, "opened the cluster");
        server.read_url();
    }

    /// Stops a process gracefully, while its peers can still reach it.
    pub(super) fn stop(&mut self, id: u32) {
        self.urls.lock().unwrap().remove(&id);
        self.nodes.get_mut(&id).unwrap().0.stop();
        self.take_down(id);
    }

    /// Stalls each connection to a process once it has carried `bytes`.
    pub(super) fn limit_connections(&self, id: u32, bytes: Option<usize>) {
        self.nodes[&id].1.route.lock().unwrap().bytes_max = bytes;
    }

    /// Sends no more connections to a process, and returns it to be stopped or killed.
    pub(super) fn take_down(&mut self, id: u32) -> &mut Server {
        self.urls.lock().unwrap().remove(&id);
        let (server, proxy) = self.nodes.get_mut(&id).unwrap();
        proxy.route.lock().unwrap().target = None;
        server
    }

    /// Kills a process and deletes its data.
    pub(super) fn destroy(&mut self, id: u32) {
        self.take_down(id).kill();
        self.old_proxies.push(self.nodes.remove(&id).unwrap().1);
    }

    pub(super) fn change_address(&mut self, id: u32) {
        let (_, proxy) = self.nodes.get_mut(&id).unwrap();
        self.old_proxies
            .push(std::mem::replace(proxy, Proxy::start()));
    }

    /// Stalls exactly the connections for which `is_cut(from, to)` holds.
    pub(super) fn cut(&self, is_cut: impl Fn(u32, u32) -> bool) {
        for (&to, (_, proxy)) in &self.nodes {
            let blocked = self.ids().into_iter().filter(|&from| is_cut(from, to));
            proxy.route.lock().unwrap().blocked = blocked.collect();
        }
    }

    /// Waits until every process sees all nodes live and no change in progress.
    pub(super) fn settle(&self) {
        for (server, _) in self.nodes.values() {
            assert_eq!(server.settle().len(), self.nodes.len());
        }
    }

    pub(super) fn await_down(&self, observer: u32, id: u32) {
        let http = self[observer].http();
        wait_until("the node counts as down", || {
            let status = http.cluster();
            let mut nodes = status["nodes"].as_array().unwrap().iter();
            nodes.any(|node| node["id"] == id && node["state"] == "down")
        });
    }
}

/// Starts the process, and points the proxy at its peer port.
pub(super) fn spawn_behind(server: &mut Server, proxy: &Proxy) {
    // Connections wait for this lock until the port is known.
    let mut route = proxy.route.lock().unwrap();
    server.spawn();
    let port = super::logged_address(server, "peers").port();
    route.target = Some((Ipv4Addr::LOCALHOST, port).into());
}

impl Index<u32> for Processes {
    type Output = Server;

    fn index(&self, id: u32) -> &Server {
        &self.nodes[&id].0
    }
}
