//! Reads one server's line, as it was copied from a configuration or a node list.

use super::router::Proxy;
use super::{Node, Topology};
use crate::placement::import::{self, Imported, Source};

impl Topology {
    /// Reads `line` with the parser of the proxy's files. Returns `None` if it is not in their syntax.
    pub(super) fn read_server_line(&self, line: &str) -> Option<Result<Node, String>> {
        let is_directive = line.split_whitespace().next() == Some("server");
        match self.proxy()? {
            Proxy::Nginx(_) if is_directive => {
                let file = format!("upstream pool {{\n{line};\nhash $uri;\n}}");
                Some(only_server(&file, Source::Nginx))
            }
            Proxy::Haproxy(haproxy) if is_directive => {
                let weight = haproxy.default_weight.unwrap_or(1);
                let file =
                    format!("backend pool\nbalance uri\ndefault-server weight {weight}\n{line}");
                Some(only_server(&file, Source::Haproxy))
            }
            // No keyword marks such a line, but only it has a weight after the port.
            Proxy::Twemproxy(_) if has_weight_field(line) => {
                let (server, attributes) = match line.split_once(' ') {
                    Some((server, rest)) if rest.contains('=') => (server, true),
                    _ => (line, false),
                };
                let node =
                    only_server(&format!("pool:\n servers:\n - {server}"), Source::Twemproxy);
                (!attributes || node.is_err()).then_some(node)
            }
            _ => None,
        }
    }

    /// Checks a node that was described in another way, by writing it as a line of the proxy's file.
    pub(super) fn check_server(&self, node: &Node) -> Result<(), String> {
        let (address, weight) = (node.endpoint(), node.weight);
        let line = match self.proxy() {
            Some(Proxy::Nginx(_)) => format!("server {address} weight={weight}"),
            Some(Proxy::Haproxy(_)) => format!("server new {address} weight {weight}"),
            // A name may stand alone, since only that is hashed.
            Some(Proxy::Twemproxy(_)) if address.contains([':', '/']) => {
                format!("\"{address}:{weight}\"")
            }
            _ => return Ok(()),
        };
        self.read_server_line(&line).transpose().map(drop)
    }
}

/// Returns whether the first word is like twemproxy's `host:port:weight` or `/socket:weight`.
fn has_weight_field(line: &str) -> bool {
    let server = line
        .trim_start_matches(['"', '\''])
        .split([' ', ','])
        .next();
    let server = server.unwrap_or_default();
    let after_host = server.rsplit(']').next().unwrap_or_default();
    after_host.matches(':').count() > usize::from(!server.starts_with('/'))
}

fn only_server(file: &str, source: Source) -> Result<Node, String> {
    let nodes = match import::read(file, source).map_err(|error| error.what)? {
        Imported::Pools(mut pools) if pools.len() == 1 => {
            let config = pools.remove(0).into_config();
            config.map_err(|error| error.what)?.nodes
        }
        _ => Vec::new(),
    };
    let [node] = nodes.try_into().map_err(|_| "give one server at a time")?;
    Ok(node)
}

/// Removes the comment from a server's line.
#[must_use]
pub fn without_comment(line: &str) -> &str {
    let ends_item = |char: char| char.is_whitespace() || matches!(char, ';' | '"' | '\'');
    let is_comment = |&(at, _): &(usize, &str)| line[..at].ends_with(ends_item);
    let comment = line.match_indices('#').find(is_comment);
    comment.map_or(line, |(at, _)| &line[..at]).trim()
}

/// Removes a list's dash, a comment, and the punctuation that ends an item.
pub(super) fn without_markup(line: &str) -> &str {
    let line = without_comment(line);
    let item = line.strip_prefix('-');
    let item = item.filter(|item| item.starts_with(char::is_whitespace));
    item.unwrap_or(line)
        .trim_end_matches([',', ';', ' '])
        .trim()
}

/// Removes the quotes around a line, or around its fields.
pub(super) fn unquoted(line: &str) -> String {
    let inner = line.strip_prefix('\'').and_then(|it| it.strip_suffix('\''));
    inner.unwrap_or(line).replace('"', "")
}
