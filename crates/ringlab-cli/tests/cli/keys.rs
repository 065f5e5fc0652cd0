//! Expiry, conditions, listed keys and batches on the command line.

use std::io::BufRead;

use base64::prelude::{BASE64_STANDARD, Engine};
use ringlab_testkit::free_port;
use serde_json::{Value, json};

use crate::support::{Server, siblings, wait_until};

/// Runs `ringlab batch`, and returns its exit status, its results and its stderr.
fn batch(server: &Server, lines: &[Value]) -> (i32, Vec<Value>, String) {
    let input: String = lines.iter().map(|line| format!("{line}\n\n")).collect();
    let output = server.run(&["batch"], input.as_bytes());
    let results = output.stdout.lines().map(|line| line.unwrap().parse());
    (
        output.status.code().unwrap(),
        results.map(Result::unwrap).collect(),
        String::from_utf8(output.stderr).unwrap(),
    )
}

#[test]
fn expiry_and_conditions_work_on_any_key() {
    let server = Server::start(&[]);
    for key in ["key", ".", ".."] {
        let written = server.json(&["put", key, "tea", "--if-absent", "--ttl=3600"]);
        let read = server.json(&["get", key]);
        assert_eq!(read["etag"], written["etag"]);
        assert!(read["siblings"][0]["expires_at_ms"].is_u64(), "{read}");
        let etag = read["etag"].as_str().unwrap();
        server.fails(&["put", key, "jam", "--if-absent"], 5, "error");
        server.ok(&["put", key, "jam", "--if-match", etag]);
        server.fails(&["put", key, "ham", "--if-match", etag], 5, "error");
        let stale = ["delete", key, "--if-match", etag, "--json"];
        server.fails(&stale, 5, r#""code":"precondition_failed""#);

        let read = server.json(&["get", key]);
        let jam = json!([{"content_type": "text/plain; charset=utf-8", "value": "amFt"}]);
        assert_eq!(read["siblings"], jam);
        let unquoted = read["etag"].as_str().unwrap().trim_matches('"');
        server.ok(&["delete", key, "--if-match", unquoted]);
        server.fails(&["put", key, "ham", "--if-match=*"], 5, "error");
        server.fails(&["get", key], 3, "not found");
    }
    server.ok(&["put", "brief", "tea", "--ttl=1"]);
    wait_until("the value expires", || {
        server.run(&["get", "brief"], b"").status.code() == Some(3)
    });
}

#[test]
fn lists_a_range_of_keys_or_entries() {
    let server = Server::start(&[]);
    server.fill(0..12, "a\tb");
    let range = ["list", "key-1", "--start=key-10", "--end=key-2"];
    assert_eq!(server.ok(&range), "key-10\nkey-11\n");
    let last = ["list", "--reverse", "--limit=2", "--values"];
    assert_eq!(server.ok(&last), "key-9\t\"a\\tb\"\nkey-8\t\"a\\tb\"\n");
}

#[test]
fn touches_only_a_key_that_has_a_value() {
    let server = Server::start(&[]);
    server.fails(&["touch", "a", "--ttl=600"], 3, "not found");
    server.ok(&["put", "a", "tea"]);
    let deadline = server.json(&["touch", "a", "--ttl=600"])["expires_at_ms"].take();
    let read = server.json(&["get", "a"]);
    assert!(deadline.is_u64() && deadline == read["siblings"][0]["expires_at_ms"]);
}

#[test]
fn increments_a_counter() {
    let server = Server::start(&[]);
    assert_eq!(server.ok(&["increment", "..", "--ttl=600"]), "1\n");
    assert_eq!(
        server.json(&["increment", "..", "--by", "-3"]),
        json!({"value": -2, "expires_at_ms": server.json(&["get", ".."])["siblings"][0]["expires_at_ms"]})
    );
    server.ok(&["put", "text", "tea"]);
    server.fails(&["increment", "text", "--json"], 1, "not_an_integer");
}

#[test]
fn a_watch_continues_after_a_restart() {
    let listen = format!("--listen=127.0.0.1:{}", free_port());
    let mut server = Server::start(&[&listen]);
    let mut states = server.watch("a", 3);
    assert_eq!(states.next().unwrap(), "missing");
    server.ok(&["put", "a", "tea"]);
    assert_eq!(states.next().unwrap(), r#""tea""#);
    server.restart();
    server.ok(&["delete", "a"]);
    assert_eq!(states.collect::<Vec<_>>(), ["missing"]);
}

#[test]
fn a_batch_returns_every_large_value_before_it_deletes_it() {
    let server = Server::start(&["--nodes=1"]);
    server.fill(0..20, &"x".repeat(1_000_000));
    let operations = |op| (0..20).map(move |n| json!({"op": op, "key": format!("key-{n}")}));
    let lines: Vec<_> = operations("get").chain(operations("delete")).collect();
    let (status, results, stderr) = batch(&server, &lines);
    assert_eq!(status, 0, "{stderr}");
    let statuses: Vec<_> = results
        .iter()
        .map(|result| result["status"].clone())
        .collect();
    assert_eq!(statuses, [[200; 20], [204; 20]].concat());
    assert_eq!(server.ok(&["list"]), "");
}

#[test]
fn listed_keys_reach_the_other_commands() {
    let server = Server::start(&["--nodes=1"]);
    let fill = || {
        for key in ["a b", "100%", "-n\n", "..", "ключ"] {
            server.ok(&["put", "--", key, "tea"]);
        }
    };
    let shell = |script: &str| {
        let output = server.command("sh").args(["-c", script]).output().unwrap();
        assert!(output.status.success(), "{output:?}");
        String::from_utf8(output.stdout).unwrap()
    };
    for (list, flags) in [("list | xargs", "--encoded"), ("list -0 | xargs -0", "")] {
        fill();
        let each =
            |command: &str| shell(&format!("ringlab {list} -n1 ringlab {command} {flags} --"));
        assert_eq!(each("get"), "tea".repeat(5));
        each("delete");
        assert_eq!(server.ok(&["list"]), "");
    }

    server.ok(&["put", "--encoded", "a%00b", "tea"]);
    assert_eq!(server.ok(&["list"]), "a%00b\n");
    server.fails(&["list", "--null"], 1, "a%00b contains a NUL");
    server.fails(&["get", "--encoded", "100%"], 1, "%25");
}

#[test]
fn a_miss_that_looks_like_a_listed_key_gets_a_hint() {
    let server = Server::start(&["--nodes=1"]);
    let is_quiet = |args: &[&str]| server.run(args, b"").stderr.is_empty();
    assert!(is_quiet(&["delete", "a%20b"]));
    server.ok(&["put", "a b", "tea"]);
    let hint = r#"if you meant "a b", add --encoded"#;
    server.fails(&["get", "a%20b"], 3, hint);
    server.fails(&["delete", "a%20b"], 0, hint);
    server.fails(&["put", "a%20b", "jam"], 0, hint);
    assert!(is_quiet(&["delete", "a%20b"]));
    assert_eq!(server.ok(&["get", "a b"]), "tea");
}

#[test]
fn deletes_by_prefix_but_never_by_an_empty_one() {
    let server = Server::start(&["--nodes=1"]);
    server.fill(0..1200, "tea");
    for key in ["key", ".", "a b"] {
        server.ok(&["put", key, "tea"]);
    }
    server.fails(&["delete", "--prefix="], 1, "--all");
    for usage in [&["key", "--all"][..], &["--all", "--if-match=*"], &[]] {
        server.fails(&[&["delete"], usage].concat(), 2, "error");
    }
    server.fails(&["delete", "--all", "-w9"], 1, "stopped with 0 keys");
    assert_eq!(
        server.ok(&["delete", "--prefix=key-"]),
        "deleted 1200 keys\n"
    );
    let encoded = ["delete", "--encoded", "--prefix=a%20"];
    assert_eq!(server.json(&encoded), json!({"keys": 1}));
    assert_eq!(server.ok(&["delete", "--all"]), "deleted 2 keys\n");
    assert_eq!(server.ok(&["list"]), "");
}

#[test]
fn a_batch_prints_a_result_for_each_line() {
    let server = Server::start(&["--nodes=1"]);
    let put = json!({"op": "put", "key": "a%20b", "value": "dGVh", "if_none_match": "*"});
    let get = json!({"op": "get", "key": "a%20b"});
    let delete = json!({"op": "delete", "key": "a%20b"});
    let lines = [&get, &put, &put, &get].map(Value::clone);
    let (status, results, stderr) = batch(&server, &lines);
    let statuses: Vec<_> = results.iter().map(|result| &result["status"]).collect();
    assert_eq!(statuses, [404, 204, 412, 200]);
    assert_eq!(results[3]["key"], "a%20b");
    assert_eq!(siblings(&results[3]), ["tea"]);
    assert!(status == 1 && stderr.contains("1 of 4"), "{stderr}");

    let (status, results, stderr) = batch(&server, &[delete, json!({"op": "pot"}), put]);
    assert_eq!((status, results.len()), (1, 1));
    assert!(stderr.contains("line 3 is not an operation"), "{stderr}");
    server.fails(&["get", "a b"], 3, "not found");
    let endless = server.run(&["batch"], &vec![b' '; 3 << 20]);
    assert!(String::from_utf8_lossy(&endless.stderr).contains("exceeds"));
}

#[test]
fn a_batch_may_start_with_a_byte_order_mark() {
    let server = Server::start(&["--nodes=1"]);
    let marked = "\u{feff}{\"op\":\"put\",\"key\":\"a\",\"value\":\"dGVh\"}\r\n";
    assert!(server.run(&["batch"], marked.as_bytes()).status.success());
    assert_eq!(server.ok(&["get", "a"]), "tea");
    let utf16 = Vec::from_iter(marked.encode_utf16().flat_map(u16::to_le_bytes));
    assert!(String::from_utf8_lossy(&server.run(&["batch"], &utf16).stderr).contains("UTF-16"));
}

#[test]
#[ignore = "nightly: large input"]
fn a_batch_may_exceed_the_limits_of_one_request() {
    let server = Server::start(&["--nodes=1"]);
    let value = BASE64_STANDARD.encode(vec![7; 1 << 20]);
    let put = json!({"op": "put", "key": "large", "value": value});
    assert_eq!(batch(&server, &[put]).0, 0);
    let mut gets = vec![json!({"op": "get", "key": "large"}); 14];
    gets.resize(1200, json!({"op": "get", "key": "missing"}));
    let (status, results, stderr) = batch(&server, &gets);
    assert_eq!((status, results.len()), (0, 1200), "{stderr}");
    let has_value = |result: &Value| result["siblings"][0]["value"] == value;
    assert!(results[..14].iter().all(has_value));
}
