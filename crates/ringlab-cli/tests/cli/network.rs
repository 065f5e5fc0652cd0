//! Hosts in network namespaces, on a bridge that has no link to any other network.

use std::ffi::OsStr;
use std::fs::{self, File};
use std::process::Command;
use std::{env, thread};

use ringlab_testkit::Host;
use tempfile::TempDir;

use crate::peers::client::TOKEN;
use crate::support::KillOnDrop;

/// Set for the copy of a test that runs in its own namespaces.
const IS_ISOLATED: &str = "RINGLAB_TEST_IS_ISOLATED";
/// An address block that is reserved for documentation.
const SUBNET: &str = "192.0.2";
pub(crate) const HOSTS: [u32; 3] = [1, 2, 3];

/// The test itself is on the bridge, and always reaches every host.
pub(crate) struct Network {
    processes: Vec<KillOnDrop>,
    pub(crate) directory: TempDir,
}

pub(crate) fn ip(host: u32) -> String {
    format!("{SUBNET}.{host}")
}

impl Network {
    /// Starts the current test again in new namespaces, and calls `test` there. Its addresses, firewall
    /// rules and processes all end with those namespaces.
    pub(crate) fn run(test: impl FnOnce(&mut Self)) {
        if env::var_os(IS_ISOLATED).is_some() {
            return test(&mut Self::create());
        }
        let inherited = |name: &OsStr| !name.to_string_lossy().to_lowercase().ends_with("_proxy");
        let output = Command::new("unshare")
            .args(["--net", "--mount", "--pid", "--kill-child", "--mount-proc"])
            .arg(env::current_exe().unwrap())
            .args(["--ignored", "--nocapture", "--exact"])
            .arg(thread::current().name().unwrap())
            .env_clear()
            .envs(env::vars_os().filter(|(name, _)| inherited(name)))
            .env(IS_ISOLATED, "1")
            .output()
            .expect("unshare is installed");
        // A second summary would make the test count twice.
        let stdout = String::from_utf8_lossy(&output.stdout);
        let (log, summary) = stdout.split_once("test result:").unwrap_or((&stdout, ""));
        println!("{log}{}", String::from_utf8_lossy(&output.stderr));
        assert!(output.status.success() && summary.contains(" 1 passed"));
    }

    fn create() -> Self {
        assert_eq!(
            shell("ip route show table all"),
            "",
            "the network namespace must be new"
        );
        // `ip netns` keeps its names under /run.
        shell(&format!(
            "mount -t tmpfs tmpfs /run
             ip link set lo up
             ip link add lan up type bridge
             ip address add {SUBNET}.254/24 dev lan"
        ));
        for host in HOSTS {
            shell(&format!(
                "ip netns add host{host}
                 ip link add port{host} up master lan type veth peer name eth0 netns host{host}
                 ip -n host{host} address add {SUBNET}.{host}/24 dev eth0
                 ip -n host{host} link set eth0 up
                 ip -n host{host} link set lo up"
            ));
        }
        Self {
            processes: Vec::new(),
            directory: tempfile::tempdir().unwrap(),
        }
    }

    pub(crate) fn host(&self, host: u32) -> Host {
        Host::in_namespace(format!("host{host}"), ip(host))
    }

    /// Starts the one process of a host.
    pub(crate) fn spawn(&mut self, host: u32, program: impl AsRef<OsStr>, args: &[&str]) {
        let log = File::create(self.directory.path().join(format!("{host}.log"))).unwrap();
        let child = Command::new("ip")
            .args(["netns", "exec", &format!("host{host}")])
            .arg(program)
            .args(args)
            .current_dir(&self.directory)
            .env_clear()
            .env("PATH", env::var_os("PATH").unwrap())
            .env("RINGLAB_TOKEN", TOKEN)
            .env("RINGLAB_PLAIN_HTTP", "true")
            .stdout(log.try_clone().unwrap())
            .stderr(log)
            .spawn();
        self.processes.push(KillOnDrop(child.unwrap()));
    }

    /// Drops `percent` of the packets on each link `(from, to)` while `action` runs. They are dropped
    /// as they arrive, so the sender gets no error.
    pub(crate) fn drop_packets(&self, links: &[(u32, u32)], percent: u32, action: impl FnOnce()) {
        let nft = |host, script: &str| shell(&format!("ip netns exec host{host} nft '{script}'"));
        for &(from, to) in links {
            let packets = format!(
                "ip saddr {} numgen random mod 100 0-{}",
                ip(from),
                percent - 1
            );
            nft(
                to,
                &format!(
                    "add table faults
                 add chain faults input {{ type filter hook input priority 0; }}
                 add rule faults input {packets} counter drop"
                ),
            );
        }
        action();
        let rules = HOSTS.map(|host| nft(host, "list ruleset")).concat();
        let mut counts = rules.split("packets ").skip(1);
        assert!(
            counts.any(|count| !count.starts_with('0')),
            "nothing was dropped: {rules}"
        );
        for host in HOSTS {
            nft(host, "flush ruleset");
        }
    }
}

impl Drop for Network {
    fn drop(&mut self) {
        for host in HOSTS {
            let log = fs::read_to_string(self.directory.path().join(format!("{host}.log")));
            let log = log.unwrap_or_default();
            if thread::panicking() {
                eprintln!("the log of host {host}:\n{log}");
            } else {
                assert!(!log.contains("panicked"), "{log}");
            }
        }
    }
}

#[track_caller]
fn shell(script: &str) -> String {
    let output = Command::new("sh").args(["-ec", script]).output().unwrap();
    assert!(output.status.success(), "{script}: {output:?}");
    String::from_utf8(output.stdout).unwrap()
}
