//! The address bar: it holds the whole situation, and a situation in it is opened.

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
use crate::held::Section;
use crate::text::frame;

/// Feeds the run of a page that is opened without a link.
const DEFAULT_SEED: u64 = 42;

/// How long after a change the address is written: its frames have enough to do, until a large ring
/// is drawn.
const WRITTEN_AFTER_MS: u32 = 250;

/// What is wrong with the address.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Notice {
    /// It was not opened as it is.
    Link(String),
    /// It was, but without the person's own keys, and without what was written over them.
    Keys(String),
    /// It does not hold the ring that stands.
    Ring(String),
}

/// What a link holds of the situation that stands.
pub type Linked = Callback<Arc<Situation>, Arc<Situation>>;

/// What of a link waits for a person's own keys.
struct Left {
    keys: KeySource,
    writes: Vec<Write>,
    /// Keys that were made stand in their place.
    is_replaced: bool,
}

/// Opens what the address says, keeps what stands in it, anew after each loading, and tells what is
/// wrong with it; and what a link is to hold. `is_undone` tells whether what stands was there before.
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
            // What this page wrote there itself stands already: whoever came back to it does not want
            // what is loaded for another address.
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
                    // What stands may be a day's work.
                    told.set(Some(Notice::Link(frame::bad_link_here(&error))));
                    let before = own.borrow().clone();
                    return write(before, &own);
                }
                Err(error) => {
                    let why = frame::bad_link(&error);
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
    // A loading that failed or was cancelled may leave the address that it was for.
    use_effect_with((situation.clone(), loadings), move |(situation, _)| {
        // The ring that was written does not stand any more.
        written.borrow_mut().clear();
        if let Some(stands) = situation.get() {
            let is_sample = stands.keys == KeySource::Sample;
            if !is_sample && matches!(*told, Some(Notice::Keys(_))) {
                told.set(None);
            }
            // Whoever loads the sample after keys were made wants that, and not what a link waits for.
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
                // In a task of its own: packing a thousand nodes is work enough for one.
                Ok(fragment) => {
                    if matches!(*told, Some(Notice::Ring(_))) {
                        told.set(None);
                    }
                    Timeout::new(0, move || write(fragment, &written)).forget();
                }
                Err(error) => told.set(Some(Notice::Ring(frame::no_link(&error.to_string())))),
            })
        });
        move || drop(write)
    });
    (notice, linked)
}

impl Left {
    /// What stands, with what waits: a page that is loaded again still asks for the keys.
    fn kept_in(&self, stands: &Situation) -> Arc<Situation> {
        Arc::new(Situation {
            keys: self.keys.clone(),
            writes: self.writes.clone(),
            ..stands.clone()
        })
    }

    /// What was written, over what stands; nothing when there is nothing to add.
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

/// The situation of a fragment, and what is missing in it; the default one when it is empty. A person's
/// own keys are there only while they stand.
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
            frame::own_keys_missing(label, *keys)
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

/// The address at which a page opens with this situation; `None` when it is too large for one.
pub fn address_of(situation: &Situation) -> Option<String> {
    let here = window()?.location().href().ok()?;
    let page = here.split('#').next().unwrap_or_default();
    Some(format!("{page}#{}", situation.to_fragment().ok()?))
}

fn fragment() -> String {
    let hash = window().and_then(|page| page.location().hash().ok());
    hash.unwrap_or_default().trim_start_matches('#').to_owned()
}

/// Replaces the address without a new entry in the history: undo is the page's own.
fn write(fragment: String, written: &RefCell<String>) {
    if fragment.is_empty() {
        return;
    }
    let history = window().and_then(|page| page.history().ok());
    if let Some(history) = history {
        // Browsers refuse too many of these in a short time; the next one sets it right.
        let _ = history.replace_state_with_url(&JsValue::NULL, "", Some(&format!("#{fragment}")));
    }
    written.replace(fragment);
}
