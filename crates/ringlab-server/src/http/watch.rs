//! `/v1/watch`: a long poll for changes to some keys.

use std::pin::pin;
use std::time::Duration;

use axum::extract::{Request, State};
use axum::http::StatusCode;
use axum::response::Response;
use futures_util::future::join_all;
use futures_util::stream::FuturesUnordered;
use futures_util::{FutureExt, StreamExt};
use ringlab_client::{KeyChange, KeyChanges, WatchRequest};
use ringlab_core::internal::api::{Reply, Versions, Watch};
use ringlab_core::internal::batch::ResponseSize;
use ringlab_db::internal::backend::Permit;
use ringlab_db::internal::watches::Subscription;
use tokio::time::sleep;
use utoipa_axum::routes;

use super::body::{Reservation, User};
use super::encoding::{encode_result, from_json, to_json, unescape};
use super::keys::json_response;
use super::limits::take_if;
use super::query::Query;
use super::{App, AppState, Routes};
use crate::access::Permission;
use crate::http_error::{ApiResult, Code, HttpResult};
use crate::listener::client_connection::ClientConnection;

const BODY_BYTES_MAX: usize = 1 << 20;
/// The number of keys that one request reads at once, which bounds the values held in memory.
const READS_AT_ONCE: usize = 16;
/// Roughly the memory of a waiting key, besides the copies of its bytes.
const KEY_OVERHEAD_BYTES: usize = 512;

pub(super) fn routes() -> Routes {
    Routes::default().routes(routes!(watch_keys))
}

/// A request in progress.
struct Poll<'a> {
    app: &'a App,
    permission: Permission,
    watches: &'a [Watch],
    must_confirm: bool,
    changes: Vec<KeyChange>,
    size: ResponseSize,
    reservation: Reservation,
}

/// Wait until one of up to 1,000 keys changes
///
/// Answers as soon as some key is not in the state given as `after`, or with no changes when the wait
/// is over. A state is never older than one that an earlier response had, through any process.
#[utoipa::path(
    post, path = "/v1/watch", tag = "keys", request_body = WatchRequest,
    responses((status = 200, description = "Some of the keys that have changed", body = KeyChanges)),
)]
async fn watch_keys(State(app): AppState, request: Request) -> HttpResult<Response> {
    let (request, body) = request.into_parts();
    Query::parse(&request.uri, &[])?;
    let user = User {
        is_watch: true,
        ..User::of(&request)
    };
    let (body, upload) = app
        .buffers
        .read_reserved(user, body, BODY_BYTES_MAX)
        .await?;
    let body_bytes = body.len();
    let (watches, wait, must_confirm) = parse(body)?;
    let _memory = reserve_keys(&app, user.permission, body_bytes, watches.len())?;
    drop(upload);
    let mut poll = Poll {
        app: &app,
        permission: user.permission,
        watches: &watches,
        must_confirm,
        changes: Vec::new(),
        size: ResponseSize::default(),
        reservation: app.buffers.reserve_for(user, 0)?,
    };
    let connection = request.extensions.get::<ClientConnection>();
    match connection.filter(|_| !wait.is_zero()) {
        Some(connection) => poll.wait(connection, wait).await?,
        None => poll.check(&Vec::from_iter(0..watches.len())).await,
    }
    let body = to_json(&KeyChanges::new(poll.changes));
    Ok(json_response(StatusCode::OK, poll.reservation.attach(body)))
}

/// Returns the keys, how long to wait, and whether to confirm their states.
fn parse(body: Vec<u8>) -> ApiResult<(Vec<Watch>, Duration, bool)> {
    let request: WatchRequest = from_json(&body, "watch")?;
    if request.keys.len() > Watch::KEYS_MAX {
        return Err(Code::TooLarge.error(format!(
            "the request watches {} keys; split it into requests of at most {}",
            request.keys.len(),
            Watch::KEYS_MAX
        )));
    }
    let keys = request.keys.iter();
    let watches = keys.map(|json| Watch::new(unescape(&json.key)?, json.after.as_deref()));
    let watches = watches.collect::<ApiResult<_>>()?;
    let wait = Watch::wait(request.wait_ms)?;
    if request.confirm && !wait.is_zero() {
        return Err(
            Code::BadRequest.error("a watch with `confirm` does not wait; set `wait_ms` to 0")
        );
    }
    Ok((watches, wait, request.confirm))
}

/// Charges a request's keys to the budget of watches, which other requests do not depend on.
fn reserve_keys(
    app: &App,
    permission: Permission,
    body_bytes: usize,
    keys: usize,
) -> ApiResult<[Option<Permit>; 2]> {
    // The request has each key, and so has the table of watched keys.
    let bytes = 2 * body_bytes + keys * KEY_OVERHEAD_BYTES;
    let share = take_if(permission, &app.limits.read_token.watch_bytes, bytes)?;
    Ok([share, Some(app.limits.watch_bytes.try_take(bytes)?)])
}

impl Poll<'_> {
    /// Returns once there are changes, the time is over, or the connection must not wait any longer.
    async fn wait(&mut self, connection: &ClientConnection, time: Duration) -> ApiResult<()> {
        let watches = self.watches;
        let changed = |index: usize, mut subscription: Subscription| async move {
            subscription.changed(&watches[index]).await;
            (index, subscription)
        };
        let count = watches.iter().filter(|watch| !watch.is_first()).count();
        let _share = take_if(self.permission, &self.app.limits.read_token.watches, count)?;
        let (mut due, mut waiting) = (Vec::new(), FuturesUnordered::new());
        for (index, watch) in watches.iter().enumerate() {
            if watch.is_first() {
                due.push(index);
            } else {
                waiting.push(changed(index, self.app.watches.subscribe(watch.key())?));
            }
        }
        let mut timer = pin!(sleep(time));
        let mut hinted = Vec::new();
        loop {
            while let Some(Some(next)) = waiting.next().now_or_never() {
                hinted.push(next);
            }
            due.extend(hinted.iter().map(|(index, _)| index));
            // Boxed, so that an idle request does not hold the memory of a read.
            Box::pin(self.read(&std::mem::take(&mut due), false)).await;
            if !self.changes.is_empty() {
                return Ok(());
            }
            for (index, subscription) in hinted.drain(..) {
                subscription.refresh();
                waiting.push(changed(index, subscription));
            }
            connection.move_to_watch_pool()?;
            tokio::select! {
                Some(next) = waiting.next() => hinted.push(next),
                () = &mut timer => break,
                () = connection.interrupted() => return Ok(()),
            }
        }
        // However short the wait, every key is looked at once.
        let is_unread = |&index: &usize| self.app.watches.is_unread(watches[index].key());
        let unread = Vec::from_iter((0..watches.len()).filter(is_unread));
        Box::pin(self.check(&unread)).await;
        Ok(())
    }

    /// Like [`read`](Self::read), for keys that have probably not changed.
    async fn check(&mut self, indexes: &[usize]) {
        self.read(indexes, true).await;
    }

    /// Returns a key's values, unless its state is `checked_first` and has not changed.
    async fn read_key(&self, watch: &Watch, checked_first: bool) -> ApiResult<Option<Versions>> {
        let (watches, backend) = (&self.app.watches, &*self.app.backend);
        let (limits, reads) = (&self.app.limits, &self.app.limits.read_token.watch_reads);
        let _slot = limits
            .wait_on_shard_if(self.permission, reads, watch.key())
            .await?;
        if checked_first && !self.must_confirm && !watch.is_first() {
            let state = watches.read_state(backend, watch.key()).await?;
            if watch.has_seen(state.versions.state()) {
                return Ok(None);
            }
        }
        let versions = match self.must_confirm {
            true => watches.read_confirmed(backend, watch.key()).await?,
            false => watches.read(backend, watch.key()).await?,
        };
        Ok(Some(versions).filter(|versions| !watch.has_seen(versions.state())))
    }

    /// Reads these keys, and records those that have changed or cannot be read.
    async fn read(&mut self, indexes: &[usize], checked_first: bool) {
        let (app, watches) = (self.app, self.watches);
        for indexes in indexes.chunks(READS_AT_ONCE) {
            let read = |&index: &usize| self.read_key(&watches[index], checked_first);
            let results = join_all(indexes.iter().map(read)).await;
            for (&index, result) in indexes.iter().zip(results) {
                let watch = &watches[index];
                let Some(result) = result.transpose() else {
                    continue;
                };
                let reply = result.map(Reply::from).and_then(|reply| {
                    let reserve = |bytes| app.buffers.grow(&mut self.reservation, bytes);
                    self.size.add(watch.key(), &reply.objects, reserve)?;
                    Ok(reply)
                });
                // The response is full. The client's next request finds the other changes.
                if matches!(&reply, Err(error) if error.code == Code::TooLarge) {
                    return;
                }
                let result = encode_result(reply);
                app.metrics.record_change(result.status);
                self.changes.push(KeyChange::new(index, result));
            }
        }
    }
}
