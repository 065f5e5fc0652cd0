//! The main thread's connection to the engine in the worker.
//!
//! The dashboard polls for snapshots at most once per frame, with at most one poll in flight, and
//! stops polling while the simulation is idle.

pub mod pace;
pub mod state;

use std::cell::RefCell;
use std::rc::{Rc, Weak};
use std::sync::Arc;

use gloo::events::EventListener;
use gloo::render::{AnimationFrame, request_animation_frame};
use js_sys::{Array, Uint8Array};
use ringlab_sim::engine::protocol::{
    ClusterSpec, Command, KeySource, PollRequest, Revisions, Snapshot, Subject, Trace,
};
use wasm_bindgen::{JsCast, JsValue};
use web_sys::{ErrorEvent, File, MessageEvent, Worker, WorkerOptions, WorkerType};
use yew::Callback;

use self::pace::{Activity, Pace, Pacer};
use self::state::EngineUpdate;
use crate::wire::{Envelope, FromWorker, ToWorker, decode, encode};

/// The number of frames without polling after a new ring arrives, which leaves time to draw it.
const RING_DRAW_FRAMES: u32 = 8;
/// The worker script, relative to the page so that it can be hosted under any path.
const WORKER_URL: &str = "./worker_loader.js";

/// A handle for sending commands to the engine.
///
/// Clones are cheap and compare equal, so holding one does not cause a component to re-render.
#[derive(Clone)]
pub struct EngineHandle(Rc<RefCell<Connection>>);

type Subscriber = dyn Fn(&Envelope);

struct Connection {
    subscribers: Vec<Weak<Subscriber>>,
    worker: Worker,
    on_update: Callback<EngineUpdate>,
    // Messages buffered until the worker starts listening; `None` afterwards.
    unsent: Option<Vec<JsValue>>,
    queued: Vec<Command>,
    is_open: bool,
    in_flight: bool,
    // The number of frames to skip before the next poll.
    skip_frames: u32,
    number: u64,
    // The last poll sent before the current cluster was opened. Replies up to this number were
    // computed against the previous cluster's revisions and are ignored.
    opened_after: u64,
    seen: Revisions,
    trace: Option<Trace>,
    activity: Activity,
    pace: Pace,
    pacer: Pacer,
    frame: Option<AnimationFrame>,
    last_frame_ms: Option<f64>,
    listeners: Vec<EventListener>,
}

impl EngineHandle {
    /// Starts the worker and forwards its messages to `on_update`. Call [`Self::open`] next:
    /// commands stay queued until a cluster is open.
    ///
    /// # Errors
    ///
    /// Fails if the browser does not support workers or blocks this one.
    pub fn start(on_update: Callback<EngineUpdate>) -> Result<Self, JsValue> {
        let options = WorkerOptions::new();
        options.set_type(WorkerType::Module);
        let worker = Worker::new_with_options(WORKER_URL, &options)?;
        let connection = Rc::new(RefCell::new(Connection {
            subscribers: Vec::new(),
            worker: worker.clone(),
            on_update,
            unsent: Some(Vec::new()),
            queued: Vec::new(),
            is_open: false,
            in_flight: false,
            skip_frames: 0,
            number: 0,
            opened_after: 0,
            seen: Revisions::default(),
            trace: None,
            activity: Activity::default(),
            pace: Pace::default(),
            pacer: Pacer::default(),
            frame: None,
            last_frame_ms: None,
            listeners: Vec::new(),
        }));
        let engine = Self(connection);
        let for_messages = engine.clone();
        let on_message = EventListener::new(&worker, "message", move |event| {
            if let Some(event) = event.dyn_ref::<MessageEvent>() {
                for_messages.receive(&event.data());
            }
        });
        let for_errors = engine.clone();
        let on_error = EventListener::new(&worker, "error", move |event| {
            let message = event.dyn_ref::<ErrorEvent>().map(ErrorEvent::message);
            for_errors.stop(message.unwrap_or_default());
        });
        engine.0.borrow_mut().listeners = vec![on_message, on_error];
        Ok(engine)
    }

    /// Queues `command` for the next poll.
    pub fn send(&self, command: Command) {
        let is_inspect = matches!(command, Command::Inspect(_));
        let update = {
            let mut connection = self.0.borrow_mut();
            // Only the latest inspection request of a frame matters.
            if is_inspect {
                connection
                    .queued
                    .retain(|queued| !matches!(queued, Command::Inspect(_)));
            }
            connection.queued.push(command.clone());
            EngineUpdate::CommandSent(command, connection.number + 1)
        };
        if !is_inspect {
            self.emit(update);
        }
        self.schedule_frame();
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

    /// Replaces the simulated cluster with one built from `spec`.
    pub fn open(&self, spec: Arc<ClusterSpec>) {
        self.post(&ToWorker::Open(spec));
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

    /// Sends a request to a view's service.
    pub(crate) fn request(&self, envelope: Envelope, file: Option<&File>) {
        self.0
            .borrow_mut()
            .post(to_js(&ToWorker::Request(envelope), file));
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

    /// Sets the simulation speed.
    pub fn set_pace(&self, pace: Pace) {
        self.0.borrow_mut().pace = pace;
    }

    fn post(&self, message: &ToWorker) {
        self.0.borrow_mut().post(to_js(message, None));
    }

    fn receive(&self, data: &JsValue) {
        let Some(bytes) = data.dyn_ref::<Uint8Array>() else {
            return;
        };
        let Some(message) = decode::<FromWorker>(&bytes.to_vec()) else {
            self.stop("the worker's answer cannot be read".to_owned());
            return;
        };
        let update = match message {
            FromWorker::Started => return self.0.borrow_mut().on_started(),
            FromWorker::Opened => {
                self.0.borrow_mut().on_opened();
                EngineUpdate::Opened
            }
            FromWorker::Snapshot(snapshot) => {
                if snapshot.number <= self.0.borrow().opened_after {
                    return;
                }
                self.0.borrow_mut().on_snapshot(&snapshot);
                EngineUpdate::Snapshot(snapshot)
            }
            FromWorker::Loading(loading) => EngineUpdate::Loading(loading),
            FromWorker::Reply(envelope) => return self.publish(&envelope),
            FromWorker::Panicked(reason) => return self.stop(reason),
            FromWorker::Loaded(report) => {
                // The keys changed outside a poll, so fetch a new snapshot.
                self.0.borrow_mut().activity.pending = true;
                EngineUpdate::Loaded(report)
            }
        };
        self.emit(update);
        self.schedule_frame();
    }

    fn stop(&self, reason: String) {
        let mut connection = self.0.borrow_mut();
        connection.is_open = false;
        connection.frame = None;
        drop(connection);
        self.emit(EngineUpdate::Stopped(reason));
    }

    /// Emits `update`. The callback may re-enter this handle, so no borrow is held while it runs.
    fn emit(&self, update: EngineUpdate) {
        let callback = self.0.borrow().on_update.clone();
        callback.emit(update);
    }

    /// Requests an animation frame if there is work to do. A hidden tab gets no frames, which
    /// pauses the simulation.
    fn schedule_frame(&self) {
        let mut connection = self.0.borrow_mut();
        if connection.frame.is_some() || !connection.has_work() {
            return;
        }
        let engine = self.clone();
        connection.frame = Some(request_animation_frame(move |now_ms| {
            engine.on_frame(now_ms)
        }));
    }

    fn on_frame(&self, now_ms: f64) {
        {
            let mut connection = self.0.borrow_mut();
            connection.frame = None;
            let has_commands = !connection.queued.is_empty();
            if connection.skip_frames > 0 && !has_commands {
                connection.skip_frames -= 1;
            } else if !connection.in_flight && connection.has_work() {
                connection.poll(now_ms);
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
    fn has_work(&self) -> bool {
        self.is_open && (!self.queued.is_empty() || self.activity.is_active())
    }

    fn post(&mut self, message: JsValue) {
        match &mut self.unsent {
            Some(unsent) => unsent.push(message),
            // Posting fails only if the worker has died, and `Stopped` has already reported that.
            None => drop(self.worker.post_message(&message)),
        }
    }

    fn on_started(&mut self) {
        for message in self.unsent.take().unwrap_or_default() {
            self.post(message);
        }
    }

    fn on_opened(&mut self) {
        self.is_open = true;
        self.in_flight = false;
        self.opened_after = self.number;
        self.seen = Revisions::default();
        self.trace = None;
        self.pacer = Pacer::default();
        // Force an initial poll, which fetches every section.
        self.activity = Activity {
            pending: true,
            ..Activity::default()
        };
    }

    fn poll(&mut self, now_ms: f64) {
        let frame_ms = self.last_frame_ms.map_or(0.0, |last_ms| now_ms - last_ms);
        self.last_frame_ms = Some(now_ms);
        self.number += 1;
        let request = PollRequest {
            number: self.number,
            commands: std::mem::take(&mut self.queued),
            advance: self.pacer.tick(frame_ms, self.pace, self.activity),
            seen: self.seen,
        };
        self.in_flight = true;
        self.post(to_js(&ToWorker::Poll(request), None));
    }

    fn on_snapshot(&mut self, snapshot: &Snapshot) {
        self.in_flight = false;
        if snapshot.ring.is_some() {
            self.skip_frames = RING_DRAW_FRAMES;
        }
        if snapshot.revisions.trace != self.seen.trace {
            self.trace.clone_from(&snapshot.trace);
        }
        self.seen = snapshot.revisions;
        self.activity = Activity::from_snapshot(snapshot, self.trace.as_ref());
        if !self.activity.is_active() {
            self.last_frame_ms = None;
        }
    }
}

fn to_js(message: &ToWorker, file: Option<&File>) -> JsValue {
    let bytes = Uint8Array::from(encode(message).as_slice());
    Array::of2(&bytes, &file.cloned().into()).into()
}
