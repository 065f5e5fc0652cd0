//! Processes that share one environment file, which is the one in the manual.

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
        let operator = Server::new(&[]);
        operator.ok(&["init"]);
        let nodes = proxies.map(|proxy| (Server::new(&[]), proxy));
        let mut machines = Self {
            nodes: nodes.into(),
            operator,
        };
        (0..3).for_each(|index| machines.configure(index, shared_file()));
        machines
    }

    /// Gives a machine an environment file, with `db1` and so on standing for the machines.
    fn configure(&mut self, index: usize, file: &str) {
        let mut file = file.replace("/etc/ringlab/cluster.secret", "ringlab-data/secret");
        for (number, (_, proxy)) in (1..).zip(&self.nodes) {
            file = file.replace(&format!("db{number}:7100"), &proxy.address.to_string());
        }
        self.nodes[index].0.environment = file
            .replace("0.0.0.0:7100", "0.0.0.0:0")
            .lines()
            .filter_map(|line| line.split_once('='))
            .filter(|(name, _)| !["RINGLAB_LISTEN", "RINGLAB_TOKEN"].contains(name))
            .filter(|(name, _)| !name.starts_with("RINGLAB_TLS_"))
            .map(|(name, value)| (name.to_owned(), value.to_owned()))
            .collect();
    }

    /// Starts three machines and waits until they are one cluster.
    fn start() -> Self {
        let mut machines = Self::new();
        for index in 0..3 {
            machines.install_secret(index);
            machines.spawn(index);
        }
        machines.await_one_cluster();
        machines
    }

    /// Prepares `db4`, and starts it with an environment file.
    fn add(&mut self, file: &str) {
        self.nodes.push((Server::new(&[]), Proxy::start()));
        self.configure(3, file);
        self.install_secret(3);
        self.spawn(3);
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
            await_ready(server);
            assert_eq!(server.settle().len(), 3);
            ids.extend(server.http().cluster()["local_node"].as_u64());
        }
        ids.sort_unstable();
        assert_eq!(ids, [1, 2, 3]);
    }
}

fn shared_file() -> &'static str {
    block(OPERATIONS, "RINGLAB_EXPECT=3")
}

fn await_ready(server: &Server) {
    let http = server.http();
    wait_until("the node is ready", || {
        http.status("GET", "/readyz", "") == Some(200)
    });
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
#[ignore = "nightly: slow"]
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
#[ignore = "slow"]
fn processes_that_lose_their_disks_refill_and_never_found() {
    let mut machines = Machines::start();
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
#[ignore = "nightly: slow"]
fn the_documented_steps_replace_a_machine_with_one_at_another_address() {
    let mut machines = Machines::start();
    let contents = machines.nodes[0].0.fill(0..30, "value");
    await_keys_per_node(&machines.nodes[0].0, 30);
    let dead = machines.nodes[2].0.http().cluster()["local_node"].take();
    machines.kill(2);

    let path = machines.operator.path("env");
    fs::write(&path, shared_file()).unwrap();
    let steps = block(OPERATIONS, "RINGLAB_STANDBY").replace("/etc/ringlab/", "");
    let (edit, _) = steps.split_once("systemctl restart").unwrap();
    machines.operator.shell(edit);
    machines.add(&fs::read_to_string(path).unwrap());
    let member = &machines.nodes[0].0;
    wait_until("the status lists the standby and the dead node", || {
        let status = member.ok(&["status"]);
        status.contains("standby: ") && status.contains(" down ")
    });
    member.ok(&["node", "replace", &dead.to_string()]);
    await_keys_per_node(member, 30);

    // With the shared file, the new machine recovers from a lost disk like any other.
    machines.lose_disk(3);
    machines.configure(3, &shared_file().replace("db3", "db4"));
    let new = machines.spawn(3);
    await_ready(new);
    await_keys_per_node(new, 30);
    assert_eq!(new.contents(), contents);
}

#[test]
#[ignore = "nightly: slow"]
fn processes_that_have_all_lost_their_nodes_say_how_to_start_afresh() {
    let mut machines = Machines::start();
    (0..3).for_each(|index| machines.kill(index));
    for (server, _) in &machines.nodes {
        for id in 1..=3 {
            fs::remove_dir_all(server.path(&format!("ringlab-data/node-{id}"))).ok();
        }
    }
    for index in 0..3 {
        machines.spawn(index);
    }
    for (server, _) in &machines.nodes {
        await_refusal(server, "every node has lost its data");
        server.fails(&["status"], 1, "import a backup");
    }
    (0..3).for_each(|index| machines.lose_disk(index));
    for index in 0..3 {
        machines.spawn(index);
    }
    machines.await_one_cluster();
}

#[test]
#[ignore = "nightly: slow"]
fn the_documented_steps_add_a_machine() {
    let mut machines = Machines::start();
    let contents = machines.nodes[0].0.fill(0..30, "value");
    let file = shared_file().replace("db3:7100", "db3:7100,db4:7100");
    machines.add(&file.replace("EXPECT=3", "EXPECT=4"));
    let new = &machines.nodes[3].0;
    await_ready(new);
    assert_eq!(new.settle().len(), 4);
    assert_eq!(new.contents(), contents);
}

#[test]
#[ignore = "nightly: slow"]
fn different_lists_form_no_cluster() {
    let mut machines = Machines::new();
    let [kept, dropped] = [1, 2].map(|index| machines.nodes[index].1.address);
    let elsewhere = Proxy::start();
    for (_, value) in &mut machines.nodes[1].0.environment {
        *value = value.replace(&dropped.to_string(), &elsewhere.address.to_string());
    }
    for index in 0..3 {
        machines.install_secret(index);
        machines.spawn(index);
    }
    await_refusal(&machines.nodes[0].0, &format!("{kept}: its --join is"));
    machines.nodes[0].0.stop();
}

#[test]
#[ignore = "slow"]
fn init_never_replaces_a_secret() {
    let operator = Server::new(&[]);
    let path = operator.json(&["init"])["cluster_secret"].take();
    let read = || fs::read(operator.path(path.as_str().unwrap())).unwrap();
    let secret = read();
    operator.fails(&["init"], 1, "it exists");
    assert_eq!(read(), secret);
    operator.fails(&["init", "--cluster-secret=a/b"], 1, "directory is missing");
}
