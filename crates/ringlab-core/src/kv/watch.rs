//! The stream of a watch, and the loop that follows one key.

use std::fmt;
use std::future::poll_fn;
use std::pin::Pin;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use futures_util::stream::{Stream, StreamExt, unfold};

use super::session::writes::Follower;
use super::tasks::{BoxStream, either};
use super::update::BACKOFF_MAX;
use super::{Bytes, Code, Error, MaybeSend, Result, Store, Versions};
use crate::limits;
use crate::time::durations::doubled;

/// The longest pause after the first failed read. It doubles with each further one.
const BACKOFF_FIRST: Duration = Duration::from_millis(100);
const RETRY_AFTER_MAX: Duration = Duration::from_secs(30);

/// The states of a key or a list: the current one, and then the latest after each change, deletion or
/// expiry. States in between may be skipped.
///
/// It keeps trying while the store is unreachable. After any other failure of the store, it gives that
/// error and ends. Dropping it ends the watch.
#[must_use = "a watch does nothing unless it is polled"]
pub struct Watch<T> {
    events: BoxStream<'static, Event<T>>,
    gives_outages: bool,
}

enum Event<T> {
    Changed(Result<T>),
    /// A failure that the watch outlasts.
    Outage(Error),
    /// The state that was last given, read again after an outage.
    Recovered(Result<T>),
}

/// What a watch reads.
pub(super) trait Source: MaybeSend + 'static {
    type State: MaybeSend + 'static;

    /// Returns the next state, and whether it differs from the previous one. With `is_urgent`, it does
    /// not wait for a change.
    fn read(
        &mut self,
        is_urgent: bool,
    ) -> impl Future<Output = Result<(Self::State, bool)>> + MaybeSend;

    /// Waits for at least `pause`, and for up to `jitter` more.
    fn pause(&self, pause: Duration, jitter: Duration) -> impl Future<Output = ()> + MaybeSend;
}

/// Repeats the reads of a source through outages.
struct Reader<S> {
    source: S,
    /// How many reads in a row have failed.
    failures: u32,
    /// The pause that the store asked for after the last of them.
    retry_after: Duration,
}

/// Follows one key by long polling.
pub(super) struct KeySource<S> {
    store: S,
    key: Bytes,
    follower: Follower,
    /// The state that was last given.
    given: Option<String>,
}

impl<T: 'static> Watch<T> {
    /// Wraps the states of a store that has its own way to watch. The stream should go on after a
    /// transient error, and end after any other.
    pub fn new(states: impl Stream<Item = Result<T>> + MaybeSend + 'static) -> Self {
        Self::from_events(states.map(|state| match state {
            Err(error) if is_outage(&error) => Event::Outage(error),
            state => Event::Changed(state),
        }))
    }

    pub(super) fn of(source: impl Source<State = T>) -> Self {
        let reader = Reader {
            source,
            failures: 0,
            retry_after: Duration::ZERO,
        };
        Self::from_events(unfold(Some(reader), |reader| async move {
            let mut reader = reader?;
            let event = reader.next().await;
            let goes_on = !matches!(event, Event::Changed(Err(_)));
            Some((event, goes_on.then_some(reader)))
        }))
    }

    fn from_events(events: impl Stream<Item = Event<T>> + MaybeSend + 'static) -> Self {
        Self {
            events: Box::pin(events.fuse()),
            gives_outages: false,
        }
    }

    /// Also gives the errors that the watch outlasts, so that a page can show them. Once the store is back,
    /// the watch gives the current state, even if that has not changed.
    pub const fn with_errors(mut self) -> Self {
        self.gives_outages = true;
        self
    }

    /// Returns the next state. Dropping the future misses nothing, so it can be used with a timeout.
    pub async fn next(&mut self) -> Option<Result<T>> {
        poll_fn(|context| self.poll_next_unpin(context)).await
    }

    /// Converts each state. A failure of `convert` does not end the watch.
    #[cfg(feature = "serde")]
    pub(super) fn and_then<U: 'static>(
        self,
        convert: impl Fn(T) -> Result<U> + MaybeSend + 'static,
    ) -> Watch<U> {
        Watch::from_events(self.events.map(move |event| match event {
            Event::Changed(state) => Event::Changed(state.and_then(&convert)),
            Event::Outage(error) => Event::Outage(error),
            Event::Recovered(state) => Event::Recovered(state.and_then(&convert)),
        }))
    }
}

impl<T> Stream for Watch<T> {
    type Item = Result<T>;

    fn poll_next(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Option<Result<T>>> {
        loop {
            return Poll::Ready(match ready!(self.events.as_mut().poll_next(context)) {
                None => None,
                Some(Event::Outage(_) | Event::Recovered(_)) if !self.gives_outages => continue,
                Some(Event::Outage(error)) => Some(Err(error)),
                Some(Event::Changed(state) | Event::Recovered(state)) => Some(state),
            });
        }
    }
}

impl<T> fmt::Debug for Watch<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Watch").finish_non_exhaustive()
    }
}

impl<S: Source> Reader<S> {
    async fn next(&mut self) -> Event<S::State> {
        let has_failed = self.failures > 0;
        if has_failed {
            let half = doubled(BACKOFF_FIRST, self.failures - 1).min(BACKOFF_MAX) / 2;
            self.source.pause(self.retry_after + half, half).await;
        }
        loop {
            let event = match self.source.read(has_failed).await {
                Ok((state, true)) => Event::Changed(Ok(state)),
                Ok((state, false)) if has_failed => Event::Recovered(Ok(state)),
                Ok(_) => continue,
                Err(error) if is_outage(&error) => {
                    self.failures += 1;
                    self.retry_after = error.retry_after().unwrap_or_default().min(RETRY_AFTER_MAX);
                    return Event::Outage(error);
                }
                Err(error) => Event::Changed(Err(error)),
            };
            self.failures = 0;
            return event;
        }
    }
}

impl<S: Store> KeySource<S> {
    pub(super) fn new(store: &S, key: Bytes) -> Self {
        Self {
            follower: store.session().follow_key(key.clone()),
            store: store.clone(),
            key,
            given: None,
        }
    }
}

impl<S: Store> Source for KeySource<S> {
    type State = Versions;

    async fn read(&mut self, is_urgent: bool) -> Result<(Versions, bool)> {
        limits::check_key(&self.key)?;
        loop {
            self.follower.idle().await;
            self.follower.begin_read();
            let after = self.given.as_deref().filter(|_| !is_urgent);
            if let Some(found) = self.store.changed(&self.key, after).await?
                && self.follower.missed().is_empty()
            {
                let before = self.given.replace(found.state().to_owned());
                return Ok((found, before != self.given));
            }
        }
    }

    async fn pause(&self, pause: Duration, jitter: Duration) {
        pause_until_write(&self.store, &self.follower, pause, jitter).await;
    }
}

/// Pauses after a failed read, unless a write gives a reason to try sooner.
pub(super) async fn pause_until_write(
    store: &impl Store,
    follower: &Follower,
    pause: Duration,
    jitter: Duration,
) {
    let sleeping = async {
        store.sleep(pause).await;
        store.back_off(jitter).await;
    };
    either(follower.outdated(), sleeping).await;
}

/// A watch also outlasts two failures of a saved store, although a call is not repeated for them.
fn is_outage(error: &Error) -> bool {
    error.is_transient() || matches!(error.code(), Code::Locked | Code::StorageFailed)
}
