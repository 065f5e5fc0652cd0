//! The rules that change a request before it is hashed.

use std::collections::BTreeMap;

use super::Word;

/// A part of a request.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Target {
    Uri,
    Source,
    Destination,
    /// A header, by its name in lower case.
    Header(String),
}

/// The first rule that changes each part.
#[derive(Default)]
pub(super) struct Rewrites<'a>(BTreeMap<Target, Word<'a>>);

impl<'a> Rewrites<'a> {
    /// Records the line if it is such a rule.
    pub(super) fn note(&mut self, line: &[Word<'a>]) {
        let header = |name: &str| Target::Header(name.to_ascii_lowercase());
        let texts: Vec<_> = line.iter().map(|word| word.text).collect();
        let (position, target) = match texts[..] {
            ["option", "forwardfor", ref options @ ..] => {
                let renamed = options.windows(2).find(|pair| pair[0] == "header");
                (1, header(renamed.map_or("x-forwarded-for", |pair| pair[1])))
            }
            ["tcp-request", _, "set-src", ..] => (2, Target::Source),
            ["tcp-request", _, "set-dst", ..] => (2, Target::Destination),
            ["http-request", action, ref arguments @ ..] => {
                let target = match (action.split_once('-'), arguments) {
                    (Some((_, "path" | "pathq" | "query" | "uri")), _) => Target::Uri,
                    (Some(("set", "src")), _) => Target::Source,
                    (Some(("set", "dst")), _) => Target::Destination,
                    (Some((_, "header" | "value")), [name, ..]) => header(name),
                    _ => return,
                };
                (1, target)
            }
            _ => return,
        };
        self.0.entry(target).or_insert(line[position]);
    }

    pub(super) fn get(&self, target: &Target) -> Option<Word<'a>> {
        self.0.get(target).copied()
    }
}

/// Returns the part of a request, other than its URI, that the arguments of `balance` name.
pub(super) fn hashed_by(balance: &[Word<'_>]) -> Option<Target> {
    let sample = match balance {
        [method, sample, ..] if method.text == "hash" => sample.text,
        _ => balance.first()?.text,
    };
    let mut words = sample.split(['(', ',', ')']);
    Some(match words.next()?.trim_start_matches("req.") {
        "source" | "src" => Target::Source,
        "dst" => Target::Destination,
        "base" | "baseq" => Target::Header("host".to_owned()),
        "cook" | "cookie" | "cook_val" => Target::Header("cookie".to_owned()),
        "hdr" | "fhdr" | "hdr_ip" | "hdr_val" => Target::Header(words.next()?.to_ascii_lowercase()),
        _ => return None,
    })
}
