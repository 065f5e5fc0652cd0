//! Processes that share one command line, which is the one in the manual.

use std::fs;

use super::processes::spawn_behind;
use super::proxy::Proxy;
use super::{await_keys_per_node, await_log, read_early_url};
use crate::docs::{OPERATIONS, block};
use crate::support::{Server, wait_until};

struct Machines {
    nodes: Vec<(Server, Proxy)>,
    operator: Server,
}

impl Machines {
    /// Prepares three machines, sorted by address, so that the first is the founder.
    fn new() -> Self {
        let mut proxies = [(); 3].map(|()| Proxy::start());
        proxies.sort_by_key(|proxy| proxy.address.to_string());
        let mut environment = block(OPERATIONS, "RINGLAB_EXPECT=").to_owned();
        for (index, proxy) in proxies.iter().enumerate() {
            let host = format!("db{}:7100", index + 1);
            environment = environment.replace(&host, &proxy.address.to_string());
        }
        let environment = environment
            .replace(":7100", ":0")
            .replace("/etc/ringlab/cluster.secret", "ringlab-data/secret");
        let flags: Vec<_> = environment
            .lines()
            .filter_map(|line| line.strip_prefix("RINGLAB_")?.split_once('='))
            .filter(|(name, _)| !["LISTEN", "TOKEN"].contains(name))
            .map(|(name, value)| format!("--{}={value}", name.to_lowercase().replace('_', "-")))
            .collect();
        let flags: Vec<_> = flags.iter().map(String::as_str).collect();
        let operator = Server::new(&[]);
        operator.ok(&["init"]);
        let nodes = proxies.map(|proxy| (Server::new(&flags), proxy));
        Self {
            nodes: nodes.into(),
            operator,
        }
    }

    fn install_secret(&self, index: usize) {
        let server = &self.nodes[index].0;
        fs::create_dir_all(server.path("ringlab-data")).unwrap();
        let secret = self.operator.path("ringlab-cluster.secret");
        fs::copy(secret, server.path("ringlab-data/secret")).unwrap();
    }

    fn spawn(&mut self, index: usize) -> &Server {
        let (server, proxy) = &mut self.nodes[index];
        spawn_behind(server, proxy);
        read_early_url(server);
        server
    }

    fn kill(&mut self, index: usize) {
        let (server, proxy) = &mut self.nodes[index];
        proxy.route.lock().unwrap().target = None;
        server.kill();
    }

    fn lose_disk(&mut self, index: usize) {
        self.kill(index);
        fs::remove_dir_all(self.nodes[index].0.path("ringlab-data")).unwrap();
        self.install_secret(index);
    }

    /// Waits until all are ready, and checks that they run nodes 1 to 3 of one cluster.
    fn await_one_cluster(&self) {
        let mut ids = Vec::new();
        for (server, _) in &self.nodes {
            let http = server.http();
            wait_until("the node is ready", || {
                http.status("GET", "/readyz", "") == Some(200)
            });
            assert_eq!(server.settle().len(), 3);
            ids.extend(http.cluster()["local_node"].as_u64());
        }
        ids.sort_unstable();
        assert_eq!(ids, [1, 2, 3]);
    }
}

/// Waits until the process gives `reason` for not serving, and checks that it counts as alive.
fn await_refusal(server: &Server, reason: &str) {
    await_log(server, reason);
    let http = server.http();
    assert_eq!(http.status("GET", "/healthz", ""), Some(200));
    assert_eq!(http.status("GET", "/readyz/node", ""), Some(503));
    assert_eq!(http.status("PUT", "/v1/keys/early", "x"), Some(503));
}

#[test]
fn one_cluster_forms_whether_the_founder_starts_first_or_last() {
    for [first, second, last] in [[0, 1, 2], [2, 1, 0]] {
        let mut machines = Machines::new();
        let early = machines.spawn(first);
        await_refusal(early, "waiting for the cluster secret");
        early.fails(&["status"], 1, "ringlab init");
        (0..3).for_each(|index| machines.install_secret(index));
        let missing = format!("waiting for peers: {}", machines.nodes[last].1.address);
        await_refusal(machines.spawn(second), &missing);
        machines.spawn(last);
        machines.await_one_cluster();
    }
}

#[test]
fn processes_that_lose_their_disks_refill_and_never_found() {
    let mut machines = Machines::new();
    for index in 0..3 {
        machines.install_secret(index);
        machines.spawn(index);
    }
    machines.await_one_cluster();
    let contents = machines.nodes[0].0.fill(0..30, "value");
    await_keys_per_node(&machines.nodes[0].0, 30);

    // A majority that includes the founder is empty, and the only copy is out of reach.
    machines.kill(2);
    machines.lose_disk(1);
    machines.lose_disk(0);
    machines.spawn(1);
    let missing = format!("waiting for peers: {}", machines.nodes[2].1.address);
    await_refusal(machines.spawn(0), &missing);
    machines.spawn(2);
    machines.await_one_cluster();
    await_keys_per_node(&machines.nodes[0].0, 30);

    machines.lose_disk(2);
    machines.spawn(2);
    machines.await_one_cluster();
    await_keys_per_node(&machines.nodes[2].0, 30);
    assert_eq!(machines.nodes[2].0.contents(), contents);
}

#[test]
fn different_lists_form_no_cluster() {
    let mut machines = Machines::new();
    let [kept, dropped] = [1, 2].map(|index| machines.nodes[index].1.address);
    let elsewhere = Proxy::start();
    for flag in &mut machines.nodes[1].0.args {
        *flag = flag.replace(&dropped.to_string(), &elsewhere.address.to_string());
    }
    for index in 0..3 {
        machines.install_secret(index);
        machines.spawn(index);
    }
    await_refusal(&machines.nodes[0].0, &format!("{kept}: its --join is"));
    machines.nodes[0].0.stop();
}

#[test]
fn init_never_replaces_a_secret() {
    let operator = Server::new(&[]);
    let path = operator.json(&["init"])["cluster_secret"].take();
    let read = || fs::read(operator.path(path.as_str().unwrap())).unwrap();
    let secret = read();
    operator.fails(&["init"], 1, "it exists");
    assert_eq!(read(), secret);
    operator.fails(&["init", "--cluster-secret=a/b"], 1, "directory is missing");
}
