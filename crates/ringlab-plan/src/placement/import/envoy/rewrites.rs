//! The settings that change a request before Envoy hashes it, or that bypass the hash.

use std::collections::BTreeMap;

use super::super::words::Word;
use super::message::{Message, field};
use super::{ImportError, Yaml};
use crate::placement::topology::router::KeyPart;

/// A part of a request.
#[derive(Clone, Copy, PartialEq)]
enum Target {
    Path,
    Host,
    Client,
}

/// The settings of a route.
const ROUTE_SETTINGS: [(&str, Target); 8] = [
    ("prefix_rewrite", Target::Path),
    ("regex_rewrite", Target::Path),
    ("path_rewrite", Target::Path),
    ("path_rewrite_policy", Target::Path),
    ("host_rewrite", Target::Host),
    ("host_rewrite_literal", Target::Host),
    ("host_rewrite_header", Target::Host),
    ("host_rewrite_path_regex", Target::Host),
];

/// The settings of an HTTP connection manager.
const MANAGER_SETTINGS: [(&str, Target); 9] = [
    ("normalize_path", Target::Path),
    ("merge_slashes", Target::Path),
    ("path_with_escaped_slashes_action", Target::Path),
    ("path_normalization_options", Target::Path),
    ("strip_any_host_port", Target::Host),
    ("strip_matching_host_port", Target::Host),
    ("strip_trailing_host_dot", Target::Host),
    ("xff_num_trusted_hops", Target::Client),
    ("original_ip_detection_extensions", Target::Client),
];

/// The values with which those settings change nothing.
const NEUTRAL: [&str; 4] = ["false", "0", "KEEP_UNCHANGED", "REJECT_REQUEST"];

/// The first use of each setting outside routes' actions, anywhere in the file.
#[derive(Default)]
pub(super) struct Rewrites<'a> {
    managers: BTreeMap<&'static str, (Target, Word<'a>)>,
    /// The headers that are added or removed, in lower case.
    headers: BTreeMap<String, Word<'a>>,
    stateful_session: Option<Word<'a>>,
}

impl<'a> Rewrites<'a> {
    /// Records the settings among the fields of `value`.
    pub(super) fn note(&mut self, value: &'a Yaml) {
        match value.get("@type") {
            Some(kind) if kind.text().ends_with(".HttpConnectionManager") => {
                for (name, target) in MANAGER_SETTINGS {
                    let setting = field(value, name);
                    if let Some(setting) = setting.filter(|value| !NEUTRAL.contains(&value.text()))
                    {
                        self.managers
                            .entry(name)
                            .or_insert((target, setting.word()));
                    }
                }
            }
            Some(kind) if kind.text().ends_with(".StatefulSession") => {
                self.stateful_session.get_or_insert(kind.word());
            }
            _ => {}
        }
        let items = |name| field(value, name).into_iter().flat_map(Yaml::children);
        let added =
            items("request_headers_to_add").filter_map(|item| item.get("header")?.get("key"));
        for name in added.chain(items("request_headers_to_remove")) {
            let header = self.headers.entry(name.text().to_ascii_lowercase());
            header.or_insert(name.word());
        }
    }

    /// Warns of those that may affect a policy which hashes `part`, or else `header`.
    pub(super) fn warnings(&self, part: &KeyPart, header: Option<&str>) -> Vec<String> {
        let changed = |name: &str, word: Word<'_>| {
            word.warning(&format!(
                "{name} can change the hashed value, so keys must be in the changed form"
            ))
        };
        let hashed = target(part, header);
        let managers = self.managers.iter();
        let mut warnings: Vec<_> = managers
            .filter(|(_, (target, _))| Some(*target) == hashed)
            .map(|(name, &(_, word))| changed(name, word))
            .collect();
        let edit = header.and_then(|name| self.headers.get(name));
        warnings.extend(edit.map(|&word| changed("adding or removing this header", word)));
        warnings.extend(
            self.stateful_session
                .map(|word| word.warning("requests in a stateful session bypass the hash")),
        );
        warnings
    }
}

/// Fails if a route's action rewrites what is hashed.
pub(super) fn check_route(
    action: Message<'_>,
    part: &KeyPart,
    header: Option<&str>,
) -> Result<(), ImportError> {
    let hashed = target(part, header);
    for (name, target) in ROUTE_SETTINGS {
        if let Some(value) = action.word(name)?.filter(|_| Some(target) == hashed) {
            return Err(value.error(format!(
                "{name} changes the request before it is hashed: remove it and use the rewritten \
                 values as keys"
            )));
        }
    }
    Ok(())
}

fn target(part: &KeyPart, header: Option<&str>) -> Option<Target> {
    match (part, header) {
        (KeyPart::Uri { .. }, _) => Some(Target::Path),
        (KeyPart::AddressText, _) => Some(Target::Client),
        (_, Some(":authority" | "host")) => Some(Target::Host),
        _ => None,
    }
}
