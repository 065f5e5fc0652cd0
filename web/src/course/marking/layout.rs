//! Lets the teacher say whether her rows have a header, and which columns name a student.

use std::rc::Rc;

use serde::{Deserialize, Serialize};
use yew::prelude::*;

use super::roster::{Student, own_text};
use super::{Update, cell, pasted_columns};
use crate::ui::widgets::{Select, Table};
use crate::wire::marking::Mark;

const ROWS_SHOWN: usize = 3;

/// The teacher's answers. `None` is an open question.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(super) struct Layout {
    pub has_header: Option<bool>,
    /// No columns means that the names in the links count.
    pub columns: Option<Vec<usize>>,
}

impl Layout {
    /// Adds the answers that `rows` leave no doubt about.
    pub(super) fn settled(&self, rows: &[Rc<Mark>]) -> Self {
        let has_header = self
            .has_header
            .or((!may_have_header(rows)).then_some(false));
        let is_signed = |column, row: &Rc<Mark>| {
            let both = Student::new([own_text(row, column)]).zip(Student::new([&*row.name]));
            both.is_some_and(|(student, signer)| student.fit(&signer) > 0)
        };
        let evident = match pasted_columns(&rows[usize::from(has_header == Some(true))..])[..] {
            [] => Some(Vec::new()),
            [only] if rows.iter().any(|row| is_signed(only, row)) => Some(vec![only]),
            _ => None,
        };
        Self {
            has_header,
            columns: self.columns.clone().or(evident),
        }
    }

    /// Shows the first rows, with a control for each answer.
    pub(super) fn view(&self, rows: &[Rc<Mark>], choose: &Callback<Update>) -> Html {
        let columns = pasted_columns(rows);
        if columns.is_empty() {
            return Html::default();
        }
        let naming = |all: Option<Vec<_>>| choose.reform(move |_| Update::Columns(all.clone()));
        let chosen = self.columns.clone().unwrap_or_default();
        let toggle = |column: usize| {
            let is_kept = |it: &usize| chosen.contains(it) != (*it == column);
            let others = Vec::from_iter(columns.iter().copied().filter(is_kept));
            naming(Some(others).filter(|it| !it.is_empty()))
        };
        let uses_links = self.columns == Some(Vec::new());
        let options = vec![
            (None, "Choose".into()),
            (Some(true), "A header".into()),
            (Some(false), "A student".into()),
        ];
        html! {
            <div class="stack">
                <p>{ "Tick the columns that name a student. Rows that agree in all of them are one student’s." }</p>
                <Table label="First rows">
                    <thead><tr>
                        for &column in &columns {
                            <th><label class="mark-choice">
                                <input type="checkbox" checked={chosen.contains(&column)} onchange={toggle(column)} />
                                { format!("Column {}", column + 1) }
                            </label></th>
                        }
                    </tr></thead>
                    <tbody>
                        for row in rows.chunk_by(|one, other| one.line == other.line).take(ROWS_SHOWN) {
                            <tr>for &column in &columns { <td><bdi class="student" translate="no">{ cell(&row[0], column) }</bdi></td> }</tr>
                        }
                    </tbody>
                </Table>
                <div class="row">
                    <label class="mark-choice">
                        <input type="checkbox" checked={uses_links} onchange={naming((!uses_links).then(Vec::new))} />
                        { "None: go by the names in the links" }
                    </label>
                    if may_have_header(rows) {
                        <label class="mark-choice">{ "The first row is" }<Select<Option<bool>> label="The first row is" {options} value={self.has_header} on_change={choose.reform(Update::Header)} /></label>
                    }
                </div>
            </div>
        }
    }
}

/// A first row without a link is a header, or a student who handed in nothing.
fn may_have_header(rows: &[Rc<Mark>]) -> bool {
    rows.first().is_some_and(|row| row.fragment.is_none()) && !pasted_columns(&rows[..1]).is_empty()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Takes rows of `cells > name in the link`. A row without `>` has no link.
    fn settled(rows: &[&str]) -> (Option<bool>, Option<Vec<usize>>) {
        let rows = Vec::from_iter(rows.iter().map(|row| {
            let (cells, name) = row.split_once('>').unzip();
            Rc::new(Mark {
                cells: cells.unwrap_or(row).split('|').map(str::to_owned).collect(),
                name: name.unwrap_or_default().to_owned(),
                fragment: name.map(|_| String::new()),
                ..Mark::default()
            })
        }));
        let layout = Layout::default().settled(&rows);
        (layout.has_header, layout.columns)
    }

    #[test]
    fn only_what_has_one_reading_is_settled() {
        assert_eq!(
            settled(&["Hand a key on>Ada", ">Ben"]),
            (Some(false), Some(vec![]))
        );
        assert_eq!(
            settled(&["Ada|>Ada", "Ben|>Cy"]),
            (Some(false), Some(vec![0]))
        );
        assert_eq!(settled(&["17:01|>Ada"]), (Some(false), None));
        assert_eq!(settled(&["1|Ada|>Ada", "2|Ada|>Ada"]), (Some(false), None));
        assert_eq!(settled(&["Ada|absent", "Ben|>Ben"]), (None, None));
    }
}
