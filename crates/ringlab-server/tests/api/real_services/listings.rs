//! The cost and the limits of listing Valkey's keys in order.

use ringlab_testkit::Node;

use super::gateway;

fn scans(node: &Node) -> u32 {
    let statistics: String = node.query(("INFO", "commandstats"));
    let (_, rest) = statistics.split_once("cmdstat_scan:calls=").unwrap();
    rest.split(',').next().unwrap().parse().unwrap()
}

/// Stores `count` keys, which are numbers followed by `padding` bytes.
fn fill(node: &Node, count: u32, padding: u32) {
    let script = "for n = 1, ARGV[1] do \
                  redis.call('SET', string.format('%05d', n) .. ('k'):rep(ARGV[2]), '') end";
    node.run(("EVAL", script, 0, count, padding));
}

#[test]
#[ignore = "nightly: needs other servers"]
fn each_gateway_scans_once_for_all_the_pages_and_creates_no_key() {
    let node = Node::start(&[]);
    let servers = [(); 2].map(|()| gateway(node.url()));
    fill(&node, 5000, 0);
    let (mut keys, mut cursor) = (Vec::<String>::new(), String::new());
    for server in servers.iter().cycle() {
        let target = format!("GET /v1/keys?ordered&prefix=01&limit=50&cursor={cursor}");
        let mut page = server.call(&target).assert(200).json();
        keys.extend(serde_json::from_value::<Vec<String>>(page["keys"].take()).unwrap());
        match page["cursor"].as_str() {
            Some(next) => next.clone_into(&mut cursor),
            None => break,
        }
    }
    assert_eq!(
        keys,
        Vec::from_iter((1000..2000).map(|n| format!("{n:05}")))
    );
    assert!(scans(&node) <= 2 * 6, "{}", scans(&node));
    assert_eq!(node.query::<u32>("DBSIZE"), 5000);

    // A new listing does not reuse an earlier scan.
    node.run(("SET", "01", ""));
    assert_eq!(servers[0].list_in_order("end=01000&start=01", 9), ["01"]);
}

#[test]
#[ignore = "nightly: needs other servers"]
fn a_listing_over_the_limit_is_refused_and_a_narrower_one_is_not() {
    let node = Node::start(&[]);
    let server = gateway(node.url());
    fill(&node, 8300, 16_300);
    let mut response = server.call("GET /v1/keys?ordered&limit=1");
    while response.status == 200 {
        let page = response.json();
        assert_eq!(page["keys"].as_array().unwrap().len(), 0);
        let cursor = page["cursor"].as_str().unwrap();
        response = server.call(&format!("GET /v1/keys?ordered&limit=1&cursor={cursor}"));
    }
    assert!(
        response
            .assert_refused(501, "unsupported")
            .contains("128 MiB")
    );
    assert_eq!(server.list_in_order("ordered&prefix=0001", 4).len(), 10);
}
