//! Faults of a whole file system: power cuts, made by shutting it down without a flush, and hangs.

use std::path::PathBuf;
use std::process::Command;
use std::time::Duration;
use std::{fs, thread};

use rustix::process::{Signal, WaitOptions, kill_process, waitpid};
use tempfile::TempDir;

use super::load::Load;
use super::processes::Processes;
use crate::support::{Contents, Server, files, wait_until};

const CUTS: u32 = 6;
const IMAGE_BYTES: u64 = 512 << 20;

/// An ext4 file system on a loop device.
struct LoopDisk(TempDir);

impl LoopDisk {
    fn new() -> Self {
        let disk = Self(tempfile::tempdir().unwrap());
        let image = fs::File::create(disk.0.path().join("image")).unwrap();
        image.set_len(IMAGE_BYTES).unwrap();
        assert!(disk.run("mkdir mount && mkfs.ext4 -q image && mount -o loop image mount"));
        disk
    }

    fn path(&self, name: &str) -> PathBuf {
        self.0.path().join("mount").join(name)
    }

    fn cut_power(&self) {
        // The first test keeps this from shutting down the file system beneath.
        assert!(self.run("mountpoint -q mount && xfs_io -x -c shutdown mount"));
    }

    fn remount(&self) {
        assert!(self.run("umount mount && mount -o loop image mount"));
    }

    fn run(&self, script: &str) -> bool {
        let mut shell = Command::new("sh");
        let status = shell.args(["-c", script]).current_dir(&self.0).status();
        status.is_ok_and(|status| status.success())
    }
}

impl Drop for LoopDisk {
    fn drop(&mut self) {
        self.run("umount --lazy mount");
    }
}

#[test]
#[ignore = "release: needs root; run `cargo xtask power-cuts`"]
fn no_acknowledged_write_is_lost_when_all_nodes_lose_power() {
    let disk = LoopDisk::new();
    let data = |id| format!("--data={}", disk.path(&format!("data-{id}")).display());
    let mut cluster = Processes::start(0);
    for id in 1..=3 {
        cluster.spawn_new(&[&data(id)]);
        cluster.await_start(id);
        cluster.settle();
    }
    // Flushes and compactions are then under way at many of the cuts.
    cluster[1].ok(&["settings", "memtable-bytes=4KiB", "log-segment-bytes=4KiB"]);
    let (load, mut imported) = (Load::heavy(&cluster.urls), Contents::new());
    for cut in 1..=CUTS {
        imported.extend(cluster[1].fill(cut * 100_000..cut * 100_000 + 100, &"x".repeat(500)));
        load.await_writes(50 + 17 * u64::from(cut));
        // A sync that races with the shutdown can report success wrongly.
        for pid in cluster.ids().into_iter().map(|id| cluster[id].pid()) {
            kill_process(pid, Signal::STOP).unwrap();
            waitpid(Some(pid), WaitOptions::UNTRACED).unwrap();
        }
        thread::sleep(Duration::from_millis(100));
        let control = disk.path(&format!("unsynced-{cut}"));
        fs::write(&control, "unsynced").unwrap();
        disk.cut_power();
        (1..=3).for_each(|id| cluster.take_down(id).kill());
        disk.remount();
        let survived = fs::read(control).unwrap_or_default();
        assert_ne!(survived, b"unsynced", "the cut loses what was not synced");
        (1..=3).for_each(|id| cluster.restart(id, &[&data(id)]));
        cluster.settle();
    }
    load.check();

    let contents = cluster[2].contents();
    imported.retain(|key, values| contents.get(key) != Some(values));
    assert_eq!(imported.len(), 0, "{:?}", imported.keys());
    let mut corrupt = files(&disk.path(""));
    corrupt.retain(|path| path.extension() == Some("corrupt".as_ref()));
    assert_eq!(corrupt, [] as [PathBuf; 0]);
}

#[test]
#[ignore = "release: needs root; run `cargo xtask power-cuts`"]
fn a_server_whose_disk_hangs_is_not_ready() {
    let disk = LoopDisk::new();
    let server = Server::start(&[&format!("--data={}", disk.path("data").display())]);
    server.ok(&["settings", "request-deadline=1s"]);
    let http = server.http();
    assert!(disk.run("mountpoint -q mount && fsfreeze --freeze mount"));
    // Each put stops the node that coordinates it. Nothing may panic before the thaw, because a
    // process that waits for a frozen disk cannot be killed.
    let puts: Vec<_> = (0..3)
        .map(|_| http.status("PUT", "/v1/keys/key", "value"))
        .collect();
    let checks = ["/readyz", "/readyz/node", "/healthz"].map(|path| http.status("GET", path, ""));
    assert!(disk.run("fsfreeze --unfreeze mount"));
    assert_eq!(checks, [503, 503, 200].map(Some), "after {puts:?}");
    wait_until("the server is ready again", || {
        http.status("GET", "/readyz", "") == Some(200)
    });
}
