//! Passes the result of a spawned future to whoever awaits it.

use std::cell::RefCell;
use std::pin::Pin;
use std::rc::Rc;
use std::task::{Context, Poll, Waker};

use super::executor::RunId;

/// The result of a [spawned](super::Simulation::spawn) future. Dropping it leaves that future running.
#[derive(Debug)]
#[must_use = "await the task to get its result, or drop it to let it run in the background"]
pub struct Task<T>(Rc<RefCell<Slot<T>>>);

#[derive(Debug)]
struct Slot<T> {
    output: Option<T>,
    waker: Waker,
}

impl<T: 'static> Task<T> {
    pub(super) fn spawn(run: RunId, future: impl Future<Output = T> + 'static) -> Self {
        let slot = Rc::new(RefCell::new(Slot {
            output: None,
            waker: Waker::noop().clone(),
        }));
        let task = Self(slot.clone());
        run.spawn(Box::pin(async move {
            let output = future.await;
            let mut slot = slot.borrow_mut();
            slot.output = Some(output);
            slot.waker.wake_by_ref();
            Ok(())
        }));
        task
    }
}

impl<T> Future for Task<T> {
    type Output = T;

    fn poll(self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<T> {
        let mut slot = self.0.borrow_mut();
        slot.waker.clone_from(context.waker());
        slot.output.take().map_or(Poll::Pending, Poll::Ready)
    }
}
