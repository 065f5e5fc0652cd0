//! Partitions in which packets vanish, so that the kernel's retransmissions and timeouts take part.

use std::net::TcpStream;
use std::process::Command;
use std::thread;
use std::time::{Duration, Instant};

use fastrand::Rng;
use ringlab_client::http::{Client, Method, Options};
use serde_json::Value;

use super::client::TOKEN;
use super::load::Load;
use super::processes::Urls;
use crate::crash::linearizability;
use crate::crash::linearizability::history::History;
use crate::crash::linearizability::user::User;
use crate::network::{HOSTS, Network, ip};
use crate::support::{Http, binary, wait_until};

const LISTEN: &str = "--listen=0.0.0.0:3000";
/// The time between one client's updates.
const PAUSE: Duration = Duration::from_millis(50);
/// A short partition outlasts the timeout of a gateway's read. A long one also outlasts those of a
/// write and of a connection between peers.
const DURATIONS: [Duration; 2] = [Duration::from_secs(4), Duration::from_secs(12)];

struct Partition {
    name: &'static str,
    /// The senders and receivers of the packets that are dropped.
    links: &'static [(u32, u32)],
    loss_percent: u32,
}

const AROUND_HOST_1: &[(u32, u32)] = &[(1, 2), (1, 3), (2, 1), (3, 1)];
const PARTITIONS: [Partition; 5] = [
    Partition {
        name: "host 1 is cut off",
        links: AROUND_HOST_1,
        loss_percent: 100,
    },
    Partition {
        name: "host 1 cannot receive",
        links: &[(2, 1), (3, 1)],
        loss_percent: 100,
    },
    Partition {
        name: "host 1 cannot send",
        links: &[(1, 2), (1, 3)],
        loss_percent: 100,
    },
    Partition {
        name: "only host 3 reaches both others",
        links: &[(1, 2), (2, 1)],
        loss_percent: 100,
    },
    Partition {
        name: "host 1 loses some packets",
        links: AROUND_HOST_1,
        loss_percent: 30,
    },
];

/// Returns each partition with each duration, and prints it when it is taken.
fn phases() -> impl Iterator<Item = (Partition, Duration)> {
    let phases = DURATIONS.map(|duration| PARTITIONS.map(|partition| (partition, duration)));
    phases
        .into_iter()
        .flatten()
        .inspect(|(partition, duration)| println!("{} for {duration:?}", partition.name))
}

fn url(host: u32) -> String {
    format!("http://{}:3000", ip(host))
}

fn options(host: u32) -> Options {
    Options {
        token: Some(TOKEN.into()),
        ..Options::new(url(host).parse().unwrap())
    }
}

fn await_ready(host: u32) {
    let http = Http::new(&url(host));
    wait_until("the host is ready", || {
        http.status("GET", "/readyz", "") == Some(200)
    });
}

fn await_all_live() {
    for host in HOSTS {
        await_ready(host);
        let client = Client::new(options(host)).unwrap();
        wait_until("the host sees every node live", || {
            let status: Value = client
                .request(Method::GET, "/v1/admin/status")
                .fetch()
                .unwrap();
            let nodes = status["nodes"].as_array().unwrap().iter();
            status["change"].is_null()
                && nodes.filter(|node| node["state"] == "live").count() == HOSTS.len()
        });
    }
}

#[test]
#[ignore = "release: needs root; run `cargo xtask partitions`"]
fn a_cluster_keeps_serving_and_loses_no_acknowledged_write() {
    Network::run(|network| {
        let secret = "--cluster-secret=secret";
        let mut init = Command::new(binary());
        init.args(["init", secret])
            .env_clear()
            .current_dir(&network.directory);
        assert!(init.output().unwrap().status.success());
        let peers = HOSTS.map(|host| format!("{}:7100", ip(host)));
        let join = format!("--join={}", peers.join(","));
        for (host, address) in HOSTS.into_iter().zip(&peers) {
            let (data, peer) = (format!("--data={host}"), format!("--peer-listen={address}"));
            network.spawn(
                host,
                binary(),
                &["serve", LISTEN, secret, &data, &peer, &join, "--expect=3"],
            );
        }
        await_all_live();

        let urls = Urls::default();
        urls.lock()
            .unwrap()
            .extend(HOSTS.map(|host| (host, url(host))));
        let load = Load::start(&urls, 6, PAUSE, &mut Rng::with_seed(0));
        for (partition, duration) in phases() {
            network.drop_packets(partition.links, partition.loss_percent, || {
                thread::sleep(duration);
                // Hosts 2 and 3 always have a quorum.
                load.await_writes(3);
            });
            await_all_live();
            load.await_writes(50);
        }
        network.drop_packets(AROUND_HOST_1, 100, || {
            for (method, path) in [("GET", "/readyz/any"), ("OPTIONS", "/")] {
                let check = |host| Http::new(&url(host)).status(method, path, "");
                wait_until("only host 1 fails the balancer's check", || {
                    HOSTS.map(check) == [503, 200, 200].map(Some)
                });
            }
        });
        await_all_live();
        load.check();
    });
}

#[test]
#[ignore = "release: needs root; run `cargo xtask partitions`"]
fn gateways_stay_linearizable() {
    const GATEWAYS: [u32; 2] = [2, 3];
    Network::run(|network| {
        let valkey = ringlab_testkit::program("server");
        network.spawn(
            1,
            valkey,
            &["--bind", &ip(1), "--save", "", "--requirepass", TOKEN],
        );
        wait_until("Valkey listens", || {
            TcpStream::connect((ip(1), 6379)).is_ok()
        });
        let backend = format!("--backend=redis://:{TOKEN}@{}", ip(1));
        for host in GATEWAYS {
            network.spawn(
                host,
                binary(),
                &["serve", LISTEN, &backend, "--backend-volatile"],
            );
            await_ready(host);
        }

        let (history, mut rng) = (History::default(), Rng::with_seed(0));
        let user = |id: usize| User::with_options(id, options(GATEWAYS[id % 2]), &history);
        let (updaters, overwriters) = ([0, 1, 2, 3].map(user), [4, 5].map(user));
        for (phase, (partition, duration)) in phases().enumerate() {
            let keys = GATEWAYS.map(|host| format!("overwritten-{phase}-{host}"));
            let overwriters = || overwriters.iter().zip(&keys);
            overwriters().for_each(|(user, key)| user.overwrite(key, false).unwrap());
            thread::scope(|scope| {
                for user in &updaters {
                    let rng = rng.fork();
                    scope
                        .spawn(move || keep_updating(user, rng, duration + Duration::from_secs(4)));
                }
                network.drop_packets(partition.links, partition.loss_percent, || {
                    for (user, key) in overwriters() {
                        scope.spawn(move || overwrite_twice(user, key, phase % 2 == 0));
                    }
                    thread::sleep(duration);
                });
            });
            GATEWAYS.into_iter().for_each(await_ready);
        }
        for key in history.keys() {
            updaters[0].read(&key).unwrap();
        }
        linearizability::check(&history);
    });
}

fn keep_updating(user: &User<'_>, mut rng: Rng, duration: Duration) {
    let started = Instant::now();
    while started.elapsed() < duration {
        if let Err(error) = user.update(&mut rng) {
            assert!(error.is_transient(), "{error:?}");
        }
        thread::sleep(PAUSE);
    }
}

/// Sends a put into the partition, and then makes the key's last write. Nothing can hide it from the
/// final read if the put arrives again after that.
fn overwrite_twice(user: &User<'_>, key: &str, deletes: bool) {
    user.overwrite(key, false).ok();
    wait_until("a write succeeds", || user.overwrite(key, deletes).is_ok());
}
