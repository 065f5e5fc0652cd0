//! Gives up every call at each of its await points, and checks that no other caller notices.

use std::pin::pin;
use std::sync::{Arc, mpsc};
use std::task::{Context, Poll, Wake, Waker};

use futures_util::FutureExt;
use futures_util::future::LocalBoxFuture;
use ringlab_server::Database;
use ringlab_server::kv::{Code, Condition, ListOptions, WriteOptions};
use tokio::runtime::{Builder, Runtime};

use super::TIMEOUT;
use crate::harness::TestServer;

type Call<'a> = LocalBoxFuture<'a, ()>;

/// What becomes of a call that is given up, and of the runtime that polled it.
#[derive(Clone, Copy)]
enum Fate {
    Dropped(Executor),
    /// It is neither polled nor dropped.
    Parked(Executor),
}

#[derive(Clone, Copy)]
enum Executor {
    None,
    /// It stays, but runs nothing.
    Idle,
    Gone,
}

const FATES: [Fate; 6] = [
    Fate::Dropped(Executor::None),
    Fate::Dropped(Executor::Idle),
    Fate::Dropped(Executor::Gone),
    Fate::Parked(Executor::None),
    Fate::Parked(Executor::Idle),
    Fate::Parked(Executor::Gone),
];

#[derive(Default)]
struct Leftovers<'a> {
    calls: Vec<Call<'a>>,
    runtimes: Vec<Runtime>,
}

struct Signal(mpsc::Sender<()>);

impl Wake for Signal {
    fn wake(self: Arc<Self>) {
        let _ = self.0.send(());
    }
}

/// Polls a future up to `polls` times, without Tokio. Each poll but the first follows a wake-up.
fn poll<F: Future + Unpin>(mut future: F, polls: usize) -> Option<F::Output> {
    let (signal, woken) = mpsc::channel();
    let waker = Waker::from(Arc::new(Signal(signal)));
    for remaining in (0..polls).rev() {
        match future.poll_unpin(&mut Context::from_waker(&waker)) {
            Poll::Ready(output) => return Some(output),
            Poll::Pending if remaining > 0 => woken.recv_timeout(TIMEOUT).expect("the call hangs"),
            Poll::Pending => {}
        }
    }
    None
}

fn finish<F: Future>(future: F) -> F::Output {
    poll(pin!(future), usize::MAX).unwrap()
}

impl<'a> Leftovers<'a> {
    /// Returns whether the call has finished within its `polls`.
    fn abandon(&mut self, mut call: Call<'a>, polls: usize, fate: Fate) -> bool {
        let (Fate::Dropped(executor) | Fate::Parked(executor)) = fate;
        let runtime = match executor {
            Executor::None => None,
            _ => Some(Builder::new_current_thread().enable_all().build().unwrap()),
        };
        let context = runtime.as_ref().map(Runtime::enter);
        let has_finished = poll(&mut call, polls).is_some();
        drop(context);
        self.runtimes
            .extend(runtime.filter(|_| matches!(executor, Executor::Idle)));
        self.calls
            .extend(matches!(fate, Fate::Parked(_)).then_some(call));
        has_finished
    }
}

/// Calls `attempt` with each fate and ever more polls, until it reports that its call has finished.
fn at_each_await_point(mut attempt: impl FnMut(usize, Fate) -> bool) {
    for fate in FATES {
        (1..).find(|&polls| attempt(polls, fate));
    }
}

/// The other methods for keys only pass default options to these.
const CALLS: [fn(&Database) -> Call<'_>; 8] = [
    |db| Box::pin(async { db.get("key").await.map(drop).unwrap() }),
    |db| Box::pin(async { db.put("key", "1").await.map(drop).unwrap() }),
    |db| {
        let options = WriteOptions::new().condition(Condition::Exists);
        Box::pin(async { db.put_with("key", "2", options).await.map(drop).unwrap() })
    },
    |db| Box::pin(async { db.delete("key").await.map(drop).unwrap() }),
    |db| Box::pin(async { db.increment("key", 1).await.map(drop).unwrap() }),
    |db| Box::pin(async { db.list("").await.map(drop).unwrap() }),
    |db| Box::pin(async { db.list_page(ListOptions::new()).await.map(drop).unwrap() }),
    |db| {
        Box::pin(async {
            let mut watcher = db.watch("key").unwrap();
            let count = watcher.next().await.unwrap();
            db.increment("key", 1).await.unwrap();
            assert_ne!(watcher.next().await.unwrap(), count);
        })
    },
];

fn check_calls(db: &Database) {
    let mut leftovers = Leftovers::default();
    finish(db.put("key", "0")).unwrap();
    for call in CALLS {
        at_each_await_point(|polls, fate| {
            let has_finished = leftovers.abandon(call(db), polls, fate);
            // This needs the key's queue and its turn, and leaves it with a value.
            finish(db.increment("key", 1)).unwrap();
            has_finished
        });
    }
    // More than the operations, listings and reads for watches that may be in progress.
    for (call, count) in [(CALLS[0], 400), (CALLS[5], 8), (CALLS[7], 70)] {
        for _ in 0..count {
            leftovers.abandon(call(db), 1, Fate::Parked(Executor::None));
        }
    }
    CALLS.into_iter().for_each(|call| finish(call(db)));
    finish(db.close());
    assert_eq!(finish(db.get("key")).unwrap_err().code(), Code::Closed);
}

#[test]
fn an_abandoned_call_holds_up_no_other() {
    let mut server = TestServer::stopped(1);
    // A close that waited for a parked call would count as hanging.
    server.config.shutdown_timeout = 2 * TIMEOUT;
    check_calls(&finish(Database::with_config(server.config.database())).unwrap());
}

#[test]
fn an_abandoned_open_or_close_frees_the_directory() {
    let server = TestServer::stopped(1);
    let open = || Database::with_config(server.config.database());
    let mut leftovers = Leftovers::default();
    at_each_await_point(|polls, fate| {
        let mut opening = Leftovers::default();
        let call = Box::pin(async { drop(open().await.unwrap()) });
        let has_opened = opening.abandon(call, polls, fate);
        // Until it is dropped, a call to open is the directory's user.
        opening.calls.clear();
        let db = finish(open()).unwrap();
        finish(db.increment("rounds", 1)).unwrap();
        let close = Box::pin(async move { db.close().await });
        leftovers.abandon(close, polls, fate) && has_opened
    });
    finish(finish(open()).unwrap().close());
}

mod real_services {
    use ringlab_testkit::{DURABLE, Node};

    use super::*;

    #[test]
    #[ignore = "needs other servers"]
    fn an_abandoned_call_to_valkey_holds_up_no_other() {
        let node = Node::start(&DURABLE);
        check_calls(&finish(Database::connect(node.url())).unwrap());
    }
}
