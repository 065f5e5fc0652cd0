//! Counts the challenges that each student has solved under their own name.

#[cfg(test)]
mod tests;

use std::rc::Rc;

use ringlab_core::internal::sorted::SortedMap;

use super::roster::{Student, own_text};
use crate::curriculum::attempt::Status;
use crate::wire::marking::Mark;

pub(super) struct Total {
    pub student: Student,
    /// Each challenge counts once, however often it was handed in.
    pub solved: Vec<String>,
    /// How many of the solutions are also on another line.
    pub shared: usize,
    /// How many solutions earn nothing, because they have another name or none.
    pub foreign: usize,
}

/// The student whose total includes a row of the teacher's sheet.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Owner {
    /// An index into [`Totals::students`].
    pub student: usize,
    /// Whether the link has that student's name.
    pub is_signed: bool,
}

#[derive(Default)]
pub(super) struct Totals {
    /// The teacher's students in the order of their first rows, and then those whom only links name.
    pub students: Vec<Total>,
    /// The owner of each row, unless neither the row nor its link has a name.
    pub owners: Vec<Option<Owner>>,
    /// The pasted columns that name the students.
    pub columns: Vec<usize>,
}

impl Totals {
    /// `columns` are those that name the students.
    pub(super) fn of(columns: Vec<usize>, rows: &[Rc<Mark>]) -> Self {
        let mut totals = Self {
            columns,
            ..Self::default()
        };
        let listed = Vec::from_iter(rows.iter().map(|row| {
            let student = Student::new(totals.columns.iter().map(|&it| own_text(row, it)))?;
            Some(totals.enrol(student))
        }));
        let class = totals.students.len();
        let mut bearers = SortedMap::new();
        for (mark, listed) in rows.iter().zip(listed) {
            let bearers = bearers
                .entry(&mark.name)
                .or_insert_with(|| best_fits(&totals.students[..class], &mark.name));
            let owner = match (listed, &bearers[..]) {
                (Some(student), _) => Some(Owner {
                    student,
                    is_signed: bearers.contains(&student),
                }),
                (None, &[student]) => Some(Owner {
                    student,
                    is_signed: true,
                }),
                (None, _) => Student::new([&*mark.name]).map(|it| Owner {
                    student: totals.enrol(it),
                    is_signed: true,
                }),
            };
            if let Some(owner) = owner.filter(|_| mark.status == Some(Status::Solved)) {
                totals.students[owner.student].add(mark, owner.is_signed);
            }
            totals.owners.push(owner);
        }
        totals
    }

    /// Returns the index of a student, who is added if new.
    fn enrol(&mut self, student: Student) -> usize {
        let known = self.students.iter().position(|it| it.student.is(&student));
        known.unwrap_or_else(|| {
            self.students.push(Total {
                student,
                solved: Vec::new(),
                shared: 0,
                foreign: 0,
            });
            self.students.len() - 1
        })
    }
}

impl Total {
    fn add(&mut self, solution: &Mark, is_signed: bool) {
        if !is_signed {
            self.foreign += 1;
        } else if !self.solved.contains(&solution.challenge) {
            self.solved.push(solution.challenge.clone());
            self.shared += usize::from(solution.same_as.is_some());
        }
    }
}

/// Returns the indices of the students whom `name` fits best. “Ann Lee” is not Ann if there is an Ann Lee.
fn best_fits(class: &[Total], name: &str) -> Vec<usize> {
    let signer = Student::new([name]);
    let fit = |total: &Total| signer.as_ref().map_or(0, |it| total.student.fit(it));
    let fits = Vec::from_iter(class.iter().map(fit));
    let best = fits.iter().copied().max().filter(|&fit| fit > 0);
    (0..fits.len())
        .filter(|&index| Some(fits[index]) == best)
        .collect()
}
