//! Every command exits with the documented status for the same error.

use std::collections::BTreeSet;
use std::io::{self, BufRead, BufReader, Write};
use std::net::{Shutdown, TcpListener};
use std::{fs, thread};

use ringlab_core::internal::supervision::Problem;
use ringlab_core::kv::Code;
use ringlab_core::ring::NodeId;
use serde_json::json;

use crate::support::{Server, binary};

/// One use of each command that calls a server.
const CLIENTS: [&str; 16] = [
    "get k",
    "put k 1",
    "delete k",
    "delete --prefix k",
    "increment k",
    "touch k --ttl=60",
    "list",
    "watch k --count=1",
    "batch",
    "status",
    "node add",
    "settings",
    "repair",
    "compact",
    "export",
    "import backup",
];
/// One use of each other command that prints a result.
const PRINTERS: [&str; 7] = [
    "locate --nodes=a,b,c k",
    "plan --nodes=a,b,c --keys=keys --add=d",
    "balance --nodes=a,b,c --keys=keys",
    "failures --nodes=a,b,c --keys=keys",
    "compare --nodes=a,b,c --keys=keys --algorithms=jump",
    "algorithms",
    "completions bash",
];
const OTHERS: [&str; 5] = ["serve", "dashboard", "init", "restored", "man"];

const OPERATION: &str = r#"{"op":"get","key":"k"}"#;
const RECORD: &str = r#"{"key":"k","siblings":[{"content_type":"text/plain","value":"MQ=="}]}"#;

fn words(line: &str) -> Vec<&str> {
    line.split(' ').collect()
}

fn status(server: &Server, line: &str) -> Option<i32> {
    fs::write(server.path("backup"), RECORD).unwrap();
    server.run(&words(line), OPERATION.as_bytes()).status.code()
}

/// Returns the URL of a server that answers every request with this error.
fn failing_with(code: Code) -> String {
    let body = json!({"error": {"code": code.name(), "message": "refused"}}).to_string();
    answering(code.status(), &body)
}

fn answering(status: u16, body: &str) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    let response = format!(
        "HTTP/1.1 {status} Status\r\ncontent-type: application/json\r\ncontent-length: {}\r\n\
         connection: close\r\n\r\n{body}",
        body.len()
    );
    thread::spawn(move || {
        for mut stream in listener.incoming().flatten() {
            let head = BufReader::new(&stream).lines().map_while(Result::ok);
            head.take_while(|line| !line.is_empty()).for_each(drop);
            stream.write_all(response.as_bytes()).ok();
            // Closing with an unread body would reset the connection.
            stream.shutdown(Shutdown::Write).ok();
            io::copy(&mut stream, &mut io::sink()).ok();
        }
    });
    url
}

#[test]
fn a_write_whose_answer_is_cut_short_may_be_stored() {
    let mut workspace = Server::new(&[]);
    workspace.url = answering(200, "{");
    fs::write(workspace.path("backup"), RECORD).unwrap();
    for line in ["cat backup | ringlab import", "ringlab increment k"] {
        let error = workspace.shell(&format!("{line} --json 2>&1 || test $? = 1"));
        assert!(error.contains(r#""may_be_stored":true"#), "{error}");
    }
}

#[test]
fn a_compaction_or_repair_that_leaves_a_node_out_exits_with_1() {
    let mut server = Server::start(&[]);
    let healthy = server.json(&["repair"]);
    for (field, value, repair_status) in [
        ("state", "down".to_owned(), 1),
        ("problem", Problem::DiskFull.describe(NodeId(2)), 0),
    ] {
        let mut document = healthy.clone();
        document["nodes"][1][field] = value.into();
        server.url = answering(200, &document.to_string());
        server.fails(&["compact"], 1, "could not compact node 2");
        server.ok(&["compact", "--node=1"]);
        assert_eq!(status(&server, "repair"), Some(repair_status));
    }
    // Such a node needs its compaction most.
    let mut document = healthy;
    document["nodes"][1]["low_on_space"] = true.into();
    document["nodes"][1]["problem"] = Problem::LowOnSpace.describe(NodeId(2)).into();
    server.url = answering(200, &document.to_string());
    server.ok(&["compact"]);
    // This answer is no health report, so the status would lack its problems.
    assert_eq!(status(&server, "status"), Some(1));
}

#[test]
#[ignore = "nightly: slow"]
fn a_removal_that_leaves_hints_behind_exits_with_1() {
    let mut server = Server::start(&["--nodes=4"]);
    // One document serves as the plan and as the status.
    let mut document = server.json(&["status"]);
    let plan = server.json(&["node", "remove", "4"]);
    document
        .as_object_mut()
        .unwrap()
        .extend(plan.as_object().unwrap().clone());
    document["nodes"][0]["address"] = "127.0.0.1:1".into();
    document["departing"] = json!([4]);
    server.url = answering(200, &document.to_string());
    server.fails(&["node", "remove", "4"], 1, "hints are left on node 4");
}

#[test]
fn the_lists_have_every_command_and_invalid_usage_exits_with_2() {
    let workspace = Server::new(&[]);
    let help = workspace.ok(&["--help"]);
    let rows = help.lines().skip_while(|&line| line != "Commands:").skip(1);
    let commands = rows.map_while(|row| row.split_whitespace().next());
    let commands = BTreeSet::from_iter(commands.filter(|&name| name != "help"));
    let listed = CLIENTS.iter().chain(&PRINTERS).chain(&OTHERS);
    assert_eq!(commands, listed.map(|line| words(line)[0]).collect());
    for command in commands {
        workspace.fails(&[command, "--no-such-flag"], 2, "--no-such-flag");
    }
}

#[test]
fn each_error_of_the_server_has_one_status() {
    let mut workspace = Server::new(&[]);
    for &code in Code::ALL {
        workspace.url = failing_with(code);
        let expected = match code {
            Code::TooManySiblings => 4,
            Code::PreconditionFailed => 5,
            _ => 1,
        };
        let is_retried = code.is_transient();
        for line in CLIENTS {
            if !(is_retried && line.starts_with("watch")) {
                assert_eq!(status(&workspace, line), Some(expected), "{line}: {code:?}");
            }
        }
    }
}

#[test]
fn a_missing_key_exits_with_3_and_siblings_with_4() {
    let server = Server::start(&["--nodes=1", "--set=siblings-max=2"]);
    for line in ["get k", "touch k --ttl=60"] {
        assert_eq!(status(&server, line), Some(3), "{line}");
    }
    let written = server.json(&["put", "k", "1"]);
    let context = written["context"].as_str().unwrap();
    let put = |value: u32| format!("put k {value} --context={context}");
    server.ok(&words(&put(2)));
    server.ok(&words(&put(3)));
    for line in ["get k", "touch k --ttl=60", "increment k", &put(4)] {
        assert_eq!(status(&server, line), Some(4), "{line}");
    }
}

#[test]
fn a_closed_pipe_exits_with_141() {
    let server = Server::start(&["--nodes=1"]);
    fs::write(server.path("backup"), RECORD).unwrap();
    fs::write(server.path("operations"), OPERATION).unwrap();
    fs::write(server.path("keys"), "k\nl\n").unwrap();
    for line in CLIENTS.iter().chain(&PRINTERS) {
        server.ok(&["put", "k", "1"]);
        let (reader, writer) = io::pipe().unwrap();
        drop(reader);
        let mut command = server.command(binary());
        // With --json, every command prints something.
        command.args(words(line)).env("RINGLAB_JSON", "true");
        command.stdin(fs::File::open(server.path("operations")).unwrap());
        let output = command.stdout(writer).output().unwrap();
        assert_eq!(output.status.code(), Some(141), "{line}: {output:?}");
    }
}
