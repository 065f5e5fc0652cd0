//! Follows the advice that a server gives on a file system that is really full.

use std::fs;
use std::process::Command;

use tempfile::TempDir;

use crate::support::{Server, wait_until};

/// A tmpfs of 256 MiB.
struct SmallDisk(TempDir);

impl SmallDisk {
    fn new() -> Self {
        let directory = tempfile::tempdir().unwrap();
        let mut mount = Command::new("mount");
        mount.args(["-t", "tmpfs", "-o", "size=256m", "tmpfs"]);
        assert!(mount.arg(directory.path()).status().unwrap().success());
        Self(directory)
    }

    fn serve(&self) -> Server {
        Server::start(&[&format!("--data={}/data", self.0.path().display())])
    }

    /// Fills the rest of the disk, as another program would.
    fn leave_free(&self, mebibytes: u64) {
        let filler = self.0.path().join("filler");
        let filled = filler.metadata().map_or(0, |file| file.len());
        let stats = rustix::fs::statvfs(self.0.path()).unwrap();
        let length = filled + stats.f_bavail * stats.f_frsize - (mebibytes << 20);
        if length < filled {
            let file = fs::File::options().write(true).open(filler).unwrap();
            file.set_len(length).unwrap();
        } else {
            fs::write(filler, vec![0; length as usize]).unwrap();
        }
    }
}

impl Drop for SmallDisk {
    fn drop(&mut self) {
        Command::new("umount")
            .arg("--lazy")
            .arg(self.0.path())
            .status()
            .ok();
    }
}

#[test]
#[ignore = "release: needs root; run `cargo xtask full-disks`"]
fn the_space_that_a_refused_change_asks_for_is_enough() {
    let disk = SmallDisk::new();
    let server = disk.serve();
    let contents = server.fill(0..1_000, &"x".repeat(20_000));
    for change in ["node add", "node update 1 --weight=1.1", "node remove 2"] {
        let change = Vec::from_iter(change.split(' '));
        server.ok(&["compact"]);
        disk.leave_free(3);
        server.fails(&[&change[..], &["--dry-run"]].concat(), 1, "needs about");
        let error = String::from_utf8(server.run(&change, b"").stderr).unwrap();
        let mut words = error.split(' ').skip_while(|&word| word != "about");
        disk.leave_free(words.nth(1).unwrap().parse().unwrap());
        server.ok(&[&change[..], &["--no-wait"]].concat());
        server.settle();
    }
    assert!(server.contents() == contents);
}

#[test]
#[ignore = "release: needs root; run `cargo xtask full-disks`"]
fn a_value_on_one_replica_can_be_deleted_as_the_error_says() {
    let disk = SmallDisk::new();
    let mut server = disk.serve();
    let for_two_nodes = |command| {
        let data = disk.0.path().join("data");
        format!(
            "cd {} && for node in node-2 node-3; do {command}; done",
            data.display()
        )
    };
    server.stop();
    server.shell(&for_two_nodes("mv $node .. && touch $node"));
    server.spawn();
    server.read_url();
    for key in 0..20 {
        let path = format!("/v1/keys/{key}?r=1&w=1");
        wait_until("the put succeeds", || {
            server.http().status("PUT", &path, "value") == Some(204)
        });
    }
    server.stop();
    server.shell(&for_two_nodes("rm $node && mv ../$node ."));
    disk.leave_free(3);
    server.restart();
    for key in (0..20).map(|key| key.to_string()) {
        // With R = 2, a delete may not notice the value at all.
        server.fails(&["delete", "-r", "3", &key], 1, "`ringlab delete -w 1`");
        server.ok(&["delete", "-r", "3", "-w", "1", &key]);
        let path = format!("/v1/keys/{key}?r=3");
        assert_eq!(server.http().status("GET", &path, ""), Some(404));
    }
}
