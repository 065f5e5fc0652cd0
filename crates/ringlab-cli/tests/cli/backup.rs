//! `export` and `import`.

use std::io::{BufRead, BufReader, Read, Write};
use std::net::{TcpListener, TcpStream};
use std::{fs, thread};

use ringlab_testkit::free_port;

use crate::support::{Server, binary, files};

const HEADER: &str = r#"{"format":"ringlab-export","version":1,"estimated_keys":1}"#;
const RECORD: &str = r#"{"key":"cart","siblings":[{"content_type":"a/b","value":"YQ=="},{"content_type":"c/d","value":"Yg=="}]}"#;

#[test]
fn a_backup_restores_into_a_different_cluster() {
    let (source, target) = (Server::start(&[]), Server::start(&["--nodes=1"]));
    // More than one import batch, and more than one page of keys.
    let mut expected = source.fill(0..1100, &"x".repeat(800));
    assert!(source.run(&["import"], RECORD.as_bytes()).status.success());
    expected.insert("cart".into(), vec!["a".into(), "b".into()]);
    source.ok(&["delete", "key-0"]);
    expected.remove("key-0");
    target.ok(&["put", "cart", "replaced"]);

    let file = target.path("backup");
    assert_eq!(
        source.json(&["export", file.to_str().unwrap()])["keys"],
        1100
    );
    assert_eq!(target.json(&["import", "backup"])["keys"], 1100);
    assert_eq!(target.contents(), expected);
    assert_eq!(target.ok(&["list"]).lines().count(), 1100);
    assert!(target.ok(&["export", "--prefix=cart"]).contains("c/d"));
}

#[test]
fn an_indented_backup_is_restored() {
    let server = Server::start(&["--nodes=1"]);
    let indented = |lines: &[&str]| {
        let indent = |line: &&str| format!("{:#}\n", line.parse::<serde_json::Value>().unwrap());
        lines
            .iter()
            .map(indent)
            .collect::<String>()
            .replace('\n', "\r\n")
    };
    let (odd, end) = (
        RECORD.replace("cart", r#"}\"{"#),
        r#"{"end":true,"keys":2}"#,
    );
    let whole = indented(&[HEADER, RECORD, &odd, end]);
    fs::write(server.path("backup"), &whole).unwrap();
    assert_eq!(server.json(&["import", "backup"])["keys"], 2);
    assert_eq!(server.ok(&["list"]).lines().count(), 2);

    // The header takes 5 lines, and a record 13.
    for (text, message) in [
        (
            indented(&[HEADER, RECORD, &odd.replace("YQ", "!!"), end]),
            "line 19:",
        ),
        (
            whole[..whole.find("Yg").unwrap()].to_owned(),
            "line 6: the line is truncated",
        ),
        (format!("[{HEADER},{RECORD}]"), "one record a line"),
    ] {
        fs::write(server.path("backup"), text).unwrap();
        server.fails(&["import", "backup"], 1, message);
    }
}

#[test]
fn a_backup_with_a_byte_order_mark_is_restored() {
    let server = Server::start(&["--nodes=1"]);
    let marked = format!("\u{feff}{RECORD}\r\n");
    let utf16 = Vec::from_iter(marked.encode_utf16().flat_map(u16::to_le_bytes));
    for saved in [marked.into_bytes(), utf16] {
        fs::write(server.path("backup"), saved).unwrap();
        assert_eq!(server.json(&["import", "backup"])["keys"], 1);
    }
}

#[test]
fn an_import_of_missing_keys_keeps_newer_values_and_counts_expired_records() {
    // Sloppy quorums have no conditional writes, like a cluster of processes.
    for strictness in ["--set=strictness=strict", "--set=strictness=sloppy"] {
        let server = Server::start(&[strictness]);
        server.ok(&["put", "intact", "today"]);
        let backup = [
            RECORD,
            r#"{"key":"intact","siblings":[{"value":"YQ=="}]}"#,
            r#"{"key":"lost","siblings":[{"value":"YQ=="}]}"#,
            r#"{"key":"old","siblings":[{"value":"YQ==","expires_at_ms":1}]}"#,
        ];
        fs::write(server.path("backup"), backup.join("\n")).unwrap();
        assert_eq!(
            server.json(&["import", "backup", "--missing-only"]),
            serde_json::json!({ "keys": 3, "expired": 1, "kept": 1 })
        );
        let values = Vec::from_iter(server.contents().into_values().flatten());
        assert_eq!(values, ["a", "b", "today", "a"]);
    }
}

#[test]
fn a_damaged_backup_is_reported_with_its_line() {
    let server = Server::start(&["--nodes=1"]);
    let cases: [(&[&str], _); 7] = [
        (&[], "empty"),
        (&["a,b"], "line 1: not a valid JSON"),
        (&[&HEADER.replace('1', "2")], "line 1: this release reads"),
        (
            &[HEADER, RECORD],
            "nothing was imported: line 2: the export is truncated",
        ),
        (&[HEADER, &RECORD[..20]], "line 2: the line is truncated"),
        (
            &[HEADER, RECORD, r#"{"end":true,"keys":2}"#],
            "2 keys, but has 1",
        ),
        (&[HEADER, RECORD, &RECORD.replace("YQ", "!!")], "line 3:"),
    ];
    for (lines, message) in cases {
        fs::write(server.path("backup"), lines.join("\n")).unwrap();
        server.fails(&["import", "backup"], 1, message);
    }
    assert!(server.contents().is_empty());
}

#[test]
fn a_flipped_bit_stops_a_file_before_its_first_record_and_a_stream_at_that_line() {
    let server = Server::start(&["--nodes=1"]);
    server.fill(0..3, "1000");
    let intact = server.ok(&["export"]);
    server.ok(&["delete", "--all"]);
    let mut damaged = intact.clone();
    let at = intact.rfind("MTAwMA==").unwrap();
    damaged.replace_range(at..at + 8, "MTAwOA==");
    fs::write(server.path("damaged"), &damaged).unwrap();

    let refusal = |script: &str| server.shell(&format!("{script} 2>&1 || test $? = 1"));
    for script in [
        "ringlab import damaged",
        "ringlab import < damaged",
        "ringlab import damaged --dry-run",
        "cat damaged | ringlab import --dry-run",
        "cat damaged | ringlab import --missing-only",
    ] {
        let message = refusal(script);
        assert!(message.contains("line 4: the record of key"), "{message}");
        assert!(server.contents().is_empty(), "{script}");
    }
    let (status, body) = server
        .http()
        .send("POST", "/v1/admin/import", &damaged)
        .unwrap();
    assert_eq!(status, 400);
    assert!(
        body.contains("checksum") && body.contains("nothing was stored"),
        "{body}"
    );

    for script in [
        "cat damaged | ringlab import",
        "cat damaged | ringlab import /dev/stdin",
    ] {
        let message = refusal(script);
        let outcome = "the records up to line 3 are stored, and no others";
        assert!(message.contains(outcome), "{message}");
        assert_eq!(server.json(&["delete", "--all"])["keys"], 2);
    }
}

#[test]
fn a_dry_run_stores_nothing_and_fails_unless_the_named_server_answers() {
    let mut server = Server::start(&["--nodes=1", "--set=merge=last-writer-wins"]);
    let plain = r#"{"key":"a","siblings":[{"value":"YQ=="}]}"#;
    fs::write(server.path("backup"), [plain, RECORD].join("\n")).unwrap();
    server.fails(&["import", "backup"], 4, "--skip-siblings");
    let dry_run = ["import", "backup", "--dry-run"];
    server.fails(&dry_run, 4, "--skip-siblings");
    assert_eq!(
        server.json(&[&dry_run[..], &["--skip-siblings"]].concat()),
        serde_json::json!({ "keys": 1, "skipped": ["cart"], "limits_checked": true })
    );
    assert!(server.contents().is_empty());
    // A stopped server's port could go to another test's server.
    let closed = format!("http://127.0.0.1:{}", free_port());
    for url in [server.url.replace("http:", "https:"), closed] {
        server.url = url;
        server.fails(&dry_run, 1, "cannot ask the server for its limits");
    }
}

#[test]
fn the_last_record_of_a_key_wins_even_if_it_is_not_stored() {
    let server = Server::start(&["--nodes=1", "--set=merge=last-writer-wins"]);
    let record = |key: &str, deadline: &str| {
        format!(r#"{{"key":"{key}","siblings":[{{"value":"YQ=="{deadline}}}]}}"#)
    };
    let (past, future) = (r#","expires_at_ms":1"#, r#","expires_at_ms":9000000000000"#);
    let earlier = ["cart", "ended", "live", "renewed"].map(|key| record(key, ""));
    let later = [
        RECORD.to_owned(),
        record("ended", past),
        record("live", past),
        record("renewed", future),
        record("other", past),
    ];
    // The padding puts the two backups in different requests.
    let padded = record("pad", "").replacen(',', &format!(",{}", " ".repeat(1_000_000)), 1);
    for (between, script, expected) in [
        ("", "cat backup | ringlab import", "live other renewed"),
        (&padded, "ringlab import backup", "live other pad renewed"),
        // A pipe has replaced the key's value before the later record arrives.
        (&padded, "cat backup | ringlab import", "other pad renewed"),
    ] {
        server.shell("ringlab delete --all; ringlab put live today; ringlab put other today");
        fs::write(
            server.path("backup"),
            [&earlier.concat(), between, &later.concat()].concat(),
        )
        .unwrap();
        server.shell(&format!("{script} --skip-siblings"));
        let contents = server.contents();
        assert!(
            contents.keys().eq(expected.split(' ')),
            "{script}: {contents:?}"
        );
        assert!(
            contents
                .get("live")
                .is_none_or(|values| values == &["today"])
        );
    }
}

#[test]
fn an_export_fails_unless_it_learns_whether_writes_were_lost() {
    let error =
        |code| format!("503 Error\r\n\r\n{{\"error\":{{\"code\":\"{code}\",\"message\":\"no\"}}}}");
    for (health, is_gateway) in [
        (error("overloaded"), false),
        ("502 Bad Gateway\r\n\r\n".into(), false),
        ("200 OK\r\n\r\n<html>".into(), false),
        (error("unsupported"), true),
    ] {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let mut server = Server::new(&[]);
        server.url = listener.local_addr().unwrap().to_string();
        thread::spawn(move || {
            for response in [format!("200 OK\r\n\r\n{RECORD}\n"), health] {
                let (mut stream, _) = listener.accept().unwrap();
                BufReader::new(&stream)
                    .lines()
                    .map(Result::unwrap)
                    .find(String::is_empty);
                write!(stream, "HTTP/1.0 {response}").unwrap();
            }
        });
        fs::write(server.path("backup"), "previous\nrecords").unwrap();
        if is_gateway {
            server.ok(&["export", "backup"]);
        } else {
            server.fails(&["export", "backup"], 1, "did not say whether");
        }
        assert!(
            fs::read_to_string(server.path("backup"))
                .unwrap()
                .contains("cart")
        );
        assert_eq!(server.path("backup.aside").exists(), !is_gateway);
    }
}

#[test]
fn a_failed_export_keeps_the_previous_backup() {
    let error = r#"{"error":{"code":"unavailable","message":"node \u001b[2J is down"}}"#;
    for (last_line, message) in [("", "truncated"), (error, r"node \u{1b}[2J is down")] {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let mut server = Server::new(&[]);
        server.url = listener.local_addr().unwrap().to_string();
        thread::spawn(move || {
            let (mut stream, _) = listener.accept().unwrap();
            BufReader::new(&stream)
                .lines()
                .map(Result::unwrap)
                .find(String::is_empty);
            write!(
                stream,
                "HTTP/1.0 200 OK\r\n\r\n{HEADER}\n{RECORD}\n{last_line}"
            )
            .unwrap();
        });
        fs::write(server.path("backup"), "previous").unwrap();
        server.fails(&["export", "backup"], 1, message);
        assert_eq!(
            fs::read_to_string(server.path("backup")).unwrap(),
            "previous"
        );
        assert_eq!(files(&server.path("")).len(), 1);
    }
}

#[test]
fn a_killed_export_leaves_no_file() {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let mut server = Server::new(&[]);
    server.url = listener.local_addr().unwrap().to_string();
    let mut export = server
        .command(binary())
        .args(["export", "backup"])
        .spawn()
        .unwrap();
    let (mut stream, _) = listener.accept().unwrap();
    BufReader::new(&stream)
        .lines()
        .map(Result::unwrap)
        .find(String::is_empty);
    // This exceeds the sockets' buffers, so the command is writing its file by the end.
    let padding = format!("{}\n", " ".repeat(1 << 20)).repeat(16);
    write!(stream, "HTTP/1.0 200 OK\r\n\r\n{HEADER}\n{padding}").unwrap();
    export.kill().unwrap();
    export.wait().unwrap();
    assert_eq!(files(&server.path("")).len(), 0);
}

#[test]
fn an_export_that_finds_nothing_sets_the_previous_backup_aside() {
    let server = Server::start(&["--nodes=1"]);
    server.ok(&["put", "users/ada", "36"]);
    server.ok(&["export", "backup", "--prefix=users/"]);
    let previous = std::fs::read(server.path("backup")).unwrap();
    server.fails(&["export", "backup", "--prefix=user/"], 0, "backup.aside");
    server.ok(&["export", "backup", "--prefix=user/"]);
    assert_eq!(
        std::fs::read(server.path("backup.aside")).unwrap(),
        previous
    );
    assert!(!server.path("backup.aside.2").exists());
}

#[test]
fn the_command_the_route_and_the_library_name_the_same_line() {
    let server = Server::start(&["--nodes=1", "--set=siblings-max=1"]);
    let cluster = ringlab_core::Cluster::builder()
        .node("a")
        .setting("siblings-max", "1");
    let mut cluster = cluster.build().unwrap();
    let good = r#"{"key":"a","siblings":[{"value":"YQ=="}]}"#;
    let bad = good.replace("YQ", "!!");
    // The command sends each of these in a batch of its own.
    let padded = |record: &str| record.replacen(',', &format!(",{}", " ".repeat(600_000)), 1);
    for (text, line) in [
        (String::new(), 1),
        (format!("{good}{good}\n{bad}"), 2),
        (format!("{good}\n{{\"error\":1}}"), 2),
        (format!("{HEADER}\n{RECORD}\n{bad}"), 2),
        ([good, &bad, &bad, &bad, &bad].map(padded).join("\n\n"), 3),
    ] {
        let line = format!("line {line}: ");
        let error = cluster.import(&text).unwrap_err().to_string();
        assert!(error.contains(&line), "{error}");
        fs::write(server.path("backup"), &text).unwrap();
        let status = if text.contains(RECORD) { 4 } else { 1 };
        server.fails(&["import", "backup"], status, &format!("imported: {line}"));
        let piped = server.shell("cat backup | ringlab import 2>&1 || true");
        assert!(
            piped.contains(&format!("confirmed: {line}")) && !piped.contains("this request"),
            "{piped}"
        );
        let compact = text.replace(' ', "");
        let (_, body) = server
            .http()
            .send("POST", "/v1/admin/import", &compact)
            .unwrap();
        assert!(body.contains(&line), "{body}");
    }
    fs::write(
        server.path("backup"),
        server.ok(&["export", "--prefix=none"]),
    )
    .unwrap();
    assert_eq!(server.json(&["import", "backup"])["keys"], 0);
}

#[test]
fn an_import_of_missing_keys_stores_nothing_of_joined_backups_that_differ() {
    let server = Server::start(&["--nodes=1"]);
    let joined = [RECORD, &RECORD.replace("YQ", "Yw")].join(&"\n".repeat(5000));
    let output = server.run(&["import", "--missing-only"], joined.as_bytes());
    let (_, body) = server
        .http()
        .send("POST", "/v1/admin/import?missing_only=true", &joined)
        .unwrap();
    for message in [String::from_utf8(output.stderr).unwrap(), body] {
        assert!(message.contains("line 5001: key"), "{message}");
    }
    assert!(server.contents().is_empty());
    let output = server.run(&["import", "--missing-only"], RECORD.repeat(2).as_bytes());
    assert!(output.status.success(), "{output:?}");
    assert_eq!(server.contents()["cart"], ["a", "b"]);
}

#[test]
fn an_import_of_missing_keys_can_be_repeated_with_the_limit_that_it_asked_for() {
    for (setting, needed, status) in [
        ("siblings-max", 2, 4),
        ("sibling-bytes-max", 21, 4),
        ("value-bytes-max", 12, 1),
    ] {
        let server = Server::start(&["--nodes=1", &format!("--set={setting}={}", needed - 1)]);
        fs::write(server.path("backup"), RECORD.replace("Yg==", "bWlsaw==")).unwrap();
        let import = ["import", "backup", "--missing-only"];
        server.fails(&import, status, &format!("needs a {setting} of {needed}"));
        server.ok(&["settings", &format!("{setting}={needed}")]);
        server.ok(&import);
        assert_eq!(server.contents()["cart"], ["a", "milk"]);
    }
}

#[test]
fn an_import_of_missing_keys_removes_a_record_that_it_stored_in_part() {
    let server = Server::start(&[]);
    let address = server.url.trim_start_matches("http://");
    let mut request = TcpStream::connect(address).unwrap();
    write!(
        request,
        "POST /v1/admin/import?missing_only=true HTTP/1.1\r\nHost: {address}\r\n\
         Content-Type: application/x-ndjson\r\nContent-Length: {}\r\n\
         Expect: 100-continue\r\nConnection: close\r\n\r\n",
        RECORD.len()
    )
    .unwrap();
    // Once the server asks for the body, the import has read the limits. So the record passes
    // its check, and only the write of the second sibling fails.
    request.peek(&mut [0]).unwrap();
    server.ok(&["settings", "siblings-max=1"]);
    request.write_all(RECORD.as_bytes()).unwrap();
    let mut response = String::new();
    request.read_to_string(&mut response).unwrap();
    assert!(response.contains(r#""may_be_stored":true"#), "{response}");

    server.ok(&["settings", "siblings-max=2"]);
    fs::write(server.path("backup"), RECORD).unwrap();
    server.ok(&["import", "backup", "--missing-only"]);
    assert_eq!(server.contents()["cart"], ["a", "b"]);
}
