//! Keeps the URL fragment and the cluster spec in sync, in both directions.

use std::cell::RefCell;
use std::rc::Rc;
use std::sync::Arc;

use gloo::events::EventListener;
use gloo::timers::callback::Timeout;
use ringlab_sim::engine::protocol::{Command, KeySource, Situation};
use ringlab_sim::engine::spec::{FragmentError, Write};
use wasm_bindgen::JsValue;
use web_sys::window;
use yew::{Callback, UseStateHandle, hook, use_callback, use_effect_with, use_mut_ref, use_state};

use crate::engine::Engine;
use crate::engine::state::Section;
use crate::ui::text;

/// The seed used when the URL has no fragment.
const DEFAULT_SEED: u64 = 42;

/// The delay between a change and the URL update. The frames in between are busy drawing the ring.
const WRITTEN_AFTER_MS: u32 = 250;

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
pub type Linked = Callback<Arc<Situation>, Arc<Situation>>;

/// The parts of a link that cannot be applied until the user loads its key file.
struct Left {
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
pub fn use_address(
    engine: Option<&Engine>,
    situation: &Section<Arc<Situation>>,
    loadings: u32,
    is_undone: bool,
) -> (UseStateHandle<Option<Notice>>, Linked) {
    let notice = use_state(|| None);
    let written = use_mut_ref(String::new);
    let standing = use_mut_ref(|| None::<KeySource>);
    let left = use_mut_ref(|| None::<Left>);
    if let Some(situation) = situation.get() {
        standing.replace(Some(situation.keys.clone()));
    }
    let (told, own, kept) = (notice.clone(), Rc::clone(&written), Rc::clone(&left));
    use_effect_with(engine.cloned(), move |engine| {
        let engine = engine.clone();
        let open = move || {
            let Some(engine) = &engine else {
                return;
            };
            let fragment = fragment();
            // A fragment that this page wrote is already open. The user navigated back to it, so
            // cancel any load that another URL started.
            if !fragment.is_empty() && fragment == *own.borrow() {
                told.set(None);
                return engine.cancel_loading();
            }
            let stands = standing.borrow().clone();
            let (situation, trouble) = match situation_of(&fragment, stands.as_ref()) {
                Ok((situation, missing)) => {
                    let (words, left) = missing.unzip();
                    kept.replace(left);
                    (situation, words.map(Notice::Keys))
                }
                Err(error) if stands.is_some() => {
                    // Keep the current cluster: a bad link must not destroy the user's work.
                    told.set(Some(Notice::Link(text::bad_link_here(&error))));
                    let before = own.borrow().clone();
                    return write(before, &own);
                }
                Err(error) => {
                    let why = text::bad_link(&error);
                    (Situation::fresh(DEFAULT_SEED), Some(Notice::Link(why)))
                }
            };
            told.set(trouble);
            engine.open(Arc::new(situation));
        };
        open();
        let listener =
            window().map(|page| EventListener::new(&page, "hashchange", move |_| open()));
        move || drop(listener)
    });
    let waits = Rc::clone(&left);
    let linked = use_callback((), move |stands: Arc<Situation>, ()| {
        match &*waits.borrow() {
            Some(left) if stands.keys == KeySource::Sample && stands.writes.is_empty() => {
                left.kept_in(&stands)
            }
            _ => stands,
        }
    });
    let link = linked.clone();
    let (told, engine) = (notice.clone(), engine.cloned());
    // Also run after each load, because a failed or cancelled one may leave its URL behind.
    use_effect_with((situation.clone(), loadings), move |(situation, _)| {
        // The fragment written earlier is now out of date.
        written.borrow_mut().clear();
        if let Some(stands) = situation.get() {
            let is_sample = stands.keys == KeySource::Sample;
            if !is_sample && matches!(*told, Some(Notice::Keys(_))) {
                told.set(None);
            }
            // Loading the sample after generating keys abandons the link's missing file.
            let is_given_up = |left: &mut Left| {
                let is_made = matches!(stands.keys, KeySource::Generated(_));
                std::mem::replace(&mut left.is_replaced, is_made) && is_sample && !is_undone
            };
            left.borrow_mut().take_if(is_given_up);
            let is_wanted = |left: &mut Left| left.keys == stands.keys;
            let whole = left.borrow_mut().take_if(is_wanted);
            let whole = whole.and_then(|left| left.over(stands));
            if let (Some(engine), Some(whole)) = (&engine, whole) {
                engine.send(Command::Open(whole));
            }
        }
        let shown = situation.get().map(|stands| link.emit(stands.clone()));
        let write = shown.map(|situation| {
            Timeout::new(WRITTEN_AFTER_MS, move || match situation.to_fragment() {
                // Write in a separate task: encoding a thousand nodes is enough work for one.
                Ok(fragment) => {
                    if matches!(*told, Some(Notice::Ring(_))) {
                        told.set(None);
                    }
                    Timeout::new(0, move || write(fragment, &written)).forget();
                }
                Err(error) => told.set(Some(Notice::Ring(text::no_link(&error.to_string())))),
            })
        });
        move || drop(write)
    });
    (notice, linked)
}

impl Left {
    /// Returns `current` with the missing keys and writes, so that a reload asks for the file
    /// again.
    fn kept_in(&self, stands: &Situation) -> Arc<Situation> {
        Arc::new(Situation {
            keys: self.keys.clone(),
            writes: self.writes.clone(),
            ..stands.clone()
        })
    }

    /// Returns `current` with the link's writes, or `None` if it already has them.
    fn over(self, stands: &Situation) -> Option<Arc<Situation>> {
        let Self { writes, .. } = self;
        (stands.writes != writes).then(|| {
            Arc::new(Situation {
                writes,
                ..stands.clone()
            })
        })
    }
}

/// Parses a fragment; an empty one gives the default spec.
///
/// If the spec refers to a key file that is not loaded, substitutes the sample and also returns a
/// notice and the parts that were left out.
fn situation_of(
    fragment: &str,
    standing: Option<&KeySource>,
) -> Result<(Situation, Option<(String, Left)>), FragmentError> {
    if fragment.is_empty() {
        return Ok((Situation::fresh(DEFAULT_SEED), None));
    }
    let mut situation = Situation::from_fragment(fragment)?;
    let missing = match &situation.keys {
        KeySource::Own { label, keys } if standing != Some(&situation.keys) => {
            text::own_keys_missing(label, *keys)
        }
        _ => return Ok((situation, None)),
    };
    let left = Left {
        keys: std::mem::replace(&mut situation.keys, KeySource::Sample),
        writes: std::mem::take(&mut situation.writes),
        is_replaced: false,
    };
    Ok((situation, Some((missing, left))))
}

/// Returns the URL that opens `spec`, or `None` if the spec is too large for a link.
pub fn address_of(situation: &Situation) -> Option<String> {
    let here = window()?.location().href().ok()?;
    let page = here.split('#').next().unwrap_or_default();
    Some(format!("{page}#{}", situation.to_fragment().ok()?))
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
