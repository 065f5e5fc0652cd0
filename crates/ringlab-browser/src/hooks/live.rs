//! The state behind both hooks: what a watch last gave, and the component's edits on top of it.
//!
//! A text field shows an edit at once, because any render with the older value would undo the keystroke.

use std::cell::{Cell, RefCell};
use std::rc::Rc;

use futures_util::future::LocalBoxFuture;
use futures_util::stream::{LocalBoxStream, StreamExt};
use ringlab_core::kv::{self, Bytes, Code, Error, Store, UpdateOptions};
use send_wrapper::SendWrapper;
use serde::Serialize;
use serde::de::DeserializeOwned;
use yew::functional::UseForceUpdateHandle;
use yew::platform::spawn_local;
use yew::prelude::*;

use super::Task;

/// Keys with their values. A key's watch has it even while it is missing.
pub(super) type Rows<T> = Vec<(Bytes, Option<Rc<T>>)>;
pub(super) type States<T> = LocalBoxStream<'static, kv::Result<Rows<T>>>;
type Save = Box<dyn Fn(Bytes, Rc<Slot>) -> LocalBoxFuture<'static, kv::Result<()>>>;
/// An edit, as a function of the stored JSON.
type Step = Box<dyn Fn(Option<Bytes>) -> kv::Result<Option<Bytes>>>;

/// What one render sees.
pub(super) struct Snapshot<T> {
    /// `None` until the first state.
    pub(super) rows: Option<Rows<T>>,
    pub(super) error: Option<Error>,
}

pub(super) struct Live<T> {
    watch: Box<dyn Fn() -> States<T>>,
    save: Save,
    render: UseForceUpdateHandle,
    state: RefCell<State<T>>,
}

struct State<T> {
    /// Follows the watch while the component is mounted.
    task: Option<Task>,
    stored: Option<Rows<T>>,
    edits: Vec<Edit<T>>,
    watch_error: Option<Error>,
    write_error: Option<Error>,
    /// Is kept until any of the above changes.
    snapshot: Option<Rc<Snapshot<T>>>,
}

/// The latest edit of a key. It is shown until it has been written, and the watch has given a state since.
struct Edit<T> {
    key: Bytes,
    value: Option<Rc<T>>,
    slot: Rc<Slot>,
    is_writing: bool,
}

/// The edits that one update will make. Further ones join them until it has run, and so need no request of
/// their own.
#[derive(Default)]
struct Slot {
    steps: RefCell<Vec<Step>>,
    is_closed: Cell<bool>,
}

/// Follows the watch that `watch` starts, and starts again when `store` or `deps` change.
#[hook]
pub(super) fn use_live<T, S, D, F>(store: S, deps: D, watch: F) -> (Rc<Live<T>>, Rc<Snapshot<T>>)
where
    T: 'static,
    S: Store + PartialEq,
    D: Clone + PartialEq + 'static,
    F: Fn(&S, &D) -> States<T> + 'static,
{
    let render = use_force_update();
    let live = use_memo((store.clone(), deps.clone()), |(store, deps)| {
        let (watched, deps, written) = (store.clone(), deps.clone(), store.clone());
        Live::new(
            Box::new(move || watch(&watched, &deps)),
            Box::new(move |key, slot| Box::pin(save(written.clone(), key, slot))),
            render,
        )
    });
    let mounted = live.clone();
    use_effect_with((store, deps), move |_| {
        mounted.follow();
        move || mounted.state.borrow_mut().task = None
    });
    let snapshot = live.state.borrow_mut().snapshot();
    (live, snapshot)
}

/// Updates of a key take turns on every store, whereas a server may reorder puts.
async fn save(store: impl Store, key: Bytes, slot: Rc<Slot>) -> kv::Result<()> {
    let (slot, options) = (SendWrapper::new(slot), UpdateOptions::new());
    let options = options.content_type("application/json");
    let saved = store.try_update_with(key, |old| slot.apply(old), options);
    saved.await.map(drop)
}

impl<T: 'static> Live<T> {
    fn new(watch: Box<dyn Fn() -> States<T>>, save: Save, render: UseForceUpdateHandle) -> Self {
        let state = RefCell::new(State {
            task: None,
            stored: None,
            edits: Vec::new(),
            watch_error: None,
            write_error: None,
            snapshot: None,
        });
        Self {
            watch,
            save,
            render,
            state,
        }
    }

    fn follow(self: &Rc<Self>) {
        let (live, mut states) = (self.clone(), (self.watch)());
        self.state.borrow_mut().task = Some(Task::spawn(async move {
            while let Some(rows) = states.next().await {
                live.change(|state| state.receive(rows));
            }
        }));
    }

    pub(super) fn set(self: &Rc<Self>, key: Bytes, value: T)
    where
        T: Serialize,
    {
        let json = serde_json::to_vec(&value).map_err(|cause| invalid(&key, &cause));
        let json = json.map(|json| Some(json.into()));
        self.begin(key, Some(value), Box::new(move |_| json.clone()));
    }

    pub(super) fn remove(self: &Rc<Self>, key: Bytes) {
        self.begin(key, None, Box::new(|_| Ok(None)));
    }

    pub(super) fn edit(self: &Rc<Self>, key: Bytes, change: impl Fn(&mut T) + 'static)
    where
        T: Clone + DeserializeOwned + Serialize,
    {
        let snapshot = self.state.borrow_mut().snapshot();
        let row = snapshot.rows.iter().flatten().find(|row| row.0 == key);
        let mut shown = row.and_then(|row| row.1.as_deref()).cloned();
        shown.iter_mut().for_each(&change);
        let name = key.clone();
        let step = move |old: Option<Bytes>| {
            let edit = |json: Bytes| {
                let mut value = serde_json::from_slice(&json)?;
                change(&mut value);
                serde_json::to_vec(&value).map(Bytes::from)
            };
            (old.map(edit).transpose()).map_err(|cause| invalid(&name, &cause))
        };
        self.begin(key, shown, Box::new(step));
    }

    /// Shows a value until `step` has been saved.
    fn begin(self: &Rc<Self>, key: Bytes, value: Option<T>, step: Step) {
        self.change(|state| {
            let earlier = state.remove_edit(&key).map(|edit| edit.slot);
            let open = earlier.filter(|slot| !slot.is_closed.get());
            let slot = open.unwrap_or_else(|| self.write(key.clone()));
            slot.steps.borrow_mut().push(step);
            state.write_error = None;
            state.edits.push(Edit {
                key,
                value: value.map(Rc::new),
                slot,
                is_writing: true,
            });
        });
    }

    /// Starts an update in a task of its own, which goes on if the component unmounts.
    fn write(self: &Rc<Self>, key: Bytes) -> Rc<Slot> {
        let slot = Rc::new(Slot::default());
        let (live, written) = (self.clone(), slot.clone());
        spawn_local(async move {
            let saved = (live.save)(key.clone(), written.clone()).await;
            written.is_closed.set(true);
            if live.change(|state| state.end_write(&key, &written, saved)) {
                live.follow();
            }
        });
        slot
    }

    fn change<R>(&self, change: impl FnOnce(&mut State<T>) -> R) -> R {
        let mut state = self.state.borrow_mut();
        let result = change(&mut state);
        state.snapshot = None;
        drop(state);
        self.render.force_update();
        result
    }
}

impl<T> State<T> {
    fn receive(&mut self, rows: kv::Result<Rows<T>>) {
        match rows {
            Ok(rows) => {
                (self.stored, self.watch_error) = (Some(rows), None);
                self.edits.retain(|edit| edit.is_writing);
            }
            Err(error) => self.watch_error = Some(error),
        }
    }

    /// Returns whether the watch must start again. If the key was missing and has been deleted since, the
    /// watch sees no change, and the edit would be shown for good.
    fn end_write(&mut self, key: &Bytes, slot: &Rc<Slot>, saved: kv::Result<()>) -> bool {
        let is_aborted = matches!(&saved, Err(error) if error.code() == Code::Aborted);
        if let Err(error) = &saved
            && !is_aborted
        {
            self.write_error = Some(error.clone());
        }
        let mut edits = self.edits.iter_mut();
        let Some(latest) = edits.find(|edit| Rc::ptr_eq(&edit.slot, slot)) else {
            return false;
        };
        latest.is_writing = false;
        if is_aborted {
            self.remove_edit(key);
        }
        let mut rows = self.stored.iter().flatten();
        saved.is_ok() && self.task.is_some() && rows.any(|row| row.0 == key && row.1.is_none())
    }

    fn remove_edit(&mut self, key: &Bytes) -> Option<Edit<T>> {
        let index = self.edits.iter().position(|edit| edit.key == key)?;
        Some(self.edits.swap_remove(index))
    }

    fn snapshot(&mut self) -> Rc<Snapshot<T>> {
        let snapshot = self.snapshot.get_or_insert_with(|| {
            let mut rows = self.stored.clone();
            for (key, value) in rows.iter_mut().flatten() {
                if let Some(edit) = self.edits.iter().find(|edit| edit.key == *key) {
                    value.clone_from(&edit.value);
                }
            }
            let error = self.write_error.as_ref().or(self.watch_error.as_ref());
            let error = error.cloned();
            Rc::new(Snapshot { rows, error })
        });
        snapshot.clone()
    }
}

impl<T> Snapshot<T> {
    pub(super) const fn is_loading(&self) -> bool {
        self.rows.is_none() && self.error.is_none()
    }
}

impl Slot {
    fn apply(&self, old: Option<Bytes>) -> kv::Result<Option<Bytes>> {
        self.is_closed.set(true);
        let steps = self.steps.borrow();
        steps.iter().try_fold(old, |value, step| step(value))
    }
}

fn invalid(key: &[u8], cause: &serde_json::Error) -> Error {
    let key = String::from_utf8_lossy(key);
    let message = format!("{key:?}: the edit cannot be saved as JSON of its type: {cause}");
    Error::new(Code::InvalidValue, message)
}
