//! The adapter from [`kv::Store`] to the JavaScript client, whichever store that reaches.
//!
//! Updates, batches and watches go to the client's own, which keep the order of a page's calls.

use std::rc::Rc;
use std::time::Duration;

use futures_util::stream::unfold;
use js_sys::{Array, Promise, Uint8Array};
use ringlab_core::kv::{
    self, Bytes, Code, Entry, Error, Lifetime, ListOptions, Operation, Outcome, Page,
    UpdateOptions, Versions, Watch,
};
use send_wrapper::SendWrapper;
use wasm_bindgen::prelude::*;

use crate::convert;
use crate::js::{self, Reply};

/// The keys on a page, unless its options say otherwise.
const PAGE_LIMIT: u32 = 1000;

/// Closes its client when it is dropped. The calls in progress still end.
pub(crate) struct Connection(pub(crate) js::Connection);

/// Ends its watch when it is dropped, and keeps the connection open until then.
struct Follower {
    states: js::Follower,
    _connection: Rc<Connection>,
}

impl Connection {
    pub(crate) async fn execute(&self, operation: Operation) -> kv::Result<Outcome> {
        let (r, w) = convert::quorum(&operation);
        let reply = settle(self.0.execute(convert::operation(&operation)?, r, w)).await?;
        Ok(convert::outcome(&operation, reply.unchecked_ref()))
    }

    /// JavaScript's batch has one quorum, so operations with another go in a batch of their own.
    pub(crate) async fn execute_all(&self, all: Vec<Operation>) -> Vec<kv::Result<Outcome>> {
        let mut results = Vec::with_capacity(all.len());
        for batch in all.chunk_by(|one, next| convert::quorum(one) == convert::quorum(next)) {
            let converted = Vec::from_iter(batch.iter().map(convert::operation));
            let valid = Array::from_iter(converted.iter().flatten());
            let (r, w) = convert::quorum(&batch[0]);
            let replies = settle(self.0.execute_all(&valid, r, w)).await;
            let mut sent = 0..;
            for (operation, converted) in batch.iter().zip(converted) {
                results.push(converted.and_then(|_| {
                    let replies: &Array = replies.as_ref().map_err(Error::clone)?.unchecked_ref();
                    let reply: Reply = replies.get(sent.next().unwrap_or(0)).unchecked_into();
                    convert::check(&reply).map(|()| convert::outcome(operation, &reply))
                }));
            }
        }
        results
    }

    /// Runs an update. If `change` fails, it returns `None`, which ends the call with some error.
    pub(crate) async fn update(
        &self,
        key: &[u8],
        change: &mut dyn FnMut(Option<Bytes>) -> Option<Option<Bytes>>,
        options: UpdateOptions,
    ) -> kv::Result<Option<Bytes>> {
        let mut latest = None;
        let mut attempt = |old: Option<Reply>| {
            let old = old.as_ref().map(convert::value);
            latest = change(old.as_ref().map(|old| old.bytes.clone())).ok_or(JsValue::NULL)?;
            Ok(match &latest {
                new if options.changes_nothing(old.as_ref(), new.as_deref()) => JsValue::UNDEFINED,
                Some(new) => {
                    let content_type = options.content_type_after(old.as_ref());
                    Array::of2(&Uint8Array::from(&**new), &content_type.into()).into()
                }
                None => JsValue::NULL,
            })
        };
        let ttl = match options.get_lifetime() {
            Lifetime::Kept => JsValue::UNDEFINED,
            Lifetime::Limited(ttl) => convert::seconds(ttl).into(),
            Lifetime::Unlimited => JsValue::NULL,
        };
        // Dropping this future makes the function throw, which ends the update.
        let function: ScopedClosure<dyn FnMut(Option<Reply>) -> Result<JsValue, JsValue>> =
            ScopedClosure::borrow_mut_aborting(&mut attempt);
        let (attempts, r, w) = (options.get_attempts(), options.get_r(), options.get_w());
        let updating = (self.0).update(key, function.as_js_value(), ttl, attempts, r, w);
        let has_run = settle(updating).await?.is_truthy();
        drop(function);
        let message = "the store was cleared, or replaced by an import, after the update began";
        (has_run.then_some(latest)).ok_or_else(|| Error::new(Code::Aborted, message))
    }

    pub(crate) async fn list_page(&self, options: ListOptions) -> kv::Result<Page> {
        let range = convert::range(&options, options.get_limit().or(Some(PAGE_LIMIT)));
        let page = settle(self.0.page(range, options.get_cursor())).await?;
        let page: &Reply = page.unchecked_ref();
        Ok(Page::new(convert::entries(&page.entries()), page.cursor()))
    }

    pub(crate) async fn list(&self, prefix: &[u8]) -> kv::Result<Vec<Bytes>> {
        let keys = settle(self.0.keys(prefix)).await?;
        Ok(convert::each(&keys, convert::key))
    }

    pub(crate) async fn changed(
        self: &Rc<Self>,
        key: &[u8],
        after: Option<&str>,
    ) -> kv::Result<Option<Versions>> {
        let mut states = self.watch(key).with_errors();
        while let Some(found) = states.next().await.transpose()? {
            if Some(found.state()) != after {
                return Ok(Some(found));
            }
        }
        Ok(None)
    }

    pub(crate) fn watch(self: &Rc<Self>, key: &[u8]) -> Watch<Versions> {
        self.follow(self.0.watch(key), |state| {
            convert::versions(state.unchecked_ref())
        })
    }

    pub(crate) fn watch_entries(self: &Rc<Self>, range: &ListOptions) -> Watch<Vec<Entry>> {
        let range = convert::range(range, range.get_limit());
        self.follow(self.0.watch_entries(range), convert::entries)
    }

    fn follow<T: 'static>(
        self: &Rc<Self>,
        states: js::Follower,
        convert: fn(&JsValue) -> T,
    ) -> Watch<T> {
        let follower = Follower {
            states,
            _connection: self.clone(),
        };
        Watch::new(SendWrapper::new(unfold(
            follower,
            move |follower| async move {
                let step = follower.next().await?;
                let state = convert::check(&step).map(|()| convert(&step.value()));
                Some((state, follower))
            },
        )))
    }
}

impl Drop for Connection {
    fn drop(&mut self) {
        _ = self.0.close();
    }
}

impl Follower {
    async fn next(&self) -> Option<Reply> {
        loop {
            if let Some(step) = self.states.take() {
                return (step.done() != Some(true)).then_some(step);
            }
            settle(self.states.ready()).await.ok()?;
        }
    }
}

impl Drop for Follower {
    fn drop(&mut self) {
        self.states.stop();
    }
}

pub(crate) async fn settle(promise: Promise) -> kv::Result<JsValue> {
    promise.await.map_err(convert::error)
}

pub(crate) async fn sleep(duration: Duration) {
    _ = js::sleep((duration.as_secs_f64() * 1000.0).ceil()).await;
}
