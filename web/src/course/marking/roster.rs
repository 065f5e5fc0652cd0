//! Finds the students in the teacher's rows, and says whose name a link has.

use std::rc::Rc;

use js_sys::JsString;
use ringlab_core::internal::sorted::SortedSet;

use crate::curriculum::address::Chapter;
use crate::wire::marking::Mark;

/// Words in a column's title which suggest that the column identifies students.
const TITLES: [&str; 5] = ["student", "id", "number", "email", "mail"];
/// Words which suggest that it identifies their work instead, as in "Submission ID".
const OTHER_TITLES: [&str; 5] = ["assignment", "challenge", "file", "response", "submission"];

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

/// The name in a link.
pub(super) struct Signature {
    text: String,
    words: Words,
}

impl Signature {
    pub(super) fn new(name: &str) -> Self {
        Self {
            text: name.to_lowercase(),
            words: words(name),
        }
    }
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

    /// Returns 0 if `signature` is not the student's, and otherwise more the better it fits. Either
    /// may leave out words of the other, as in “Zoë” for “Li, Zoë”.
    pub(super) fn fit(&self, signature: &Signature) -> u8 {
        let is_within = |some: &Words, all| !some.is_empty() && some.is_subset(all);
        u8::from(self.cells.contains(&signature.text))
            + u8::from(is_within(&signature.words, &self.words))
            + u8::from(is_within(&self.name, &signature.words))
    }
}

/// Splits a name into words, in lower case and without accents.
fn words(name: &str) -> Words {
    // The browser has Unicode's tables, which are too large to add to the page.
    let mut name = if cfg!(target_arch = "wasm32") {
        JsString::from(name).normalize("NFD").into()
    } else {
        name.to_owned()
    };
    name.retain(|it| !matches!(it, '\u{300}'..='\u{36f}'));
    let words = name.split(|it: char| !it.is_alphanumeric());
    words
        .filter(|word| !word.is_empty())
        .map(str::to_lowercase)
        .collect()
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

/// Returns the columns that identify the students: their names, and whatever tells namesakes apart.
pub(super) fn naming_columns(header: &[String], rows: &[Rc<Mark>]) -> Vec<usize> {
    let mut naming = name_columns(header, rows);
    for column in super::pasted_columns(rows) {
        if !is_about_work(&title(header, column)) && separates_namesakes(column, &naming, rows) {
            naming.push(column);
        }
    }
    naming.sort_unstable();
    naming
}

fn title(header: &[String], column: usize) -> Words {
    header.get(column).map(|it| words(it)).unwrap_or_default()
}

fn is_about_work(title: &Words) -> bool {
    OTHER_TITLES.iter().any(|&word| title.contains(word))
}

/// Returns whether `column` holds surnames, email addresses or student numbers, and differs between rows
/// that `naming` takes for one student.
fn separates_namesakes(column: usize, naming: &[usize], rows: &[Rc<Mark>]) -> bool {
    let is_beside_name = naming.iter().any(|it| it.abs_diff(column) == 1);
    let is_surname = |cell: &str| {
        !cell.contains(|it: char| it.is_numeric() || it == ':')
            && cell.contains(|it: char| it.is_alphabetic() && !it.is_lowercase())
    };
    // A mark has fewer digits, and a date has separators.
    let is_number = |cell: &str| {
        let digits = cell.trim_start_matches(char::is_alphabetic);
        digits.len() >= 4 && digits.bytes().all(|it| it.is_ascii_digit())
    };
    let mut pairs = Vec::new();
    for row in rows {
        let name = Vec::from_iter(naming.iter().map(|&it| own_text(row, it))).join(" ");
        let cell = own_text(row, column);
        if name.trim().is_empty() {
            continue;
        } else if !(cell.contains('@') || is_number(cell) || is_beside_name && is_surname(cell)) {
            return false;
        }
        pairs.push(format!("{name}\t{cell}").to_lowercase());
    }
    // In order, and without repeats.
    let pairs = Words::from_iter(pairs);
    let pairs = Vec::from_iter(pairs.iter().filter_map(|it| it.split_once('\t')));
    let by_name = Vec::from_iter(pairs.chunk_by(|one, other| one.0 == other.0));
    let namesakes = by_name.iter().filter(|pairs| pairs.len() > 1).count();
    let distinct = Words::from_iter(pairs.iter().map(|(_, cell)| (*cell).to_owned())).len();
    // A submission's number differs for most students, and a remark such as “Late” is shared by many.
    (1..=by_name.len().div_ceil(2)).contains(&namesakes) && 2 * distinct > by_name.len() + namesakes
}

/// Returns the columns whose title says that they name the students, and those that have the names in the
/// links. Failing both, it is the first that has words, or else whole numbers.
fn name_columns(header: &[String], rows: &[Rc<Mark>]) -> Vec<usize> {
    let columns = super::pasted_columns(rows);
    let signed = rows.iter().filter(|row| !row.name.is_empty());
    let signed = Vec::from_iter(signed.map(|row| (row, Signature::new(&row.name))));
    let matches = Vec::from_iter(columns.iter().map(|&column| {
        let fits = signed.iter().filter(|(row, signature)| {
            Student::new([own_text(row, column)]).is_some_and(|it| it.fit(signature) > 0)
        });
        fits.count()
    }));
    let most = matches.iter().copied().max().unwrap_or(0);
    let is_titled = |column: usize| {
        let title = title(header, column);
        title
            .iter()
            .any(|word| word.ends_with("name") || TITLES.contains(&&**word))
            && !is_about_work(&title)
    };
    // A few matches are chance, or a remark about another student.
    let named = columns
        .iter()
        .zip(matches)
        .filter(|&(&column, matches)| is_titled(column) || 2 * matches > most);
    let named = Vec::from_iter(named.map(|(&column, _)| column));
    if !named.is_empty() {
        return named;
    }
    let first = |is_name: fn(&str) -> bool| {
        columns
            .iter()
            .copied()
            .find(|&column| rows.iter().any(|row| is_name(own_text(row, column))))
    };
    let has_words = |cell: &str| cell.contains(char::is_alphabetic) && !cell.contains([':', '/']);
    Vec::from_iter(first(has_words).or_else(|| first(|cell| cell.parse::<u64>().is_ok())))
}
