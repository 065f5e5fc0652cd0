//! The order of a batch's operations, and the limits on its size.

use std::collections::BTreeMap;

use super::{ApiError, ApiResult, Code, Object, Operation};

/// Maximum number of operations in a batch.
pub const OPERATIONS_MAX: usize = 1000;
/// Maximum size of a batch as JSON, and of the values in its response.
pub const BYTES_MAX: usize = 16 << 20;

/// Returns the indexes of each distinct key, in the order in which the keys first appear. The
/// operations of one group must run one after another, and the groups may overlap.
pub fn group_by_key<'a>(keys: impl IntoIterator<Item = &'a [u8]>) -> Vec<Vec<usize>> {
    let mut groups: Vec<Vec<usize>> = Vec::new();
    let mut positions = BTreeMap::new();
    for (index, key) in keys.into_iter().enumerate() {
        let position = *positions.entry(key).or_insert(groups.len());
        match groups.get_mut(position) {
            Some(group) => group.push(index),
            None => groups.push(vec![index]),
        }
    }
    groups
}

/// The size of the values in a response so far.
///
/// A read whose values do not fit is *deferred*: it fails, and the client sends it again. The later
/// operations on its key are deferred with it, because a write would replace the unread values.
#[derive(Clone, Debug, Default)]
pub struct ResponseSize {
    bytes: usize,
    /// Set once a value did not fit, so that the remaining reads cost nothing.
    is_full: bool,
    /// The keys of the deferred reads, each with the code of its error.
    deferred: BTreeMap<Vec<u8>, Code>,
}

impl ResponseSize {
    /// Checks that `operation` may start.
    ///
    /// # Errors
    ///
    /// Fails if it is deferred.
    pub fn admit(&mut self, operation: &Operation) -> ApiResult<()> {
        if let Some(code) = self.deferred.get(operation.key()) {
            return Err(code.error(
                "an earlier get of this key did not fit in the response, so this operation did not \
                 run; send both in another batch",
            ));
        }
        match operation {
            Operation::Read(key, _) if self.is_full => Err(self.defer(key, response_is_full())),
            _ => Ok(()),
        }
    }

    /// Adds the values of `key`, once `reserve` has accepted the new total. The first key's may have
    /// any size, so that a client that repeats the deferred reads always makes progress.
    ///
    /// # Errors
    ///
    /// Fails, and defers the read, if the values do not fit or `reserve` fails.
    pub fn add(
        &mut self,
        key: &[u8],
        objects: &[Object],
        reserve: impl FnOnce(usize) -> ApiResult<()>,
    ) -> ApiResult<()> {
        // A write has been stored by now, so it must not fail.
        if objects.is_empty() {
            return Ok(());
        }
        let bytes = self.bytes + Object::json_bytes(objects);
        if bytes > BYTES_MAX && self.bytes > 0 {
            self.is_full = true;
            return Err(self.defer(key, response_is_full()));
        }
        reserve(bytes).map_err(|error| self.defer(key, error))?;
        self.bytes = bytes;
        Ok(())
    }

    fn defer(&mut self, key: &[u8], error: ApiError) -> ApiError {
        self.deferred.insert(key.to_vec(), error.code);
        error
    }
}

fn response_is_full() -> ApiError {
    Code::TooLarge.error(format!(
        "the values of this batch exceed the {BYTES_MAX} bytes of one response; get this key in \
         another batch"
    ))
}
