//! Carries the calls of [`Store`] to the simulated server, which applies all of the store's rules.

use std::time::{Duration, SystemTime};

use ringlab_core::internal::api::{self, ApiResult, Listing, Precondition, Quorum, Reply, Write};
use ringlab_core::kv::{
    self, Code, Count, IncrementOptions, ListOptions, Outcome, Page, Result, Session, Store,
    TouchOptions, Versions, system_time,
};
use ringlab_core::store::ApiError;

use super::executor::Event;
use super::processes::Process;
use super::{Simulation, Task, TaskOutput};
use crate::lab::protocol::{Disconnect, Operation, OperationKind};
use crate::lab::test_run::Success;

/// A client of a simulated cluster. Its methods are those of [`Store`].
///
/// It sends each request once, so the application sees every failure. A connection that is refused or
/// [breaks](crate::FaultKind::Disconnect) gives [`Code::Network`].
#[derive(Clone, Debug)]
pub struct Client {
    sim: Simulation,
    process: Process,
    session: Session,
}

impl Client {
    pub(super) fn new(sim: Simulation, process: Process) -> Self {
        let session = Session::new();
        Self {
            sim,
            process,
            session,
        }
    }

    /// Runs `task` as work of this client, concurrently with the rest of the test. The result is `None` if the
    /// client crashes first. An error or a panic of the task fails the test at once.
    ///
    /// A crash is [chosen](Simulation::crash_client) or [random](crate::FaultKind::ClientCrash). It drops the
    /// client's tasks where they are, with those that they have spawned. Their requests in flight may still
    /// take effect. To restart the client, [connect](Simulation::connect) again under its name.
    ///
    /// ```
    /// use ringlab_sim::kv::Store;
    /// use ringlab_sim::{FaultKind, Options, try_simulate};
    ///
    /// let result = try_simulate(Options::new().faults([FaultKind::ClientCrash]), async |sim| {
    ///     let board = sim.connect("board");
    ///     board.put("todo/1", "tea").await?;
    ///     let moved = sim.connect("mover").spawn(async |store| {
    ///         store.delete("todo/1").await?;
    ///         store.put("done/1", "tea").await
    ///     });
    ///     moved.await;
    ///     sim.heal().await;
    ///     let card = board.get("todo/1").await?.or(board.get("done/1").await?);
    ///     card.ok_or("the card is gone")?;
    ///     Ok(())
    /// });
    /// assert!(result.unwrap_err().to_string().contains("the card is gone"));
    /// ```
    pub fn spawn<T: TaskOutput>(
        &self,
        task: impl AsyncFnOnce(Self) -> T + 'static,
    ) -> Task<Option<T::Value>> {
        let client = self.clone();
        Task::spawn_in(
            self.sim.run,
            &self.process,
            async move { task(client).await },
        )
    }

    async fn call(&self, operation: ApiResult<Operation>) -> Result<Success> {
        let run = self.sim.run;
        if run.with(|state| state.processes.has_crashed(&self.process)) {
            return std::future::pending().await;
        }
        if operation.is_err() {
            // A loop that repeats an invalid call must reach a limit too.
            self.sim.sleep(Duration::ZERO).await;
        }
        let mut operation = operation?;
        let is_write = operation.op.is_write();
        let sent = run.with(|state| {
            if let Some(deadline) = &mut operation.expires_at_ms {
                *deadline = deadline.saturating_sub(state.engine().start_millis());
            }
            state.scheduler.send(&self.process.name, vec![operation])
        });
        let number = run.or_halt(sent).await;
        run.wait(Event::Response(number)).await;
        run.with(|state| {
            let outcome = state.scheduler.run.outcome(number);
            let result = outcome.unwrap_or_else(|how| Err(disconnected(how, is_write)));
            let result: Result<_> = result.map_err(Into::into);
            result.inspect_err(|error| state.errors.push((number, error.clone())))
        })
    }

    async fn reply(&self, operation: ApiResult<Operation>) -> Result<Reply> {
        match self.call(operation).await? {
            Success::Record(_, reply) => Ok(reply),
            other => unreachable!("an operation on a key gave {other:?}"),
        }
    }

    /// Makes one long poll, which waits for the server's default time unless it is given another.
    async fn poll(
        &self,
        key: &[u8],
        after: Option<&str>,
        wait_ms: Option<u64>,
    ) -> Result<Option<Versions>> {
        let watch = Operation {
            after: after.map(str::to_owned),
            wait_ms,
            ..operation(OperationKind::Watch, key, Quorum::default())
        };
        match self.call(Ok(watch)).await? {
            Success::Record(_, reply) => Ok(Some(reply.into())),
            _ => Ok(None),
        }
    }

    async fn count(&self, key: &[u8], by: i64, options: IncrementOptions) -> Result<Count> {
        let increment = options.into_increment(key, by);
        let operation = increment.map(|increment| Operation {
            by: Some(by),
            ttl: increment.ttl.map(|ttl| ttl.as_secs()),
            ..operation(OperationKind::Increment, key, increment.quorum)
        });
        let counter = self.reply(operation).await?.objects.remove(0);
        let value = String::from_utf8_lossy(&counter.bytes).parse();
        Ok(Count::new(
            value.expect("a counter is a decimal integer"),
            counter.expires_at.and_then(system_time),
        ))
    }

    async fn renew(
        &self,
        key: &[u8],
        ttl: Duration,
        options: TouchOptions,
    ) -> Result<Option<SystemTime>> {
        let operation = options.into_touch(key, ttl).map(|touch| Operation {
            ttl: Some(touch.ttl.as_secs()),
            ..operation(OperationKind::Touch, key, touch.quorum)
        });
        let touched = self.reply(operation).await?.objects.pop();
        Ok(touched.and_then(|object| system_time(object.expires_at?)))
    }
}

impl Store for Client {
    async fn execute(&self, operation: kv::Operation) -> Result<Outcome> {
        Ok(match operation {
            kv::Operation::Get { key, options } if options.is_confirmed() => {
                let found = self.poll(&key, None, Some(0)).await?;
                Outcome::Read(found.expect("any state is new to a first poll"))
            }
            kv::Operation::Increment { key, by, options } => {
                Outcome::Counted(self.count(&key, by, options).await?)
            }
            kv::Operation::Touch { key, ttl, options } => {
                Outcome::Touched(self.renew(&key, ttl, options).await?)
            }
            get @ kv::Operation::Get { .. } => {
                Outcome::Read(self.reply(get.into_plain().map(encode)).await?.into())
            }
            write => Outcome::Written(self.reply(write.into_plain().map(encode)).await?.into()),
        })
    }

    async fn list_page(&self, options: ListOptions) -> Result<Page> {
        let listing = options.into_listing().map(encode_listing);
        match self.call(listing).await? {
            Success::Page(entries, cursor) => Ok(Page::from_entries(entries, cursor)),
            other => unreachable!("a listing gave {other:?}"),
        }
    }

    async fn changed(&self, key: &[u8], after: Option<&str>) -> Result<Option<Versions>> {
        self.poll(key, after, None).await
    }

    fn now(&self) -> SystemTime {
        self.sim.now()
    }

    async fn sleep(&self, duration: Duration) {
        self.sim.sleep(duration).await;
    }

    fn session(&self) -> &Session {
        &self.session
    }

    async fn back_off(&self, limit: Duration) {
        self.sim.sleep(limit.mul_f64(self.sim.random())).await;
    }
}

fn operation(op: OperationKind, key: &[u8], quorum: Quorum) -> Operation {
    Operation {
        op,
        key: key.to_vec(),
        r: quorum.r,
        w: quorum.w,
        ..Operation::default()
    }
}

fn encode(validated: api::Operation) -> Operation {
    match validated {
        api::Operation::Read(key, quorum) => operation(OperationKind::Get, &key, quorum),
        api::Operation::Write(write) => encode_write(write),
    }
}

fn encode_write(write: Write) -> Operation {
    let mut sent = operation(OperationKind::Delete, &write.key, write.quorum);
    if let Some(object) = write.object {
        sent.op = OperationKind::Put;
        sent.value = object.bytes.into();
        sent.content_type = Some(object.content_type).filter(|name| !name.is_empty());
        sent.expires_at_ms = object.expires_at;
    }
    sent.ttl = write.ttl.map(|ttl| ttl.as_secs());
    sent.context = write.context;
    match write.condition {
        None => {}
        Some(Precondition::Matches(tags)) => {
            sent.if_match = Some(format!("\"{}\"", tags.join("\", \"")))
        }
        Some(Precondition::Exists) => sent.if_match = Some("*".to_owned()),
        Some(Precondition::Absent) => sent.if_none_match = Some("*".to_owned()),
        Some(other) => unreachable!("no `kv::Condition` gives {other:?}"),
    }
    sent
}

fn encode_listing(listing: Listing) -> Operation {
    let scan = listing.scan().clone();
    Operation {
        start: scan.bounds.start,
        end: scan.bounds.end,
        reverse: scan.bounds.reverse,
        values: true,
        cursor: scan.cursor,
        limit: scan.limit.try_into().ok(),
        ..operation(OperationKind::List, &scan.prefix, scan.quorum)
    }
}

/// A client cannot tell a lost request from a lost response.
fn disconnected(how: Disconnect, is_write: bool) -> ApiError {
    match how {
        Disconnect::Refused => Code::Network.error("the simulated connection was refused"),
        Disconnect::RequestLost | Disconnect::ResponseLost => Code::Network
            .error("the simulated connection was reset")
            .uncertain_if(is_write),
    }
}
