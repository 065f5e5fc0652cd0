//! Keeps the URL fragment and the cluster spec in sync, in both directions.

use std::cell::RefCell;
use std::rc::Rc;
use std::sync::Arc;

use gloo::events::EventListener;
use gloo::timers::callback::Timeout;
use ringlab_sim::engine::protocol::{ClusterSpec, Command, KeySource};
use ringlab_sim::spec::{FragmentError, Write};
use wasm_bindgen::JsValue;
use web_sys::window;
use yew::{Callback, UseStateHandle, hook, use_callback, use_effect_with, use_mut_ref, use_state};

use crate::engine::EngineHandle;
use crate::engine::state::Section;
use crate::ui::route::Route;
use crate::ui::text;

/// The seed used when the URL has no fragment.
const DEFAULT_SEED: u64 = 42;

/// The delay between a change and the URL update. The frames in between are busy drawing the ring.
const WRITE_DELAY_MS: u32 = 250;

/// A problem with the URL to report to the user.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Notice {
    /// The link could not be opened.
    Link(String),
    /// The link was opened without the key file it refers to, and without the writes to those keys.
    Keys(String),
    /// The current spec cannot be encoded in the URL.
    Ring(String),
}

/// Maps the current spec to the one that a link should contain.
pub type LinkMapper = Callback<Arc<ClusterSpec>, Arc<ClusterSpec>>;

/// The parts of a link that cannot be applied until the user loads its key file.
struct MissingKeys {
    keys: KeySource,
    writes: Vec<Write>,
    /// Whether a generated dataset is currently loaded instead.
    is_replaced: bool,
}

/// Opens the spec in the URL, and rewrites the URL whenever the spec changes or a load ends.
///
/// Returns the notice to display and the mapping used to build links. `is_undone` says whether the
/// current spec was reached by undo.
#[hook]
pub fn use_url_sync(
    engine: Option<&EngineHandle>,
    spec: &Section<Arc<ClusterSpec>>,
    load_count: u32,
    is_undone: bool,
) -> (UseStateHandle<Option<Notice>>, LinkMapper) {
    let notice = use_state(|| None);
    let written = use_mut_ref(String::new);
    let loaded_keys = use_mut_ref(|| None::<KeySource>);
    let omitted = use_mut_ref(|| None::<MissingKeys>);
    if let Some(spec) = spec.get() {
        loaded_keys.replace(Some(spec.keys.clone()));
    }
    let (notice_handle, last_written, omitted_ref) =
        (notice.clone(), Rc::clone(&written), Rc::clone(&omitted));
    use_effect_with(engine.cloned(), move |engine| {
        let engine = engine.clone();
        let open = move || {
            let Some(engine) = &engine else {
                return;
            };
            let fragment = fragment();
            // A fragment that this page wrote is already open. The user navigated back to it, so
            // cancel any load that another URL started.
            if !fragment.is_empty() && fragment == *last_written.borrow() {
                notice_handle.set(None);
                return engine.cancel_loading();
            }
            let current = loaded_keys.borrow().clone();
            let (spec, problem) = match parse_fragment(&fragment, current.as_ref()) {
                Ok((spec, missing)) => {
                    let (message, omitted) = missing.unzip();
                    omitted_ref.replace(omitted);
                    (spec, message.map(Notice::Keys))
                }
                Err(error) if current.is_some() => {
                    // Keep the current cluster: a bad link must not destroy the user's work.
                    notice_handle.set(Some(Notice::Link(text::bad_link_here(&error))));
                    let before = last_written.borrow().clone();
                    return write(before, &last_written);
                }
                Err(error) => {
                    let reason = text::bad_link(&error);
                    (ClusterSpec::fresh(DEFAULT_SEED), Some(Notice::Link(reason)))
                }
            };
            notice_handle.set(problem);
            engine.open(Arc::new(spec));
        };
        open();
        let listener =
            window().map(|page| EventListener::new(&page, "hashchange", move |_| open()));
        move || drop(listener)
    });
    let omitted_ref = Rc::clone(&omitted);
    let link_mapper = use_callback((), move |current: Arc<ClusterSpec>, ()| match &*omitted_ref
        .borrow()
    {
        Some(omitted) if current.keys == KeySource::Sample && current.writes.is_empty() => {
            omitted.added_to(&current)
        }
        _ => current,
    });
    let link = link_mapper.clone();
    let (notice_handle, engine) = (notice.clone(), engine.cloned());
    // Also run after each load, because a failed or cancelled one may leave its URL behind.
    use_effect_with((spec.clone(), load_count), move |(spec, _)| {
        // The fragment written earlier is now out of date.
        written.borrow_mut().clear();
        if let Some(current) = spec.get() {
            let is_sample = current.keys == KeySource::Sample;
            if !is_sample && matches!(*notice_handle, Some(Notice::Keys(_))) {
                notice_handle.set(None);
            }
            // Loading the sample after generating keys abandons the link's missing file.
            let is_abandoned = |omitted: &mut MissingKeys| {
                let is_generated = matches!(current.keys, KeySource::Generated(_));
                std::mem::replace(&mut omitted.is_replaced, is_generated) && is_sample && !is_undone
            };
            omitted.borrow_mut().take_if(is_abandoned);
            let is_now_loaded = |omitted: &mut MissingKeys| omitted.keys == current.keys;
            let restored = omitted.borrow_mut().take_if(is_now_loaded);
            let restored = restored.and_then(|omitted| omitted.with_writes(current));
            if let (Some(engine), Some(restored)) = (&engine, restored) {
                engine.send(Command::Open(restored));
            }
        }
        let shown = spec.get().map(|current| link.emit(current.clone()));
        let write = shown.map(|spec| {
            Timeout::new(WRITE_DELAY_MS, move || match spec.to_fragment() {
                // Write in a separate task: encoding a thousand nodes is enough work for one.
                Ok(fragment) => {
                    if matches!(*notice_handle, Some(Notice::Ring(_))) {
                        notice_handle.set(None);
                    }
                    Timeout::new(0, move || write(fragment, &written)).forget();
                }
                Err(error) => {
                    notice_handle.set(Some(Notice::Ring(text::no_link(&error.to_string()))))
                }
            })
        });
        move || drop(write)
    });
    (notice, link_mapper)
}

impl MissingKeys {
    /// Returns `current` with the missing keys and writes, so that a reload asks for the file
    /// again.
    fn added_to(&self, current: &ClusterSpec) -> Arc<ClusterSpec> {
        Arc::new(ClusterSpec {
            keys: self.keys.clone(),
            writes: self.writes.clone(),
            ..current.clone()
        })
    }

    /// Returns `current` with the link's writes, or `None` if it already has them.
    fn with_writes(self, current: &ClusterSpec) -> Option<Arc<ClusterSpec>> {
        let Self { writes, .. } = self;
        (current.writes != writes).then(|| {
            Arc::new(ClusterSpec {
                writes,
                ..current.clone()
            })
        })
    }
}

/// Parses a fragment; an empty one gives the default spec.
///
/// If the spec refers to a key file that is not loaded, substitutes the sample and also returns a
/// notice and the parts that were left out.
fn parse_fragment(
    fragment: &str,
    loaded_keys: Option<&KeySource>,
) -> Result<(ClusterSpec, Option<(String, MissingKeys)>), FragmentError> {
    if fragment.is_empty() || Route::parse(fragment).is_some() {
        return Ok((ClusterSpec::fresh(DEFAULT_SEED), None));
    }
    let mut spec = ClusterSpec::from_fragment(fragment)?;
    let missing = match &spec.keys {
        KeySource::Own { label, keys } if loaded_keys != Some(&spec.keys) => {
            text::own_keys_missing(label, *keys)
        }
        _ => return Ok((spec, None)),
    };
    let omitted = MissingKeys {
        keys: std::mem::replace(&mut spec.keys, KeySource::Sample),
        writes: std::mem::take(&mut spec.writes),
        is_replaced: false,
    };
    Ok((spec, Some((missing, omitted))))
}

/// Returns the URL that opens `spec`, or `None` if the spec is too large for a link.
pub fn url_for(spec: &ClusterSpec) -> Option<String> {
    let href = window()?.location().href().ok()?;
    let page = href.split('#').next().unwrap_or_default();
    Some(format!("{page}#{}", spec.to_fragment().ok()?))
}

fn fragment() -> String {
    let hash = window().and_then(|page| page.location().hash().ok());
    hash.unwrap_or_default().trim_start_matches('#').to_owned()
}

/// Replaces the fragment without adding a history entry, since the dashboard has its own undo.
fn write(fragment: String, written: &RefCell<String>) {
    if fragment.is_empty() {
        return;
    }
    let history = window().and_then(|page| page.history().ok());
    if let Some(history) = history {
        // Browsers rate-limit this call. If it fails, the next update corrects the URL.
        let _ = history.replace_state_with_url(&JsValue::NULL, "", Some(&format!("#{fragment}")));
    }
    written.replace(fragment);
}

/// Returns the view that the URL names.
pub fn initial_route() -> Route {
    Route::parse(&fragment()).unwrap_or_default()
}
