//! The main thread's connection to the engine in the worker.
//!
//! The dashboard polls for snapshots at most once per frame, with at most one poll in flight. It
//! polls less often for a light run or while nothing on screen moves, and not at all while the
//! simulation is paused or hidden.

pub mod nodes;
pub mod pace;
mod poller;
pub mod state;

use std::cell::RefCell;
use std::rc::{Rc, Weak};

use gloo::events::EventListener;
use gloo::render::{AnimationFrame, request_animation_frame};
use gloo::timers::callback::Timeout;
use js_sys::{Promise, Uint8Array};
use ringlab_sim::internal::engine::protocol::{Command, KeySource, Subject};
use ringlab_sim::internal::lab::protocol::{Action, BranchId, Control, Watch};
use wasm_bindgen::prelude::wasm_bindgen;
use wasm_bindgen::{JsCast, JsValue};
use wasm_bindgen_futures::{JsFuture, spawn_local};
use web_sys::{ErrorEvent, File, MessageEvent, MouseEvent, Worker};
use yew::Callback;

use self::pace::{Playback, STILL_POLL_MS};
use self::poller::{Poller, is_inspection};
use self::state::EngineUpdate;
use crate::curriculum::attempt::Attempt;
use crate::wire::{Envelope, FromWorker, REPLY_TAG, ToWorker, decode, encode};

#[wasm_bindgen]
extern "C" {
    /// Resolves to the worker that `web/loader/` starts, once it listens.
    #[wasm_bindgen(thread_local_v2, js_namespace = ringlabLoader, js_name = worker)]
    static WORKER: Promise;
}

/// A handle for sending commands to the engine.
///
/// Clones are cheap and compare equal, so holding one does not cause a component to re-render.
#[derive(Clone)]
pub struct EngineHandle(Rc<RefCell<Connection>>);

type Subscriber = dyn Fn(&Envelope);

struct Connection {
    subscribers: Vec<Weak<Subscriber>>,
    worker: Option<Worker>,
    /// `None` if the run belongs to another handle.
    on_update: Option<Callback<EngineUpdate>>,
    // Messages buffered until the worker starts listening.
    unsent: Vec<JsValue>,
    // The generation of the open cluster, if any.
    generation: Option<u32>,
    poller: Poller,
    /// The challenge whose rules apply.
    attempt: Option<Attempt>,
    frame: Option<AnimationFrame>,
    /// The wait before the next frame of a still screen.
    wait: Option<Timeout>,
    listeners: Vec<EventListener>,
}

impl EngineHandle {
    /// Connects to the worker and forwards its messages to `on_update`. Commands
    /// stay queued until a cluster is open.
    #[must_use]
    pub fn start(on_update: Callback<EngineUpdate>) -> Self {
        Self::new(Some(on_update))
    }

    /// Connects to the worker only to load keys and to use its services.
    pub(crate) fn for_services() -> Self {
        Self::new(None)
    }

    fn new(on_update: Option<Callback<EngineUpdate>>) -> Self {
        let engine = Self(Rc::new(RefCell::new(Connection {
            subscribers: Vec::new(),
            worker: None,
            on_update,
            unsent: Vec::new(),
            generation: None,
            poller: Poller::default(),
            attempt: None,
            frame: None,
            wait: None,
            listeners: Vec::new(),
        })));
        let waiting = engine.clone();
        spawn_local(async move {
            // The loader reports a worker that does not start.
            if let Ok(worker) = JsFuture::from(WORKER.with(Promise::clone)).await {
                waiting.connect(worker.unchecked_into());
            }
        });
        engine
    }

    fn connect(&self, worker: Worker) {
        let for_messages = self.clone();
        let on_message = EventListener::new(&worker, "message", move |event| {
            if let Some(event) = event.dyn_ref::<MessageEvent>() {
                for_messages.receive(&event.data());
            }
        });
        let for_errors = self.clone();
        let on_error = EventListener::new(&worker, "error", move |event| {
            let message = event.dyn_ref::<ErrorEvent>().map(ErrorEvent::message);
            for_errors.stop(message.unwrap_or_default());
        });
        let mut connection = self.0.borrow_mut();
        connection.listeners = vec![on_message, on_error];
        connection.worker = Some(worker);
        for message in std::mem::take(&mut connection.unsent) {
            connection.post(message);
        }
    }

    /// Makes [`Self::send`] refuse what the rules of a challenge forbid.
    pub(crate) fn set_rules(&self, attempt: Option<Attempt>) {
        self.0.borrow_mut().attempt = attempt;
    }

    /// Queues a command, fault or timeline control for the next poll.
    pub fn send(&self, control: impl Into<Control>) {
        let control = control.into();
        let is_allowed = (self.0.borrow().attempt.as_ref()).is_none_or(|attempt| match &control {
            Control::Act(Action::Command(Command::Inspect(_) | Command::Settle)) => true,
            Control::Act(action) | Control::Amend(action) => attempt.allows(action),
            other => !matches!(
                other,
                Control::ClearHistory | Control::Undo { .. } | Control::UndoFrom(_) | Control::Redo
            ),
        });
        if !is_allowed {
            return self.emit(EngineUpdate::Forbidden);
        }
        let number = self.0.borrow_mut().poller.push(control.clone());
        if !is_inspection(&control) {
            self.emit(EngineUpdate::Sent(control, number));
        }
        self.schedule_frame();
    }

    /// Returns a callback that sends the control that `control` makes of its input.
    pub fn callback<T, C: Into<Control>>(&self, control: impl Fn(T) -> C + 'static) -> Callback<T> {
        let engine = self.clone();
        Callback::from(move |input| engine.send(control(input)))
    }

    /// Returns a click handler that sends `control`.
    pub fn on_click(&self, control: impl Into<Control>) -> Callback<MouseEvent> {
        let (engine, control) = (self.clone(), control.into());
        Callback::from(move |_: MouseEvent| engine.send(control.clone()))
    }

    /// Changes which details the frames include.
    pub fn watch(&self, change: impl FnOnce(&mut Watch)) {
        change(self.0.borrow_mut().poller.watch());
        self.schedule_frame();
    }

    /// Chooses the branch whose metrics are overlaid on the charts.
    pub fn set_overlay(&self, branch: Option<BranchId>) {
        self.watch(|watch| watch.overlay = branch);
        self.emit(EngineUpdate::Overlay(branch));
    }

    /// Clears the refusal for `subject` because the user is editing it.
    pub fn clear_refusal(&self, subject: Subject) {
        self.emit(EngineUpdate::Edited(subject));
    }

    /// Returns a callback that calls [`Self::clear_refusal`].
    #[must_use]
    pub fn on_edit(&self, subject: Subject) -> Callback<()> {
        let engine = self.clone();
        Callback::from(move |()| engine.clear_refusal(subject.clone()))
    }

    /// Replaces the keys on the ring with those from `source`.
    pub fn load(&self, source: KeySource) {
        self.post(&ToWorker::Load(source));
    }

    /// Loads keys from a file, which is passed to the worker without copying its contents.
    pub fn load_file(&self, file: &File) {
        self.0.borrow_mut().post(file.into());
    }

    /// Stops loading keys.
    pub fn cancel_loading(&self) {
        self.post(&ToWorker::CancelLoading);
    }

    /// Tries again to download the sample.
    pub fn retry_download(&self) {
        self.post(&ToWorker::RetryDownload);
    }

    /// Sends a request to a view's service.
    pub(crate) fn request(&self, envelope: Envelope) {
        self.post(&ToWorker::Request(envelope));
    }

    /// Passes the services' replies to `on_reply` until the result is dropped.
    pub(crate) fn subscribe(&self, on_reply: impl Fn(&Envelope) + 'static) -> Rc<Subscriber> {
        let subscriber: Rc<Subscriber> = Rc::new(on_reply);
        let subscribers = &mut self.0.borrow_mut().subscribers;
        subscribers.retain(|subscriber| subscriber.strong_count() > 0);
        subscribers.push(Rc::downgrade(&subscriber));
        subscriber
    }

    fn publish(&self, envelope: &Envelope) {
        let subscribers = self.0.borrow().subscribers.clone();
        for subscriber in subscribers.iter().filter_map(Weak::upgrade) {
            subscriber(envelope);
        }
    }

    /// Pauses or resumes the simulation and sets its speed.
    pub fn set_playback(&self, playback: Playback) {
        self.0.borrow_mut().poller.set_playback(playback);
        self.schedule_frame();
    }

    /// Stops the clock at once. The caller also pauses the view, but that reaches this handle only after
    /// a render, and a poll in between would advance the time.
    pub(crate) fn pause(&self) {
        self.0.borrow_mut().poller.pause();
    }

    /// Stops the clock, and then sends `control`, so that the run stays at the time that it leads to.
    pub(crate) fn send_paused(&self, control: Control) {
        self.pause();
        self.send(control);
    }

    /// Says whether the page shows something that moves all the time, and so needs every frame.
    pub(crate) fn set_animated(&self, is_animated: bool) {
        self.0.borrow_mut().poller.set_animated(is_animated);
        self.schedule_frame();
    }

    fn post(&self, message: &ToWorker) {
        self.0.borrow_mut().post(to_js(message));
    }

    fn receive(&self, data: &JsValue) {
        let Some(bytes) = data.dyn_ref::<Uint8Array>() else {
            return;
        };
        if self.0.borrow().on_update.is_none() && bytes.get_index(0) != REPLY_TAG {
            return;
        }
        let Some(message) = decode::<FromWorker>(&bytes.to_vec()) else {
            self.stop("the worker's answer cannot be read".to_owned());
            return;
        };
        let update = match message {
            FromWorker::Opened(generation) => {
                let mut connection = self.0.borrow_mut();
                connection.generation = Some(generation);
                connection.poller.reset();
                EngineUpdate::Opened
            }
            FromWorker::Frame(frame) => {
                let refresh = self.0.borrow_mut().poller.receive(&frame);
                let speed = self.0.borrow_mut().poller.measure_speed(&frame);
                if let Some(speed) = speed {
                    self.emit(EngineUpdate::SpeedReached(speed));
                }
                EngineUpdate::Frame { frame, refresh }
            }
            FromWorker::Loading(loading) => EngineUpdate::Loading(loading),
            FromWorker::Reply(envelope) => return self.publish(&envelope),
            FromWorker::Panicked(reason) => return self.stop(reason),
            FromWorker::Loaded(report) => {
                // The keys changed outside a poll, so fetch a new snapshot.
                self.0.borrow_mut().poller.invalidate();
                EngineUpdate::Loaded(report)
            }
        };
        self.emit(update);
        self.schedule_frame();
    }

    fn stop(&self, reason: String) {
        let mut connection = self.0.borrow_mut();
        connection.generation = None;
        connection.frame = None;
        drop(connection);
        self.emit(EngineUpdate::Stopped(reason));
    }

    /// Emits `update`. The callback may re-enter this handle, so no borrow is held while it runs.
    fn emit(&self, update: EngineUpdate) {
        let callback = self.0.borrow().on_update.clone();
        if let Some(callback) = callback {
            callback.emit(update);
        }
    }

    /// Requests an animation frame if there is work to do. A hidden tab gets no frames, which
    /// pauses the simulation.
    fn schedule_frame(&self) {
        let mut connection = self.0.borrow_mut();
        if connection.frame.is_some()
            || connection.generation.is_none()
            || !connection.poller.has_work()
        {
            return;
        }
        if connection.poller.is_still() {
            let engine = self.clone();
            connection.wait.get_or_insert_with(|| {
                Timeout::new(STILL_POLL_MS, move || {
                    engine.request_frame(&mut engine.0.borrow_mut())
                })
            });
        } else {
            self.request_frame(&mut connection);
        }
    }

    fn request_frame(&self, connection: &mut Connection) {
        let engine = self.clone();
        connection.wait = None;
        connection.frame = Some(request_animation_frame(move |now_ms| {
            engine.on_frame(now_ms)
        }));
    }

    fn on_frame(&self, now_ms: f64) {
        {
            let mut connection = self.0.borrow_mut();
            connection.frame = None;
            if let Some(generation) = connection.generation
                && let Some(poll) = connection.poller.poll(now_ms)
            {
                connection.post(to_js(&ToWorker::Poll(generation, Box::new(poll))));
            }
        }
        self.schedule_frame();
    }
}

impl PartialEq for EngineHandle {
    fn eq(&self, other: &Self) -> bool {
        Rc::ptr_eq(&self.0, &other.0)
    }
}

impl Connection {
    fn post(&mut self, message: JsValue) {
        match &self.worker {
            // Posting fails only if the worker has died, and `Stopped` has already reported that.
            Some(worker) => drop(worker.post_message(&message)),
            None => self.unsent.push(message),
        }
    }
}

fn to_js(message: &ToWorker) -> JsValue {
    Uint8Array::from(encode(message).as_slice()).into()
}
