//! Opens the files by which releases tell separately created clusters and copies apart. `record.sh`,
//! among the server's fixtures, shows how each directory came about.

use std::fs;
use std::io::Read;
use std::net::TcpListener;
use std::path::PathBuf;

use ringlab_testkit::{fixture, free_port, move_recorded_peers, releases_since};

use super::{PEER_LISTEN, await_log};
use crate::support::{Server, files, wait_until};

const WITHOUT_CHECKSUMS: &str = "0.3.0";
const WITH_CHECKSUMS: &str = "0.4.0";
const SECRET: &str = "--cluster-secret=test.secret";
const MAY_BE_A_COPY: &str = "may be a copy";

/// A release's files, and free addresses in place of the three recorded ones.
struct Fixture {
    path: PathBuf,
    addresses: [String; 3],
}

impl Fixture {
    fn new(release: &str) -> Self {
        let path = fixture(release, "foundings");
        let addresses = [(); 3].map(|()| format!("127.0.0.1:{}", free_port()));
        Self { path, addresses }
    }

    fn address(&self, number: usize) -> &str {
        &self.addresses[number - 1]
    }

    /// Starts a server on its own copy of the files, with the recorded peer addresses replaced by
    /// this test's.
    fn spawn(&self, args: &[&str]) -> Server {
        let mut server = Server::new(args);
        for source in files(&self.path) {
            let target = server
                .path("")
                .join(source.strip_prefix(&self.path).unwrap());
            fs::create_dir_all(target.parent().unwrap()).unwrap();
            fs::copy(source, &target).unwrap();
            if target.ends_with("cluster.json") || target.ends_with("test.secret.members") {
                move_recorded_peers(&target, &self.addresses);
            }
        }
        server.spawn();
        server
    }

    fn spawn_peer(&self, data: &str, number: usize, flags: &[&str]) -> Server {
        let own = [
            "--data",
            data,
            "--peer-listen",
            self.address(number),
            SECRET,
        ];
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
#[ignore = "slow"]
fn two_foundings_refuse_each_other() {
    for fixture in releases_since(WITHOUT_CHECKSUMS).map(Fixture::new) {
        let _other = fixture.spawn_peer("b1", 1, &[]);
        await_other_founding(&mut fixture.spawn_peer("a2", 2, &[]));
    }
}

#[test]
#[ignore = "slow"]
fn a_meeting_with_another_founding_is_remembered_until_it_is_accepted() {
    for fixture in releases_since(WITHOUT_CHECKSUMS).map(Fixture::new) {
        let mut server = fixture.spawn_peer("b2", 2, &[]);
        await_other_founding(&mut server);
        server.ok(&["node", "accept-loss", "2"]);
        assert!(!warns_of_other_founding(&server));
        server.spawn();
        server.read_url();
        assert!(!warns_of_other_founding(&server));
    }
}

#[test]
#[ignore = "slow"]
fn the_handshake_offers_the_stored_founding() {
    for fixture in releases_since(WITHOUT_CHECKSUMS).map(Fixture::new) {
        let peer = TcpListener::bind(fixture.address(1)).unwrap();
        peer.set_nonblocking(true).unwrap();
        let _server = fixture.spawn_peer("a2", 2, &[]);
        let founding = fs::read_to_string(fixture.path.join("a2/node-2/founding")).unwrap();
        let name = format!(
            "ringlab-founding/{}",
            founding.split_whitespace().next().unwrap()
        );
        wait_until("a TLS ClientHello names the founding", || {
            peer.accept().is_ok_and(|(mut stream, _)| {
                stream.set_nonblocking(false).unwrap();
                let mut hello = [0; 4096];
                let length = stream.read(&mut hello).unwrap();
                String::from_utf8_lossy(&hello[..length]).contains(&name)
            })
        });
    }
}

#[test]
#[ignore = "slow"]
fn former_members_do_not_found_the_cluster_again() {
    for fixture in releases_since(WITHOUT_CHECKSUMS).map(Fixture::new) {
        let join = format!("--join={},{}", fixture.address(1), fixture.address(2));
        let servers =
            [1, 2].map(|number| fixture.spawn_peer("empty", number, &[&join, "--expect=2"]));
        wait_until("the founding is refused", || {
            servers
                .iter()
                .any(|server| server.log().contains("has been a member"))
        });
    }
}

#[test]
#[ignore = "slow"]
fn a_damaged_record_of_members_is_not_taken_for_none() {
    let fixture = Fixture::new(WITH_CHECKSUMS);
    let join = format!("--join={}", fixture.address(1));
    let mut server = fixture.spawn_peer("empty", 1, &[&join, "--expect=1"]);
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
#[ignore = "slow"]
fn a_record_of_other_members_passes_its_checksums() {
    let fixture = Fixture::new(WITH_CHECKSUMS);
    let join = format!("--join={}", fixture.address(1));
    let mut server = fixture.spawn_peer("empty", 1, &[&join, "--expect=1"]);
    server.kill();
    let recorded = fixture.path.join("test.secret.members");
    fs::copy(recorded, server.path("test.secret.members")).unwrap();
    server.spawn();
    server.read_url();
    assert_eq!(server.settle().len(), 1);
}

#[test]
#[ignore = "slow"]
fn a_released_founding_gains_a_checksum_and_a_second_copy() {
    let mut server = Fixture::new(WITHOUT_CHECKSUMS).spawn_peer("a2", 2, &[]);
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
    let released =
        fs::read_to_string(fixture(WITHOUT_CHECKSUMS, "foundings/a2/node-2/founding")).unwrap();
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
#[ignore = "slow"]
fn a_permit_allows_a_new_store() {
    for fixture in releases_since(WITHOUT_CHECKSUMS).map(Fixture::new) {
        let mut server = fixture.spawn(&["--data=permitted", "--require-init"]);
        server.read_url();
        assert_eq!(server.settle().len(), 3);
    }
}

#[test]
#[ignore = "slow"]
fn a_directory_that_listens_elsewhere_counts_as_a_copy() {
    for fixture in releases_since(WITHOUT_CHECKSUMS).map(Fixture::new) {
        let args = [
            "--data=a2",
            SECRET,
            PEER_LISTEN,
            "--advertise",
            fixture.address(2),
        ];
        await_log(&fixture.spawn(&args), MAY_BE_A_COPY);
    }
}

#[test]
#[ignore = "slow"]
fn a_copy_still_withholds_its_peers() {
    for fixture in releases_since(WITHOUT_CHECKSUMS).map(Fixture::new) {
        await_log(&fixture.spawn_peer("copy", 3, &[]), MAY_BE_A_COPY);
    }
}
