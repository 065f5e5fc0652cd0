//! Health, metrics, the OpenAPI document and shutdown.

use std::io::{Read, Write};

use serde_json::json;

use crate::client::Response;
use crate::harness::TestServer;

#[test]
fn metrics_count_requests_without_naming_keys() {
    let server = TestServer::new(1);
    server.put("secret", "x").assert(204);
    server.batch(json!([{"op": "get", "key": "secret"}]));
    server.call("secret /secret").assert(404);
    let text = server.call("GET /metrics").assert(200).text();
    for sample in [
        r#"_seconds_count{method="PUT",route="/v1/keys/{key}",status="204"} 1"#,
        r#"_seconds_count{method="POST",route="/v1/batch",status="200"} 1"#,
        r#"ringlab_batch_operations_total{op="get",status="200"} 1"#,
        r#"ringlab_node_keys{node="1"} 1"#,
        r#"ringlab_node_writes_total{node="1"} 1"#,
        "ringlab_ready 1",
    ] {
        assert!(text.contains(sample), "{sample} is not in {text}");
    }
    assert!(!text.contains("secret"));
}

#[test]
fn health_counts_the_copies_that_remain_after_shrinking() {
    let server = TestServer::new(3);
    let health = || server.call("GET /v1/admin/health").assert(200).json();
    assert_eq!(health()["problems"], json!([]));
    for id in [3, 2] {
        let target = format!("DELETE /v1/admin/nodes/{id}?wait=80");
        server.call(&target).assert(200);
    }
    let health = health();
    assert_eq!(health["ready"], true);
    for field in ["n", "r", "w", "copies"] {
        assert_eq!(health[field], 1, "{field}");
    }
    let problem = "only 1 copy is kept of each key, although n is 3; add nodes, or lower n";
    assert_eq!(health["problems"], json!([problem]));
    let metrics = server.call("GET /metrics").text();
    assert!(metrics.contains("ringlab_copies 1\n"), "{metrics}");
}

#[test]
fn the_check_for_balancers_passes_while_only_some_keys_lack_a_quorum() {
    let mut server = TestServer::new(4);
    server.restart_without(&[3, 4]);
    server.wait_for(|| server.balancer_checks() == [200; 3]);
    server.call("GET /readyz").assert(503);
}

#[test]
fn readiness_status_and_metrics_agree_with_requests() {
    let mut server = TestServer::new(3);
    for (stopped, is_ready, problem) in [
        (1, true, "fewer than 3 copies are available for all keys"),
        (2, false, "reads and writes fail for all keys"),
    ] {
        server.restart_without(&[stopped]);
        let health = || server.call("GET /v1/admin/health").json();
        server.wait_for(|| health()["copies"] == 3 - stopped);
        assert_eq!(health()["problems"], json!([problem]));
        let without_quorum = Vec::from_iter((!is_ready).then_some([0.0, 1.0]));
        assert_eq!(health()["no_quorum_ranges"], json!(without_quorum));
        assert_eq!(server.status()["ready"], is_ready);
        assert_eq!(server.call("GET /readyz").status == 200, is_ready);
        let status = if is_ready { 200 } else { 503 };
        assert_eq!(server.balancer_checks(), [status; 3]);
        server.call("GET /readyz/node").assert(200);
        assert_eq!(server.put("cart", "tea").status == 204, is_ready);
        let metrics = server.call("GET /metrics").text();
        let share = u8::from(!is_ready);
        let sample = format!(r#"ringlab_ring_ratio{{condition="unwritable"}} {share}.0"#);
        assert!(metrics.contains(&sample), "{sample} is not in {metrics}");
    }
}

#[test]
fn every_openapi_reference_resolves() {
    let response = TestServer::new(1).call("GET /openapi.json").assert(200);
    let document = response.json();
    assert!(document["paths"]["/v1/keys/{key}"]["get"]["responses"]["300"].is_object());
    for rest in response.text().split("\"$ref\":\"#").skip(1) {
        let pointer = rest.split('"').next().unwrap();
        assert!(document.pointer(pointer).is_some(), "{pointer}");
    }
}

/// openapi-python-client leaves out a body unless it knows one of its media types, and a `oneOf`
/// that holds an `allOf`. It parses the documented body of every response, even that of a HEAD.
#[test]
fn a_client_can_be_generated_from_the_openapi_document() {
    let response = TestServer::new(1).call("GET /openapi.json").assert(200);
    assert!(!response.text().contains(r#""oneOf":[{"allOf""#));
    let paths = &response.json()["paths"];
    let key = &paths["/v1/keys/{key}"];
    for body in [
        &key["put"]["requestBody"],
        &key["get"]["responses"]["200"],
        &paths["/v1/admin/import"]["post"]["requestBody"],
        &paths["/v1/admin/export"]["get"]["responses"]["200"],
        &paths["/metrics"]["get"]["responses"]["200"],
    ] {
        assert!(
            body["content"]["application/octet-stream"].is_object(),
            "{body}"
        );
    }
    assert_eq!(key["head"]["responses"]["default"].get("content"), None);
    for (method, name, kind) in [
        ("put", "ttl", "integer"),
        ("put", "If-Match", "string"),
        ("put", "If-None-Match", "string"),
        ("delete", "Ringlab-Context", "string"),
        ("get", "If-None-Match", "string"),
    ] {
        let mut parameters = key[method]["parameters"].as_array().unwrap().iter();
        let parameter = parameters.find(|found| found["name"] == name).unwrap();
        assert_eq!(parameter["schema"]["type"], kind, "{method} {name}");
    }
}

#[test]
fn shutdown_closes_idle_connections_and_finishes_requests() {
    let mut server = TestServer::new(3);
    let mut idle = server.open("");
    let mut busy =
        server.open("PUT /v1/keys/a HTTP/1.1\r\nexpect: 100-continue\r\ncontent-length: 3\r\n\r\n");
    busy.read_exact(&mut [0; "HTTP/1.1 100 Continue\r\n\r\n".len()])
        .unwrap();
    server.begin_shutdown();
    assert_eq!(idle.read(&mut [0]).unwrap(), 0);
    busy.write_all(b"tea").unwrap();
    Response::read(busy).assert(204);
    server.stop();
    server.start();
    assert_eq!(server.get("a").text(), "tea");
}
