//! Routes each view's requests to its service.

use std::rc::Rc;

use ringlab_core::internal::sorted::SortedMap;

use super::scope;
use super::state::WorkerState;
use crate::wire::{Channel, Envelope, FromWorker};

/// The worker's end of a [`Channel`]. One instance lives as long as the worker.
pub(super) trait Service: Default + 'static {
    type Channel: Channel;

    /// Handles a request. Long work belongs in a [`Job`](super::job::Job).
    fn handle(
        self: Rc<Self>,
        worker: &Rc<WorkerState>,
        request: <Self::Channel as Channel>::Request,
    );

    /// Sends a message to the view.
    fn reply(reply: &<Self::Channel as Channel>::Reply) {
        scope::post(&FromWorker::Reply(Envelope::new(
            Self::Channel::NAME,
            reply,
        )));
    }
}

type Handler = Box<dyn Fn(&Rc<WorkerState>, &Envelope)>;

/// The registered services, by channel name.
#[derive(Default)]
pub(super) struct Services(SortedMap<&'static str, Handler>);

impl Services {
    pub(super) fn with<S: Service>(mut self) -> Self {
        let service = Rc::new(S::default());
        let handler: Handler = Box::new(move |worker, envelope| {
            Rc::clone(&service).handle(worker, envelope.open());
        });
        self.0.insert(S::Channel::NAME, handler);
        self
    }

    pub(super) fn dispatch(&self, worker: &Rc<WorkerState>, envelope: &Envelope) {
        let handler = self.0.get(envelope.channel.as_str());
        handler.expect("every channel has a registered service")(worker, envelope);
    }
}
