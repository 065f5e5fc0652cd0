//! Finds the columns of a composite key, and joins their values into one.

use ringlab_plan::placement::topology::KeyKind;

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
                let columns = list.split(',').filter_map(find);
                columns.collect::<Result<_, _>>().map(Some)
            }
            Some(_) => Ok(None),
            None => Ok(Some(self.key_candidates()).filter(|all| all.len() == key_type.width())),
        }
    }
}

/// Joins values with colons, and escapes the colons within them.
pub(crate) fn join<'a>(values: impl Iterator<Item = &'a [u8]>) -> Vec<u8> {
    let escape = |value: &[u8]| Vec::from_iter(value.split(|&byte| byte == b':')).join(&b"\\:"[..]);
    values.map(escape).collect::<Vec<_>>().join(&b':')
}
