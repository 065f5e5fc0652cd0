//! Other programs that get in a running server's way.

use std::fs;
use std::io::{BufRead, BufReader, Write};
use std::os::fd::OwnedFd;
use std::os::unix::net::UnixStream;
use std::process::Stdio;

use crate::support::{KillOnDrop, Server, binary, files, wait_until};

#[test]
fn logs_that_are_deleted_or_truncated_on_every_node_lose_nothing() {
    for is_deleted in [true, false] {
        let mut server = Server::start(&[]);
        let mut expected = server.fill(0..50, "before");
        let mut logs = files(&server.path("ringlab-data"));
        logs.retain(|path| path.extension() == Some("wal".as_ref()));
        assert_eq!(logs.len(), 3);
        for log in &logs {
            match is_deleted {
                true => fs::remove_file(log).unwrap(),
                false => fs::write(log, "").unwrap(),
            }
        }
        expected.extend(server.fill(50..60, "after"));
        wait_until("the logs are restored or flushed", || {
            logs.iter().all(|log| log.exists() == is_deleted)
        });
        wait_until("the log says so", || server.log().contains("cleanup jobs"));
        server.restart();
        assert_eq!(server.contents(), expected);
    }
}

/// A shell script that imitates a cleanup job such as `find -mtime +30 -delete`. It deletes the files
/// that an idle node does not modify.
const DELETE_OLD_FILES: &str = "for node in ringlab-data/node-*; do \
    (cd $node && rm .lock identity manifest watermarks *.table *.wal); done";

#[test]
fn a_cleanup_that_also_deletes_the_lock_files_loses_nothing() {
    let mut server = Server::start(&[]);
    let mut expected = server.fill(0..50, "before");
    server.ok(&["compact"]);
    server.shell(DELETE_OLD_FILES);
    // A node checks its files before it carries out a command.
    server.ok(&["repair"]);
    expected.extend(server.fill(50..60, "after"));
    server.restart();
    assert_eq!(server.contents(), expected);
}

#[test]
fn a_cleanup_of_a_stopped_store_is_not_taken_for_an_empty_store() {
    let mut server = Server::start(&[]);
    server.fill(0..50, "value");
    server.ok(&["compact"]);
    server.stop();
    server.shell(DELETE_OLD_FILES);
    server.spawn();
    server.read_url();
    let http = server.http();
    wait_until("the status reports the loss", || {
        assert_eq!(http.status("GET", "/v1/keys/key-0", ""), Some(503));
        String::from_utf8_lossy(&server.run(&["status"], b"").stdout).contains("accept-loss")
    });
}

#[test]
fn the_status_names_files_that_were_set_aside_until_they_are_deleted() {
    let server = Server::start(&["--nodes=4"]);
    let warns = |text| server.ok(&["status", "--json"]).contains(text);
    server.shell("echo data > ringlab-data/node-4/000000000900.table.corrupt");
    wait_until("the warning", || warns("node 4 has set files aside"));
    server.ok(&["node", "remove", "4"]);
    wait_until("the warning follows the files", || warns("removed/node-4"));
    server.shell("rm ringlab-data/removed/node-4/*.corrupt");
    wait_until("the warning ends", || !warns("set files aside"));
}

#[test]
fn a_stalled_reader_of_stderr_stops_nothing() {
    let mut server = Server::new(&[]);
    let (reader, mut stderr) = UnixStream::pair().unwrap();
    stderr.set_nonblocking(true).unwrap();
    while stderr.write(b"\n").is_ok() {}
    stderr.set_nonblocking(false).unwrap();
    let mut command = server.command(binary());
    command.args(["serve", "--set=request-deadline=20s"]);
    command.stdout(Stdio::piped()).stderr(OwnedFd::from(stderr));
    let mut process = KillOnDrop(command.spawn().unwrap());
    let mut stdout = BufReader::new(process.0.stdout.take().unwrap()).lines();
    server.url = stdout.next().unwrap().unwrap().replace("listening on ", "");

    // Every node logs a change of the settings.
    server.ok(&["settings", "siblings-max=7"]);
    assert_eq!(server.fill(0..10, "value"), server.contents());
    let mut lines = BufReader::new(reader).lines();
    assert!(lines.any(|line| line.unwrap().contains("settings changed")));
}

#[test]
fn an_empty_directory_becomes_a_store_only_once_with_require_init() {
    let mut server = Server::new(&["--require-init"]);
    let (serve, init) = (["serve", "--require-init"], ["init", "--data=ringlab-data"]);
    server.fails(&serve, 1, "`ringlab init --data ./ringlab-data`");
    server.ok(&init);
    server.restart();
    let expected = server.fill(0..10, "value");
    server.restart();
    assert_eq!(server.contents(), expected);
    server.stop();
    server.fails(&init, 1, "already holds a store");
    server.shell("rm -r ringlab-data/*");
    server.fails(&serve, 1, "not mounted");
}

#[test]
fn a_store_that_appears_under_a_running_server_is_opened_and_not_overwritten() {
    let mut server = Server::start(&[]);
    let expected = server.fill(0..10, "value");
    server.stop();
    // Replacing a link is atomic, like mounting a volume.
    server.shell("mv ringlab-data volume && mkdir root && ln -s root ringlab-data");
    server.restart();
    server.shell("ln -s volume link && mv -T link ringlab-data");
    let http = server.http();
    wait_until("the volume's store is served", || {
        http.status("GET", "/v1/keys/key-0", "") == Some(200)
    });
    server.restart();
    assert_eq!(server.contents(), expected);
}
