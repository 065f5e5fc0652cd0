//! Warnings about nodes that are valid as written, but probably not what was meant.

use std::collections::{BTreeMap, BTreeSet};

use super::{Node, Role, list};

/// Describes the labels that are spelt in several ways, and the nodes that lack one.
pub(super) fn among(nodes: &[Node]) -> Vec<String> {
    type Label = fn(&Node) -> Option<&str>;
    let locations: [(&str, Label); 2] = [
        ("zone", |node| node.zone.as_deref()),
        ("datacenter", |node| node.datacenter.as_deref()),
    ];
    let names = nodes.iter().map(|node| node.name.as_str());
    let mut warnings = Vec::from_iter(lookalikes("node", names));
    for (noun, label) in locations {
        let mut labels = nodes.iter().filter_map(label);
        warnings.extend(lookalikes(noun, labels.clone()));
        let lacking = nodes
            .iter()
            .filter(|node| label(node).is_none() && node.role == Role::Active);
        let lacking = list(lacking.map(|node| node.name.as_str()));
        if labels.next().is_some() && !lacking.is_empty() {
            warnings.push(format!(
                "no {noun} is given for {lacking}, although other nodes have one"
            ));
        }
    }
    warnings
}

/// Describes the slips that a change has added.
pub(super) fn added(before: &[Node], after: &[Node]) -> Vec<String> {
    let known = among(before);
    let mut warnings = among(after);
    warnings.retain(|warning| !known.contains(warning));
    warnings
}

fn lookalikes<'a>(noun: &str, labels: impl Iterator<Item = &'a str>) -> Option<String> {
    let mut spellings = BTreeMap::<_, BTreeSet<_>>::new();
    for label in labels {
        spellings.entry(normalize(label)).or_default().insert(label);
    }
    let alike = spellings.values().filter(|group| group.len() > 1).flatten();
    let alike = list(alike.copied());
    (!alike.is_empty()).then(|| {
        format!(
            "the {noun}s {alike} differ only in case or punctuation, but each counts as a {noun} \
             of its own"
        )
    })
}

/// Keeps the letters and digits, and a separator between two numbers: `1.11` is not `11.1`.
fn normalize(label: &str) -> String {
    let mut normal = String::new();
    for word in label.split(|char: char| !char.is_alphanumeric()) {
        if normal.ends_with(char::is_numeric) && word.starts_with(char::is_numeric) {
            normal.push('.');
        }
        normal += &word.to_lowercase();
    }
    normal
}
