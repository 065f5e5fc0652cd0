//! The `balance` and `hash-type` lines: what is hashed, and how.

use super::{ImportError, Word};
use crate::placement::topology::router::{Case, Dialect, Haproxy, HaproxyHash, KeyPart, Piece};
use crate::placement::topology::{Hashed, LogField};

/// Sample fetches that return text, which the key stands for.
const TEXT_SAMPLES: [&str; 13] = [
    "req.fhdr",
    "cook",
    "cookie",
    "req.cook",
    "req.body",
    "req.body_param",
    "req.payload",
    "req.rdp_cookie",
    "req.ssl_sni",
    "ssl_fc_sni",
    "ssl_c_s_dn",
    "http_auth_user",
    "http_auth_bearer",
];

/// Reads the arguments of `hash-type`.
pub(super) fn hash_type(arguments: &[Word<'_>]) -> Result<Haproxy, ImportError> {
    const FUNCTIONS: [HaproxyHash; 4] = [
        HaproxyHash::Sdbm,
        HaproxyHash::Djb2,
        HaproxyHash::Wt6,
        HaproxyHash::Crc32,
    ];
    let mut proxy = Haproxy::default();
    for (index, word) in arguments.iter().enumerate() {
        match (index, word.text) {
            (0, "map-based") => {}
            // Avalanche is implied only as long as no function is named.
            (0, "consistent") => {
                (proxy.is_consistent, proxy.avalanche) = (true, arguments.len() == 1)
            }
            (0, _) => return Err(word.expected("map-based or consistent")),
            (1, name) => {
                let function = FUNCTIONS
                    .into_iter()
                    .find(|function| function.name() == name);
                proxy.hash = function.ok_or_else(|| word.expected("sdbm, djb2, wt6 or crc32"))?;
            }
            (_, "avalanche") => proxy.avalanche = true,
            _ => return Err(word.expected("avalanche")),
        }
    }
    Ok(proxy)
}

/// Reads a `balance` method that hashes.
pub(super) fn method(
    proxy: &mut Haproxy,
    method: Word<'_>,
    options: &[Word<'_>],
    warnings: &mut Vec<String>,
) -> Result<Hashed, ImportError> {
    let mut hashed = Hashed::new(LogField::Missing, format!("the value of {}", method.text));
    match (method.text, options) {
        ("source", _) => {
            (proxy.key, proxy.hash, hashed) =
                (KeyPart::Address, HaproxyHash::Source, Hashed::client())
        }
        ("uri", _) => (proxy.key, hashed) = uri(method, options, warnings)?,
        ("url_param", [name, rest @ ..]) => {
            warnings.extend(rest.first().map(|option| {
                option.warning(
                    "a parameter in the body of a POST is hashed too; give its value as the key",
                )
            }));
            proxy.key = KeyPart::Parameter(name.text.to_owned(), Dialect::Haproxy);
            hashed = Hashed::new(
                LogField::Uri,
                format!("the URI's parameter {:?}", name.text),
            );
        }
        ("hash", [expression]) => hashed = sample(proxy, *expression, warnings)?,
        ("url_param" | "hash", _) => return Err(method.expected_after("one argument")),
        (header, []) if header.starts_with("hdr(") => {
            proxy.key = KeyPart::ListItem(1);
            hashed.description += ", up to any comma";
        }
        (_, []) => {}
        // HAProxy looks at the byte after the header, so the same host can reach different servers.
        (_, [option]) if option.text == "use_domain_only" => return Err(option.error(
            "\"use_domain_only\" cannot be reproduced: remove it and use the domain labels as keys",
        )),
        (_, [.., option]) => return Err(option.unknown(&["use_domain_only"])),
    }
    Ok(hashed)
}

fn uri(
    method: Word<'_>,
    options: &[Word<'_>],
    warnings: &mut Vec<String>,
) -> Result<(KeyPart, Hashed), ImportError> {
    let (mut with_query, mut path_only, mut depth, mut length) = (false, false, None, None);
    let mut options = options.iter();
    while let Some(option) = options.next() {
        let mut limit = || {
            let value = options
                .next()
                .ok_or_else(|| option.expected_after("a number"))?;
            value
                .number("a positive integer")
                .map(std::num::NonZeroUsize::get)
        };
        match option.text {
            "whole" => with_query = true,
            "path-only" => path_only = true,
            "depth" => depth = Some(limit()?),
            "len" => length = Some(limit()?),
            _ => return Err(option.expected("whole, path-only, depth or len")),
        }
    }
    if !path_only {
        warnings.push(method.warning(
            "over HTTP/2, \"balance uri\" hashes the absolute URI, so give such requests as \
             https://host/path; \"path-only\" hashes the path under every protocol",
        ));
    }
    let mut description = format!("the URI{}", if path_only { "'s path" } else { "" });
    description += if with_query {
        " with its query"
    } else {
        " without its query"
    };
    description.extend(depth.map(|depth| format!(", to depth {depth}")));
    description.extend(length.map(|length| format!(", up to {length} bytes")));
    Ok((
        KeyPart::Uri {
            with_query,
            path_only,
            depth,
            length,
        },
        Hashed::new(LogField::Uri, description),
    ))
}

/// Reads `fetch(arguments),converter,...`.
fn sample(
    proxy: &mut Haproxy,
    expression: Word<'_>,
    warnings: &mut Vec<String>,
) -> Result<Hashed, ImportError> {
    let text = expression.text;
    let (fetch, rest) = text.split_at(text.find(['(', ',']).unwrap_or(text.len()));
    let (arguments, converters) = rest
        .strip_prefix('(')
        .and_then(|rest| rest.split_once(')'))
        .unwrap_or(("", rest));
    let unsupported = |name: &str| {
        expression.error(format!(
            "{name:?} cannot be reproduced: if it yields text, use that text as the keys, with \
             \"balance hdr(key)\""
        ))
    };
    proxy.key =
        match fetch {
            "rand" | "uuid" | "date" | "date_us" | "unique-id" => {
                return Err(expression.error(format!(
                    "{fetch:?} changes from one request to the next, so keys have no owners"
                )));
            }
            "url" | "capture.req.uri" => KeyPart::Uri {
                with_query: true,
                path_only: false,
                depth: None,
                length: None,
            },
            "base" => KeyPart::Template(vec![Piece::Authority, Piece::Path]),
            "baseq" => KeyPart::Template(vec![Piece::Authority, Piece::Target]),
            "hdr" | "req.hdr" => {
                let position = arguments.split_once(',').map_or(Ok(-1), |(_, position)| {
                    expression.with_text(position).number("an occurrence")
                })?;
                KeyPart::ListItem(if position == 0 { -1 } else { position })
            }
            "query" => KeyPart::Query,
            "path" | "pathq" => KeyPart::path(fetch == "pathq"),
            "urlp" | "url_param" if !arguments.is_empty() && !arguments.contains(',') => {
                KeyPart::Parameter(arguments.to_owned(), Dialect::HaproxySample)
            }
            "src" | "dst" | "hdr_ip" | "req.hdr_ip" => KeyPart::Address,
            "src_port" | "dst_port" | "hdr_val" | "req.hdr_val" | "req.cook_val" | "urlp_val" => {
                KeyPart::Integer
            }
            "var" => {
                warnings.push(expression.warning(
                    "the variable is assumed to hold text, and each key must be its value",
                ));
                KeyPart::Whole
            }
            _ if TEXT_SAMPLES.contains(&fetch) => KeyPart::Whole,
            _ => return Err(unsupported(fetch)),
        };
    let is_text = !matches!(proxy.key, KeyPart::Address | KeyPart::Integer);
    for converter in converters
        .split(',')
        .filter(|converter| !converter.is_empty())
    {
        proxy.case = Some(match converter {
            "lower" if is_text => Case::Lower,
            "upper" if is_text => Case::Upper,
            _ => return Err(unsupported(converter)),
        });
    }
    Ok(match fetch {
        "src" => Hashed::client(),
        "base" | "baseq" => Hashed::new(LogField::Uri, format!("{text} of an absolute URL")),
        _ if proxy.key.is_of_uri() => Hashed::new(LogField::Uri, format!("{text} of the URI")),
        _ => Hashed::new(LogField::Missing, format!("the value of {text}")),
    })
}
