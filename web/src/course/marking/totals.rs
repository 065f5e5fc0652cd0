//! Counts the challenges that each student has solved.

use std::rc::Rc;

use crate::curriculum::attempt::Status;
use crate::wire::marking::Mark;

#[derive(Debug, PartialEq, Eq)]
pub(super) struct Total<'a> {
    pub student: String,
    /// Each challenge counts once, however often it was handed in.
    pub solved: Vec<&'a str>,
    /// How many of the solutions are also on another line.
    pub shared: usize,
}

/// Returns the students in the order of their first rows, and the index of each row's student.
pub(super) fn of(rows: &[Rc<Mark>]) -> (Vec<Total<'_>>, Vec<usize>) {
    let (mut totals, mut keys, mut owners) = (Vec::new(), Vec::new(), Vec::new());
    for line in rows.chunk_by(|one, other| one.line == other.line) {
        let named = line.iter().find(|mark| !mark.name.is_empty());
        for mark in line {
            let student = match Some(mark).filter(|it| !it.name.is_empty()).or(named) {
                Some(named) => named.name.clone(),
                None => format!("{} (line {})", mark.cells.join(" ").trim(), mark.line),
            };
            // Names that differ only in case have the same variant.
            let key = student.to_lowercase();
            let index = keys.iter().position(|it| *it == key).unwrap_or_else(|| {
                keys.push(key);
                totals.push(Total {
                    student,
                    solved: Vec::new(),
                    shared: 0,
                });
                totals.len() - 1
            });
            let total = &mut totals[index];
            if mark.status == Some(Status::Solved) && !total.solved.contains(&&*mark.challenge) {
                total.solved.push(&mark.challenge);
                total.shared += usize::from(mark.same_as.is_some());
            }
            owners.push(index);
        }
    }
    (totals, owners)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_challenge_counts_once_for_each_student() {
        let rows = [
            (1, "Ada", "zone", Status::Solved),
            (1, "", "hint", Status::Solved),
            (2, "Ben", "zone", Status::Failed),
            (3, "ada", "zone", Status::Solved),
        ];
        let rows = rows.map(|(line, name, challenge, status)| {
            Rc::new(Mark {
                line,
                name: name.into(),
                challenge: challenge.into(),
                status: Some(status),
                ..Mark::default()
            })
        });
        let (totals, owners) = of(&rows);
        let counts = Vec::from_iter(totals.iter().map(|it| (&*it.student, it.solved.len())));
        assert_eq!(
            (counts, owners),
            (vec![("Ada", 2), ("Ben", 0)], vec![0, 0, 1, 0])
        );
    }
}
