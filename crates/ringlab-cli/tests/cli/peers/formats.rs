//! Opens the files by which 0.3.0 tells foundings and copies apart. `record.sh`, among the server's
//! fixtures, shows how each directory came about.

use std::fs;
use std::io::Read;
use std::net::TcpListener;
use std::path::Path;

use ringlab_testkit::free_port;

use super::{PEER_LISTEN, await_log};
use crate::support::{Server, files, wait_until};

const FIXTURE: &str = "../ringlab-server/tests/fixtures/0.3.0/foundings";
const SECRET: &str = "--cluster-secret=test.secret";
const MAY_BE_A_COPY: &str = "may be a copy";

/// Free addresses, in place of the three recorded ones.
struct Addresses([String; 3]);

impl Addresses {
    fn new() -> Self {
        Self([(); 3].map(|()| format!("127.0.0.1:{}", free_port())))
    }

    fn of(&self, number: usize) -> &str {
        &self.0[number - 1]
    }

    /// Starts a server on its own copy of `FIXTURE`, with the recorded peer addresses replaced by
    /// this test's.
    fn spawn(&self, args: &[&str]) -> Server {
        let mut server = Server::new(args);
        for source in files(Path::new(FIXTURE)) {
            let target = server.path("").join(source.strip_prefix(FIXTURE).unwrap());
            fs::create_dir_all(target.parent().unwrap()).unwrap();
            fs::copy(source, &target).unwrap();
            if target.ends_with("cluster.json") || target.ends_with("test.secret.members") {
                let mut text = fs::read_to_string(&target).unwrap();
                for (number, address) in (1..).zip(&self.0) {
                    text = text.replace(&format!("127.0.0.1:2101{number}"), address);
                }
                fs::write(target, text).unwrap();
            }
        }
        server.spawn();
        server
    }

    fn spawn_peer(&self, data: &str, number: usize, flags: &[&str]) -> Server {
        let own = ["--data", data, "--peer-listen", self.of(number), SECRET];
        self.spawn(&[&own[..], flags].concat())
    }
}

fn await_other_founding(server: &mut Server) {
    server.read_url();
    wait_until("the status warns", || warns_of_other_founding(server));
}

fn warns_of_other_founding(server: &Server) -> bool {
    let status = server.http().cluster();
    let mut warnings = status["warnings"].as_array().unwrap().iter();
    warnings.any(|warning| warning.to_string().contains("SEPARATELY CREATED"))
}

#[test]
fn two_foundings_refuse_each_other() {
    let addresses = Addresses::new();
    let _other = addresses.spawn_peer("b1", 1, &[]);
    await_other_founding(&mut addresses.spawn_peer("a2", 2, &[]));
}

#[test]
fn a_meeting_with_another_founding_is_remembered_until_it_is_accepted() {
    let mut server = Addresses::new().spawn_peer("b2", 2, &[]);
    await_other_founding(&mut server);
    server.ok(&["node", "accept-loss", "2"]);
    assert!(!warns_of_other_founding(&server));
    server.spawn();
    server.read_url();
    assert!(!warns_of_other_founding(&server));
}

#[test]
fn the_handshake_offers_the_stored_founding() {
    let addresses = Addresses::new();
    let peer = TcpListener::bind(addresses.of(1)).unwrap();
    peer.set_nonblocking(true).unwrap();
    let _server = addresses.spawn_peer("a2", 2, &[]);
    let founding = fs::read_to_string(format!("{FIXTURE}/a2/node-2/founding")).unwrap();
    let name = format!("ringlab-founding/{}", founding.trim());
    wait_until("a TLS ClientHello names the founding", || {
        peer.accept().is_ok_and(|(mut stream, _)| {
            stream.set_nonblocking(false).unwrap();
            let mut hello = [0; 4096];
            let length = stream.read(&mut hello).unwrap();
            String::from_utf8_lossy(&hello[..length]).contains(&name)
        })
    });
}

#[test]
fn former_members_do_not_found_the_cluster_again() {
    let addresses = Addresses::new();
    let join = format!("--join={},{}", addresses.of(1), addresses.of(2));
    let servers =
        [1, 2].map(|number| addresses.spawn_peer("empty", number, &[&join, "--expect=2"]));
    wait_until("the founding is refused", || {
        servers
            .iter()
            .any(|server| server.log().contains("has been a member"))
    });
}

#[test]
fn a_damaged_record_of_members_is_not_taken_for_none() {
    let addresses = Addresses::new();
    let join = format!("--join={}", addresses.of(1));
    let mut server = addresses.spawn_peer("empty", 1, &[&join, "--expect=1"]);
    for damage in [&[0; 34][..], b""] {
        server.kill();
        fs::write(server.path("test.secret.members"), damage).unwrap();
        server.spawn();
        await_log(&server, "test.secret.members (it is corrupt)");
    }
    server.ok(&["init", "--data=empty"]);
    server.read_url();
    assert_eq!(server.settle().len(), 1);
}

#[test]
fn a_released_founding_gains_a_checksum_and_a_second_copy() {
    let mut server = Addresses::new().spawn_peer("a2", 2, &[]);
    let read = |path| fs::read_to_string(path).unwrap();
    let (file, manifest) = (
        server.path("a2/node-2/founding"),
        server.path("a2/cluster.json"),
    );
    wait_until("both are written", || {
        read(&file).contains("checksum") && read(&manifest).contains("\"founding\"")
    });
    server.kill();
    let intact = read(&file);
    let released = fs::read_to_string(format!("{FIXTURE}/a2/node-2/founding")).unwrap();
    assert!(intact.starts_with(released.trim()));
    let digit = if intact.starts_with('0') { '1' } else { '0' };
    fs::write(&file, format!("{digit}{}", &intact[1..])).unwrap();
    let export = ["export", "--data", "a2"];
    server.url = "unused.invalid".into();
    server.fails(&export, 0, "founding is corrupt");
    server.spawn();
    await_log(&server, "node-2/founding");
    wait_until("the file is repaired", || read(&file) == intact);
}

#[test]
fn a_permit_allows_a_new_store() {
    let mut server = Addresses::new().spawn(&["--data=permitted", "--require-init"]);
    server.read_url();
    assert_eq!(server.settle().len(), 3);
}

#[test]
fn a_directory_that_listens_elsewhere_counts_as_a_copy() {
    let addresses = Addresses::new();
    let args = [
        "--data=a2",
        SECRET,
        PEER_LISTEN,
        "--advertise",
        addresses.of(2),
    ];
    await_log(&addresses.spawn(&args), MAY_BE_A_COPY);
}

#[test]
fn a_copy_still_withholds_its_peers() {
    await_log(&Addresses::new().spawn_peer("copy", 3, &[]), MAY_BE_A_COPY);
}
