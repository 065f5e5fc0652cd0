//! Finds a configuration that is a string inside a Kubernetes manifest or a file of Helm values.

use super::yaml::Yaml;
use super::{Format, Source};

/// Returns the embedded files of the `wanted` system, or else of the first that is recognized.
/// Those written as YAML blocks keep their line numbers.
pub(crate) fn embedded(text: &str, wanted: Option<Source>) -> Option<String> {
    if !text.contains('|') && !text.contains("\\n") {
        return None;
    }
    let (documents, mut files) = (Yaml::parse_all(text).ok()?, Vec::new());
    // A text that is not YAML may still parse as one long string.
    for document in documents
        .iter()
        .filter(|document| document.entries("a mapping").is_ok())
    {
        collect(document, &mut files);
    }
    let source = wanted.or(files.first().map(|&(source, _)| source))?;
    let (mut joined, mut lines) = (String::new(), 0);
    for (_, file) in files.into_iter().filter(|&(found, _)| found == source) {
        let gap = (file.position.line - 1).saturating_sub(lines);
        joined += &"\n".repeat(gap);
        joined += file.text().trim_end();
        joined.push('\n');
        lines += gap + file.text().trim_end().lines().count();
    }
    (lines > 0).then_some(joined)
}

fn collect<'a>(value: &'a Yaml, files: &mut Vec<(Source, &'a Yaml)>) {
    if let Ok(entries) = value.entries("a mapping") {
        // An annotation repeats the manifest, and Envoy's own strings hold scripts and pages.
        let is_skipped = |key: &str| {
            [
                "metadata",
                "static_resources",
                "staticResources",
                "typed_config",
            ]
            .contains(&key)
        };
        for (_, child) in entries.iter().filter(|(key, _)| !is_skipped(key.text())) {
            collect(child, files);
        }
    } else if value.text().contains('\n') {
        files.extend(source(value.text()).map(|source| (source, value)));
    } else {
        value.children().for_each(|child| collect(child, files));
    }
}

fn source(text: &str) -> Option<Source> {
    Source::detect_by_markers(text).or(match Format::detect(text) {
        Some(Format::Twemproxy) => Some(Source::Twemproxy),
        Some(Format::Nginx) => Some(Source::Nginx),
        Some(Format::Haproxy) => Some(Source::Haproxy),
        _ => None,
    })
}
