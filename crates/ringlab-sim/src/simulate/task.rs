//! Passes the result of a spawned future to whoever awaits it, or its error to the run if nobody does.

use std::cell::RefCell;
use std::error::Error;
use std::pin::Pin;
use std::rc::Rc;
use std::task::{Context, Poll, Waker};

use super::executor::RunId;
use super::processes::Process;

/// The result of a [spawned](super::Simulation::spawn) future. Dropping it leaves that future running.
#[derive(Debug)]
#[must_use = "await the task to get its result, or drop it to let it run in the background"]
pub struct Task<T> {
    run: RunId,
    index: usize,
    slot: Rc<RefCell<Slot<T>>>,
}

/// What a task may return: a `Result`, whose error can fail the test, or one of a few plain types.
#[diagnostic::on_unimplemented(
    message = "a task cannot return `{Self}`",
    note = "wrap the value, as in `Ok::<_, kv::Error>(value)`"
)]
pub trait TaskOutput: 'static {
    /// What a successful task gives.
    type Value;

    /// Returns the value or the error.
    ///
    /// # Errors
    ///
    /// Fails if the task did.
    fn into_result(self) -> Result<Self::Value, Box<dyn Error>>;

    /// Returns whether [`into_result`](Self::into_result) would fail.
    fn has_failed(&self) -> bool;
}

/// Lets tasks return types that have no error.
macro_rules! never_fails {
    ($($(for<$($generic:ident),+>)? [$output:ty]),+) => {$(
        impl$(<$($generic: 'static),+>)? TaskOutput for $output {
            type Value = Self;

            fn into_result(self) -> Result<Self, Box<dyn Error>> {
                Ok(self)
            }

            fn has_failed(&self) -> bool {
                false
            }
        }
    )+};
}

never_fails!([()], [bool], [i32], [i64], [u32], [u64], [usize], [String]);
never_fails!(for<T> [Option<T>], for<T> [Vec<T>], for<A, B> [(A, B)]);

/// The output of a loop that never ends.
impl TaskOutput for ! {
    type Value = Self;

    fn into_result(self) -> Result<Self, Box<dyn Error>> {
        match self {}
    }

    fn has_failed(&self) -> bool {
        false
    }
}

impl<T: 'static, E: Into<Box<dyn Error>> + 'static> TaskOutput for Result<T, E> {
    type Value = T;

    fn into_result(self) -> Result<T, Box<dyn Error>> {
        self.map_err(Into::into)
    }

    fn has_failed(&self) -> bool {
        self.is_err()
    }
}

#[derive(Debug)]
struct Slot<T> {
    output: Option<T>,
    waker: Waker,
}

/// The slot of a task that has returned an error.
pub(super) trait FailedTask {
    /// Takes the error, unless the test has received it.
    fn take_error(&self) -> Option<Box<dyn Error>>;
}

impl<T: TaskOutput> FailedTask for RefCell<Slot<T>> {
    fn take_error(&self) -> Option<Box<dyn Error>> {
        self.borrow_mut().output.take()?.into_result().err()
    }
}

/// Ends a client's task. Its future owns this, so a crash, which drops that, ends it too.
struct ClientTask<T> {
    run: RunId,
    process: Process,
    slot: Rc<RefCell<Slot<Option<T>>>>,
    value: Option<T>,
}

impl<T> Slot<T> {
    fn new() -> Rc<RefCell<Self>> {
        let (output, waker) = (None, Waker::noop().clone());
        Rc::new(RefCell::new(Self { output, waker }))
    }

    fn fill(&mut self, output: T) {
        self.output = Some(output);
        self.waker.wake_by_ref();
    }
}

impl<T: TaskOutput> Task<T> {
    pub(super) fn spawn(run: RunId, future: impl Future<Output = T> + 'static) -> Self {
        let slot = Slot::new();
        let shared = slot.clone();
        let task = async move {
            let output = future.await;
            if output.has_failed() {
                run.with(|state| state.failed_tasks.push(shared.clone()));
            }
            shared.borrow_mut().fill(output);
            Ok(())
        };
        let index = run.spawn(Box::pin(task), None);
        Self { run, index, slot }
    }
}

impl<T: 'static> Task<Option<T>> {
    pub(super) fn spawn_in(
        run: RunId,
        process: &Process,
        future: impl Future<Output: TaskOutput<Value = T>> + 'static,
    ) -> Self {
        let slot = Slot::new();
        run.with(|state| state.scheduler.run.begin_task(&process.name));
        let end = ClientTask {
            run,
            process: process.clone(),
            slot: slot.clone(),
            value: None,
        };
        let task = async move {
            let mut end = end;
            end.value = Some(future.await.into_result()?);
            Ok(())
        };
        let index = run.spawn(Box::pin(task), Some(process));
        Self { run, index, slot }
    }
}

impl<T> Task<T> {
    /// Stops the task where it is, and drops its future. A request that it has sent may still take effect.
    pub fn abort(self) {
        self.run.with(|state| state.aborted.push(self.index));
    }
}

impl<T> Future for Task<T> {
    type Output = T;

    fn poll(self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<T> {
        let mut slot = self.slot.borrow_mut();
        slot.waker.clone_from(context.waker());
        slot.output.take().map_or(Poll::Pending, Poll::Ready)
    }
}

impl<T> Drop for ClientTask<T> {
    fn drop(&mut self) {
        self.slot.borrow_mut().fill(self.value.take());
        if let Some(state) = self.run.state() {
            state
                .borrow_mut()
                .scheduler
                .run
                .end_task(&self.process.name);
        }
    }
}
