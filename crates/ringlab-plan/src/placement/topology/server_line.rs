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
            // No keyword marks such a line, so one that does not parse may still be a description.
            Proxy::Twemproxy(_) if !line.contains('=') => {
                let file = format!("pool:\n servers:\n - {line}");
                only_server(&file, Source::Twemproxy).ok().map(Ok)
            }
            _ => None,
        }
    }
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

/// Removes a list's dash, a comment, and the punctuation that ends an item.
pub(super) fn without_markup(line: &str) -> &str {
    let is_comment = |&(at, _): &(usize, &str)| line[..at].ends_with(char::is_whitespace);
    let comment = line.match_indices('#').find(is_comment);
    let line = comment.map_or(line, |(at, _)| &line[..at]).trim();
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
