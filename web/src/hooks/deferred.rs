//! Defers a value by a few frames to spread out rendering work.

use std::cell::RefCell;
use std::rc::Rc;

use gloo::render::{AnimationFrame, request_animation_frame};
use gloo::timers::callback::Timeout;
use yew::{hook, use_effect_with, use_mut_ref, use_state_eq};

/// The delay in frames. The browser uses the first to lay out the components that are not deferred.
const FRAMES: u32 = 2;

/// A scheduled callback. Dropping it cancels the callback.
enum Waits {
    ForAFrame(#[expect(dead_code, reason = "kept only to cancel on drop")] AnimationFrame),
    ForItsEnd(#[expect(dead_code, reason = "kept only to cancel on drop")] Timeout),
}

/// Returns `value` a few frames late, so that deferred and immediate components render in different
/// frames. If it changes again during the delay, the latest value is used.
#[hook]
pub fn use_late<T: Clone + PartialEq + 'static>(value: &T) -> T {
    let shown = use_state_eq(|| value.clone());
    let newest = use_mut_ref(|| value.clone());
    let waits = use_mut_ref(|| None::<Waits>);
    let late = (*shown).clone();
    use_effect_with(value.clone(), move |value| {
        newest.replace(value.clone());
        if waits.borrow().is_some() {
            return;
        }
        let told = waits.clone();
        wait(&waits, FRAMES, move || {
            told.take();
            shown.set(newest.borrow().clone());
        });
    });
    late
}

/// Calls `then` once `frames` frames have ended, so that its effects are laid out in the next one.
fn wait(waits: &Rc<RefCell<Option<Waits>>>, frames: u32, then: impl FnOnce() + 'static) {
    let held = waits.clone();
    let next = if frames == 0 {
        Waits::ForItsEnd(Timeout::new(0, then))
    } else {
        let frame = request_animation_frame(move |_| wait(&held, frames - 1, then));
        Waits::ForAFrame(frame)
    };
    waits.replace(Some(next));
}
