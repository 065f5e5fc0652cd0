//! Connects a component to its service in the worker.

use std::marker::PhantomData;

use yew::{Callback, hook, use_effect_with, use_mut_ref};

use super::use_engine;
use crate::engine::EngineHandle;
use crate::wire::{Channel, Envelope};

/// Sends requests on channel `C`.
pub struct Sender<C>(EngineHandle, PhantomData<C>);

impl<C: Channel> Sender<C> {
    /// Sends a request.
    pub fn send(&self, request: &C::Request) {
        self.0.request(Envelope::new(C::NAME, request));
    }
}

impl<C> Clone for Sender<C> {
    fn clone(&self) -> Self {
        Self(self.0.clone(), PhantomData)
    }
}

impl<C> PartialEq for Sender<C> {
    fn eq(&self, other: &Self) -> bool {
        self.0 == other.0
    }
}

/// Calls `on_reply` with every reply on channel `C` while the component is mounted.
pub fn use_channel<C: Channel>(
    on_reply: impl Fn(C::Reply) + 'static,
) -> impl yew::Hook<Output = Sender<C>> {
    use_subscription::<C>(Callback::from(on_reply))
}

#[hook]
fn use_subscription<C>(on_reply: Callback<C::Reply>) -> Sender<C>
where
    C: Channel,
{
    let engine = use_engine();
    let latest = use_mut_ref(Callback::noop);
    latest.replace(on_reply);
    use_effect_with(engine.clone(), move |engine| {
        let subscription = engine.subscribe(move |envelope| {
            if envelope.channel == C::NAME {
                // The callback may render the component, which replaces `latest`.
                let on_reply = latest.borrow().clone();
                on_reply.emit(envelope.open());
            }
        });
        move || drop(subscription)
    });
    Sender(engine, PhantomData)
}
