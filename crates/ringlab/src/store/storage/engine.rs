//! The written cells of a replica, whatever keeps them: what an engine has to do. It knows no
//! engine and no population.
//!
//! An engine orders what is written to it. What a crash leaves is what was written up to some
//! moment, and that is never before the last `sync` that succeeded.

use std::borrow::Cow;
use std::fmt::Debug;
use std::ops::ControlFlow;

use crate::ring::TokenRange;
use crate::ring::hash::Token;
use crate::store::model::pair::Key;
use crate::store::model::version::Siblings;

/// Keys that `remove` holds in memory at a time.
const REMOVED_AT_A_TIME: usize = 1_024;

/// How many writes an engine has taken since it was opened: each has the number that it made.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Ticket(pub u64);

/// How much an engine keeps.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Stats {
    /// Cells. Those written more than once may count more than once until a merge.
    pub cells: u64,
    /// Their bytes as they are stored, without what finds them.
    pub bytes: u64,
}

/// Whether an engine has something to do when nobody asks anything of it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Work {
    /// Nothing.
    Idle,
    /// Something is left.
    More,
}

/// Keys with their cells, in order of the ring. A key without versions is not there.
pub trait Cells {
    /// Why it could not.
    type Error: Debug;

    /// The key's cell, if it was written.
    ///
    /// ```
    /// use ringlab::{store::model::pair::{Key, Value}, store::storage::{Cells, MemoryCells}, store::model::version::Siblings};
    /// let (key, cell) = (Key::new(b"left-pad")?, Siblings::loaded(Value::new(b"1.3.0")?));
    /// let mut cells = MemoryCells::default();
    /// assert_eq!(cells.get(&key)?, None);
    /// cells.put(&key, &cell)?;
    /// assert_eq!(cells.get(&key)?.as_deref(), Some(&cell));
    /// # Ok::<(), Box<dyn std::error::Error>>(())
    /// ```
    ///
    /// # Errors
    ///
    /// When what is stored cannot be read.
    fn get(&self, key: &Key) -> Result<Option<Cow<'_, Siblings>>, Self::Error>;

    /// Sets the key's cell: no version is kept that is not in `siblings`, and without any the key
    /// is gone. It is stored when [`durable`](Self::durable) has come to the ticket.
    ///
    /// ```
    /// use ringlab::store::model::pair::{Key, Value};
    /// use ringlab::{store::storage::{Cells, MemoryCells}, store::model::version::Siblings};
    /// let (key, cell) = (Key::new(b"left-pad")?, Siblings::loaded(Value::new(b"1.3.0")?));
    /// let mut cells = MemoryCells::default();
    /// let first = cells.put(&key, &cell)?;
    /// assert!(first < cells.put(&key, &Siblings::default())?);
    /// assert_eq!(cells.get(&key)?, None);
    /// # Ok::<(), Box<dyn std::error::Error>>(())
    /// ```
    ///
    /// # Errors
    ///
    /// When the engine can take no write.
    fn put(&mut self, key: &Key, siblings: &Siblings) -> Result<Ticket, Self::Error>;

    /// Shows the cells of a range in order of the ring, from token 0 upwards, until told to stop.
    ///
    /// ```
    /// use std::ops::ControlFlow;
    /// use ringlab::{ring::hash::Token, store::model::pair::{Key, Value}, ring::TokenRange};
    /// use ringlab::{store::storage::{Cells, MemoryCells}, store::model::version::Siblings};
    /// let (key, mut cells) = (Key::new(b"left-pad")?, MemoryCells::default());
    /// cells.put(&key, &Siblings::loaded(Value::new(b"1.3.0")?))?;
    /// let (whole, mut first) = (TokenRange::whole(Token(0)), None);
    /// cells.visit(whole, &mut |key, _| { first = Some(key.clone()); ControlFlow::Break(()) })?;
    /// assert_eq!(first, Some(key));
    /// # Ok::<(), Box<dyn std::error::Error>>(())
    /// ```
    ///
    /// # Errors
    ///
    /// When what is stored cannot be read: some cells may have been shown.
    fn visit(
        &self,
        range: TokenRange,
        each: &mut dyn FnMut(&Key, &Siblings) -> ControlFlow<()>,
    ) -> Result<(), Self::Error>;

    /// Makes all that was written survive a crash: one for many writes. Returns
    /// [`durable`](Self::durable).
    ///
    /// ```
    /// use ringlab::{store::storage::disk::MemoryDisk, store::model::pair::{Key, Value}, store::model::version::Siblings};
    /// use ringlab::store::storage::{Cells, Lsm, LsmSettings};
    /// let cell = Siblings::loaded(Value::new(b"42")?);
    /// let mut cells = Lsm::open(MemoryDisk::default(), LsmSettings::SMALL)?;
    /// cells.put(&Key::new(b"left-pad")?, &cell)?;
    /// let last = cells.put(&Key::new(b"is-odd")?, &cell)?;
    /// assert_eq!(cells.sync()?, last);
    /// # Ok::<(), Box<dyn std::error::Error>>(())
    /// ```
    ///
    /// # Errors
    ///
    /// When the engine cannot store it. After an error of the disk none of the writes may be
    /// acknowledged.
    fn sync(&mut self) -> Result<Ticket, Self::Error>;

    /// The last write that survives a crash, and so do all before it.
    ///
    /// ```
    /// use ringlab::{store::storage::disk::MemoryDisk, store::model::pair::{Key, Value}, store::model::version::Siblings};
    /// use ringlab::store::storage::{Cells, Lsm, LsmSettings};
    /// let mut cells = Lsm::open(MemoryDisk::default(), LsmSettings::SMALL)?;
    /// let written = cells.put(&Key::new(b"left-pad")?, &Siblings::loaded(Value::new(b"42")?))?;
    /// assert!(cells.durable() < written);
    /// cells.sync()?;
    /// assert_eq!(cells.durable(), written);
    /// # Ok::<(), Box<dyn std::error::Error>>(())
    /// ```
    fn durable(&self) -> Ticket;

    /// How much is kept.
    ///
    /// ```
    /// use ringlab::{store::model::pair::{Key, Value}, store::model::version::Siblings};
    /// use ringlab::store::storage::{Cells, MemoryCells, Stats};
    /// let mut cells = MemoryCells::default();
    /// cells.put(&Key::new(b"left-pad")?, &Siblings::loaded(Value::new(b"1.3.0")?))?;
    /// assert_eq!(cells.stats(), Stats { cells: 1, bytes: 8 + 5 });
    /// # Ok::<(), Box<dyn std::error::Error>>(())
    /// ```
    fn stats(&self) -> Stats;

    /// Merges, and whatever else is put off, for about so many bytes.
    ///
    /// ```
    /// use ringlab::{store::storage::disk::MemoryDisk, store::model::pair::{Key, Value}, store::model::version::Siblings};
    /// use ringlab::store::storage::{Cells, Lsm, LsmSettings, Work};
    /// let settings = LsmSettings { memtable_bytes: 1 << 10, ..LsmSettings::SMALL };
    /// let mut cells = Lsm::open(MemoryDisk::default(), settings)?;
    /// cells.put(&Key::new(b"left-pad")?, &Siblings::loaded(Value::new(&[7; 1 << 10])?))?;
    /// while cells.work(64 << 10)? == Work::More {}
    /// assert_eq!(cells.tables(), 1, "it was too much for the memory");
    /// # Ok::<(), Box<dyn std::error::Error>>(())
    /// ```
    ///
    /// # Errors
    ///
    /// When the engine can neither read nor write what it has to.
    fn work(&mut self, budget: u64) -> Result<Work, Self::Error>;

    /// Joins what is known of a key with `siblings`.
    ///
    /// ```
    /// use ringlab::{store::model::pair::{Key, Value}, store::storage::{Cells, MemoryCells}};
    /// use ringlab::store::model::version::{Dot, Siblings, VersionVector};
    /// let (key, cell) = (Key::new(b"left-pad")?, Siblings::loaded(Value::new(b"1.3.0")?));
    /// let (mut cells, mut other) = (MemoryCells::default(), Siblings::default());
    /// other.write(Dot { counter: 2, ..Dot::LOADED }, VersionVector::default(), None);
    /// cells.put(&key, &cell)?;
    /// cells.join(&key, &other)?;
    /// assert_eq!(cells.get(&key)?.map(|cell| cell.versions().len()), Some(2));
    /// # Ok::<(), Box<dyn std::error::Error>>(())
    /// ```
    ///
    /// # Errors
    ///
    /// As [`get`](Self::get) and [`put`](Self::put).
    fn join(&mut self, key: &Key, siblings: &Siblings) -> Result<Ticket, Self::Error> {
        let joined = match self.get(key)? {
            Some(cell) => {
                let mut cell = cell.into_owned();
                cell.join(siblings);
                Cow::Owned(cell)
            }
            None => Cow::Borrowed(siblings),
        };
        self.put(key, &joined)
    }

    /// Removes a key if its cell still is exactly `siblings`; whether it was. So tombstones go:
    /// whoever proves that every replica has one lets each forget it.
    ///
    /// ```
    /// use ringlab::{store::model::pair::Key, store::storage::{Cells, MemoryCells}};
    /// use ringlab::store::model::version::{Dot, Siblings, VersionVector};
    /// let (key, mut deleted) = (Key::new(b"left-pad")?, Siblings::default());
    /// deleted.write(Dot::LOADED, VersionVector::default(), None);
    /// let mut cells = MemoryCells::default();
    /// cells.put(&key, &deleted)?;
    /// assert!(cells.forget(&key, &deleted)? && cells.get(&key)?.is_none());
    /// # Ok::<(), Box<dyn std::error::Error>>(())
    /// ```
    ///
    /// # Errors
    ///
    /// As [`get`](Self::get) and [`put`](Self::put).
    fn forget(&mut self, key: &Key, siblings: &Siblings) -> Result<bool, Self::Error> {
        let same = self.get(key)?.is_some_and(|cell| *cell == *siblings);
        if same {
            self.put(key, &Siblings::default())?;
        }
        Ok(same)
    }

    /// Removes every key of a range, one after the other: a crash may leave some. O(cells in it).
    ///
    /// ```
    /// use ringlab::{ring::hash::token, store::model::pair::{Key, Value}, ring::TokenRange};
    /// use ringlab::{store::storage::{Cells, MemoryCells}, store::model::version::Siblings};
    /// let mut cells = MemoryCells::default();
    /// for key in ["left-pad", "ms"] {
    ///     cells.put(&Key::new(key.as_bytes())?, &Siblings::loaded(Value::new(b"42")?))?;
    /// }
    /// cells.remove(TokenRange { after: token(b"ms"), to: token(b"left-pad") })?;
    /// assert!(cells.iter().map(|(key, _)| key.bytes()).eq([b"ms"]));
    /// # Ok::<(), Box<dyn std::error::Error>>(())
    /// ```
    ///
    /// # Errors
    ///
    /// As [`visit`](Self::visit) and [`put`](Self::put): some keys may be gone.
    fn remove(&mut self, range: TokenRange) -> Result<Ticket, Self::Error> {
        let mut ticket = self.durable();
        for (mut first, last) in spans(range) {
            loop {
                let mut keys = Vec::new();
                let after = Token(first.0.wrapping_sub(1));
                self.visit(TokenRange { after, to: last }, &mut |key, _| {
                    keys.push(key.clone());
                    if keys.len() < REMOVED_AT_A_TIME {
                        ControlFlow::Continue(())
                    } else {
                        ControlFlow::Break(())
                    }
                })?;
                for key in &keys {
                    ticket = self.put(key, &Siblings::default())?;
                }
                match keys.last() {
                    // More keys may have the token of the last.
                    Some(key) if keys.len() == REMOVED_AT_A_TIME => first = key.token(),
                    _ => break,
                }
            }
        }
        Ok(ticket)
    }
}

/// The ranges of a sorted map that a range of the ring is, from token 0 upwards.
pub(super) fn spans(range: TokenRange) -> impl Iterator<Item = (Token, Token)> {
    super::RangeSet::from(range)
        .ranges()
        .map(|range| (Token(range.after.0.wrapping_add(1)), range.to))
        .collect::<Vec<_>>()
        .into_iter()
}
