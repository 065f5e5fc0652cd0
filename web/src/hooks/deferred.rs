//! Defers a value by a few frames to spread out rendering work.

use std::cell::RefCell;
use std::rc::Rc;

use gloo::render::{AnimationFrame, request_animation_frame};
use gloo::timers::callback::Timeout;
use yew::{hook, use_effect_with, use_mut_ref, use_state_eq};

/// The delay in frames. The browser uses the first to lay out the components that are not deferred.
const FRAMES: u32 = 2;

/// A scheduled callback. Dropping it cancels the callback.
enum Scheduled {
    Frame(#[expect(dead_code, reason = "kept only to cancel on drop")] AnimationFrame),
    FrameEnd(#[expect(dead_code, reason = "kept only to cancel on drop")] Timeout),
}

/// Returns `value` a few frames late, so that deferred and immediate components render in different
/// frames. If it changes again during the delay, the latest value is used.
#[hook]
pub fn use_deferred<T: Clone + PartialEq + 'static>(value: &T) -> T {
    let shown = use_state_eq(|| value.clone());
    let newest = use_mut_ref(|| value.clone());
    let scheduled = use_mut_ref(|| None::<Scheduled>);
    let deferred = (*shown).clone();
    use_effect_with(value.clone(), move |value| {
        newest.replace(value.clone());
        if scheduled.borrow().is_some() {
            return;
        }
        let slot = scheduled.clone();
        after_frames(&scheduled, FRAMES, move || {
            slot.take();
            shown.set(newest.borrow().clone());
        });
    });
    deferred
}

/// Calls `then` once `frames` frames have ended, so that its effects are laid out in the next one.
fn after_frames(
    scheduled: &Rc<RefCell<Option<Scheduled>>>,
    frames: u32,
    then: impl FnOnce() + 'static,
) {
    let slot = scheduled.clone();
    let next = if frames == 0 {
        Scheduled::FrameEnd(Timeout::new(0, then))
    } else {
        let frame = request_animation_frame(move |_| after_frames(&slot, frames - 1, then));
        Scheduled::Frame(frame)
    };
    scheduled.replace(Some(next));
}
