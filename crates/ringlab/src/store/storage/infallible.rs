//! A replica's data with its cells in memory: nothing can fail, so nothing says that it might.

use std::sync::Arc;

use crate::keyspace::{Keyspace, Load};
use crate::ring::TokenRange;
use crate::ring::hash::Token;
use crate::store::model::pair::Key;
use crate::store::model::version::Siblings;

use super::{RangeSet, Storage, Tombstones};

impl Storage {
    /// The rows of `keyspace` that lie in `held`, and nothing written.
    /// O(ranges x log keys).
    ///
    /// ```
    /// use ringlab::{ring::hash::Token, keyspace::KeyspaceBuilder, store::model::pair::Key};
    /// use ringlab::{ring::TokenRange, store::storage::Storage};
    /// let mut builder = KeyspaceBuilder::new(10);
    /// builder.push(b"left-pad", 40, None)?;
    /// let everything = TokenRange::whole(Token(0)).into();
    /// let storage = Storage::loaded(builder.finish().into(), everything);
    /// let cell = storage.get(&Key::new(b"left-pad")?);
    /// assert!(cell.values().map(|value| value.bytes()).eq([b"40"]));
    /// # Ok::<(), ringlab::keyspace::KeyError>(())
    /// ```
    #[must_use]
    pub fn loaded(keyspace: Arc<Keyspace>, held: RangeSet) -> Self {
        let mut storage = Self::default();
        storage.hold(&keyspace, &held);
        storage
    }

    /// The key's cell; empty when it is not there. O(log keys).
    ///
    /// ```
    /// use ringlab::{store::model::pair::{Key, Value}, store::storage::Storage, store::model::version::Siblings};
    /// let (key, cell) = (Key::new(b"left-pad")?, Siblings::loaded(Value::new(b"1.3.0")?));
    /// let mut storage = Storage::default();
    /// assert!(storage.get(&key).is_empty());
    /// storage.join(&key, &cell);
    /// assert_eq!(storage.get(&key), cell);
    /// # Ok::<(), Box<dyn std::error::Error>>(())
    /// ```
    #[must_use]
    pub fn get(&self, key: &Key) -> Siblings {
        let Ok(cell) = self.try_get(key);
        cell
    }

    /// Joins what is known of a key with `siblings`. O(log keys).
    ///
    /// ```
    /// use ringlab::{store::model::pair::Key, store::storage::Storage, store::model::version::{Dot, Siblings, VersionVector}};
    /// let (key, mut storage) = (Key::new(b"left-pad")?, Storage::default());
    /// for counter in [1, 2] {
    ///     let mut cell = Siblings::default();
    ///     cell.write(Dot { counter, ..Dot::LOADED }, VersionVector::default(), None);
    ///     storage.join(&key, &cell);
    /// }
    /// assert_eq!(storage.get(&key).versions().len(), 2);
    /// # Ok::<(), ringlab::keyspace::KeyError>(())
    /// ```
    pub fn join(&mut self, key: &Key, siblings: &Siblings) {
        let Ok(_) = self.try_join(key, siblings);
    }

    /// Looks through about so many cells from a token on. O(cells looked at + log cells).
    ///
    /// ```
    /// use ringlab::ring::hash::Token;
    /// use ringlab::{store::model::pair::Key, store::storage::Storage, store::model::version::{Dot, Siblings, VersionVector}};
    /// let (key, mut deleted) = (Key::new(b"left-pad")?, Siblings::default());
    /// deleted.write(Dot::LOADED, VersionVector::default(), None);
    /// let mut storage = Storage::default();
    /// storage.join(&key, &deleted);
    /// assert_eq!(storage.tombstones(Token(0), 100).cells, [(key, deleted)]);
    /// # Ok::<(), ringlab::keyspace::KeyError>(())
    /// ```
    #[must_use]
    pub fn tombstones(&self, from: Token, cells: usize) -> Tombstones {
        let Ok(found) = self.try_tombstones(from, cells);
        found
    }

    /// Removes a key if its cell still is exactly `siblings`; whether it was.
    ///
    /// ```
    /// use ringlab::{store::model::pair::Key, store::storage::Storage, store::model::version::{Dot, Siblings, VersionVector}};
    /// let (key, mut deleted) = (Key::new(b"left-pad")?, Siblings::default());
    /// deleted.write(Dot::LOADED, VersionVector::default(), None);
    /// let mut storage = Storage::default();
    /// storage.join(&key, &deleted);
    /// assert!(storage.forget(&key, &deleted));
    /// assert!(!storage.forget(&key, &deleted), "it is gone");
    /// # Ok::<(), ringlab::keyspace::KeyError>(())
    /// ```
    pub fn forget(&mut self, key: &Key, siblings: &Siblings) -> bool {
        let Ok(forgotten) = self.try_forget(key, siblings);
        forgotten
    }

    /// Holds the rows of `keyspace` in `ranges`, too. All nodes share one population.
    /// O(ranges + cells in them).
    ///
    /// ```
    /// use ringlab::{ring::hash::Token, keyspace::KeyspaceBuilder, ring::TokenRange, store::storage::Storage};
    /// let mut builder = KeyspaceBuilder::new(10);
    /// builder.push(b"left-pad", 40, None)?;
    /// let (keyspace, everything) = (builder.finish().into(), TokenRange::whole(Token(0)).into());
    /// let mut storage = Storage::default();
    /// storage.hold(&keyspace, &everything);
    /// assert_eq!(storage.load(), keyspace.total());
    /// # Ok::<(), ringlab::keyspace::KeyError>(())
    /// ```
    pub fn hold(&mut self, keyspace: &Arc<Keyspace>, ranges: &RangeSet) {
        let Ok(()) = self.try_hold(keyspace, ranges);
    }

    /// Deletes everything in `ranges`; how much it was. O(ranges x log keys + cells in them).
    ///
    /// ```
    /// use ringlab::{ring::hash::token, keyspace::KeyspaceBuilder, ring::TokenRange, store::storage::Storage};
    /// let mut builder = KeyspaceBuilder::new(10);
    /// builder.push(b"left-pad", 40, None)?;
    /// builder.push(b"ms", 8, None)?;
    /// let (after, to) = (token(b"ms"), token(b"left-pad"));
    /// let mut storage = Storage::loaded(builder.finish().into(), TokenRange::whole(to).into());
    /// assert_eq!(storage.release(&TokenRange { after, to }.into()).requests, 40);
    /// assert_eq!(storage.load().requests, 8);
    /// # Ok::<(), ringlab::keyspace::KeyError>(())
    /// ```
    pub fn release(&mut self, ranges: &RangeSet) -> Load {
        let Ok(load) = self.try_release(ranges);
        load
    }

    /// How much of its load lies in `range`. O(log + cells in it).
    ///
    /// ```
    /// use ringlab::store::model::pair::{Key, Value};
    /// use ringlab::{ring::hash::Token, ring::TokenRange, store::storage::Storage, store::model::version::Siblings};
    /// let (key, mut storage) = (Key::new(b"left-pad")?, Storage::default());
    /// storage.join(&key, &Siblings::loaded(Value::new(b"1.3.0")?));
    /// let behind_it = TokenRange { after: key.token(), to: Token(u64::MAX) };
    /// assert_eq!(storage.load_in(behind_it).keys, 0);
    /// assert_eq!(storage.load_in(TokenRange::whole(Token(0))).bytes, 8 + 5);
    /// # Ok::<(), Box<dyn std::error::Error>>(())
    /// ```
    #[must_use]
    pub fn load_in(&self, range: TokenRange) -> Load {
        let Ok(load) = self.try_load_in(range);
        load
    }

    /// A beginning of `range`, which must not go over token 0, with at most so many loaded keys, so many
    /// written ones, and so many bytes. `None` when keys of one token, which stay together, are too much.
    ///
    /// ```
    /// use ringlab::{ring::hash::Token, keyspace::KeyspaceBuilder, ring::TokenRange, store::storage::Storage};
    /// let mut builder = KeyspaceBuilder::new(10);
    /// builder.push(b"left-pad", 40, None)?;
    /// builder.push(b"ms", 8, None)?;
    /// let whole = TokenRange::whole(Token(u64::MAX));
    /// let storage = Storage::loaded(builder.finish().into(), whole.into());
    /// let beginning = storage.beginning(whole, 1, 1 << 20);
    /// assert_eq!(beginning.map(|range| storage.load_in(range).requests), Some(8));
    /// # Ok::<(), ringlab::keyspace::KeyError>(())
    /// ```
    #[must_use]
    pub fn beginning(&self, range: TokenRange, keys: u64, bytes: u64) -> Option<TokenRange> {
        let Ok(beginning) = self.try_beginning(range, keys, bytes);
        beginning
    }

    /// Every written cell, in order of the ring.
    ///
    /// ```
    /// use ringlab::{store::model::pair::{Key, Value}, store::storage::Storage, store::model::version::Siblings};
    /// let (cell, mut storage) = (Siblings::loaded(Value::new(b"42")?), Storage::default());
    /// for key in ["left-pad", "ms"] {
    ///     storage.join(&Key::new(key.as_bytes())?, &cell);
    /// }
    /// assert!(storage.cells().map(|(key, _)| key.bytes()).eq([&b"ms"[..], b"left-pad"]));
    /// # Ok::<(), Box<dyn std::error::Error>>(())
    /// ```
    pub fn cells(&self) -> impl Iterator<Item = (&Key, &Siblings)> {
        self.cells.iter()
    }

    /// The cells that were written in a range, in order of the ring.
    ///
    /// ```
    /// use ringlab::store::model::pair::{Key, Value};
    /// use ringlab::{ring::hash::token, ring::TokenRange, store::storage::Storage, store::model::version::Siblings};
    /// let (key, cell) = (Key::new(b"left-pad")?, Siblings::loaded(Value::new(b"1.3.0")?));
    /// let mut storage = Storage::default();
    /// storage.join(&key, &cell);
    /// let range = TokenRange { after: token(b"ms"), to: key.token() };
    /// assert!(storage.cells_in(range).eq([(&key, &cell)]));
    /// # Ok::<(), Box<dyn std::error::Error>>(())
    /// ```
    pub fn cells_in(&self, range: TokenRange) -> impl Iterator<Item = (&Key, &Siblings)> {
        self.cells.iter_in(range)
    }
}
