//! Gives the manual's certificate and alert rules to the programs that they are written for.

mod alerts;

use super::{OPERATIONS, block};
use crate::support::Server;

#[test]
#[ignore = "needs other servers"]
fn ordinary_clients_accept_the_documented_certificate() {
    let mut server = Server::new(&[]);
    let setup = block(OPERATIONS, "openssl req");
    let (create, options) = setup.split_once("ringlab serve ").unwrap();
    server.shell(create);
    server.args = options.split_whitespace().map(str::to_owned).collect();
    server.spawn();
    server.read_url();
    let clients = block(OPERATIONS, "--cacert");
    for host in ["127.0.0.1", "localhost"] {
        let url = server.url.replace("127.0.0.1", host);
        let output = server.shell(&clients.replace("https://127.0.0.1:3000", &url));
        assert!(output.starts_with("cluster "), "{output}");
        assert!(output.ends_with("\nokok\n"), "{output}");
    }
}
