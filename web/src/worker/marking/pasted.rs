//! Finds the links in text that was copied from a list, a spreadsheet or an email.

use crate::ui::numbers::count;
use crate::ui::text::key;
use crate::wire::marking::LINKS_MAX;

/// Far more than [`LINKS_MAX`] solutions take.
const TEXT_BYTES_MAX: usize = 4 << 20;

#[derive(Debug, PartialEq, Eq)]
pub(crate) struct Entry {
    /// Counted from 1.
    pub line: usize,
    /// The other text on its line, such as a student's name.
    pub label: String,
    /// `None` if the line has no link.
    pub fragment: Option<String>,
}

/// Returns an entry for each link and for each other line that is not blank, or why there are none.
pub(crate) fn parse(text: &str) -> Result<Vec<Entry>, String> {
    if text.len() > TEXT_BYTES_MAX {
        return Err(format!(
            "The text has more than {} MiB. Paste only the links and the names.",
            TEXT_BYTES_MAX >> 20
        ));
    }
    let mut entries = Vec::new();
    for (line, text) in (1..).zip(text.replace("\r\n", "\n").split(['\n', '\r'])) {
        let is_separator = |it: char| it.is_whitespace() || ",;\"<>()[]|\u{feff}".contains(it);
        let words = || text.split(is_separator).filter(|word| !word.is_empty());
        let label =
            key(&Vec::from_iter(words().filter(|word| fragment_of(word).is_none())).join(" "));
        let mut fragments: Vec<_> = words().filter_map(fragment_of).map(Some).collect();
        // Markdown and mail programs write a link twice.
        fragments.dedup();
        fragments.extend((fragments.is_empty() && !label.is_empty()).then_some(None));
        entries.extend(fragments.into_iter().map(|fragment| Entry {
            line,
            label: label.clone(),
            fragment: fragment.map(str::to_owned),
        }));
    }
    let links = entries
        .iter()
        .filter(|entry| entry.fragment.is_some())
        .count();
    match links {
        0 => Err(
            "The text has no link. Paste the links that Copy link made, one on each line."
                .to_owned(),
        ),
        1..=LINKS_MAX if entries.len() <= 2 * LINKS_MAX => Ok(entries),
        _ => Err(format!(
            "The text has {} links on {} rows, and the limit is {LINKS_MAX} links on {}. Mark them in parts.",
            count(links as u64),
            count(entries.len() as u64),
            2 * LINKS_MAX
        )),
    }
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
            v3.CC. [http://h/#v3.DD](http://h/#v3.DD)";
        let entries = parse(text).unwrap();
        let entries = entries
            .iter()
            .map(|it| (it.line, &*it.label, it.fragment.as_deref()));
        assert_eq!(
            Vec::from_iter(entries),
            [
                (1, "Name Link", None),
                (3, "Li Ada", Some("v3.AA")),
                (4, "Ben", Some("v8.B-_")),
                (5, "", Some("v3.CC")),
                (5, "", Some("v3.DD"))
            ]
        );
        assert_eq!(parse(&"#v3.AA\n".repeat(200)).map(|all| all.len()), Ok(200));
        assert!(
            parse(&"#v3.AA\n".repeat(201))
                .unwrap_err()
                .contains("201 links")
        );
        assert!(parse("Ada\n").unwrap_err().contains("no link"));
    }
}
