//! Recognizes the lines around pasted output: prompts, comments, rules and footers.

/// Returns whether a line before the data is a comment, a warning or a typed command.
pub(super) fn is_preamble(line: &str) -> bool {
    const STARTS: [&str; 10] = [
        "# ",
        "// ",
        "-- ",
        "#TYPE ",
        "$ ",
        "% ",
        "PS C:",
        "Warning: ",
        "WARNING: ",
        "mysql: [",
    ];
    let is_command = line
        .match_indices(' ')
        .take(3)
        .any(|(end, _)| is_prompt(&line[..end]));
    is_command
        || is_fence(line)
        || matches!(line, "#" | "//")
        || STARTS.iter().any(|start| line.starts_with(start))
}

/// Returns whether `text` is the prompt of a shell or a database client.
pub(super) fn is_prompt(text: &str) -> bool {
    if let Some(name) = text.strip_suffix('>') {
        let port = name
            .rsplit_once(':')
            .and_then(|(_, port)| port.split('[').next());
        name.ends_with('=')
            || (!name.contains('<') && port.is_some_and(|port| port.parse::<u16>().is_ok()))
            || ["mysql", "MariaDB [", "cqlsh", "sqlite", "redis", "valkey"]
                .iter()
                .any(|client| name.starts_with(client))
    } else {
        let is_shell =
            text.ends_with(['$', '#']) && text.contains('@') && text.contains(['~', '/', ']']);
        is_shell || text.ends_with("=#")
    }
}

/// Returns whether a line is a table's horizontal rule.
pub(super) fn is_rule(line: &str) -> bool {
    let is_drawing = |char| matches!(char, '-' | '+' | '|' | ':' | ' ' | '\u{2500}'..='\u{257f}');
    line.chars().all(is_drawing) && (line.contains("---") || line.contains("───"))
}

/// Returns whether a line is a database client's row count, timing or next prompt.
pub(super) fn is_footer(line: &str) -> bool {
    let count = line.trim_start_matches('(').split_once(" row");
    count.is_some_and(|(count, _)| count.parse::<u64>().is_ok())
        || line.starts_with("Time: ")
        || matches!(line, "$" | "---MORE---")
        || is_prompt(line)
        || is_fence(line)
}

/// Returns whether a line opens or closes a Markdown code block.
pub(super) fn is_fence(line: &str) -> bool {
    line.strip_prefix("```")
        .is_some_and(|language| language.chars().all(char::is_alphanumeric))
}
