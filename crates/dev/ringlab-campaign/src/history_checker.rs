//! A black-box consistency checker for operation histories.
//!
//! It uses only the requests, responses and times that clients observed. Each key is modelled as a
//! multi-value register or a grow-only set. A write supersedes everything its client had read,
//! transitively. The rules are:
//!
//! - A read returns only values that were written.
//! - If reads are regular, a read returns every write acknowledged before it started, unless a
//!   returned value superseded that write or a delete may have.
//! - If reads are also exact, a read returns no value superseded by such an acknowledged write.
//! - The final read of a set contains every acknowledged element.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use crate::operation_history::{Guarantees, OperationHistory, may_have_applied};
use crate::oracle::Writes;
use crate::workload::{OperationData, OperationRecord, OperationStatus};

/// A violation of a history's guarantees.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct HistoryViolation {
    /// The one-based line of the offending operation.
    pub line: usize,
    /// A description of the violation.
    pub what: String,
}

/// Returns all violations in line order. Takes O(operations^2) per key.
#[must_use]
pub fn check_history(history: &OperationHistory) -> Vec<HistoryViolation> {
    let mut keys = BTreeMap::<&str, Vec<(usize, &OperationRecord)>>::new();
    for (index, operation) in history.operations.iter().enumerate() {
        let line = OperationHistory::line_of(index);
        keys.entry(&operation.key)
            .or_default()
            .push((line, operation));
    }
    let guarantees = &history.promises;
    let mut violations = Vec::new();
    for (key, operations) in &keys {
        let adds = |(_, operation): &(usize, &OperationRecord)| {
            matches!(operation.what, OperationData::Added(_))
        };
        if operations.iter().any(adds) {
            check_set(operations, guarantees, &mut violations);
        } else {
            let loaded = guarantees.loaded.get(*key).map(String::as_str);
            Register::new(operations, loaded).check(operations, guarantees, &mut violations);
        }
    }
    violations.sort_by_key(|violation| violation.line);
    violations
}

/// Returns whether a read starting at `began` must see all previously acknowledged writes.
fn sees_all(guarantees: &Guarantees, began: u64) -> bool {
    guarantees.regular || guarantees.settled.is_some_and(|settled| began >= settled)
}

fn completed_read<'a>(
    (line, operation): &(usize, &'a OperationRecord),
) -> Option<(usize, &'a OperationRecord, &'a [String])> {
    match &operation.what {
        OperationData::Read(values) if operation.end == OperationStatus::Done => {
            Some((*line, operation, values))
        }
        _ => None,
    }
}

/// The writes of one key.
struct Register<'a> {
    writes: Vec<Write<'a>>,
    /// The index into `writes` of each value.
    index_by_value: BTreeMap<&'a str, usize>,
    /// For each write, the set of itself and every write it superseded.
    known: Vec<Writes>,
    duplicates: Vec<HistoryViolation>,
}

struct Write<'a> {
    /// The line in the history, or `None` for a preloaded value.
    line: Option<usize>,
    began: u64,
    /// When it was acknowledged, if it was.
    acknowledged: Option<u64>,
    may_be_done: bool,
    deletes: bool,
    /// Whether the write was sent more than once.
    is_repeated: bool,
    replaced: &'a [String],
}

impl<'a> Register<'a> {
    fn new(operations: &[(usize, &'a OperationRecord)], loaded: Option<&'a str>) -> Self {
        let mut register = Self {
            writes: Vec::new(),
            index_by_value: BTreeMap::new(),
            known: Vec::new(),
            duplicates: Vec::new(),
        };
        if let Some(value) = loaded {
            register.index_by_value.insert(value, 0);
            register.writes.push(Write::loaded());
        }
        for &(line, operation) in operations {
            let (value, replaced) = match &operation.what {
                OperationData::Wrote { value, replaced } => (Some(value), replaced),
                OperationData::Deleted(replaced) => (None, replaced),
                OperationData::Read(_) | OperationData::Added(_) => continue,
            };
            let index = register.writes.len();
            if let Some(value) = value
                && register.index_by_value.insert(value, index).is_some()
            {
                let message = format!("{}: `{value}` is written a second time", operation.key);
                register.duplicates.push(HistoryViolation {
                    line,
                    what: message,
                });
            }
            register
                .writes
                .push(Write::new(line, operation, value.is_none(), replaced));
        }
        register.known = (0..register.writes.len())
            .map(|index| register.causal_past(index))
            .collect();
        register
    }

    /// Returns the write at `index` and every write it transitively superseded.
    fn causal_past(&self, index: usize) -> Writes {
        let (mut known, mut stack) = (Writes::from_iter([index]), vec![index]);
        while let Some(index) = stack.pop() {
            let replaced = self.writes[index].replaced.iter();
            for &index in replaced.filter_map(|value| self.index_by_value.get(&**value)) {
                if !known.contains(index) {
                    known.insert(index);
                    stack.push(index);
                }
            }
        }
        known
    }

    fn check(
        self,
        operations: &[(usize, &OperationRecord)],
        guarantees: &Guarantees,
        violations: &mut Vec<HistoryViolation>,
    ) {
        for (line, operation) in operations {
            // The values that a write superseded were read first, so validate them as reads.
            let replaced = match &operation.what {
                OperationData::Wrote { replaced, .. } | OperationData::Deleted(replaced) => {
                    &replaced[..]
                }
                OperationData::Read(_) | OperationData::Added(_) => &[],
            };
            for message in replaced
                .iter()
                .filter_map(|value| self.find_write(value, operation).err())
            {
                let message = format!("{}: {message}", operation.key);
                violations.push(HistoryViolation {
                    line: *line,
                    what: message,
                });
            }
        }
        for (line, operation, values) in operations.iter().filter_map(completed_read) {
            let mut report = |message: String| {
                let message = format!("{}: {message}", operation.key);
                violations.push(HistoryViolation {
                    line,
                    what: message,
                });
            };
            let returned: Vec<usize> = values
                .iter()
                .filter_map(|value| match self.find_write(value, operation) {
                    Ok(index) => Some(index),
                    Err(message) => {
                        report(message);
                        None
                    }
                })
                .collect();
            if !sees_all(guarantees, operation.began) {
                continue;
            }
            for index in self.missing(&returned, operation) {
                let write = self.writes[index].name();
                report(format!(
                    "the read does not see {write}, acknowledged before it"
                ));
            }
            for index in returned.into_iter().filter(|_| guarantees.exact) {
                if let Some(write) = self.replaced_by(index, operation) {
                    let (returned, write) = (self.writes[index].name(), self.writes[write].name());
                    report(format!(
                        "the read returned {returned}, which {write} had superseded"
                    ));
                }
            }
        }
        violations.extend(self.duplicates);
    }

    /// Returns the index of the write that produced `value`, or why `read` cannot have returned it.
    fn find_write(&self, value: &str, read: &OperationRecord) -> Result<usize, String> {
        let Some(&index) = self.index_by_value.get(value) else {
            return Err(format!(
                "the read returned `{value}`, which was never written"
            ));
        };
        let write = &self.writes[index];
        if !write.may_be_done {
            return Err(format!("the read returned `{value}`, which was refused"));
        }
        if write.began > read.ended {
            return Err(format!("the read returned `{value}` before it was written"));
        }
        Ok(index)
    }

    /// Returns the acknowledged writes that `read` neither returned nor could have seen superseded.
    fn missing(&self, returned: &[usize], read: &OperationRecord) -> Vec<usize> {
        let mut known = Writes::default();
        for &index in returned {
            known.extend(&self.known[index]);
        }
        for (index, write) in self.writes.iter().enumerate() {
            if write.deletes && write.may_be_done && write.began <= read.ended {
                known.extend(&self.known[index]);
            }
        }
        let is_required = |index: &usize| self.writes[*index].is_before(read);
        let index_by_value = (0..self.writes.len()).filter(is_required);
        index_by_value
            .filter(|&index| !known.contains(index))
            .collect()
    }

    /// Finds a write that superseded `index` before `read` started. Retried writes are exempt,
    /// since the retry may have been applied later.
    fn replaced_by(&self, index: usize, read: &OperationRecord) -> Option<usize> {
        if self.writes[index].is_repeated {
            return None;
        }
        (0..self.writes.len()).find(|&other| {
            let replaced = other != index && self.known[other].contains(index);
            replaced && self.writes[other].is_before(read)
        })
    }
}

impl<'a> Write<'a> {
    const fn loaded() -> Self {
        Self {
            line: None,
            began: 0,
            acknowledged: Some(0),
            may_be_done: true,
            deletes: false,
            is_repeated: false,
            replaced: &[],
        }
    }

    fn new(
        line: usize,
        operation: &OperationRecord,
        deletes: bool,
        replaced: &'a [String],
    ) -> Self {
        Self {
            line: Some(line),
            began: operation.began,
            acknowledged: (operation.end == OperationStatus::Done).then_some(operation.ended),
            may_be_done: may_have_applied(operation),
            deletes,
            is_repeated: operation.writes > 1,
            replaced,
        }
    }

    /// Returns whether the write was acknowledged before `read` started.
    fn is_before(&self, read: &OperationRecord) -> bool {
        self.acknowledged
            .is_some_and(|at| self.line.is_none() || at < read.began)
    }

    fn name(&self) -> String {
        match self.line {
            Some(line) if self.deletes => format!("the deletion of line {line}"),
            Some(line) => format!("the write of line {line}"),
            None => "the preloaded value".to_owned(),
        }
    }
}

fn check_set(
    operations: &[(usize, &OperationRecord)],
    guarantees: &Guarantees,
    violations: &mut Vec<HistoryViolation>,
) {
    let mut added = BTreeMap::new();
    for (line, operation) in operations {
        let OperationData::Added(element) = &operation.what else {
            continue;
        };
        if added.insert(&**element, (*line, *operation)).is_some() {
            let message = format!("{}: `{element}` is added a second time", operation.key);
            violations.push(HistoryViolation {
                line: *line,
                what: message,
            });
        }
    }
    let mut has_final_read = false;
    for (line, operation, values) in operations.iter().filter_map(completed_read) {
        has_final_read |= guarantees
            .settled
            .is_some_and(|settled| operation.began >= settled);
        let mut report = |message: String| {
            let message = format!("{}: {message}", operation.key);
            violations.push(HistoryViolation {
                line,
                what: message,
            });
        };
        let elements: BTreeSet<&str> = elements(values).collect();
        for element in &elements {
            match added.get(element) {
                None => report(format!(
                    "the set contains `{element}`, which was never added"
                )),
                Some((_, add)) if !may_have_applied(add) => {
                    report(format!("the set contains `{element}`, which was refused"));
                }
                Some((_, add)) if add.began > operation.ended => {
                    report(format!("the set contains `{element}` before it was added"));
                }
                Some(_) => {}
            }
        }
        if !sees_all(guarantees, operation.began) {
            continue;
        }
        for (element, (line, add)) in &added {
            let is_before = add.end == OperationStatus::Done && add.ended < operation.began;
            if is_before && !elements.contains(element) {
                report(format!(
                    "the set lacks `{element}`, acknowledged in line {line}"
                ));
            }
        }
    }
    let acknowledged = added
        .values()
        .find(|(_, add)| add.end == OperationStatus::Done);
    if let Some((line, add)) =
        acknowledged.filter(|_| guarantees.settled.is_some() && !has_final_read)
    {
        let message = format!("{}: the set has no final read", add.key);
        violations.push(HistoryViolation {
            line: *line,
            what: message,
        });
    }
}

/// Returns the comma-separated elements of all of a set's siblings.
fn elements(values: &[String]) -> impl Iterator<Item = &str> {
    let elements = values.iter().flat_map(|value| value.split(','));
    elements.filter(|element| !element.is_empty())
}

impl fmt::Display for HistoryViolation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "line {}: {}", self.line, self.what)
    }
}

#[cfg(test)]
mod tests;
