//! Finds a configuration that is a string inside a Kubernetes manifest, its description by
//! `kubectl`, or a file of Helm values.

use super::yaml::Yaml;
use super::{Format, Source};

/// A file inside the text, and the line on which it starts.
struct File<'a> {
    source: Source,
    line: usize,
    text: &'a str,
}

/// Returns the embedded files of the `wanted` system as one text. If no system is wanted, the first
/// file that is recognized decides. Blank lines put each file at its line in `text`, so errors have the
/// right line number, unless the file was written as a string with escaped line breaks.
pub(crate) fn embedded(text: &str, wanted: Option<Source>) -> Option<String> {
    if let Some(files) = described(text, wanted) {
        return join(files, wanted);
    }
    let starts_string = ["|", ": >", ": '", ": \"", "\\n"];
    if !starts_string.iter().any(|mark| text.contains(mark)) {
        return None;
    }
    let (documents, mut files) = (Yaml::parse_all(text).ok()?, Vec::new());
    // YAML reads almost any plain text as one long string. A document therefore counts only if it is a
    // mapping, or a string in quotes.
    let is_quoted = text.trim_start().starts_with(['"', '\'']);
    for document in &documents {
        if is_quoted || document.entries("a mapping").is_ok() {
            collect(document, &mut files);
        }
    }
    join(files, wanted)
}

/// Returns the files in the output of `kubectl describe configmap`. There, each file follows a line
/// with its name and a line of four dashes.
fn described(text: &str, wanted: Option<Source>) -> Option<Vec<File<'_>>> {
    let lines: Vec<_> = text.split_inclusive('\n').collect();
    let is_underlined = |index: usize, rule| {
        lines
            .get(index + 1)
            .is_some_and(|next| next.trim_end() == rule)
    };
    let data = (0..lines.len())
        .find(|&index| lines[index].trim_end() == "Data" && is_underlined(index, "===="))?;
    let is_name =
        |index: usize| lines[index].trim_end().ends_with(':') && is_underlined(index, "----");
    let is_end = |index: usize| {
        is_name(index) || is_underlined(index, "====") || lines[index].starts_with("Events:")
    };
    let offsets: Vec<_> = lines
        .iter()
        .scan(0, |offset, line| {
            Some(std::mem::replace(offset, *offset + line.len()))
        })
        .collect();
    let offset = |index: usize| offsets.get(index).copied().unwrap_or(text.len());
    let names: Vec<_> = (data..lines.len())
        .filter(|&index| is_name(index))
        .collect();
    let file = |&name: &usize| {
        let first = name + 2;
        let end = (first..lines.len()).find(|&index| is_end(index));
        let text = &text[offset(first)..offset(end.unwrap_or(lines.len()))];
        // A lone file must be the topology, even if it is one that has no markers.
        let lone = || {
            wanted
                .or_else(|| Source::detect(text))
                .filter(|_| names.len() == 1)
        };
        Some(File {
            source: source(text).or_else(lone)?,
            line: first + 1,
            text,
        })
    };
    Some(names.iter().filter_map(file).collect())
}

fn join(files: Vec<File<'_>>, wanted: Option<Source>) -> Option<String> {
    let source = wanted.or(files.first().map(|file| file.source))?;
    let (mut joined, mut lines) = (String::new(), 0);
    for file in files.into_iter().filter(|file| file.source == source) {
        let gap = (file.line - 1).saturating_sub(lines);
        joined += &"\n".repeat(gap);
        joined += file.text.trim_end();
        joined.push('\n');
        lines += gap + file.text.trim_end().lines().count();
    }
    (lines > 0).then_some(joined)
}

fn collect<'a>(value: &'a Yaml, files: &mut Vec<File<'a>>) {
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
    } else if value.text().contains(['\n', ';']) {
        // Only nginx and carbon-c-relay, whose statements end in semicolons, fit on one line.
        let (text, line) = (value.text(), value.position.line);
        let fits = |source: &Source| {
            text.contains('\n') || matches!(source, Source::Nginx | Source::Graphite)
        };
        files.extend(
            source(text)
                .filter(fits)
                .map(|source| File { source, line, text }),
        );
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
