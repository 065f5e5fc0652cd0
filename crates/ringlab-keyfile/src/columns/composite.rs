//! Finds the columns of a composite key, and joins their values into one.

use ringlab_plan::placement::topology::{KeyKind, KeyType};

use super::Columns;
use crate::{Options, ReadError, Role, Syntax};

impl Columns<'_> {
    /// Returns the key's columns in order, if the topology's key has several and so has the file's.
    pub(super) fn composite(
        &self,
        syntax: Syntax,
        options: &Options,
    ) -> Result<Option<Vec<usize>>, ReadError> {
        let KeyKind::Composite(key_type) = options.kind() else {
            return Ok(None);
        };
        match &options.key_column {
            _ if matches!(syntax, Syntax::Json | Syntax::JsonLines) => Ok(None),
            Some(list) if list.contains(',') => {
                let find = |choice: &str| self.find(Role::Key, choice.trim()).transpose();
                list.split(',')
                    .filter_map(find)
                    .collect::<Result<_, _>>()
                    .map(Some)
            }
            Some(_) => Ok(None),
            None => Ok(self.leading(key_type)),
        }
    }

    /// cqlsh prints a partition key's columns first. They are taken, unless a column has whole keys.
    fn leading(&self, key_type: &KeyType) -> Option<Vec<usize>> {
        let fits = |columns: &[usize]| {
            let is_valid = |row: &&Vec<String>| {
                let values = columns.iter().filter_map(|&column| row.get(column));
                key_type.accepts(&join(values.map(|value| value.trim().as_bytes())))
            };
            2 * self.rows.iter().filter(is_valid).count() > self.rows.len()
        };
        let has_whole_keys = |column: usize| {
            let is_candidate = column == 0 || Role::Key.rank(&self.names[column]) == Some(0);
            is_candidate
                && self
                    .values(column)
                    .all(|value| key_type.accepts(value.as_bytes()))
        };
        let columns: Vec<_> = (0..key_type.width()).collect();
        let is_possible = columns.len() <= self.names.len() && fits(&columns);
        (is_possible && !self.free().any(has_whole_keys)).then_some(columns)
    }
}

/// Joins values with colons, and escapes the colons within them.
pub(crate) fn join<'a>(values: impl Iterator<Item = &'a [u8]>) -> Vec<u8> {
    let escape = |value: &[u8]| Vec::from_iter(value.split(|&byte| byte == b':')).join(&b"\\:"[..]);
    values.map(escape).collect::<Vec<_>>().join(&b':')
}
