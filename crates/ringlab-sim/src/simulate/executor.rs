//! Polls the futures of one run, in the order in which they were woken. Once all of them wait, the
//! [`Scheduler`] moves the clock, so real time never decides an order.
//!
//! A store's client must be `Send`, and a simulated cluster is not. So the run's state is in a
//! thread-local variable, and the test's handles hold only a [`RunId`].

use std::cell::RefCell;
use std::collections::{BTreeMap, VecDeque};
use std::error::Error;
use std::pin::Pin;
use std::rc::Rc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard};
use std::task::{Context, Poll, Wake, Waker};
use std::thread::{self, ThreadId};

use ringlab_core::kv;

use super::failure::{Cause, FailedRun};
use super::processes::{Process, Processes};
use super::task::FailedTask;
use super::{Simulation, host};
use crate::engine::Engine;
use crate::lab::test_run::{Scheduler, TestError, Wakeup};

/// Ends a loop that yields, but never waits for a request or a sleep.
const POLLS_PER_WAKEUP_MAX: u32 = 1_000_000;
/// The index of the test's own future among the tasks.
const MAIN: usize = 0;

pub(super) type TestFuture<'a> = Pin<Box<dyn Future<Output = Result<(), Box<dyn Error>>> + 'a>>;
pub(super) type Test<'a> = dyn Fn(Simulation) -> TestFuture<'a> + 'a;

thread_local! {
    static CURRENT: RefCell<Option<(RunId, Rc<RefCell<State>>)>> = const { RefCell::new(None) };
}

/// Identifies a run among all in this process.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct RunId(u64);

/// What the futures of a run share.
pub(super) struct State {
    pub(super) scheduler: Scheduler,
    /// The operations that failed, and how.
    pub(super) errors: Vec<(u32, kv::Error)>,
    /// The operation whose response arrived last.
    latest: Option<u32>,
    waiters: BTreeMap<Event, Waker>,
    pub(super) processes: Processes,
    /// The client whose task is being polled.
    owner: Option<Process>,
    /// The number of tasks so far, including those in `spawned`.
    tasks: usize,
    spawned: Vec<(TestFuture<'static>, Option<Process>)>,
    /// The indices of the tasks to drop.
    pub(super) aborted: Vec<usize>,
    /// Whether a client has crashed since the tasks were last looked at.
    has_crash: bool,
    /// The tasks whose errors the test may not have received.
    pub(super) failed_tasks: Vec<Rc<dyn FailedTask>>,
    halt: Option<TestError>,
}

/// Something that a future can wait for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Event {
    Response(u32),
    Timer(u64),
}

/// Runs a test to its end.
pub(super) fn run(scheduler: Scheduler, seed: u32, test: &Test<'_>) -> Result<(), FailedRun> {
    static RUNS: AtomicU64 = AtomicU64::new(0);
    let run = RunId(RUNS.fetch_add(1, Ordering::Relaxed));
    let state = Rc::new(RefCell::new(State {
        scheduler,
        errors: Vec::new(),
        latest: None,
        waiters: BTreeMap::new(),
        processes: Processes::default(),
        owner: None,
        tasks: MAIN + 1,
        spawned: Vec::new(),
        aborted: Vec::new(),
        has_crash: false,
        failed_tasks: Vec::new(),
        halt: None,
    }));
    let outer = CURRENT.replace(Some((run, state.clone())));
    let mut executor = Executor {
        state: &state,
        tasks: Vec::new(),
        queue: Arc::new(Queue {
            thread: thread::current().id(),
            woken: Mutex::default(),
            is_woken_from_outside: AtomicBool::new(false),
        }),
    };
    executor.add(test(Simulation { run, seed }), None);
    let result = executor.run();
    let unreceived = executor.take_task_error(|_| true);
    let (result, earlier) = match result {
        Ok(()) => (unreceived.map_or(Ok(()), Err), None),
        Err(cause) => (Err(cause), unreceived),
    };
    // Destructors belong to the test, so they can still use the simulation, and can panic.
    let left = (executor.tasks, state.borrow_mut().take_spawned());
    let dropped = host::catch_panic(|| drop(left)).map_err(Cause::Panic);
    CURRENT.set(outer);
    let state = state.borrow();
    result.and(dropped).map_err(|cause| {
        let operation = state.failed_with(&cause).or(state.latest);
        FailedRun::new(&cause, earlier, &state.scheduler.run, operation)
    })
}

struct Executor<'a> {
    state: &'a RefCell<State>,
    /// A task that has ended leaves `None`.
    tasks: Vec<Option<Running<'a>>>,
    queue: Arc<Queue>,
}

struct Running<'a> {
    future: TestFuture<'a>,
    waker: Arc<TaskWaker>,
    /// The client whose crash stops it.
    owner: Option<Process>,
}

impl<'a> Executor<'a> {
    fn add(&mut self, future: TestFuture<'a>, owner: Option<Process>) {
        let waker = Arc::new(TaskWaker {
            index: self.tasks.len(),
            is_queued: AtomicBool::new(false),
            queue: self.queue.clone(),
        });
        waker.wake_by_ref();
        self.tasks.push(Some(Running {
            future,
            waker,
            owner,
        }));
    }

    fn run(&mut self) -> Result<(), Cause> {
        let mut polls = 0;
        while self.tasks[MAIN].is_some() {
            let next = self.queue.lock().pop_front();
            if let Some(index) = next {
                polls += 1;
                self.poll(index)?;
            } else {
                polls = 0;
                let waker = self.state.borrow_mut().advance().map_err(Cause::Halted)?;
                waker.wake();
            }
            self.update_tasks()?;
            if self.queue.is_woken_from_outside.load(Ordering::Relaxed) {
                return Err(Cause::WokenFromOutside);
            }
            if polls > POLLS_PER_WAKEUP_MAX {
                return Err(Cause::Spinning);
            }
        }
        Ok(())
    }

    fn poll(&mut self, index: usize) -> Result<(), Cause> {
        let Some(mut task) = self.tasks[index].take() else {
            return Ok(());
        };
        task.waker.is_queued.store(false, Ordering::Relaxed);
        self.state.borrow_mut().owner.clone_from(&task.owner);
        // A future that panics is dropped by the unwinding, or not at all if it was stopped halfway.
        let polled = host::catch_panic(move || {
            let waker = Waker::from(task.waker.clone());
            match task.future.as_mut().poll(&mut Context::from_waker(&waker)) {
                Poll::Ready(result) => result.map(|()| None),
                Poll::Pending => Ok(Some(task)),
            }
        });
        let cause = if index == MAIN {
            Cause::Error
        } else {
            Cause::Task
        };
        self.tasks[index] = polled.map_err(Cause::Panic)?.map_err(cause)?;
        Ok(())
    }

    /// Starts the tasks that were spawned, and drops those that were aborted or whose client has crashed.
    fn update_tasks(&mut self) -> Result<(), Cause> {
        loop {
            let mut state = self.state.borrow_mut();
            for (future, owner) in state.take_spawned() {
                self.add(future, owner);
            }
            if let Some(error) = state.halt.take() {
                return Err(Cause::Halted(error));
            }
            if std::mem::take(&mut state.has_crash) {
                for (index, task) in self.tasks.iter().enumerate() {
                    let owner = task.as_ref().and_then(|task| task.owner.as_ref());
                    if owner.is_some_and(|owner| state.processes.has_crashed(owner)) {
                        state.aborted.push(index);
                    }
                }
            }
            let Some(index) = state.aborted.pop() else {
                break;
            };
            if let Some(task) = self.tasks[index].take() {
                // What the destructors of a crashed client spawn must not run either.
                state.owner.clone_from(&task.owner);
                drop(state);
                host::catch_panic(|| drop(task)).map_err(Cause::Panic)?;
            }
        }
        let is_detached = |task: &Rc<dyn FailedTask>| Rc::strong_count(task) == 1;
        self.take_task_error(is_detached).map_or(Ok(()), Err)
    }

    /// Forgets the failed tasks that `is_chosen` accepts, up to the first whose error nobody has received.
    fn take_task_error(&self, is_chosen: fn(&Rc<dyn FailedTask>) -> bool) -> Option<Cause> {
        loop {
            let mut state = self.state.borrow_mut();
            let position = state.failed_tasks.iter().position(is_chosen)?;
            let task = state.failed_tasks.remove(position);
            drop(state);
            if let Some(error) = task.take_error() {
                return Some(Cause::Task(error));
            }
        }
    }
}

impl State {
    pub(super) const fn engine(&self) -> &Engine {
        self.scheduler.run.engine()
    }

    /// Has the tasks of a client stopped.
    pub(super) fn crash(&mut self, client: &str) {
        self.processes.crash(client);
        self.has_crash = true;
    }

    fn take_spawned(&mut self) -> Vec<(TestFuture<'static>, Option<Process>)> {
        std::mem::take(&mut self.spawned)
    }

    /// Moves the clock to the next event, and returns the waker of the future that waits for it.
    fn advance(&mut self) -> Result<Waker, TestError> {
        let event = match self.scheduler.advance()? {
            Wakeup::Response(response) => Event::Response(*self.latest.insert(response.number)),
            Wakeup::Timer(id) => Event::Timer(id),
            Wakeup::Crash(client) => {
                self.crash(&client);
                return Ok(Waker::noop().clone());
            }
        };
        let waker = self.waiters.remove(&event);
        Ok(waker.expect("a future that is dropped cancels its event"))
    }

    /// Returns the operation whose error the test has passed on, if it has.
    fn failed_with(&self, cause: &Cause) -> Option<u32> {
        let (Cause::Error(error) | Cause::Task(error)) = cause else {
            return None;
        };
        let error = error.downcast_ref::<kv::Error>()?;
        let (number, _) = self.errors.iter().rfind(|(_, other)| other == error)?;
        Some(*number)
    }
}

impl RunId {
    /// Lets `action` use the run's state. It must call none of the test's code.
    #[track_caller]
    pub(super) fn with<T>(self, action: impl FnOnce(&mut State) -> T) -> T {
        let Some(state) = self.state() else {
            panic!(
                "this simulation has ended, or runs on another thread: create clients inside the test, \
                 and start tasks with `Simulation::spawn`"
            );
        };
        action(&mut state.borrow_mut())
    }

    /// Starts a task of `owner`, or else of the current task's owner. Returns its index.
    pub(super) fn spawn(self, future: TestFuture<'static>, owner: Option<&Process>) -> usize {
        self.with(|state| {
            let owner = owner.or(state.owner.as_ref()).cloned();
            state.has_crash |= owner
                .as_ref()
                .is_some_and(|it| state.processes.has_crashed(it));
            state.spawned.push((future, owner));
            state.tasks += 1;
            state.tasks - 1
        })
    }

    /// Waits for an event that has just been scheduled.
    pub(super) fn wait(self, event: Event) -> Wait {
        self.with(|state| state.waiters.insert(event, Waker::noop().clone()));
        Wait { run: self, event }
    }

    /// Fails the run once the current poll returns.
    pub(super) fn halt(self, error: TestError) {
        self.with(|state| state.halt = Some(error));
    }

    /// Returns the value, or else fails the run and never returns. An error would keep a retry loop running.
    pub(super) async fn or_halt<T>(self, result: Result<T, TestError>) -> T {
        match result {
            Ok(value) => return value,
            Err(error) => self.halt(error),
        }
        std::future::pending().await
    }

    /// Returns `None` once the run has ended.
    pub(super) fn state(self) -> Option<Rc<RefCell<State>>> {
        let current = CURRENT.with_borrow(Option::clone);
        current.and_then(|(run, state)| (run == self).then_some(state))
    }
}

/// A future that is ready once its event has happened.
pub(super) struct Wait {
    run: RunId,
    event: Event,
}

impl Future for Wait {
    type Output = ();

    fn poll(self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<()> {
        self.run.with(|state| {
            let Some(waker) = state.waiters.get_mut(&self.event) else {
                return Poll::Ready(());
            };
            waker.clone_from(context.waker());
            Poll::Pending
        })
    }
}

impl Drop for Wait {
    fn drop(&mut self) {
        let Some(state) = self.run.state() else {
            return;
        };
        let mut state = state.borrow_mut();
        match state.waiters.remove(&self.event).map(|_| self.event) {
            Some(Event::Response(number)) => state.scheduler.abandon(number),
            Some(Event::Timer(id)) => state.scheduler.cancel_timer(id),
            None => {}
        }
    }
}

/// The tasks that have been woken.
struct Queue {
    thread: ThreadId,
    woken: Mutex<VecDeque<usize>>,
    is_woken_from_outside: AtomicBool,
}

impl Queue {
    fn lock(&self) -> MutexGuard<'_, VecDeque<usize>> {
        self.woken.lock().expect("no holder of the lock panics")
    }
}

struct TaskWaker {
    index: usize,
    is_queued: AtomicBool,
    queue: Arc<Queue>,
}

impl Wake for TaskWaker {
    fn wake(self: Arc<Self>) {
        self.wake_by_ref();
    }

    fn wake_by_ref(self: &Arc<Self>) {
        let queue = &self.queue;
        if thread::current().id() != queue.thread {
            queue.is_woken_from_outside.store(true, Ordering::Relaxed);
        } else if !self.is_queued.swap(true, Ordering::Relaxed) {
            queue.lock().push_back(self.index);
        }
    }
}
