//! Shows that the public API is enough to implement a store.

use std::time::{Duration, SystemTime};

use ringlab_core::kv::{
    Count, Entry, Error, IncrementOptions, ListOptions, Operation, Outcome, Page, ReadOptions,
    Result, Session, Store, TouchOptions, Value, Versions, WriteOptions, Written,
};

/// A store with only the required methods. It passes on no option, result or error as it is, but takes each
/// apart and builds it again, as a store on another protocol must.
#[derive(Clone, Debug)]
pub struct Wrapper<S> {
    inner: S,
    session: Session,
}

impl<S> Wrapper<S> {
    /// Wraps `inner`, with a session of its own.
    pub fn new(inner: S) -> Self {
        let session = Session::new();
        Self { inner, session }
    }
}

/// Sets an option that has been given.
trait Set: Sized {
    fn set<T>(self, value: Option<T>, setter: impl FnMut(Self, T) -> Self) -> Self {
        value.into_iter().fold(self, setter)
    }
}

impl<O> Set for O {}

impl<S: Store> Wrapper<S> {
    async fn forward(&self, operation: Operation) -> Result<Outcome> {
        let inner = &self.inner;
        Ok(match operation {
            Operation::Get { key, options } => {
                let options = ReadOptions::new()
                    .set(options.get_r(), ReadOptions::r)
                    .set(options.is_confirmed().then_some(()), |it, ()| {
                        it.confirmed()
                    });
                Outcome::Read(versions(inner.read_with(key, options).await?))
            }
            Operation::Put {
                key,
                value,
                options,
            } => written(inner.put_with(key, value, write_options(&options)).await?),
            Operation::Delete { key, options } => {
                written(inner.delete_with(key, write_options(&options)).await?)
            }
            Operation::Increment { key, by, options } => {
                let options = IncrementOptions::new()
                    .set(options.get_ttl(), IncrementOptions::ttl)
                    .set(options.get_r(), IncrementOptions::r)
                    .set(options.get_w(), IncrementOptions::w);
                let count = inner.increment_with(key, by, options).await?;
                Outcome::Counted(Count::new(count.value, count.expires_at))
            }
            Operation::Touch { key, ttl, options } => {
                let options = TouchOptions::new()
                    .set(options.get_r(), TouchOptions::r)
                    .set(options.get_w(), TouchOptions::w);
                Outcome::Touched(inner.touch_with(key, ttl, options).await?)
            }
        })
    }
}

impl<S: Store> Store for Wrapper<S> {
    async fn execute(&self, operation: Operation) -> Result<Outcome> {
        self.forward(operation).await.map_err(error)
    }

    async fn list_page(&self, options: ListOptions) -> Result<Page> {
        let options = ListOptions::from(options.get_prefix())
            .set(options.get_start(), ListOptions::start)
            .set(options.get_end(), ListOptions::end)
            .set(options.is_reverse().then_some(()), |it, ()| it.reverse())
            .set(options.get_limit(), ListOptions::limit)
            .set(options.get_cursor(), ListOptions::cursor)
            .set(options.get_r(), ListOptions::r);
        let page = self.inner.list_page(options).await.map_err(error)?;
        let entry = |entry: Entry| Entry::new(entry.key, versions(entry.versions));
        let entries = page.entries.into_iter().map(entry).collect();
        Ok(Page::new(entries, page.cursor))
    }

    async fn changed(&self, key: &[u8], after: Option<&str>) -> Result<Option<Versions>> {
        let found = self.inner.changed(key, after).await;
        Ok(found.map_err(error)?.map(versions))
    }

    fn now(&self) -> SystemTime {
        self.inner.now()
    }

    async fn sleep(&self, duration: Duration) {
        self.inner.sleep(duration).await;
    }

    fn session(&self) -> &Session {
        &self.session
    }
}

fn write_options(options: &WriteOptions) -> WriteOptions {
    WriteOptions::new()
        .set(options.get_content_type(), WriteOptions::content_type)
        .set(options.get_ttl(), WriteOptions::ttl)
        .set(options.get_expires_at(), WriteOptions::expires_at)
        .set(options.get_context(), WriteOptions::context)
        .set(options.get_condition().cloned(), WriteOptions::condition)
        .set(options.get_r(), WriteOptions::r)
        .set(options.get_w(), WriteOptions::w)
}

fn versions(found: Versions) -> Versions {
    let value = |value: Value| Value::new(value.bytes, value.content_type, value.expires_at);
    let values = found.values.into_iter().map(value).collect();
    Versions::new(values, found.context, found.etag)
}

fn written(written: Written) -> Outcome {
    Outcome::Written(Written::new(written.context, written.etag))
}

fn error(error: Error) -> Error {
    Error::new(error.code(), error.to_string())
        .with_may_be_stored(error.may_be_stored())
        .with_transient(error.is_transient())
        .with_retry_after(error.retry_after())
}
