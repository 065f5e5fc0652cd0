//! Arguments, output and exit statuses.

use std::fs;
use std::net::TcpListener;

use serde_json::Value;

use rustix::process::{Signal, kill_process};

use crate::support::{Server, binary, siblings, wait_until};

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
        (
            "settings --load missing.json",
            1,
            "cannot read missing.json",
        ),
        ("settings --load -", 1, "not the output of"),
        ("settings --load - w=3", 2, "cannot be used with"),
        ("serve --set w", 2, "NAME=VALUE"),
        ("serve --backend x --data d", 2, "cannot be used with"),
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
fn a_gateway_ignores_the_data_directory_in_its_environment() {
    let server = Server::new(&[]);
    let mut command = server.command(binary());
    command.env("RINGLAB_DATA", "/data");
    let output = command.args(["serve", "--backend=x"]).output().unwrap();
    let error = String::from_utf8_lossy(&output.stderr);
    assert!(error.contains("the Valkey URL is invalid"), "{error}");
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

/// Writes a certificate like that of `openssl req -x509`: an authority that signs itself.
fn write_identity(server: &Server, name: &str, names: &[&str], last_year: i32) {
    let names: Vec<_> = names.iter().map(ToString::to_string).collect();
    let mut params = rcgen::CertificateParams::new(names).unwrap();
    params.is_ca = rcgen::IsCa::Ca(rcgen::BasicConstraints::Unconstrained);
    params.not_after = rcgen::date_time_ymd(last_year, 1, 1);
    let key = rcgen::KeyPair::generate().unwrap();
    fs::write(
        server.path("cert.pem"),
        params.self_signed(&key).unwrap().pem(),
    )
    .unwrap();
    fs::copy(server.path("cert.pem"), server.path(name)).unwrap();
    fs::write(server.path("key.pem"), key.serialize_pem()).unwrap();
}

#[test]
fn sighup_reloads_the_certificate_that_a_client_pins() {
    let mut server = Server::new(&["--tls-cert=cert.pem", "--tls-key=key.pem"]);
    write_identity(&server, "first", &[], 3000);
    server.spawn();
    server.read_url();
    server.ok(&["status", "--ca-cert=first"]);
    let reload = || {
        let lines = server.log().matches("certificate").count();
        kill_process(server.pid(), Signal::HUP).unwrap();
        wait_until("the signal is handled", || {
            server.log().matches("certificate").count() > lines
        });
    };

    write_identity(&server, "second", &["127.0.0.1"], 3000);
    server.fails(&["status", "--ca-cert=second"], 1, "--ca-cert");
    reload();
    server.ok(&["status", "--ca-cert=second"]);
    server.fails(&["status", "--ca-cert=first"], 1, "--ca-cert");

    // This certificate does not match the key.
    fs::copy(server.path("first"), server.path("cert.pem")).unwrap();
    reload();
    assert!(server.log().contains("the old certificate stays in use"));
    server.ok(&["status", "--ca-cert=second"]);

    write_identity(&server, "expired", &[], 2000);
    reload();
    server.fails(&["status", "--ca-cert=expired"], 1, "expired");
    write_identity(&server, "misnamed", &["other.example"], 3000);
    reload();
    server.fails(&["status", "--ca-cert=misnamed"], 1, "not valid for name");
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
fn saved_settings_load_together_or_not_at_all() {
    let server = Server::start(&[]);
    let saved = server.ok(&["settings", "--json"]);
    let listing = server.json(&["settings"]);
    // Every value must be in a form that a change accepts, even those that a load would skip.
    for entry in listing["settings"].as_array().unwrap() {
        let [name, value] = ["name", "value"].map(|field| entry[field].as_str().unwrap());
        server.ok(&["settings", &format!("{name}={value}")]);
    }
    server.ok(&["settings", "siblings-max=7"]);
    let load = |text: &str| server.run(&["settings", "--load=-"], text.as_bytes());
    let refused = load(&saved.replace("hints-max", "hints-typo"));
    assert!(String::from_utf8_lossy(&refused.stderr).contains("hints-typo"));
    assert_ne!(server.json(&["settings"]), listing);
    assert!(load(&format!("\u{feff}{saved}")).status.success());
    assert_eq!(server.json(&["settings"]), listing);
}

#[test]
fn the_saved_settings_of_each_release_load() {
    for release in ringlab_testkit::releases_since("f2e16b7a") {
        let path = ringlab_testkit::fixture(release, "settings.json");
        let (server, saved) = (Server::start(&[]), std::fs::read(path).unwrap());
        let output = server.run(&["settings", "--load=-"], &saved);
        assert!(output.status.success(), "{output:?}");
        let listing = server.json(&["settings"]);
        for (name, value) in [
            ("siblings-max", "20"),
            ("sibling-bytes-max", "3 MiB"),
            ("memtable-bytes", "1 KiB"),
        ] {
            let mut rows = listing["settings"].as_array().unwrap().iter();
            assert_eq!(
                rows.find(|row| row["name"] == name).unwrap()["value"],
                value
            );
        }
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

#[test]
fn commands_that_print_the_status_give_all_of_its_fields_however_soon_they_end() {
    let server = Server::start(&[]);
    let fields = |args: &[&str]| {
        let document = server.json(args);
        Vec::from_iter(document.as_object().unwrap().keys().cloned())
    };
    let expected = fields(&["status"]);
    for command in ["compact", "repair"] {
        assert_eq!(fields(&[command]), expected, "{command}");
        assert_eq!(fields(&[command, "--no-wait"]), expected, "{command}");
    }
}

#[test]
fn a_dash_makes_put_read_stdin() {
    let server = Server::start(&["--nodes=1"]);
    for (source, value) in [("-", "piped"), ("--file -", "also piped"), ("-", "-")] {
        server.shell(&format!("printf %s '{value}' | ringlab put key {source}"));
        assert_eq!(server.contents()["key"], [value]);
    }
}

#[test]
#[ignore = "needs other servers"]
fn a_gateway_prints_each_missing_setting_on_a_line_of_its_own() {
    let valkey = ringlab_testkit::Node::start(&[]);
    let line = format!("\nvalkey-cli -h 127.0.0.1 -p {} CONFIG SET ", valkey.port);
    let lines = format!("{line}appendonly yes{line}appendfsync always\n");
    Server::new(&[]).fails(&["serve", "--backend", &valkey.url()], 1, &lines);
}
