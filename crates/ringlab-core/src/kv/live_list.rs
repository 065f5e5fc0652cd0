//! Reads all entries of a range, and follows them by reading them again.

use std::time::Duration;

use super::session::writes::{Effect, Follower, Write};
use super::tasks::either;
use super::watch::{Source, pause_until_write};
use super::{Entry, ListOptions, Result, Store, Versions};
use crate::limits::DEFAULT_TYPE;

/// The most keys that one request asks for.
const PAGE_KEYS: u32 = 1000;
const POLL_INTERVAL: Duration = Duration::from_secs(1);
/// How long a read waits for a gap between the client's own writes.
const GAP_WAIT: Duration = Duration::from_millis(100);
/// The entity tag of a value that is still being written.
const PENDING: &str = "\"pending\"";

pub(super) struct ListSource<S> {
    store: S,
    range: ListOptions,
    follower: Follower,
    /// The list that was last given.
    given: Option<Vec<Entry>>,
}

/// Reads page after page, up to the limit of `range`.
pub(super) async fn read_all(store: &impl Store, mut range: ListOptions) -> Result<Vec<Entry>> {
    let limit = range.limit.unwrap_or(u32::MAX);
    let mut entries = Vec::new();
    loop {
        range.limit = Some(PAGE_KEYS.min(limit - entries.len() as u32));
        let page = store.list_page(range.clone()).await?;
        entries.extend(page.entries);
        range.cursor = page.cursor;
        if range.cursor.is_none() || entries.len() >= limit as usize {
            return Ok(entries);
        }
    }
}

impl<S: Store> ListSource<S> {
    pub(super) fn new(store: &S, range: ListOptions) -> Self {
        Self {
            follower: store.session().follow_range(range.clone()),
            store: store.clone(),
            range,
            given: None,
        }
    }

    /// Returns the list, and the client's writes that it may lack.
    async fn read_in_gap(&self) -> Result<(Vec<Entry>, Vec<Write>)> {
        either(self.follower.idle(), self.store.sleep(GAP_WAIT)).await;
        self.follower.begin_read();
        let entries = read_all(&self.store, self.range.clone()).await?;
        Ok((entries, self.follower.missed()))
    }

    /// Makes the list show what the client is writing.
    fn apply(&self, entries: &mut Vec<Entry>, Write { key, effect, .. }: Write) {
        let place = entries.binary_search_by(|entry| match self.range.is_reverse {
            true => key.cmp(&entry.key),
            false => entry.key.cmp(&key),
        });
        match (effect, place) {
            (Effect::Delete, Ok(index)) => drop(entries.remove(index)),
            (Effect::Put(mut value), place) => {
                let read = place
                    .ok()
                    .and_then(|at| entries[at].versions.values.first());
                if value.content_type.is_empty() {
                    value.content_type = read.map_or(DEFAULT_TYPE, |it| &it.content_type).into();
                }
                let versions = Versions::new(vec![value], String::new(), Some(PENDING.into()));
                let entry = Entry::new(key, versions);
                match place {
                    Ok(index) => entries[index] = entry,
                    Err(index) => entries.insert(index, entry),
                }
            }
            _ => {}
        }
    }
}

impl<S: Store> Source for ListSource<S> {
    type State = Vec<Entry>;

    async fn read(&mut self, is_urgent: bool) -> Result<(Vec<Entry>, bool)> {
        if self.given.is_some() && !is_urgent {
            either(self.follower.outdated(), self.store.sleep(POLL_INTERVAL)).await;
        }
        let (mut entries, mut missed) = self.read_in_gap().await?;
        if !missed.is_empty() {
            (entries, missed) = self.read_in_gap().await?;
        }
        // The writes leave no gap, and must not hold back the other keys.
        for write in missed {
            self.apply(&mut entries, write);
        }
        entries.truncate(self.range.limit.unwrap_or(u32::MAX) as usize);
        let is_new = !(self.given.as_ref()).is_some_and(|given| are_equal(given, &entries));
        if is_new {
            self.given = Some(entries.clone());
        }
        Ok((entries, is_new))
    }

    async fn pause(&self, pause: Duration, jitter: Duration) {
        pause_until_write(&self.store, &self.follower, pause, jitter).await;
    }
}

/// Ignores contexts, which can change without a write.
fn are_equal(one: &[Entry], other: &[Entry]) -> bool {
    let is_same = |(one, other): (&Entry, &Entry)| {
        let (old, new) = (&one.versions, &other.versions);
        one.key == other.key && old.etag == new.etag && old.values == new.values
    };
    one.len() == other.len() && one.iter().zip(other).all(is_same)
}
