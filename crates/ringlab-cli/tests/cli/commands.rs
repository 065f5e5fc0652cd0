//! Arguments, output and exit statuses.

use std::fs;
use std::net::TcpListener;

use serde_json::Value;

use crate::support::{Server, binary, siblings};

#[test]
fn any_key_and_value_round_trip() {
    let server = Server::start(&[]);
    let value: Vec<u8> = (0..=255).cycle().take(40_000).collect();
    let keys = ["a/b?c#d", "100% +", "..", "ключ", "\u{1b}[2J\n"];
    for key in keys {
        assert!(server.run(&["put", key], &value).status.success());
        assert!(server.run(&["get", key], b"").stdout == value, "{key:?}");
    }
    assert_eq!(server.ok(&["list"]).lines().count(), keys.len());
    assert_eq!(server.ok(&["list", "100% +"]), "100%25%20%2B\n");
    for key in keys {
        server.ok(&["delete", key]);
        server.fails(&["get", key], 3, &format!("{key:?} not found"));
    }
    for value in ["", "-1"] {
        server.ok(&["put", "key", value]);
        assert_eq!(server.ok(&["get", "key"]), value);
    }
}

#[test]
fn siblings_are_reported_and_resolved() {
    let server = Server::start(&[]);
    let written = server.json(&["put", "cart", "tea"]);
    for value in ["jam", "milk"] {
        server.ok(&[
            "put",
            "cart",
            value,
            "--context",
            written["context"].as_str().unwrap(),
        ]);
    }
    server.fails(&["get", "cart"], 4, "concurrent values");
    let read: Value =
        serde_json::from_slice(&server.run(&["get", "cart", "--json"], b"").stdout).unwrap();
    assert_eq!(siblings(&read), ["jam", "milk"]);
    server.ok(&[
        "put",
        "cart",
        "both",
        "--context",
        read["context"].as_str().unwrap(),
    ]);
    assert_eq!(siblings(&server.json(&["get", "cart"])), ["both"]);
}

#[test]
fn invalid_input_is_explained() {
    let server = Server::start(&["--nodes=1"]);
    for (command, status, message) in [
        ("put k --file /dev/zero", 1, "exceeds 1048576 bytes"),
        ("put k --file missing", 1, "cannot read missing"),
        ("put k v -w 4 --json", 1, r#""code":"bad_request""#),
        ("put k v --context nonsense", 1, "context"),
        ("get k --url ftp://localhost", 2, "expected a URL"),
        ("node remove 9", 1, "9"),
        ("node update 1", 2, "--weight"),
        ("node add --weight NaN", 2, "expected a number"),
        ("node cancel", 1, "change"),
        ("settings siblings-max=7 typo", 1, "unknown setting"),
        ("serve --set w", 2, "NAME=VALUE"),
        ("serve --tls-cert cert.pem", 2, "--tls-key"),
    ] {
        server.fails(&command.split(' ').collect::<Vec<_>>(), status, message);
    }
    assert_eq!(
        server.json(&["settings", "siblings-max"])["settings"][0]["value"],
        "100"
    );
}

#[test]
fn an_unanswered_write_may_be_stored() {
    let silent = TcpListener::bind("127.0.0.1:0").unwrap();
    let mut server = Server::new(&[]);
    server.url = silent.local_addr().unwrap().to_string();
    server.fails(
        &["put", "k", "v", "--timeout=1", "--json"],
        1,
        r#""may_be_stored":true"#,
    );
}

#[test]
fn tls_and_tokens_protect_the_server() {
    let mut server = Server::new(&[
        "--tls-cert=cert.pem",
        "--tls-key=key.pem",
        "--token=user",
        "--admin-token=root",
    ]);
    let identity = rcgen::generate_simple_self_signed(["127.0.0.1".to_owned()]).unwrap();
    fs::write(server.path("cert.pem"), identity.cert.pem()).unwrap();
    fs::write(server.path("key.pem"), identity.signing_key.serialize_pem()).unwrap();
    server.spawn();
    server.read_url();
    let trust = "--ca-cert=cert.pem";
    server.fails(&["get", "k", "--token=user"], 1, "--ca-cert");
    server.fails(&["get", "k", trust], 1, "--token");
    server.ok(&["put", "k", "v", trust, "--token=user"]);
    server.fails(&["status", trust, "--token=user"], 1, "admin token");
    server.ok(&["status", trust, "--token=user", "--admin-token=root"]);
}

#[test]
fn help_hides_tokens() {
    let server = Server::new(&[]);
    for subcommand in ["serve", "get"] {
        let mut command = server.command(binary());
        command.envs([
            ("RINGLAB_TOKEN", "s3cret"),
            ("RINGLAB_ADMIN_TOKEN", "s3cret"),
        ]);
        let help = String::from_utf8(
            command
                .args([subcommand, "--help"])
                .output()
                .unwrap()
                .stdout,
        )
        .unwrap();
        assert!(help.contains("RINGLAB_TOKEN") && !help.contains("s3cret"));
    }
}

#[test]
fn membership_and_settings_survive_a_restart() {
    let mut server = Server::start(&[]);
    let expected = server.fill(0..100, "value");
    assert_eq!(
        server.json(&["node", "add", "--name=extra"])["state"],
        "done"
    );
    server.ok(&["node", "update", "4", "--weight=2"]);
    server.ok(&["node", "remove", "1"]);
    server.ok(&["settings", "w=3", "siblings-max=7"]);
    let settings = server.ok(&["settings"]);
    server.restart();
    let nodes = server.settle();
    assert_eq!(
        nodes.iter().map(|node| &node["name"]).collect::<Vec<_>>(),
        ["node-2", "node-3", "extra"]
    );
    assert_eq!(nodes[2]["weight"], 2.0);
    assert_eq!(server.ok(&["settings"]), settings);
    assert_eq!(server.contents(), expected);
}
