//! Tests for the HAProxy configuration parser.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use super::*;

#[test]
fn parses_backends_and_reports_errors() {
    let text = "\
global
  maxconn 100
backend plain
  balance roundrobin
  server a 10.0.0.9:80 backup
backend cache
  balance uri whole
  hash-type consistent djb2 avalanche  # as before
  default-server weight 10 check
  server amber 10.0.0.1:80 check id 7
  server birch 10.0.0.2:80 weight 20
frontend in
  bind :80
";
    assert_eq!(usable_pools(text), ["cache"]);
    let pool = parse_pool(text, "cache");
    assert_eq!(summary(&pool), "haproxy-djb2-avalanche: amber 10, birch 20");
    assert_eq!(pool.nodes()[0].id.as_deref(), Some("7"));
    let backend = |lines: &str| {
        error_message(parse(
            Source::Haproxy,
            &format!("backend a\n hash-type consistent\n{lines}\n balance uri\n"),
        ))
    };
    assert_eq!(
        backend(" server a b:1 weight"),
        "line 3, column 15: expected a number after \"weight\""
    );
    assert_eq!(
        backend(" server a b:1 weight x"),
        "line 3, column 22: expected a weight from 0 to 256, found \"x\""
    );
    assert_eq!(
        backend(" default-server weight 257"),
        "line 3, column 24: expected a weight from 0 to 256, found 257"
    );
    assert_eq!(
        backend(" server a"),
        "line 3, column 2: expected a name and an address after \"server\""
    );
    assert_eq!(
        backend(" server a b:1\n server a b:2"),
        "line 4, column 9: a node named a already exists"
    );
    assert_eq!(
        backend(" server a b:1 id 3\n server b b:2 id 3"),
        "line 4, column 18: id 3 is already used by another server"
    );
    assert_eq!(
        backend(" server a b:1 id 0"),
        "line 3, column 18: expected an id of at least 1, found 0"
    );
    assert_eq!(
        error_message(parse(Source::Haproxy, "backend a\n server a b:1\n")),
        "line 1, column 9: backend \"a\" does not hash: it has no \"balance\" method"
    );
}

/// Checked against HAProxy 2.6.12 with 10,000 keys: defaults are inherited and the last `hash-type`
/// wins.
#[test]
fn sections_inherit_and_override_defaults() {
    let text = "\
defaults hashed
  mode http
  balance hdr(x-key)
  hash-type consistent djb2
  hash-balance-factor 150
  default-server weight 3
listen bounded
  hash-balance-factor 0
  default-server check
  server a h:1
  server b h:2 weight 5
backend turns
  balance roundrobin
  server a h:1
defaults
  mode http
  balance uri
backend map-based
  server a h:1
backend usual
  hash-type consistent
  server a h:1
defaults further from hashed
  hash-balance-factor 0
  hash-type consistent djb2 avalanche
backend named from further
  server a h:1
";
    assert_eq!(
        usable_pools(text),
        ["bounded", "map-based", "usual", "named"]
    );
    assert_eq!(
        ["bounded", "usual", "named"].map(|name| summary(&parse_pool(text, name))),
        [
            "haproxy-djb2: a 3, b 5",
            "haproxy: a 1",
            "haproxy-djb2-avalanche: a 3"
        ]
    );
    let defaults = |lines: &str| {
        let backend = "backend a\n balance uri\n server a h:1\n";
        error_message(parse(
            Source::Haproxy,
            &format!("defaults\n hash-type consistent\n{lines}\n mode http\n{backend}"),
        ))
    };
    assert_eq!(
        defaults(" hash-balance-factor 150"),
        "line 3, column 2: \"hash-balance-factor\" makes owners depend on load: remove it to place keys as when idle"
    );
    assert_eq!(
        defaults("backend b from nowhere"),
        "line 3, column 16: no earlier \"defaults\" section has this name"
    );
}

/// Outside HTTP mode, HAProxy 2.6.12 warns "Layer 7 hash not possible" and uses round robin.
#[test]
fn requires_balance_method_that_hashes() {
    let backend = |method: &str, mode: &str| {
        parse(
            Source::Haproxy,
            &format!("backend a\n balance {method}\n hash-type consistent\n server a h:1\n{mode}"),
        )
    };
    let no_effect = "line 2, column 10: this method does not hash outside \"mode http\": HAProxy uses round robin";
    for method in ["uri", "url_param id", "hdr(host)"] {
        assert!(backend(method, "").is_ok(), "{method}");
        assert!(backend(method, " mode http\n").is_ok(), "{method}");
        assert_eq!(
            error_message(backend(method, " mode tcp\n")),
            no_effect,
            "{method}"
        );
    }
    let default_mode =
        "defaults\n timeout client 1m\nbackend a\n hash-type consistent\n balance uri\n";
    let without_mode = no_effect.replace("line 2", "line 5");
    assert_eq!(
        error_message(parse(Source::Haproxy, default_mode)),
        without_mode
    );
    for method in ["rdp-cookie", "hash path"] {
        assert!(backend(method, " mode tcp\n").is_ok(), "{method}");
    }
    for method in ["roundrobin", "leastconn", "random(2)", ""] {
        assert!(
            error_message(backend(method, "")).contains("does not hash"),
            "{method}"
        );
    }
    for method in [
        "source",
        "hash src",
        "hash req.hdr_ip(x-forwarded-for)",
        "uri depth 2",
        "uri whole len 9",
    ] {
        assert!(backend(method, "").is_ok(), "{method}");
    }
    assert!(error_message(backend("hash src,ipmask(24)", "")).contains("cannot be reproduced"));
    assert!(backend("url_param len", "").is_ok());
}

/// Conditions are not evaluated, so accepting the block would apply both branches.
#[test]
fn rejects_conditional_blocks() {
    let text = "\
backend a
 balance uri
 hash-type consistent
 .if defined(X)
 server a b:1
 .else
 server a b:2
 .endif
";
    let message =
        "line 4, column 2: conditional blocks are not supported: keep only the active branch";
    assert_eq!(error_message(parse(Source::Haproxy, text)), message);
}

#[test]
fn conditional_affects_only_enclosed_backends() {
    let backend = |name: &str| {
        format!("backend {name}\n balance uri\n hash-type consistent\n server a b:1\n")
    };
    let text = format!(
        "{}.if defined(X)\nfrontend f\n{}{}.endif\n{}",
        backend("a"),
        backend("b"),
        backend("c"),
        backend("d")
    );
    assert_eq!(usable_pools(&text), ["a", "d"]);
}

#[test]
fn option_argument_is_not_parsed_as_option() {
    let text =
        "backend a\n balance uri\n hash-type consistent\n server a b:1 cookie backup weight 3\n";
    assert_eq!(summary(&parse_pool(text, "a")), "haproxy: a 3");
}
