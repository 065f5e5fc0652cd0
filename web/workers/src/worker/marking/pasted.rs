//! Finds the links in text that was copied from a list, a spreadsheet or an email.

use csv_core::{ReadFieldResult, ReaderBuilder};

use crate::format::numbers::count;
use crate::wire::marking::LINKS_MAX;

/// Far more than [`LINKS_MAX`] solutions take.
const TEXT_BYTES_MAX: usize = 8 << 20;
/// The most that a row may have besides its links, because each link repeats it.
const ROW_BYTES_MAX: usize = 32 << 10;
const COLUMNS_MAX: usize = 100;

#[derive(Debug, PartialEq, Eq)]
pub(crate) struct Entry {
    /// Counted from 1.
    pub line: usize,
    /// The cells of its row without their links, such as a student's name.
    pub cells: Vec<String>,
    /// `None` if the row has no link.
    pub fragment: Option<String>,
}

/// Returns an entry for each link, and for each other line that is not blank. Fails if there is no link.
pub(crate) fn parse(text: &str) -> Result<Vec<Entry>, String> {
    if text.len() > TEXT_BYTES_MAX {
        return Err(format!(
            "The text has more than {} MiB. Paste only the links and the names.",
            TEXT_BYTES_MAX >> 20
        ));
    }
    let text = text
        .trim_start_matches('\u{feff}')
        .replace("\r\n", "\n")
        .replace('\r', "\n");
    let mut rest = text.as_str();
    let mut entries = Vec::new();
    let (mut links, mut line, mut counted) = (0, 1, 0);
    loop {
        rest = rest.trim_start_matches('\n');
        if rest.is_empty() {
            break;
        }
        let start = text.len() - rest.len();
        let mut fragments = Vec::new();
        let cells: Vec<_> = next_row(&mut rest)
            .iter()
            .map(|cell| take_links(cell, &mut fragments))
            .collect();
        if fragments.is_empty() && cells.iter().all(String::is_empty) {
            continue;
        }
        line += text[std::mem::replace(&mut counted, start)..start]
            .matches('\n')
            .count();
        // Markdown and mail programs write a link twice.
        fragments.dedup();
        links += fragments.len();
        if links > LINKS_MAX || entries.len() >= 2 * LINKS_MAX {
            return Err(format!(
                "By line {line} the text has {} links, and the limit is {LINKS_MAX} links on {} rows. Mark them in parts.",
                count(links as u64),
                2 * LINKS_MAX
            ));
        }
        if cells.len() > COLUMNS_MAX || cells.iter().map(String::len).sum::<usize>() > ROW_BYTES_MAX
        {
            return Err(format!(
                "Line {line} has more than {COLUMNS_MAX} columns or {} KiB besides its links. Paste fewer columns.",
                ROW_BYTES_MAX >> 10
            ));
        }
        entries.extend((0..fragments.len().max(1)).map(|index| Entry {
            line,
            cells: cells.clone(),
            fragment: fragments.get(index).cloned(),
        }));
    }
    if links == 0 {
        return Err(
            "The text has no link. Paste what the students copied, with one link on each line."
                .to_owned(),
        );
    }
    Ok(entries)
}

/// Takes a row off `text`. Its cells end at tabs, or else at semicolons or commas, and may be quoted.
fn next_row(text: &mut &str) -> Vec<String> {
    let (line, after) = text.split_once('\n').unwrap_or((text, ""));
    // A quote that is never closed is part of a name.
    let is_closed = line.matches('"').count().is_multiple_of(2) || after.contains('"');
    let unquoted = line.split('"').step_by(if is_closed { 2 } else { 1 });
    let uses = |mark: char| {
        unquoted
            .clone()
            .map(|part| part.matches(mark).count())
            .sum::<usize>()
    };
    let delimiter = match (uses('\t'), uses(';'), uses(',')) {
        (1.., ..) => '\t',
        (_, semicolons @ 1.., commas) if semicolons >= commas => ';',
        _ => ',',
    };
    if !line.contains('"') || !is_closed {
        *text = after;
        return line.split(delimiter).map(str::to_owned).collect();
    }
    let mut reader = ReaderBuilder::new().delimiter(delimiter as u8).build();
    let mut input = text.as_bytes();
    let mut cells = Vec::new();
    let mut cell = Vec::new();
    let mut buffer = [0; 256];
    loop {
        let (result, read, written) = reader.read_field(input, &mut buffer);
        input = &input[read..];
        cell.extend(&buffer[..written]);
        if matches!(result, ReadFieldResult::Field { .. }) {
            cells.push(String::from_utf8_lossy(&std::mem::take(&mut cell)).into_owned());
        }
        if matches!(
            result,
            ReadFieldResult::Field { record_end: true } | ReadFieldResult::End
        ) {
            *text = &text[text.len() - input.len()..];
            return cells;
        }
    }
}

/// Moves the links of a cell to `fragments`, and returns its other text on one line.
fn take_links(cell: &str, fragments: &mut Vec<String>) -> String {
    let mut kept = Vec::new();
    for word in cell.split_whitespace() {
        let parts = word
            .split(|it| ",;\"<>()[]|".contains(it))
            .filter(|part| !part.is_empty());
        let known = fragments.len();
        fragments.extend(parts.clone().filter_map(fragment_of).map(str::to_owned));
        if fragments.len() == known {
            kept.push(word);
        } else {
            kept.extend(parts.filter(|part| fragment_of(part).is_none()));
        }
    }
    kept.join(" ")
}

/// Returns the run in a URL, in a bare fragment, or in a URL that a mail filter has wrapped in another.
fn fragment_of(word: &str) -> Option<&str> {
    let after = |mark| Some(word.rsplit_once(mark)?.1);
    let text = after("#").or_else(|| after("%23")).unwrap_or(word);
    let end = text.find(|it: char| !it.is_ascii_alphanumeric() && !"-_.".contains(it));
    let fragment = text[..end.unwrap_or(text.len())].trim_end_matches('.');
    let version = fragment.split_once('.')?.0;
    let number = version
        .strip_prefix('v')
        .or_else(|| version.strip_prefix("plan"))?;
    number.parse::<u8>().is_ok().then_some(fragment)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn links_are_found_as_people_paste_them() {
        let text = "\u{feff}Name\tLink\r\n\r\n\"Li, Ada\",\"http://host/lab/#v3.AA\"\r\nBen <https://safe/?u=x%23v8.B-_&d=1>\r\
            v3.CC. [http://h/#v3.DD](http://h/#v3.DD)\n1,5;;Cy;\"one\t#v3.E\ntwo\t#v3.F\"\n\"Di\t#v3.G\nEd\t#v3.H";
        let entries = parse(text).unwrap();
        let entries = entries
            .iter()
            .map(|it| (it.line, it.cells.join("|"), it.fragment.as_deref()));
        assert_eq!(
            Vec::from_iter(entries),
            [
                (1, "Name|Link", None),
                (3, "Li, Ada|", Some("v3.AA")),
                (4, "Ben", Some("v8.B-_")),
                (5, "", Some("v3.CC")),
                (5, "", Some("v3.DD")),
                (6, "1,5||Cy|one two", Some("v3.E")),
                (6, "1,5||Cy|one two", Some("v3.F")),
                (8, "\"Di|", Some("v3.G")),
                (9, "Ed|", Some("v3.H"))
            ]
            .map(|(line, cells, link)| (line, cells.to_owned(), link))
        );
        assert_eq!(
            parse(&"#v3.AA\n".repeat(1_000)).map(|all| all.len()),
            Ok(1_000)
        );
        assert!(
            parse(&"#v3.AA\n".repeat(1_001))
                .unwrap_err()
                .contains("1,001 links")
        );
        assert!(parse("Ada\n").unwrap_err().contains("no link"));
    }
}
