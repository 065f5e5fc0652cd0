//! Says whose name a link has.

use js_sys::{Array, JsString, Object, Reflect};
use ringlab_core::internal::sorted::SortedSet;

use crate::curriculum::address::Chapter;
use crate::wire::marking::Mark;

type Words = SortedSet<String>;

/// A student, as the cells of a row or a link name them.
pub(super) struct Student {
    pub label: String,
    words: Words,
    /// The same without numbers and addresses, unless there is nothing else.
    name: Words,
    /// The cells in lower case.
    cells: Vec<String>,
}

impl Student {
    /// Returns `None` if all cells are empty.
    pub(super) fn new<'a>(cells: impl IntoIterator<Item = &'a str>) -> Option<Self> {
        let cells = Vec::from_iter(cells.into_iter().filter(|cell| !cell.is_empty()));
        let is_name = |cell: &&str| !cell.contains(|it: char| it.is_numeric() || it == '@');
        let label = cells.join(" ");
        let name = Words::from_iter(cells.iter().copied().filter(is_name).flat_map(words));
        (!cells.is_empty()).then(|| Self {
            name: if name.is_empty() { words(&label) } else { name },
            words: words(&label),
            cells: cells.iter().map(|cell| cell.to_lowercase()).collect(),
            label,
        })
    }

    pub(super) fn is(&self, other: &Self) -> bool {
        self.cells == other.cells
    }

    /// Returns 0 if `signer`, whom a link names, is someone else, and otherwise more the better the
    /// names fit. Either may leave out words of the other, as in “Zoë” for “Li, Zoë”.
    pub(super) fn fit(&self, signer: &Self) -> u8 {
        let is_within = |some: &Words, all| !some.is_empty() && some.is_subset(all);
        u8::from(self.cells.contains(&signer.cells[0]))
            + u8::from(is_within(&signer.words, &self.words))
            + u8::from(is_within(&self.name, &signer.words))
    }
}

/// Splits a name into words, in lower case and without accents.
fn words(name: &str) -> Words {
    // Through upper case, `ß` becomes `ss`, and `ı` becomes `i`.
    let mut name = name.to_uppercase().to_lowercase();
    if cfg!(target_arch = "wasm32") && !name.is_ascii() {
        name = String::from(JsString::from(name).normalize("NFD"));
        name = name.chars().map(base_letters).collect();
    }
    let words = name.split(|it: char| !it.is_alphanumeric());
    words
        .filter(|it| !it.is_empty())
        .map(str::to_owned)
        .collect()
}

/// Returns the ASCII letters of which `letter` is a variant, as `l` for `ł`, or else itself. The
/// browser's collation knows them, and a library's tables are too large to add to the page.
fn base_letters(letter: char) -> String {
    match letter {
        '\u{300}'..='\u{36f}' => String::new(),
        '\u{c0}'..='\u{2af}' => {
            let (locales, options) = (Array::of1(&"en".into()), Object::new());
            Reflect::set(&options, &"sensitivity".into(), &"base".into()).ok();
            let text = JsString::from(letter);
            let mut bases = ('a'..='z')
                .map(String::from)
                .chain(["ae".into(), "oe".into()]);
            let base = bases.find(|base| text.locale_compare(base, &locales, &options) == 0);
            base.unwrap_or_else(|| letter.into())
        }
        _ => letter.into(),
    }
}

/// Returns a cell without the titles that *Copy my solutions* writes before its links.
pub(super) fn own_text(mark: &Mark, column: usize) -> &str {
    let mut cell = super::cell(mark, column);
    let titles = Chapter::ALL.map(Chapter::challenge_title);
    while let Some(rest) = titles.iter().find_map(|title| cell.strip_suffix(title)) {
        cell = rest.trim_end();
    }
    cell
}
