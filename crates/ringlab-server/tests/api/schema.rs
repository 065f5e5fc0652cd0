//! Compares the server's responses with its OpenAPI document.

use serde_json::{Map, Value};

use crate::harness::TestServer;

/// Returns the server's status, after checking that `/openapi.json` describes each of its fields.
pub(crate) fn described_status(server: &TestServer) -> Value {
    let document = server.call("GET /openapi.json").assert(200).json();
    let response = &document["paths"]["/v1/admin/status"]["get"]["responses"]["200"];
    let schema = &response["content"]["application/json"]["schema"];
    let status = server.status();
    assert_described(&document, schema, &status, "status");
    status
}

fn assert_described(document: &Value, schema: &Value, value: &Value, path: &str) {
    match value {
        Value::Object(fields) => {
            let properties = properties(document, schema, &value["backend"]);
            for (name, field) in fields {
                let path = format!("{path}.{name}");
                let schema = properties.get(name);
                let schema = schema.unwrap_or_else(|| panic!("/openapi.json lacks {path}"));
                assert_described(document, schema, field, &path);
            }
        }
        Value::Array(items) => {
            for item in items {
                assert_described(document, &schema["items"], item, path);
            }
        }
        _ => {}
    }
}

/// Collects the properties of an object's schema, except those of another backend than `backend`.
fn properties(document: &Value, schema: &Value, backend: &Value) -> Map<String, Value> {
    if let Some(reference) = schema["$ref"].as_str() {
        let target = document.pointer(&reference[1..]).unwrap();
        return properties(document, target, backend);
    }
    let mut all = schema["properties"]
        .as_object()
        .cloned()
        .unwrap_or_default();
    for part in schema["allOf"].as_array().into_iter().flatten() {
        all.extend(properties(document, part, backend));
    }
    for variant in schema["oneOf"].as_array().into_iter().flatten() {
        let variant = properties(document, variant, backend);
        let tag = variant.get("backend");
        if tag.is_none_or(|tag| tag["enum"][0] == *backend) {
            all.extend(variant);
        }
    }
    all
}

#[test]
fn openapi_describes_every_field_of_the_status() {
    let server = TestServer::new(3);
    let status = described_status(&server);
    assert!(status["releases"][0].is_object() && status["nodes"][0]["repair"].is_object());
}
