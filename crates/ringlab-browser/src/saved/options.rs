//! The options of a connection to a saved store.

use std::fmt;
use std::rc::Rc;
use std::time::Duration;

use js_sys::{Object, Reflect};
use ringlab_core::kv::Error;
use wasm_bindgen::prelude::*;

use crate::convert;

/// The options of [`SavedStore::connect_with`](super::SavedStore::connect_with).
#[derive(Clone, Default)]
#[must_use]
pub struct SavedOptions {
    durability: Durability,
    timeout: Option<Duration>,
    wait: bool,
    can_own: Option<bool>,
    settings: Vec<(String, String)>,
    on_damage: Option<Rc<dyn Fn(Error)>>,
}

/// When a write returns.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub enum Durability {
    /// Once it is on disk.
    #[default]
    Strict,
    /// Once the browser has committed it. That is faster, but a power failure can undo it.
    Relaxed,
}

impl SavedOptions {
    /// Returns the defaults.
    pub fn new() -> Self {
        Self::default()
    }

    /// Sets the durability of this handle's writes, whichever tab owns the store.
    pub const fn durability(mut self, durability: Durability) -> Self {
        self.durability = durability;
        self
    }

    /// Limits how long a call waits without progress. The default is 10 seconds, and a takeover from a tab
    /// that hangs takes three.
    pub const fn timeout(mut self, timeout: Duration) -> Self {
        self.timeout = Some(timeout);
        self
    }

    /// If a JavaScript page has opened the store for itself, waits for it instead of failing with `Locked`.
    pub const fn wait(mut self, wait: bool) -> Self {
        self.wait = wait;
        self
    }

    /// With `false`, this page never loads the store, and relies on a worker or another page that has connected.
    pub const fn can_own(mut self, can_own: bool) -> Self {
        self.can_own = Some(can_own);
        self
    }

    /// Replaces one of the saved settings, such as `value-bytes-max`, when this page loads the store.
    pub fn setting(mut self, name: impl Into<String>, value: impl ToString) -> Self {
        self.settings.push((name.into(), value.to_string()));
        self
    }

    /// Reports each record that cannot be loaded, and lets the store open without it. The record stays until
    /// its key is written.
    pub fn on_damage(mut self, report: impl Fn(Error) + 'static) -> Self {
        self.on_damage = Some(Rc::new(report));
        self
    }

    /// Returns the options of JavaScript's `Store.connect`.
    pub(super) fn into_js(self) -> Object {
        let durability = match self.durability {
            Durability::Strict => "strict",
            Durability::Relaxed => "relaxed",
        };
        let on_damage = self.on_damage.map(|report| {
            let report = move |thrown| report(convert::error(thrown));
            Closure::<dyn Fn(JsValue)>::own_aborting(report).into_js_value()
        });
        let settings = self.settings.iter();
        let settings = object(settings.map(|(name, value)| (&**name, value.into())));
        object([
            ("durability", durability.into()),
            ("timeout", self.timeout.map(convert::timeout_ms).into()),
            ("wait", self.wait.into()),
            ("canOwn", self.can_own.into()),
            ("settings", settings.into()),
            ("onDamage", on_damage.into()),
        ])
    }
}

impl fmt::Debug for SavedOptions {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("SavedOptions")
            .field("durability", &self.durability)
            .field("timeout", &self.timeout)
            .field("wait", &self.wait)
            .field("can_own", &self.can_own)
            .field("settings", &self.settings)
            .finish_non_exhaustive()
    }
}

fn object<'a>(properties: impl IntoIterator<Item = (&'a str, JsValue)>) -> Object {
    let object = Object::new();
    for (name, value) in properties {
        // Setting a property on a new object cannot fail.
        _ = Reflect::set(&object, &name.into(), &value);
    }
    object
}
