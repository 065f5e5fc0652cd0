//! A growable bit set of write indices.

/// A set of one key's writes, identified by their index in the key's history.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Writes(Vec<u64>);

impl Writes {
    /// Adds a write to the set.
    pub fn insert(&mut self, index: usize) {
        let word = index / 64;
        if self.0.len() <= word {
            self.0.resize(word + 1, 0);
        }
        self.0[word] |= 1 << (index % 64);
    }

    /// Adds every write in `others`.
    pub fn extend(&mut self, others: &Self) {
        if self.0.len() < others.0.len() {
            self.0.resize(others.0.len(), 0);
        }
        for (word, other) in self.0.iter_mut().zip(&others.0) {
            *word |= other;
        }
    }

    /// Returns whether the set contains `index`.
    #[must_use]
    pub fn contains(&self, index: usize) -> bool {
        let word = self.0.get(index / 64);
        word.is_some_and(|word| word & (1 << (index % 64)) != 0)
    }

    /// Iterates over the writes that are not in `others`.
    pub fn without<'a>(&'a self, others: &'a Self) -> impl Iterator<Item = usize> + 'a {
        let words = self.0.iter().enumerate();
        words.flat_map(move |(word_index, word)| {
            let mut remaining = word & !others.0.get(word_index).copied().unwrap_or(0);
            std::iter::from_fn(move || {
                let bit = remaining.trailing_zeros() as usize;
                remaining &= remaining.checked_sub(1)?;
                Some(word_index * 64 + bit)
            })
        })
    }

    /// Iterates over the writes in ascending order.
    pub fn iter(&self) -> impl Iterator<Item = usize> {
        self.without(&Self(Vec::new()))
            .collect::<Vec<_>>()
            .into_iter()
    }
}

impl FromIterator<usize> for Writes {
    fn from_iter<I: IntoIterator<Item = usize>>(indices: I) -> Self {
        let mut writes = Self::default();
        indices.into_iter().for_each(|index| writes.insert(index));
        writes
    }
}
