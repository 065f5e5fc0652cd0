//! Export and import.

use std::io;

use ringlab_server::Database;
use ringlab_testkit::{DURABLE, Node};
use tokio::runtime::Runtime;

use crate::harness::TestServer;

#[test]
fn a_backup_restores_siblings_and_content_types_in_another_cluster() {
    let (source, target) = (TestServer::new(3), TestServer::new(1));
    source.fill(200, &"v".repeat(2000));
    source.call("DELETE /v1/keys/k0").assert(204);
    let context = source.get("%FF%0A").context();
    for content_type in ["content-type: a/b", "content-type: c/d"] {
        source
            .send("PUT /v1/keys/%FF%0A", &[&context, content_type], b"\xFF\n")
            .assert(204);
    }
    let backup = source.call("GET /v1/admin/export").assert(200).text();

    target.put("%FF%0A", "replaced").assert(204);
    for _ in 0..2 {
        let imported = target
            .send("POST /v1/admin/import", &[], &backup)
            .assert(200);
        assert_eq!(imported.json()["keys"], 200);
    }
    let siblings = |server: &TestServer| server.get("%FF%0A").assert(300).json()["siblings"].take();
    assert_eq!(siblings(&target), siblings(&source));
    let copy = target.call("GET /v1/admin/export").text();
    assert!(copy.lines().skip(1).eq(backup.lines().skip(1)));
}

#[test]
#[ignore = "needs other servers"]
fn a_database_on_valkey_advises_no_prefix() {
    let node = Node::start(&DURABLE);
    Runtime::new().unwrap().block_on(async {
        let db = Database::connect(node.url()).await.unwrap();
        for (command, key) in [("RPUSH", "queue"), ("SET", "")] {
            node.run((command, key, "job"));
            let message = db.export(io::sink()).await.unwrap_err().to_string();
            assert!(
                message.contains("move or delete it") && !message.contains("prefix"),
                "{message}"
            );
            node.run(("DEL", key));
            assert_eq!(db.export(io::sink()).await.unwrap(), 0);
        }
    });
}
